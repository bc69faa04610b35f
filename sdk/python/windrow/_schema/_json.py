"""Converts Python values to JSON."""

from __future__ import annotations

import base64
import dataclasses
import datetime
import decimal
import enum
import functools
import json
import os
import uuid
from collections.abc import Callable, Iterator
from typing import Any

from .._errors import InvalidResult
from . import _models

_BYTES = (bytes, bytearray, memoryview)
_TEXTS = (decimal.Decimal, uuid.UUID, os.PathLike)


def plain(value: Any) -> Any:
    """Returns a value that json can encode, for one that it cannot."""
    if isinstance(value, datetime.datetime):
        if value.tzinfo is None:  # local time is UTC in a task
            return value.isoformat() + "Z"
        text = value.isoformat()
        return text[:-6] + "Z" if text.endswith("+00:00") else text
    if isinstance(value, (datetime.date, datetime.time)):
        return value.isoformat()
    if isinstance(value, datetime.timedelta):
        return value.total_seconds()
    if isinstance(value, enum.Enum):
        return value.value
    if isinstance(value, _TEXTS):
        return str(value)
    if isinstance(value, _BYTES):
        return base64.b64encode(value).decode("ascii")
    if isinstance(value, (set, frozenset)):
        return _sorted(value)
    kind: Any = type(value)
    if hasattr(kind, "__pydantic_serializer__") and not hasattr(kind, "model_dump"):  # a dataclass of pydantic
        return kind.__pydantic_serializer__.to_python(value, mode="json", by_alias=True)
    if names := _fields(kind):
        return {name: getattr(value, name) for name in names}
    for name, arguments in _METHODS:
        method = getattr(kind, name, None)
        if callable(method):
            return method(value, **arguments)
    if isinstance(value, _VIEWS):
        return list(value)
    if hasattr(kind, "keys") and hasattr(kind, "__getitem__"):
        return {key: value[key] for key in value.keys()}
    raise TypeError(f"{kind.__name__} cannot be converted to JSON")


def argument(value: Any) -> Any:
    """Returns a value as an argument of a task. In contrast to results, types of pydantic can validate it again."""
    kind: Any = type(value)
    if hasattr(kind, "get_secret_value"):
        return _models.secret(value)
    return _models.dump(value) if hasattr(kind, "__pydantic_serializer__") else plain(value)


_VIEWS: tuple[Any, ...] = (type({}.keys()), type({}.values()), type({}.items()), range)

# Methods of pydantic models, numpy arrays and numbers, and of many other classes.
_METHODS: tuple[tuple[str, dict[str, Any]], ...] = (
    ("model_dump", {"mode": "json", "by_alias": True}),
    ("tolist", {}),
    ("to_dict", {}),
    ("dict", {}),
    ("isoformat", {}),
)


@functools.cache
def _fields(kind: Any) -> tuple[str, ...]:
    """Returns the fields of a dataclass or an attrs class."""
    if dataclasses.is_dataclass(kind):
        return tuple(field.name for field in dataclasses.fields(kind))
    return tuple(field.name for field in getattr(kind, "__attrs_attrs__", ()))


def _sorted(values: Any) -> list[Any]:
    """Returns a set as a list, in the same order in each attempt if possible."""
    try:
        return sorted(values)
    except TypeError:
        return list(values)


def _encoder(plain: Callable[[Any], Any]) -> Callable[[Any], bytes]:
    """Returns a function that encodes values as JSON. It raises InvalidResult and names the part that cannot be encoded."""
    encoder = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=plain)
    # The encoder that JSONEncoder creates for each value. Creating it once makes small results cheaper.
    fast = json.encoder.c_make_encoder and json.encoder.c_make_encoder(  # type: ignore[attr-defined]
        None, plain, json.encoder.encode_basestring, None, ":", ",", False, False, False
    )

    def encode(value: Any) -> bytes:
        try:
            return "".join(fast(value, 0)).encode() if fast else encoder.encode(value).encode()
        except (TypeError, ValueError, RecursionError):
            pass
        return encoder.encode(_rebuilt(value, "", (), plain)).encode()

    return encode


encode = _encoder(plain)
encode_call = _encoder(argument)
"""Encodes a call, a canvas or another request with arguments of tasks."""


scan: Any = json.JSONDecoder().scan_once  # type: ignore[attr-defined]
"""Decodes JSON that is valid and begins at an index. It returns the value and the end."""


def decoded(value: Any, encode: Callable[[Any], bytes] = encode) -> Any:
    """Returns a value as a reader of its JSON sees it."""
    return json.loads(encode(value))


def _rebuilt(value: Any, path: str, parents: tuple[int, ...], plain: Callable[[Any], Any]) -> Any:
    """Converts a value part by part: keys to text, and everything else to types that json knows."""
    if value is None or isinstance(value, (bool, int)):
        return value
    if isinstance(value, str):
        try:
            value.encode()
        except UnicodeEncodeError as e:
            raise InvalidResult(f"{path or 'the result'} contains invalid text: {e.reason}") from None
        return value
    if isinstance(value, float):
        if value - value != 0:
            raise InvalidResult(f"{path or 'the result'} is {value}, which JSON does not have: use None")
        return value
    if id(value) in parents:
        raise InvalidResult(f"{path or 'the result'} contains itself")
    parents = (*parents, id(value))
    if isinstance(value, dict):
        return {
            _key(key, path): _rebuilt(item, f"{path}.{key}" if path else str(key), parents, plain)
            for key, item in value.items()
        }
    if isinstance(value, (list, tuple, Iterator)):  # only this function reads iterators, because that is possible once
        return [_rebuilt(item, f"{path}[{i}]", parents, plain) for i, item in enumerate(value)]
    try:
        value = plain(value)
    except TypeError as e:
        raise InvalidResult(
            f"{path or 'the result'}: {e}. Return a dict, a dataclass or another type with a JSON form"
        ) from None
    return _rebuilt(value, path, parents, plain)


def _key(key: Any, path: str) -> str:
    if isinstance(key, enum.Enum):
        key = key.value
    if isinstance(key, str):
        return key
    if key is None or isinstance(key, (bool, int, float)):
        return json.dumps(key)
    try:
        text = plain(key)
    except TypeError:
        text = None
    if not isinstance(text, (str, int, float)):
        raise InvalidResult(f"{path or 'the result'} has a key of type {type(key).__name__}: use text as keys")
    return str(text)
