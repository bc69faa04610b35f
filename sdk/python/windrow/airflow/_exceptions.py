"""The exceptions of Airflow, with the meaning that they have for Windrow."""

from __future__ import annotations

from typing import Any

from .._errors import Fatal, Skip
from . import _generated


class AirflowException(Exception):
    """Any failure."""


class AirflowSkipException(Skip, AirflowException):
    """Ends the task as skipped."""

    __init__ = Exception.__init__


class AirflowFailException(Fatal, AirflowException):
    """Ends the task as failed, without a retry."""

    __init__ = Exception.__init__


class AirflowSensorTimeout(Fatal, AirflowException):
    """A sensor has waited too long. It is not retried."""


class AirflowTaskTimeout(BaseException):
    """A task has run too long."""


class AirflowNotFoundException(AirflowException):
    """A connection or another object does not exist."""


class AirflowRuntimeError(KeyError):
    """A variable does not exist. Airflow 2 raises KeyError for this."""

    def __str__(self) -> str:
        return str(self.args[0])


class AirflowRescheduleException(AirflowException):
    """Starts the task again at a time, without a retry."""

    def __init__(self, reschedule_date: Any) -> None:
        super().__init__()
        self.reschedule_date = reschedule_date


class TaskDeferred(BaseException):
    """Lets the task wait for a trigger, and continue in another method."""

    def __init__(self, *, trigger: Any, method_name: str, kwargs: Any = None, timeout: Any = None) -> None:
        super().__init__()
        self.trigger, self.method_name, self.kwargs, self.timeout = trigger, method_name, kwargs, timeout


class TaskDeferralError(AirflowException):
    """The trigger of a task has failed."""


class TaskDeferralTimeout(AirflowException):
    """The trigger of a task has taken too long."""


class DownstreamTasksSkipped(AirflowException):
    """Ends a branch with success."""

    def __init__(self, *, tasks: Any) -> None:
        super().__init__()
        self.tasks = tasks


class AirflowProviderDeprecationWarning(DeprecationWarning):
    """A provider will remove a feature."""


class DeserializingResultError(ValueError):
    """The result of a function with its own environment cannot be read."""


def _define_others() -> dict[str, Any]:
    others: dict[str, Any] = {}
    for name, base in _generated.EXCEPTIONS.items():
        if name not in globals():
            others[name] = type(name, (others.get(base) or globals()[base],), {})
    return others


OTHERS = _define_others()
"""The exceptions that have no meaning for Windrow."""
