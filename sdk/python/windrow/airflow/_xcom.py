"""Stores the XComs of a task.

After its success, they are its result: the return value alone, or ``{"__type__": "xcoms", "value": {KEY: …}}``. Until then, and
after a failure, they are in the key-value state. Large ones get there only if the attempt fails or waits.
"""

from __future__ import annotations

import base64
import json
import zlib
from collections.abc import Mapping
from typing import Any

from .._errors import Fatal
from .._schema import _json
from .._standins import _refusal
from .._tasks._state import State, state
from . import _placeholder, _serde
from ._constants import XCOM_RETURN_KEY

_TTL = "30d"  # as long as runs are kept by default
_PART = 48_000  # bytes in one key of the state


def _key(task: str) -> str:
    return f"airflow:xcom:{task}"


class Pushed:
    """The XComs of the running task, as JSON values. ``task`` is its id in the cluster."""

    def __init__(self, task: str, keeps_tuples: bool) -> None:
        self._task, self._keeps_tuples = task, keeps_tuples
        self.values: dict[str, Any] = {}
        self._sizes: dict[str, int] = {}
        self._is_stored = False
        self._has_unsaved = False

    def restore(self) -> None:
        """Reads those of the attempts before a wait."""
        self.values = {key: value for key, value in stored(self._task).items() if value is not _LOST}
        self._sizes = {key: len(_json.encode(value)) + len(key) for key, value in self.values.items()}
        self._is_stored = bool(self.values)

    def forget(self) -> None:
        """Deletes those of the try before."""
        self.values = {}
        del state.shared[_key(self._task)]
        state.commit()

    def add(self, key: str, value: Any) -> None:
        encoded = _serde.encode(value, self._keeps_tuples)
        text = _json.encode(encoded)
        _placeholder.check_data(text, f"the XCom {key}")
        self.values[key], self._sizes[key] = encoded, len(text) + len(key)

    def push(self, key: str, value: Any) -> None:
        """Adds a value. Other tasks can read a small one at once, also if this attempt is killed."""
        self.add(key, value)
        if State.has_changes:  # a commit would include those of the user
            self._has_unsaved = True
            return
        small, size = {}, 0
        for name in sorted(self.values, key=self._sizes.__getitem__):
            size += self._sizes[name]
            if size <= _PART:
                small[name] = self.values[name]
        self._has_unsaved = len(small) < len(self.values)
        self._store({"values": small, "unsaved": [name for name in self.values if name not in small][:100]})

    def save(self) -> None:
        """Stores the large values, too, because the attempt ends without a result."""
        if not self._has_unsaved:
            return
        packed = zlib.compress(_json.encode(self.values), 1)
        starts = range(0, len(packed), _PART)
        for number, start in enumerate(starts):
            state.shared.set(
                f"{_key(self._task)}:{number}", base64.b64encode(packed[start : start + _PART]).decode(), ttl=_TTL
            )
            if number % 2:
                state.commit()
        self._store({"parts": len(starts)})
        self._has_unsaved = False

    def _store(self, record: dict[str, Any]) -> None:
        state.shared.set(_key(self._task), record, ttl=_TTL)
        state.commit()
        self._is_stored = True

    def result(self, skipped: list[str] | None) -> Any:
        """Returns the result of the task. That of a branch also names the steps to skip."""
        if self._is_stored:
            del state.shared[_key(self._task)]  # together with the result
        if skipped is not None:
            return {"__type__": "xcoms", "value": self.values, "skip": skipped}
        return (
            {"__type__": "xcoms", "value": self.values}
            if self.values.keys() - {XCOM_RETURN_KEY}
            else self.values.get(XCOM_RETURN_KEY)
        )


_LOST: Any = object()


def stored(task: str) -> dict[str, Any]:
    """Returns the XComs of a task that has no result."""
    record = state.shared.get(_key(task), {})
    if "parts" not in record:
        return {**record.get("values", {}), **dict.fromkeys(record.get("unsaved", ()), _LOST)}
    parts = (base64.b64decode(state.shared[f"{_key(task)}:{number}"]) for number in range(record["parts"]))
    return dict(json.loads(zlib.decompress(b"".join(parts))))


def in_result(result: Any) -> dict[str, Any]:
    """Returns the XComs in the result of a task."""
    if isinstance(result, dict) and result.get("__type__") == "xcoms":
        return dict(result["value"])
    return {} if result is None else {XCOM_RETURN_KEY: result}


def select(values: Mapping[str, Any], key: str | None, has_keys: bool) -> list[Any]:
    """Returns a list with the XCom of a key, or an empty one. With ``has_keys``, each key of the return value is one."""
    key = next(reversed(list(values)), "") if key is None else key
    if values.get(key) is _LOST:
        _refusal.stop(
            Fatal(
                f"the XCom {key} is larger than {_PART // 1000} kB, and its task still runs or was killed: push smaller values"
            )
        )
    if key in values and not (has_keys and key != XCOM_RETURN_KEY and key in _keys(values)):
        return [_serde.decode(values[key])]
    return [_serde.decode(_keys(values)[key])] if has_keys and key in _keys(values) else []


def _keys(values: Mapping[str, Any]) -> dict[str, Any]:
    returned = values.get(XCOM_RETURN_KEY)
    return returned if isinstance(returned, dict) and "__type__" not in returned else {}
