"""Runs that a task has started, and their results."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, Generic, TypeVar

from .. import _duration
from .._errors import RunError
from ._journal import journal

if TYPE_CHECKING:
    import typing_extensions

    R = typing_extensions.TypeVar("R", covariant=True, default=Any)
else:
    R = TypeVar("R")

_ENDED = ("success", "failed", "cancelled", "unknown")


class Run(Generic[R]):
    """A run that a task has started. ``Run[int]`` has a result of that type."""

    def __init__(self, id: str, read: Callable[[Any], Any] | None = None) -> None:
        self.id = id
        self._read = read

    def __repr__(self) -> str:
        return f"<run {self.id}>"

    @property
    def state(self) -> str:
        """The state when this attempt started: ``queued``, ``running``, ``success``, ``failed``, ``cancelled``, or ``unknown``
        for a run that is no longer stored.
        """
        return str(journal().runs.get(self.id, {}).get("state", "queued"))

    def get(self, timeout: _duration.Duration | None = None) -> R:
        """Returns the result of the run, and waits for it without a worker slot.

        If the result is not known yet, the attempt ends here. Later the function starts again from its first line, does not
        start its runs again, and comes here with the result. It waits for all runs that it still refers to, so that
        ``[run.get() for run in runs]`` waits once.

        It raises RunError if the run failed, and TimeoutError if it took too long.
        """
        if timeout is not None:
            self._wait_until(_duration.seconds(timeout))
        elif self.state not in _ENDED:
            held = sorted(run.id for run in journal().held)
            raise journal().suspend(list(dict.fromkeys([*journal().runs, *held, self.id])))
        run = journal().runs[self.id]
        if run["state"] == "success":
            result: R = self._read(run["result"]) if self._read else run["result"]
            return result
        error = run.get("error") or {"type": "dependency", "message": run["state"]}
        raise RunError(f"run {self.id}: {error['message']}", type=error["type"])

    def _wait_until(self, timeout: float) -> None:
        """Waits for this run with a limit. The journal has the end of the wait, and then its outcome."""
        now = time.time()
        key = f"limit {self.id}"
        entry = journal().next(key) or journal().add(key, now + timeout)
        if entry[1] == "over" or (self.state not in _ENDED and now >= entry[1]):
            entry[1] = "over"
            raise TimeoutError(f"run {self.id} has not ended within {timeout:g}s")
        if self.state not in _ENDED:
            ended = [id for id, run in journal().runs.items() if run["state"] in _ENDED]
            raise journal().suspend([*ended, self.id], _duration.text(max(entry[1] - now, 0.001)))
