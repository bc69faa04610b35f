"""Carries what Celery's serializers write through a server, which stores only JSON.

Valid JSON stays readable for other programs. Everything else, such as NaN or a pickle, is wrapped:
``{"__celery__": {"content_type": …, "content_encoding": …, "text" or "base64": …}}``.
"""

from __future__ import annotations

import base64
import json
from typing import Any, NoReturn

from kombu import serialization
from kombu.utils import json as kombu_json

KEY = "__celery__"

JSON = "application/json"


class NeedsMessage(Exception):
    """A call or canvas has something that only Celery's own messages express."""


def is_usual(serializer: str | None) -> bool:
    """Reports whether a serializer is Celery's own JSON. A project can register another one with the same name."""
    registry = serialization.registry
    usual = registry._encoders["json"].encoder is kombu_json.dumps and registry._decoders[JSON] is kombu_json.loads
    return usual and serializer in (None, "json")


def plain(value: Any) -> bytes:
    """Encodes a request with Celery's JSON. It raises NeedsMessage if a value would have to be wrapped, or cannot be encoded."""
    try:
        text: str = kombu_json.dumps(value, allow_nan=False)
    except (TypeError, ValueError):
        raise NeedsMessage from None
    if KEY in text:
        raise NeedsMessage
    return text.encode()


def pack(value: Any, serializer: str) -> Any:
    """Returns a value as JSON values. It raises kombu's EncodeError."""
    content_type, encoding, payload = serialization.dumps(value, serializer=serializer)
    if isinstance(payload, str):
        payload = payload.encode()
    if content_type == JSON and KEY.encode() not in payload:
        try:
            return json.loads(payload, parse_float=_exact, parse_constant=_refuse)
        except ValueError:
            pass
    try:
        body = {"text": payload.decode()}
    except UnicodeDecodeError:
        body = {"base64": base64.b64encode(payload).decode()}
    return {KEY: {"content_type": content_type, "content_encoding": encoding, **body}}


def _exact(text: str) -> float:
    """Reads a number, unless writing it again would change it, as with a Decimal."""
    return number if repr(number := float(text)) == text else _refuse(text)


def _refuse(text: str) -> NoReturn:
    raise ValueError(text)


def is_wrapped(value: Any) -> bool:
    return (
        isinstance(value, dict)
        and len(value) == 1
        and isinstance(value.get(KEY), dict)
        and "content_type" in value[KEY]
    )


def unpack(value: Any, accept: Any) -> Any:
    """Returns what pack has received. ``accept`` lists the allowed serializers, as ``accept_content`` does.

    A list can contain wrapped values, because a server passes results on as arguments.
    """
    if is_wrapped(value):
        wrapped = value[KEY]
        payload = wrapped["text"].encode() if "text" in wrapped else base64.b64decode(wrapped["base64"])
        allowed = serialization.prepare_accept_content(accept)
        return serialization.loads(payload, wrapped["content_type"], wrapped["content_encoding"], accept=allowed)
    text = json.dumps(value)
    if KEY in text and isinstance(value, list):
        return [unpack(item, accept) for item in value]
    return serialization.loads(text.encode(), JSON, "utf-8", force=True)
