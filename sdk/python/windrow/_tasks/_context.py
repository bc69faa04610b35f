"""What a running task can know and report."""

from __future__ import annotations

import datetime
import json
from typing import Any, TypeVar, overload

from .._guesses import Explained
from .._schema import _json, _scalars, _types
from . import _host, _interrupt
from ._result import Result, reported

T = TypeVar("T")


class Context(Explained):
    """The current attempt at a task::

    from windrow import context

    if context.attempt == 1: ...
    """

    @property
    def call(self) -> dict[str, Any]:
        """The call as the host passed it, with ``args``, ``kwargs`` and ``input`` as JSON values."""
        return _host.envelope

    @property
    def task(self) -> str:
        """The name of the task, without its module."""
        return str(self.call.get("task", ""))

    @property
    def task_id(self) -> str:
        """The id of the task. It is the same in all attempts."""
        return str(self.call.get("id", ""))

    @property
    def attempt(self) -> int:
        """The number of the attempt, from 1. Each wait begins another one."""
        return int(self.call.get("attempt", 1))

    @property
    def client_id(self) -> str | None:
        """The id that the caller chose for the task."""
        return self.call.get("client_id")

    @property
    def queue(self) -> str:
        """The queue of the task."""
        return str(self.call.get("queue", "default"))

    @property
    def priority(self) -> int:
        """The priority of the task, from 0 to 9. Tasks with 9 run first."""
        return int(self.call.get("priority", 5))

    @property
    def headers(self) -> dict[str, Any]:
        """The headers of the call."""
        return self.call.get("headers") or {}

    @property
    def labels(self) -> dict[str, str]:
        """The labels of the task."""
        return self.call.get("labels") or {}

    @property
    def root_id(self) -> str:
        """The id of the first task of the canvas or workflow, and of all that it has started. It can be this task."""
        return str(self.call.get("root") or self.client_id or self.task_id)

    @property
    def parent_id(self) -> str | None:
        """The id of the task before this one in its canvas or workflow, or of the task that started it."""
        return self.call.get("parent")

    @property
    def retries(self) -> int:
        """The number of earlier attempts that ended in a retry."""
        return int(self.call.get("retries", 0))

    @property
    def delivery(self) -> int:
        """The number of times that a worker has started the task, including this one."""
        return int(self.call.get("delivery", 1))

    @property
    def redelivered(self) -> bool:
        """Whether a worker was lost while it ran this task."""
        return bool(self.call.get("redelivered", False))

    @property
    def deadline(self) -> datetime.datetime | None:
        """The time at which the host kills the attempt."""
        text = self.call.get("deadline")
        return _scalars.SCALARS[datetime.datetime][1](text) if text else None

    @property
    def memory(self) -> int | None:
        """The memory limit in bytes."""
        return self.call.get("memory")

    @property
    def state(self) -> Any:
        """The state from ``defer``, or None if the task has not called it."""
        return ((self.call.get("resume") or {}).get("state") or {}).get("state")

    @property
    def runs(self) -> list[Result]:
        """The runs for which ``defer`` has waited, in the same order."""
        return [reported(run) for run in (self.call.get("resume") or {}).get("runs") or ()]

    def remaining(self) -> float:
        """Returns the seconds until the soft time limit, or until the deadline if there is none."""
        return int(_host.call(_host.REMAINING, b"")) / 1000


context = Context()


def progress(done: Any, total: float | None = None, note: str | None = None) -> None:
    """Reports the progress of the task, which tools draw as a bar::

        for i, row in enumerate(rows, 1):
            progress(i, len(rows))

    The first argument can also be a dict with anything else. You can call it often: about ten reports a second are
    forwarded, and always the last one. After the soft time limit, it raises SoftTimeout.
    """
    report = done
    if not isinstance(done, dict):
        report = {"done": done}
        if total is not None:
            report["total"] = total
        if note is not None:
            report["note"] = note
    _interrupt.check()
    _host.ask(_host.PROGRESS, _json.encode(report))


def save_checkpoint(value: Any) -> None:
    """Stores a value for the next attempts at the task, and replaces the one before. None deletes it.

    When it returns, a majority of the cluster's servers has the value. It can have up to 64 KiB.
    """
    _host.ask(_host.KEEP, b"" if value is None else _json.encode(value))


@overload
def load_checkpoint() -> Any: ...
@overload
def load_checkpoint(type: type[T]) -> T | None: ...
def load_checkpoint(type: Any = Any) -> Any:
    """Returns the latest checkpoint of this or an earlier attempt, or None.

    It returns JSON values. ``load_checkpoint(Position)`` converts them to your own type.
    """
    text = _host.ask(_host.KEPT)
    return convert(json.loads(text), type) if text else None


def convert(value: Any, type: Any) -> Any:
    """Converts a JSON value to a type, by the rules for the parameters of tasks."""
    load = _types.of(type).load
    return load(value) if load else value
