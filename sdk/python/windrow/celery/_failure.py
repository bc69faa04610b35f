"""Exceptions of tasks: their form in Windrow, and the way back."""

from __future__ import annotations

from typing import Any

from celery.utils.serialization import ensure_serializable
from kombu.utils import json

from .._checks import _settings

_ARGUMENTS = "\narguments of the exception: "
_MAX_TRACE = 2000
_MAX_ARGUMENTS = 500

_OURS = {
    "timeout": ("billiard.exceptions", "TimeLimitExceeded"),
    "soft_timeout": ("billiard.exceptions", "SoftTimeLimitExceeded"),
    "revoked": ("celery.exceptions", "TaskRevokedError"),
    "expired": ("celery.exceptions", "TaskRevokedError"),
    "dependency": ("celery.exceptions", "ChordError"),
    "worker_lost": ("billiard.exceptions", "WorkerLostError"),
    "sandbox_crashed": ("billiard.exceptions", "WorkerLostError"),
    "out_of_memory": ("builtins", "MemoryError"),
    "pydantic.ValidationError": ("builtins", "ValueError"),  # its base class, because programs cannot create one
}
"""The exceptions that callers receive for some error types."""


def type_of(error: type[BaseException]) -> str:
    """Returns the error type of an exception class, such as ``KeyError`` or ``proj.errors.NoStock``."""
    module = error.__module__
    if module.startswith("pydantic") and error.__name__ == "ValidationError":
        module = "pydantic"  # from which programs import it
    return error.__name__ if module == "builtins" else f"{module}.{error.__name__}"


def describe(error: Any, traceback: str | None) -> dict[str, Any]:
    """Returns an exception in the form that the host reads. Callers raise it again with the same arguments.

    It can also be the dict that a task passes to update_state, with ``exc_type`` and ``exc_message``.
    """
    if not isinstance(error, BaseException):
        found = error if isinstance(error, dict) else {"exc_message": error}
        names = [found.get("exc_module"), found.get("exc_type") or "Exception"]
        said = found.get("exc_message")
        error = Exception(*(said if isinstance(said, (list, tuple)) else [said or ""]))
        kind = ".".join(name for name in names if name and name != "builtins")
        return {**describe(error, traceback), "type": kind[:64]}
    message = str(_settings.explain(error) or error)
    trace = (traceback or "")[-_MAX_TRACE:]
    if list(error.args) != [message]:
        arguments = json.dumps(ensure_serializable(error.args, json.dumps))
        if len(arguments) <= _MAX_ARGUMENTS:
            trace = trace.rstrip("\n") + _ARGUMENTS + arguments
    return {"type": type_of(type(error))[:64], "message": message[:1000] or type(error).__name__, "trace": trace}


def original(error: dict[str, Any]) -> dict[str, Any]:
    """Returns the error of the replacement if that has failed. The replaced task has its trace, but another type."""
    while error.get("reason") == "replacement_failed":
        error = {**error, "reason": None, **error["details"]["error"]}
    return error


def restore(error: dict[str, Any]) -> dict[str, Any]:
    """Returns the error of a task as Celery's result backends store it."""
    trace, _, arguments = error.get("trace", "").partition(_ARGUMENTS)
    module, _, name = error["type"].rpartition(".")
    if error["type"] in _OURS:
        module, name = _OURS[error["type"]]
        arguments = ""
    return {
        "traceback": trace or None,
        "result": {
            "exc_type": name,
            "exc_module": module or "builtins",
            "exc_message": json.loads(arguments) if arguments else [error.get("message", "")],
        },
    }
