"""Exceptions of tasks: their form in Windrow, and the way back.

An error has a type, a message and a trace. If these do not restore the exception, the trace ends with what Celery's backends store.
"""

from __future__ import annotations

import json
import sys
import types
from typing import Any

from .._checks import _settings
from . import _values

STORED = "stored"
"""Stands for an exception that is too large for an error. The backend has stored it as the task's state."""

_EXCEPTION = "\nexception for Celery: "
_MAX_TYPE, _MAX_MESSAGE, _MAX_EXCEPTION, _MAX_TRACE, _MAX_ERROR = 64, 800, 1000, 2000, 3900  # bytes
_OTHER_VERSION = "Tasks run on Python 3.14. If your workers use another version, run your tests with 3.14.\n"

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
    """Returns the error type of an exception class, such as ``KeyError`` or ``shop.models.Order.DoesNotExist``."""
    module, name = error.__module__, error.__qualname__.rpartition("<locals>.")[2]
    if module.startswith("pydantic") and name == "ValidationError":
        module = "pydantic"  # from which programs import it
    return _cut(name if module == "builtins" else f"{module}.{name}", _MAX_TYPE)


def _cut(text: str, limit: int) -> str:
    return text.encode("utf-8", "replace")[:limit].decode(errors="ignore")


def describe(error: Any, packed: Any, traceback: str | None) -> tuple[dict[str, Any], bool]:
    """Returns an exception in the form that the host reads, and whether that is enough to restore it.

    ``packed`` is the exception as a backend stores it. ``error`` can also be the dict that a task passes to update_state.
    """
    if isinstance(error, BaseException):
        kind, message = type_of(type(error)), str(_settings.explain(error) or error) or type(error).__name__
    else:
        found = error if isinstance(error, dict) else {"exc_message": error}
        names = [found.get("exc_module"), found.get("exc_type") or "Exception"]
        kind = _cut(".".join(name for name in names if name and name != "builtins"), _MAX_TYPE)
        message = str(found.get("exc_message")) or kind
    failure = {"type": kind, "message": _cut(message, _MAX_MESSAGE)}
    text = json.dumps(packed)
    fits, end = len(text) <= _MAX_EXCEPTION, ""
    if kind == "pydantic.ValidationError" or packed == _guess(failure):
        fits, traceback = (
            True,
            traceback and traceback.replace(_EXCEPTION, _EXCEPTION.replace(":", " :")),
        )  # restore must not find it
    else:
        end = _EXCEPTION + (text if fits else json.dumps(STORED))
    if traceback and _is_missing_in_python(error):
        traceback += _OTHER_VERSION
    trace = (traceback or "").rstrip("\n" if end else "")[-_MAX_TRACE:]
    while (
        len(json.dumps({**failure, "trace": trace + end}, ensure_ascii=False).encode("utf-8", "replace")) > _MAX_ERROR
    ):
        trace, failure["message"] = trace[len(trace) // 4 + 1 :], failure["message"][: None if trace else 200]
    return {**failure, "trace": trace + end}, fits


def _is_missing_in_python(error: Any) -> bool:
    """Reports whether an error is about a name that a module or class of the standard library lacks."""
    module = ""
    if isinstance(error, ImportError):
        module = error.name or ""
    elif isinstance(error, AttributeError):
        module = error.obj.__name__ if type(error.obj) is types.ModuleType else type(error.obj).__module__
    return module != "builtins" and module.partition(".")[0] in sys.stdlib_module_names


def _guess(error: dict[str, Any]) -> dict[str, Any]:
    """Returns the exception that the type and the message of an error describe."""
    module, _, name = error["type"].rpartition(".")
    module, name = _OURS.get(error["type"], (module or "builtins", name))
    return {"exc_type": name, "exc_message": [error.get("message", "")], "exc_module": module}


def restore(error: dict[str, Any], accept: Any) -> tuple[Any, str | None, bool]:
    """Returns the exception of an error as Celery's backends store it, its traceback, and whether the exception is exact."""
    trace, _, text = error.get("trace", "").rpartition(_EXCEPTION)
    if _EXCEPTION not in error.get("trace", ""):
        return _guess(error), text or None, True
    packed = json.loads(text)
    return (
        (_guess(error), trace or None, False)
        if packed == STORED
        else (_values.unpack(packed, accept), trace or None, True)
    )
