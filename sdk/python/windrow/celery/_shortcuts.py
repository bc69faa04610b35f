"""Saves work that Celery does for each task, and that few tasks need. It would be half of the time of a small attempt."""

from __future__ import annotations

import json
from typing import Any

from celery.app import trace
from celery.app.task import Context
from celery.utils.saferepr import saferepr

from .._schema import _json
from . import _values


def install() -> None:
    """Lets Celery describe arguments only if somebody reads the text, and results not at all: only its workers log them."""
    Context.argsrepr, Context.kwargsrepr = _Description("args"), _Description("kwargs")
    trace.saferepr = lambda *args, **options: ""
    trace.traceback_clear = lambda exc=None: (
        None
    )  # the debugger of a replay needs the variables, so the worker clears them later


class _Description:
    """An attribute of ``self.request`` that describes another one. A header with the same name replaces it."""

    def __init__(self, name: str) -> None:
        self._name = name

    def __get__(self, request: Any, kind: Any = None) -> Any:
        return self if request is None else saferepr(self._value(request), 1024)

    def _value(self, request: Any) -> Any:
        value = getattr(request, self._name)
        return tuple(value) if isinstance(value, list) else value  # as delay has received it


def has_marks(text: bytes) -> bool:
    """Reports whether JSON may contain types that Celery marks, such as datetime. The name of a mark can have escapes."""
    return b"__type__" in text or b"__celery__" in text or b"\\u00" in text


def encode(value: Any, serializer: str) -> bytes:
    """Encodes a result. It raises EncodeError, which the tracer expects."""
    if _is_simple(value) and _values.is_usual(serializer):
        return _json.encode(value)
    return json.dumps(_values.pack(value, serializer)).encode()


def _is_simple(value: Any) -> bool:
    """Reports whether all encoders write a value in the same way, and cannot fail."""
    kind = type(value)
    return (
        value is None or kind is bool or (kind is int and value.bit_length() < 64) or (kind is str and value.isascii())
    )
