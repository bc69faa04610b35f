"""Stands in for orjson, which is compiled code: the same functions, written with json."""

from __future__ import annotations

import dataclasses
import datetime
import enum
import json
import math
import uuid
from collections.abc import Callable
from json import JSONDecodeError
from typing import Any

__version__ = "3.11.0"

(
    OPT_APPEND_NEWLINE, OPT_INDENT_2, OPT_NAIVE_UTC, OPT_NON_STR_KEYS, OPT_OMIT_MICROSECONDS, OPT_PASSTHROUGH_DATACLASS,
    OPT_PASSTHROUGH_DATETIME, OPT_PASSTHROUGH_SUBCLASS, OPT_SERIALIZE_DATACLASS, OPT_SERIALIZE_NUMPY, OPT_SERIALIZE_UUID,
    OPT_SORT_KEYS, OPT_STRICT_INTEGER, OPT_UTC_Z,
) = (1 << bit for bit in range(14))  # fmt: skip

JSONEncodeError = TypeError


class Fragment:
    """JSON that is written as it is."""

    def __init__(self, contents: bytes | str) -> None:
        self.contents = contents


def loads(text: bytes | bytearray | memoryview | str) -> Any:
    """Returns the value of a JSON text."""
    try:
        return json.loads(text if isinstance(text, str) else bytes(text).decode(), parse_constant=_refuse)
    except (RecursionError, TypeError, UnicodeDecodeError) as e:
        raise JSONDecodeError(str(e), "", 0) from None


def _refuse(name: str) -> None:
    raise JSONDecodeError(f"{name} is not JSON", name, 0)


def dumps(value: Any, default: Callable[[Any], Any] | None = None, option: int | None = None) -> bytes:
    """Returns a value as JSON. ``default`` converts objects that orjson does not know."""
    options = option or 0
    try:
        text = json.dumps(
            _Converter(default, options).convert(value),
            ensure_ascii=False,
            indent=2 if options & OPT_INDENT_2 else None,
            separators=(",", ": " if options & OPT_INDENT_2 else ":"),
            sort_keys=bool(options & OPT_SORT_KEYS),
        )
        return (text + "\n" * bool(options & OPT_APPEND_NEWLINE)).encode()
    except RecursionError:
        raise JSONEncodeError("Recursion limit reached") from None
    except UnicodeEncodeError as e:
        raise JSONEncodeError(f"str is not valid UTF-8: {e.reason}") from None


_PLAIN = frozenset((str, int, float, bool, type(None), dict, list, tuple))
_BASES: tuple[type, ...] = (str, int, dict, list)
"""The types whose subclasses orjson knows."""


class _Converter:
    """Converts values to those that json writes as orjson does."""

    def __init__(self, default: Callable[[Any], Any] | None, options: int) -> None:
        self.default, self.options = default, options
        self.min_int, self.max_int = (1 - 2**53, 2**53 - 1) if options & OPT_STRICT_INTEGER else (-(2**63), 2**64 - 1)

    def convert(self, value: Any) -> Any:
        kind = type(value)
        if isinstance(value, enum.Enum):
            return self.convert(value.value)
        if kind not in _PLAIN and not self.options & OPT_PASSTHROUGH_SUBCLASS:
            kind = next((base for base in _BASES if isinstance(value, base)), kind)
        if kind is str or kind is bool or value is None:
            return value
        if kind is dict:
            return {key if type(key) is str else self.key(key): self.convert(part) for key, part in value.items()}
        if kind is list or kind is tuple:
            return [self.convert(part) for part in value]
        if kind is int:
            if not self.min_int <= value <= self.max_int:
                raise JSONEncodeError(f"Integer exceeds {self.max_int.bit_length()}-bit range")
            return value
        if kind is float:
            return value if math.isfinite(value) else None
        return self.convert(self.known(value))

    def known(self, value: Any) -> Any:
        """Returns an object as a simpler value."""
        if isinstance(value, uuid.UUID):
            return str(value)
        if isinstance(value, (datetime.date, datetime.time)) and not self.options & OPT_PASSTHROUGH_DATETIME:
            return _time(value, self.options)
        if (
            dataclasses.is_dataclass(value)
            and not isinstance(value, type)
            and not self.options & OPT_PASSTHROUGH_DATACLASS
        ):
            return {
                field.name: getattr(value, field.name) for field in dataclasses.fields(value) if field.name[0] != "_"
            }
        if isinstance(value, Fragment):
            return loads(value.contents)
        if self.options & OPT_SERIALIZE_NUMPY and hasattr(value, "tolist"):
            return value.tolist()
        try:
            return self.default(value)  # type: ignore[misc]
        except Exception as e:
            raise JSONEncodeError(f"Type is not JSON serializable: {type(value).__name__}") from e

    def key(self, key: Any) -> str:
        """Returns a key that is not simply a string."""
        if not self.options & OPT_NON_STR_KEYS:
            raise JSONEncodeError("Dict key must be str")
        text = self.convert(key)
        if isinstance(text, (dict, list)):
            raise JSONEncodeError(f"Dict key cannot be {type(key).__name__}")
        return text if isinstance(text, str) else json.dumps(text)


def _time(value: Any, options: int) -> str:
    if options & OPT_OMIT_MICROSECONDS and hasattr(value, "microsecond"):
        value = value.replace(microsecond=0)
    if options & OPT_NAIVE_UTC and isinstance(value, datetime.datetime) and value.tzinfo is None:
        value = value.replace(tzinfo=datetime.timezone.utc)
    text = str(value.isoformat())
    return text[:-6] + "Z" if options & OPT_UTC_Z and text.endswith("+00:00") else text


__all__ = ["Fragment", "JSONDecodeError", "JSONEncodeError", "dumps", "loads"]
