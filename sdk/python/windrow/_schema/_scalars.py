"""JSON Schemas and converters of simple types."""

from __future__ import annotations

import base64
import datetime
import decimal
import ipaddress
import json
import pathlib
import re
import uuid
from collections.abc import Callable
from typing import Any

from .. import _duration

Load = Callable[[Any], Any]

strict = False
"""Whether unknown fields are errors. A node checks that when a task is submitted, and so do tests."""


class Invalid(ValueError):
    """A value that does not match its type. The path names the part of it."""

    def __init__(self, reason: str, path: str = "") -> None:
        super().__init__(reason)
        self.reason = reason
        self.path = path

    def inside(self, part: str) -> Invalid:
        self.path = part + self.path
        return self

    def __str__(self) -> str:
        return f"{self.path.lstrip('.')}: {self.reason}" if self.path else self.reason


_NAMES = {
    str: "a string",
    dict: "an object",
    list: "a list",
    bool: "true or false",
    int: "a number",
    float: "a number",
    type(None): "null",
}


def called(value: Any) -> str:
    """Returns the name of a value's JSON type."""
    return _NAMES.get(type(value), type(value).__name__)


def expected(what: str, value: Any) -> Invalid:
    return Invalid(f"must be {what}, not {called(value)}")


def _str(value: Any) -> Any:
    if type(value) is str:
        return value
    raise expected("a string", value)


def _int(value: Any) -> Any:
    if type(value) is int:
        return value
    if type(value) is float and abs(value) > 2**53:
        raise Invalid(f"is {value}, which may have lost digits: use a str for a number of more than 64 bits")
    if type(value) is float and value.is_integer():
        return int(value)
    if type(value) is float:
        raise Invalid(f"is {value}; it must be a whole number")
    raise expected("a whole number", value)


def _float(value: Any) -> Any:
    if type(value) is float:
        return value
    if type(value) is int:
        return float(value)
    raise expected("a number", value)


def _bool(value: Any) -> Any:
    if type(value) is bool:
        return value
    raise expected("true or false", value)


def _none(value: Any) -> Any:
    if value is None:
        return value
    raise expected("null", value)


def _bytes(value: Any) -> bytes:
    try:
        return base64.b64decode(_str(value), validate=True)
    except ValueError:
        raise Invalid("must be base64") from None


_FRACTION = re.compile(r"(\.\d{1,6})\d*")


def _datetime(value: Any) -> datetime.datetime:
    """Reads RFC 3339. A time without a time zone is in UTC."""
    text = _FRACTION.sub(lambda found: found[1].ljust(7, "0"), _str(value))
    try:
        time = datetime.datetime.fromisoformat(text[:-1] + "+00:00" if text[-1:] in "Zz" else text)
    except ValueError:
        raise Invalid(f"is {value!r}; it must be a time such as 2027-01-31T09:00:00Z") from None
    return time if time.tzinfo else time.replace(tzinfo=datetime.timezone.utc)


def _text(read: Callable[[str], Any], example: str) -> Load:
    """Returns a converter of texts that have a form of their own."""

    def load(value: Any) -> Any:
        try:
            return read(_str(value))
        except Invalid:
            raise
        except (ValueError, ArithmeticError):
            raise Invalid(f"is {value!r}; it must have a form such as {example}") from None

    return load


_written: dict[int, tuple[float, str]] = {}
"""The floats of the last call of with_digits and their texts, by their ids."""


def with_digits(text: bytes) -> Any:
    """Decodes JSON, and remembers how its numbers were written, so that a Decimal has all their digits."""

    def read(digits: str) -> float:
        number = float(digits)
        _written[id(number)] = number, digits
        return number

    _written.clear()
    return json.loads(text, parse_float=read)


def _decimal(value: Any) -> decimal.Decimal:
    if id(value) in _written:
        return decimal.Decimal(_written[id(value)][1])
    if type(value) in (int, float):
        return decimal.Decimal(repr(value))
    if type(value) is not str:
        raise expected("a number or a string", value)
    number: decimal.Decimal = _text(decimal.Decimal, "12.50")(value)
    return number


def _timedelta(value: Any) -> datetime.timedelta:
    if type(value) not in (int, float, str):
        raise expected("a number of seconds or a string", value)
    try:
        return datetime.timedelta(seconds=_duration.seconds(value))
    except (ValueError, OverflowError) as e:
        raise Invalid(str(e)) from None


def _schema(kind: Any, format: str | None = None) -> dict[str, Any]:
    return {"type": kind, "format": format} if format else {"type": kind}


# The format "date-time" would refuse times without a time zone.
DATETIME = {
    "type": "string",
    "format": "iso-date-time",
    "pattern": r"^\d{4}-\d\d-\d\d",
    "examples": ["2027-01-31T09:00:00Z"],
}

SCALARS: dict[Any, tuple[dict[str, Any], Load]] = {
    str: (_schema("string"), _str),
    int: (_schema("integer"), _int),
    float: (_schema("number"), _float),
    bool: (_schema("boolean"), _bool),
    type(None): (_schema("null"), _none),
    bytes: ({"type": "string", "contentEncoding": "base64"}, _bytes),
    bytearray: ({"type": "string", "contentEncoding": "base64"}, lambda value: bytearray(_bytes(value))),
    datetime.datetime: (DATETIME, _datetime),
    datetime.date: (_schema("string", "date"), _text(datetime.date.fromisoformat, "2027-01-31")),
    datetime.time: (_schema("string", "iso-time"), _text(datetime.time.fromisoformat, "09:00:00")),
    datetime.timedelta: (_schema(["number", "string"], "timedelta"), _timedelta),
    decimal.Decimal: (_schema(["number", "string"], "decimal"), _decimal),
    uuid.UUID: (_schema("string", "uuid"), _text(uuid.UUID, "6f0c1d9e-2b1a-4c7e-9d57-0c4d3f1f9a55")),
    ipaddress.IPv4Address: (_schema("string", "ipv4"), _text(ipaddress.IPv4Address, "192.0.2.1")),
    ipaddress.IPv6Address: (_schema("string", "ipv6"), _text(ipaddress.IPv6Address, "2001:db8::1")),
    **{
        kind: (_schema("string"), _text(kind, "reports/sales.csv"))
        for kind in (pathlib.Path, pathlib.PurePath, pathlib.PurePosixPath)
    },
}


def nullable(schema: dict[str, Any]) -> dict[str, Any]:
    """Returns a schema that also allows null."""
    if not schema:
        return schema
    if "type" not in schema:
        return {"anyOf": [*(schema["anyOf"] if schema.keys() == {"anyOf"} else [schema]), {"type": "null"}]}
    kinds = schema["type"] if isinstance(schema["type"], list) else [schema["type"]]
    schema = {**schema, "type": [*kinds, "null"]}
    if "enum" in schema:
        schema["enum"] = [*schema["enum"], None]
    return schema
