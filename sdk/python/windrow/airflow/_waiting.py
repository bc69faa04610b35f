"""Waiting without a worker slot: triggers, and tasks that reschedule themselves.

Both end the attempt. The checkpoint of the task tells the next one how to continue.
"""

from __future__ import annotations

import dataclasses
import datetime
import time
from typing import Any, NoReturn

from .. import _duration
from .._sandbox import _run
from .._tasks import _wait
from .._tasks._children import defer
from .._tasks._context import context as attempt
from .._tasks._context import load_checkpoint, save_checkpoint
from . import _serde
from ._exceptions import (
    AirflowFailException,
    AirflowSkipException,
    AirflowTaskTimeout,
    TaskDeferralError,
    TaskDeferralTimeout,
    TaskDeferred,
)
from ._helpers import LoggingMixin, import_string

_SHORTEST = 1.0
"""The seconds from which a trigger's sleep ends the attempt."""


class TriggerEvent:
    """What a trigger yields when the wait is over."""

    def __init__(self, payload: Any) -> None:
        self.payload = payload


class TaskSuccessEvent(TriggerEvent):
    """Ends the task from its trigger, with further XComs."""

    def __init__(self, *, xcoms: dict[str, Any] | None = None) -> None:
        super().__init__(None)
        self.xcoms = xcoms or {}


class TaskFailedEvent(TaskSuccessEvent):
    """Ends the task as failed."""


class TaskSkippedEvent(TaskSuccessEvent):
    """Ends the task as skipped."""


@dataclasses.dataclass
class StartTriggerArgs:
    """Lets Airflow start a trigger without its task. Here, ``execute`` always starts it."""

    trigger_cls: str
    next_method: str
    trigger_kwargs: Any = None
    next_kwargs: Any = None
    timeout: Any = None


class BaseTrigger(LoggingMixin):
    """The base class of triggers, which implement ``serialize`` and the async generator ``run``."""

    task_instance: Any = None

    def __init__(self, **kwargs: Any) -> None:
        super().__init__()

    async def cleanup(self) -> None:
        """Runs after the last event. Triggers can override it."""


@dataclasses.dataclass
class Progress:
    """What a try at a task remembers while it waits. Times are seconds since 1970."""

    try_number: int
    started: float
    reschedules: int = 0
    deferral: Any = None

    @classmethod
    def load(cls, try_number: int) -> Progress:
        stored: Any = load_checkpoint() if "resume" in attempt.call else None
        is_own = (
            isinstance(stored, dict)
            and stored.get("try_number") == try_number
            and stored.keys() == cls.__annotations__.keys()
        )
        return cls(**dict(stored)) if is_own else cls(try_number, time.time())

    def _wait(self, seconds: float) -> NoReturn:
        save_checkpoint(dataclasses.asdict(self))
        defer(after=max(seconds, 0.001))

    def reschedule(self, seconds: float) -> NoReturn:
        """Starts the task again after some time."""
        self.reschedules, self.deferral = self.reschedules + 1, None
        self._wait(seconds)

    def defer(self, asked: TaskDeferred) -> NoReturn:
        """Continues with the trigger, in a new attempt."""
        until = None if asked.timeout is None else time.time() + _duration.seconds(asked.timeout)
        trigger, kwargs = _serde.encode(list(asked.trigger.serialize())), _serde.encode(asked.kwargs or {})
        self.deferral = {"trigger": trigger, "method": asked.method_name, "kwargs": kwargs, "until": until}
        self._wait(0)

    def resume(self, task: Any, context: Any) -> Any:
        """Runs the trigger and calls the method of the task with its event."""
        deferral, limit = self.deferral, task.execution_timeout
        ends = [end for end in (deferral["until"], limit and self.started + limit.total_seconds()) if end]
        try:
            event = _run.wait(_first_event(deferral, context["ti"], min(ends, default=float("inf"))))
        except _Late:
            if min(ends) != deferral["until"]:
                raise AirflowTaskTimeout(f"the task has taken longer than {limit}") from None
            return task.resume_execution(
                "__fail__", {"error": TaskDeferralTimeout("the trigger has taken too long")}, context
            )
        except Exception as e:
            error = TaskDeferralError(f"the trigger has failed: {type(e).__name__}: {e}")
            error.__cause__ = e
            return task.resume_execution("__fail__", {"error": error}, context)
        if isinstance(event, TaskSuccessEvent):
            return _end(event, context)
        payload = _serde.decode(_serde.encode(event.payload))
        return task.resume_execution(
            deferral["method"], {**_serde.decode(deferral["kwargs"]), "event": payload}, context
        )


def _end(event: TaskSuccessEvent, context: Any) -> None:
    for key, value in event.xcoms.items():
        context["ti"].xcom_push(key, value)
    if isinstance(event, TaskSkippedEvent):
        raise AirflowSkipException("the trigger has skipped the task")
    if isinstance(event, TaskFailedEvent):
        raise AirflowFailException("the trigger has failed the task")


class _Late(BaseException):
    """Interrupts a trigger whose time is over."""


def pause(seconds: float) -> None:
    """Sleeps, if possible without a slot."""
    try:
        _wait.wait(seconds)
    except _wait.CannotWait:  # for example, in a transaction
        time.sleep(seconds)


async def _first_event(deferral: dict[str, Any], ti: Any, end: float) -> Any:
    """Runs a trigger, at most until the time ``end``."""
    import asyncio

    path, kwargs = _serde.decode(deferral["trigger"])
    trigger, own, sleep = import_string(path)(**kwargs), asyncio.current_task(), asyncio.sleep
    trigger.task_instance = ti

    async def interrupt(delay: float | datetime.timedelta, result: Any = None) -> Any:
        seconds, left = _duration.seconds(delay), max(end - time.time(), 0)
        if asyncio.current_task() is not own:
            return await sleep(seconds, result)
        if (
            seconds < _SHORTEST
            or len(asyncio.all_tasks()) > 1
            or getattr(asyncio.get_running_loop(), "_scheduled", None)
        ):
            await sleep(min(seconds, left))  # a wait would stop the other coroutines and timers
        else:
            pause(min(seconds, left))
        if seconds > left:
            raise _Late
        return result

    asyncio.sleep = interrupt
    events = trigger.run()
    try:
        event = await anext(events, None)
    finally:
        asyncio.sleep = sleep
        await events.aclose()
    await trigger.cleanup()
    if event is None:
        raise TaskDeferralError("it has ended without an event")
    return event
