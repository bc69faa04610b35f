"""Values that outlive a task, such as cursors and counters."""

from __future__ import annotations

import json
from typing import Any

from .. import _duration
from .._errors import Retry
from .._schema import _json
from . import _host


class State:
    """Values that all tasks with the same name share, in all their runs::

        from windrow import state

        @task(retry=3)
        def sync():
            rows = fetch(after=state.get("cursor", 0))
            store(rows)
            state["cursor"] = rows[-1].id
            state.add("rows", len(rows))

    Changes take effect together with the result of the task. An attempt that fails changes nothing, so the next one starts
    at the same cursor and counts nothing twice. The task itself sees its changes at once.

    If another task changes a value after this one has read it, and this one changes it too, then the attempt fails with the
    type ``state_conflict``, and is retried.
    """

    has_changes = False
    """Whether the attempt has changes that it has not committed."""

    def __init__(self, shared: bool = False) -> None:
        self._shared = shared

    @property
    def shared(self) -> State:
        """The values that all tasks of the namespace share."""
        return _SHARED

    def get(self, key: str, default: Any = None) -> Any:
        """Returns the value of a key as JSON values, or the default."""
        text = _host.ask(_host.GET, _json.encode({"key": key, "shared": self._shared}))
        return json.loads(text) if text else default

    def __getitem__(self, key: str) -> Any:
        value = self.get(key, _MISSING)
        if value is _MISSING:
            raise KeyError(key)
        return value

    def __contains__(self, key: object) -> bool:
        return isinstance(key, str) and self.get(key, _MISSING) is not _MISSING

    def __setitem__(self, key: str, value: Any) -> None:
        self.set(key, value)

    def set(self, key: str, value: Any, ttl: _duration.Duration | None = None) -> None:
        """Sets a key to any value that can be converted to JSON, up to 64 KiB. After ``ttl`` it expires."""
        self._change(key, ttl, value=value)

    def add(self, key: str, number: int = 1, ttl: _duration.Duration | None = None) -> None:
        """Adds a whole number. A new key starts at 0, and expires after ``ttl``.

        Many tasks can add to the same key at once without a conflict.
        """
        if not isinstance(number, int):
            raise TypeError(f"state.add accepts whole numbers, not {number!r}")
        if number:
            self._change(key, ttl, add=number)

    def __delitem__(self, key: str) -> None:
        """Deletes a key, if it exists."""
        self._change(key, None, delete=True)

    def _change(self, key: str, ttl: _duration.Duration | None, **change: Any) -> None:
        if ttl is not None:
            change["ttl"] = _duration.text(ttl)
        _host.ask(_host.CHANGE, _json.encode({"key": key, "shared": self._shared, **change}))
        State.has_changes = True

    def commit(self) -> None:
        """Makes all changes of this attempt take effect now. They stay, even if the attempt fails later."""
        State.has_changes = False
        try:
            _host.ask(_host.COMMIT)
        except _host.HostError as e:
            if e.args[0] == _host.CONFLICT:
                raise Retry(e.args[-1], type="state_conflict") from None
            raise


def discard() -> None:
    """Drops the changes of an attempt that fails, so that a later commit does not include them."""
    if State.has_changes:
        State.has_changes = False
        _host.call(_host.DISCARD, b"")


_MISSING = object()
_SHARED = State(shared=True)
state = State()
