"""Saves work that Celery does for each task, and that few tasks need. It would be half of the time of a small attempt."""

from __future__ import annotations

from typing import Any

from celery.app import trace
from celery.app.task import Context
from celery.utils.saferepr import saferepr
from kombu.serialization import dumps, registry
from kombu.utils import json

from .._schema import _json


def install() -> None:
    """Lets Celery describe arguments only if somebody reads the text, and results not at all: only its workers log them."""
    Context.argsrepr, Context.kwargsrepr = _Description("args"), _Description("kwargs")
    trace.saferepr = lambda *args, **options: ""


class _Description:
    """An attribute of ``self.request`` that describes another one. A header with the same name replaces it."""

    def __init__(self, name: str) -> None:
        self._name = name

    def __get__(self, request: Any, kind: Any = None) -> Any:
        return self if request is None else saferepr(getattr(request, self._name))


def decode(text: bytes) -> Any:
    """Decodes JSON with the types that Celery marks, such as datetime. The name of a mark can have escapes."""
    return json.loads(text) if b"__type__" in text or b"\\u00" in text else _json.scan(text.decode(), 0)[0]


def encode(value: Any) -> bytes:
    """Encodes a result. It raises EncodeError, which the tracer expects."""
    if _is_simple(value) and registry._encoders["json"].encoder is json.dumps:  # a project can register its own
        return _json.encode(value)
    text = dumps(value, serializer="json")[2]
    return text if isinstance(text, bytes) else text.encode()


def _is_simple(value: Any) -> bool:
    """Reports whether all encoders write a value in the same way, and cannot fail."""
    kind = type(value)
    return (
        value is None or kind is bool or (kind is int and value.bit_length() < 64) or (kind is str and value.isascii())
    )
