"""Runs that a task has started, and their results."""

from __future__ import annotations

from collections.abc import Callable, Generator, Sequence
from typing import TYPE_CHECKING, Any, Generic, TypeVar

from .. import _duration
from .._errors import RunError
from . import _host, _wait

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
        self._known: dict[str, Any] = {"state": "queued"}
        self._known_at = _wait.function.waits

    def __repr__(self) -> str:
        return f"<run {self.id}>"

    @property
    def state(self) -> str:
        """``queued``, ``running``, ``success``, ``failed``, ``cancelled``, or ``unknown`` for a run that is no longer stored.

        It changes only while the task waits. So each look but the first waits for a moment itself.
        """
        if not has_ended(self) and self._known_at != _wait.function.waits:
            wait(0, [self])
        self._known_at = -1
        return str(self._known["state"])

    def get(self, timeout: _duration.Duration | None = None) -> R:
        """Returns the result of the run, and waits for it without a worker slot.

        It raises RunError if the run failed, TimeoutError if it took too long, and Cancelled if this task was revoked.
        """
        while not has_ended(self):
            _wait.check_alone("get()", "write await run instead")
            wait(timeout, [self])
            if timeout is not None and not has_ended(self):
                raise TimeoutError(f"run {self.id} has not ended within {_duration.seconds(timeout):g}s")
        if self._known["state"] == "success" and self._known.get("error"):  # it was too large together with others
            wait(None, [self])
        run = self._known
        if run["state"] == "success" and not run.get("error"):  # the result can be too large
            result: R = self._read(run["result"]) if self._read else run["result"]
            return result
        error = run.get("error") or {"type": "dependency", "message": run["state"]}
        raise RunError(f"run {self.id}: {error['message']}", type=error["type"])

    def __await__(self) -> Generator[Any, None, R]:
        """Works like ``get``, but lets other coroutines run and start their own children first."""
        if not _host.in_task():
            raise TypeError("only a task can await a run: use get(), or AsyncClient")
        if not has_ended(self):
            from . import _awaited  # it imports asyncio

            yield from _awaited.until_ended(self, has_ended, wait)
        return self.get()

    def revoke(self) -> None:
        """Cancels the run, which can clean up. ``get`` waits for that, and raises RunError. This call counts as a wait."""
        _wait.wait(0, cancel=self.id)

    def signal(self, name: str, content: Any = None) -> None:
        """Sends a signal to the only task of the run. This call counts as a wait, and raises RunError if that has ended."""
        _wait.wait(0, send={"to": self.id, "name": name, "value": content})


def reported(known: dict[str, Any]) -> Run[Any]:
    """Returns a run of the envelope."""
    run: Run[Any] = Run(known["id"])
    run._known, run._known_at = known, 0
    return run


def has_ended(run: Run[Any]) -> bool:
    """Reports whether the task has received the end of a run."""
    return run._known["state"] in _ENDED


def wait(timeout: _duration.Duration | None, runs: Sequence[Run[Any]], signals: Sequence[str] = ()) -> Any:
    """Waits for the first of the runs or signals, and updates the runs. It returns the signal, or None."""
    resume = _wait.wait(timeout, list(dict.fromkeys(run.id for run in runs)), signals)
    known = {run["id"]: run for run in resume.get("runs") or ()}
    for run in runs:
        run._known, run._known_at = known[run.id], _wait.function.waits
    return resume.get("signal")
