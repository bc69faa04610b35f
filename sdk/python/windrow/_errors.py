"""The exceptions with which a task says what happens next."""

from __future__ import annotations

from typing import NoReturn

from ._duration import Duration


class TaskError(Exception):
    """An error with a type of its own.

    Retry policies and callers see the name of an exception's class as its type. ``TaskError("…", type="no_stock")``
    chooses another one. In a class of your own, set ``error_type = "no_stock"`` instead.
    """

    def __init__(self, message: object = "", *, type: str | None = None) -> None:
        super().__init__(message)
        if type is not None:
            self.error_type = type


class Fatal(TaskError):
    """A permanent error: the task is not retried, whatever its retry policy says.

    Its type is ``fatal``, or the name of your subclass. ``Fatal(error)`` has the type of another exception.
    """


class Retry(TaskError):
    """Asks for another attempt, after a delay or after that of the retry policy.

    The policy limits the number of retries. Without a policy, the limit is three::

        raise Retry("the report is not ready", after="5m")
    """

    def __init__(
        self,
        message: object = "the task asked for another attempt",
        *,
        after: Duration | None = None,
        type: str | None = None,
        **unknown: NoReturn,
    ) -> None:
        if unknown:
            raise TypeError(
                f"Retry has no option {min(unknown)}: write raise Retry(after=60) from error, and set the limit with @task(retry=…)"
            )
        super().__init__(message, type=type)
        self.after = after


class Skip(TaskError):
    """Ends the task as skipped, because there is nothing to do.

    In a workflow, downstream tasks are skipped too, unless their trigger rule allows them to run.
    """

    error_type = "skipped"


class SoftTimeout(TaskError):
    """The soft time limit has passed: finish now.

    ``progress`` and the calls that start other tasks raise it. Celery's name is ``SoftTimeLimitExceeded``.
    """


class Cancelled(BaseException):
    """The task was revoked, or has reached a time limit. It is raised once, so that ``finally`` runs.

    The clean-up can start tasks and wait again.
    As with asyncio's CancelledError, ``except Exception`` does not catch it.
    """

    error_type = "cancelled"


class InvalidArguments(TaskError, ValueError):
    """The arguments do not match the signature of the task. It is never retried."""

    error_type = "invalid_arguments"


class InvalidResult(TaskError, TypeError):
    """The result cannot be converted to JSON, or that of another task not from JSON to its type. It is never retried."""

    error_type = "invalid_result"


class DefinitionError(TypeError):
    """A task or a workflow is defined in a way that cannot work. It refuses the upload."""


class RunError(TaskError):
    """A child has failed, or a child or a signal was rejected. ``error_type`` is the type of the first failure."""


def type_of(error: BaseException | type[BaseException]) -> str:
    """Returns the error type of an exception: the name of its class, if nothing else is set."""
    if name := getattr(error, "error_type", None):
        return str(name)
    if type(error) in (Fatal, Retry):
        inner = _inner(error)  # type: ignore[arg-type]
        if inner is not None:
            return type_of(inner)
        if isinstance(error, Fatal):
            return "fatal"
    return error.__name__ if isinstance(error, type) else type(error).__name__


def _inner(error: BaseException) -> BaseException | None:
    """Returns the exception that Fatal or Retry carries on."""
    first = error.args[0] if error.args else None
    return first if isinstance(first, BaseException) else error.__cause__
