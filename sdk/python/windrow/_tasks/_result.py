"""The results of started tasks and runs, both in tasks and in ordinary programs."""

from __future__ import annotations

from collections.abc import Callable, Generator, Sequence
from typing import TYPE_CHECKING, Any, Generic, TypeVar

from .. import _duration
from .._errors import RunError
from .._guesses import Explained
from . import _host, _wait

if TYPE_CHECKING:
    import typing_extensions

    from ._client import Remote

    R = typing_extensions.TypeVar("R", covariant=True, default=Any)
else:
    R = TypeVar("R")

_ENDED = ("success", "failed", "cancelled", "unknown")
_ENDED_TASK = ("failure", "revoked", "skipped", "upstream_failed", "removed")


class Result(Explained, Generic[R]):
    """A task or run that was started with ``delay``. ``Result[int]`` has a result of that type.

    In a task, its methods wait without a worker slot. In an ordinary program, they ask the server at WINDROW_SERVER, and
    ``Result(id)`` returns a task that another program has submitted.
    """

    def __init__(self, id: str, read: Callable[[Any], Any] | None = None) -> None:
        self.id = id
        self._read = read or (lambda value: value)
        self._known: dict[str, Any] = {"state": "queued"}
        self._known_at = _wait.function.waits
        self._remote: Remote | None = None
        if not _host.in_task():
            from . import _client  # tasks do not need the client

            self._remote = _client.Remote(id)

    def __repr__(self) -> str:
        return f"<result {self.id}>"

    @property
    def state(self) -> str:
        """The current state. That of a run is ``queued``, ``running``, ``success``, ``failed`` or ``cancelled``.

        In a task, every child is a run, and ``unknown`` means that it is no longer stored. The state changes only while the task
        waits, so each look but the first waits for a moment itself. In a program, a single task has the states of a task.
        """
        if self._remote:
            return self._remote.state
        if not has_ended(self) and self._known_at != _wait.function.waits:
            wait(0, [self])
        self._known_at = -1
        return str(self._known["state"])

    def ready(self) -> bool:
        """Reports whether the task or run has ended, with success or not."""
        return self.state in (*_ENDED, *_ENDED_TASK)

    def successful(self) -> bool:
        """Reports whether the task or run has succeeded."""
        return self.state == "success"

    def get(self, timeout: _duration.Duration | None = None) -> R:
        """Waits for the result and returns it.

        It raises RunError if the task or run failed, TimeoutError if it took too long, and Cancelled if the waiting task was revoked.
        """
        result: R = self._read(self._remote.get(timeout) if self._remote else self._get_in_task(timeout))
        return result

    def _get_in_task(self, timeout: _duration.Duration | None) -> Any:
        while not has_ended(self):
            _wait.check_alone("get()", "write await run instead")
            wait(timeout, [self])
            if timeout is not None and not has_ended(self):
                raise TimeoutError(f"run {self.id} has not ended within {_duration.seconds(timeout):g}s")
        if self._known["state"] == "success" and self._known.get("error"):  # it was too large together with others
            wait(None, [self])
        run = self._known
        if run["state"] == "success" and not run.get("error"):  # the result can be too large
            return run["result"]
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

    def revoke(self, terminate: bool = False) -> None:
        """Cancels the task or run. ``get`` then raises RunError.

        A run, and so every child of a task, is interrupted and can clean up. A single task that a program has submitted is
        interrupted only with ``terminate=True``. In a task, this call counts as a wait.
        """
        if self._remote:
            self._remote.revoke(terminate)
        else:
            _wait.wait(0, cancel=self.id)

    def signal(self, name: str, content: Any = None) -> None:
        """Sends a signal to the task or run. In a task, this call counts as a wait, and raises RunError if the receiver has ended."""
        if self._remote:
            self._remote.signal(name, content)
        else:
            _wait.wait(0, send={"to": self.id, "name": name, "value": content})


def of_server(remote: Remote, read: Callable[[Any], Any] | None = None) -> Result[Any]:
    """Returns the result of what an ordinary program has submitted."""
    result: Result[Any] = Result(remote.id, read)
    result._remote = remote
    return result


def reported(known: dict[str, Any]) -> Result[Any]:
    """Returns a run of the envelope."""
    run: Result[Any] = Result(known["id"])
    run._known, run._known_at = known, 0
    return run


def has_ended(run: Result[Any]) -> bool:
    """Reports whether the task has received the end of a run."""
    return run._known["state"] in _ENDED


def wait(timeout: _duration.Duration | None, runs: Sequence[Result[Any]], signals: Sequence[str] = ()) -> Any:
    """Waits for the first of the runs or signals, and updates the runs. It returns the signal, or None."""
    resume = _wait.wait(timeout, list(dict.fromkeys(run.id for run in runs)), signals)
    known = {run["id"]: run for run in resume.get("runs") or ()}
    for run in runs:
        run._known, run._known_at = known[run.id], _wait.function.waits
    return resume.get("signal")
