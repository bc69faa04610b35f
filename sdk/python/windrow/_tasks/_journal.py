"""The journal of a task that waits: what its function has started and waited for.

A waiting task ends its attempt. Later its function starts again from its first line. With the journal it starts
nothing twice, and does not wait again for what has happened.
"""

from __future__ import annotations

import sys
import weakref
from typing import Any

from .._errors import TaskError
from .._schema import _json
from . import _host


class Suspension(BaseException):
    """Ends an attempt whose task continues later, or is replaced. No ``except Exception`` catches it.

    If the function catches it nevertheless, the attempt still ends with it, whatever the function returns or raises.
    """

    def __init__(self, operation: int, data: dict[str, Any], repeats: bool = False) -> None:
        super().__init__("the task must wait: do not catch this")
        self.operation, self.data = operation, data
        self.repeats = repeats
        """Whether the function will run again from its first line."""
        current = journal()
        current.suspension = current.suspension or self

    def report(self) -> None:
        """Reports to the host what the task waits for."""
        _host.call(_host.REMAINING, b"")  # the soft time limit cannot interrupt a task that has returned
        if self.repeats:
            _host.call(_host.DISCARD, b"")  # it will change the state again
        _host.call(self.operation, _json.encode_call(self.data))


class Journal:
    """The journal of one attempt."""

    def __init__(self, call: dict[str, Any]) -> None:
        self.call = call
        resume = call.get("resume") or {}
        self.runs: dict[str, dict[str, Any]] = {run["id"]: run for run in resume.get("runs") or ()}
        self.entries: list[list[Any]] = (resume.get("state") or {}).get("journal") or []
        self.position = 0
        self.suspension: Suspension | None = None  # the first that was raised
        self.held: weakref.WeakSet[Any] = weakref.WeakSet()  # runs that the function still refers to

    def next(self, key: str) -> list[Any] | None:
        """Returns the entry for the next step of the function, or None if the function is here for the first time.

        The key identifies the step, with its arguments after a space. Steps can come in another order than before, because a set
        has another order on each node. But a step is new only after the function has repeated all earlier ones.
        """
        if self.suspension and not _in_event_loop():
            raise self.suspension  # the function has caught it, and must not start anything until it knows the result
        if self.position == len(self.entries):
            return None
        for at in range(self.position, len(self.entries)):
            if self.entries[at][0] == key:
                self.entries.insert(self.position, self.entries.pop(at))
                self.position += 1
                return self.entries[self.position - 1]
        step, expected = (text.partition(" ")[0] for text in (key, self.entries[self.position][0]))
        change = f"{step} with other arguments" if step == expected else f"{step} instead of {expected}"
        raise TaskError(
            f"after waiting, the function has taken another way: {change}. It must start and wait for the same tasks with the same"
            " arguments, so loop over sorted(…) instead of a set, and save times and random values with save_checkpoint",
            type="changed_order",
        )

    def add(self, *entry: Any) -> list[Any]:
        self.entries.append(list(entry))
        self.position += 1
        return self.entries[-1]

    def suspend(self, wait: list[str], after: str | None = None) -> Suspension:
        """Returns the exception that ends the attempt until all runs have ended, or the time is over."""
        data: dict[str, Any] = {"state": {"journal": self.entries}}
        if wait:
            data["wait"] = wait
        if after:
            data["after"] = after
        return Suspension(_host.DEFER, data, repeats=True)


_current = Journal({})


def journal() -> Journal:
    """Returns the journal of the current attempt."""
    global _current
    if _current.call is not _host.envelope:
        _current = Journal(_host.envelope)
    return _current


def suspension() -> Suspension | None:
    """Returns what has suspended the current attempt, or None."""
    return _current.suspension if _current.call is _host.envelope else None


def _in_event_loop() -> bool:
    """Reports whether other coroutines can continue after one is suspended."""
    asyncio = sys.modules.get("asyncio")
    return asyncio is not None and asyncio._get_running_loop() is not None
