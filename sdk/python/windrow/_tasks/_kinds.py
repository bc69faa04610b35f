"""What type hints say about the values in a workflow. JSON does not: it has a Decimal or a time as a text."""

from __future__ import annotations

import collections.abc
import datetime
import decimal
import enum
import types
import typing
from typing import Any

from .._schema import _json, _records


class Number:
    """A computed int or float."""


class Timestamp(datetime.datetime):
    """A time of the expression language. It is in UTC."""


class Duration(datetime.timedelta):
    """A duration of the expression language."""


State = typing.Literal["success", "failure", "skipped", "upstream_failed", "revoked", "removed"]
"""The hint of ``workflow.state``."""


class Run(typing.TypedDict):
    """The hint of ``workflow.run``."""

    id: str
    workflow: str
    type: typing.Literal["manual", "scheduled", "backfill", "child", "asset"]
    state: str
    version: int
    is_latest: bool
    logical_date: Timestamp
    data_interval_start: Timestamp
    data_interval_end: Timestamp


def _bare(hint: Any) -> Any:
    """Returns a hint without None, annotations and aliases."""
    origin, args = typing.get_origin(hint), typing.get_args(hint)
    for name in ("__supertype__", "__value__"):
        if hasattr(hint, name):
            return _bare(getattr(hint, name))
    if origin is typing.Annotated:
        return _bare(args[0])
    if origin not in (typing.Union, types.UnionType, typing.Literal):
        return Any if hint is object or isinstance(hint, typing.TypeVar) else hint
    options = {type(arg) if origin is typing.Literal else _bare(arg) for arg in args} - {type(None)}
    if len(options) == 1:
        return options.pop()
    return float if options == {int, float} else Any


def of(hint: Any) -> Any:
    """Returns the class of the values with a hint, or Any if it is unknown."""
    hint = _bare(hint)
    kind = typing.get_origin(hint) or hint
    if kind is collections.abc.Sequence:
        return list
    return dict if kind is collections.abc.Mapping else kind if isinstance(kind, type) else Any


def is_optional(hint: Any) -> bool:
    """Reports whether a hint allows None and other values."""
    origin, args = typing.get_origin(hint), typing.get_args(hint)
    if hasattr(hint, "__value__") or origin is typing.Annotated:
        return is_optional(hint.__value__ if origin is not typing.Annotated else args[0])
    return of(hint) is Any or (
        origin in (typing.Union, types.UnionType, typing.Literal) and (None in args or type(None) in args)
    )


def fields(hint: Any) -> dict[str, str | int] | None:
    """Returns the key in JSON for each field of a class, or None if its values can have any keys."""
    kind = of(hint)
    if hasattr(kind, "model_fields"):  # pydantic
        if (
            kind.model_config.get("extra") == "allow"
            or kind.__pydantic_decorators__.model_serializers
            or "root" in kind.model_fields
        ):
            return None
        found = {**kind.model_fields, **kind.model_computed_fields}
        return {
            name: getattr(field, "serialization_alias", None) or field.alias or name for name, field in found.items()
        }
    if kind is Any or hasattr(kind, "__pydantic_serializer__"):
        return None
    if _records.is_named_tuple(kind):
        return {name: i for i, name in enumerate(kind._fields)}
    return {name: name for name in _json._fields(kind)} or None


def has_int_keys(hint: Any) -> bool:
    return of(hint) is dict and [of(arg) for arg in typing.get_args(_bare(hint))[:1]] == [int]


def is_enum(kind: Any) -> bool:
    return isinstance(kind, enum.EnumMeta)


def part(hint: Any, key: Any) -> Any:
    """Returns the hint of a field or an item, or None if such values have no parts."""
    hint, kind = _bare(hint), of(hint)
    args = typing.get_args(hint)
    if kind is Any:
        return Any
    if hasattr(kind, "model_fields"):  # pydantic
        fields = kind.model_fields.items()
        return next((field.annotation for name, field in fields if key in (name, field.alias)), Any)
    if _records.has_members(kind):
        members = enumerate(_records.members(hint))
        return next((member.hint for i, member in members if key in (i, member.name)), Any)
    if issubclass(kind, tuple) and args and args[-1] is not Ellipsis:
        return args[key] if isinstance(key, int) else Any
    if issubclass(kind, (list, tuple, collections.deque)):
        return args[0] if args else Any
    if issubclass(kind, dict):
        return args[1] if len(args) == 2 else Any
    return Any if hasattr(kind, "parse_obj") else None


def lost(given: Any, wanted: Any) -> str:
    """Returns the part of a value that stays JSON because the hint of its parameter omits it, or "". Without a hint, wanted is None."""
    kind, parts = of(given), typing.get_args(_bare(given))
    if kind in (list, dict, set, tuple) and (wanted is None or of(wanted) is kind):
        hints = typing.get_args(_bare(wanted))
        if has_int_keys(given) and not hints:
            return "int key"
        return next(filter(None, map(lost, parts, hints or [None] * len(parts))), "")
    differs = kind in (decimal.Decimal, datetime.date, datetime.datetime) or (
        is_enum(kind) and not issubclass(kind, (str, int))
    )
    return kind.__name__ if differs and wanted is None else ""


def narrowed(given: Any, wanted: Any) -> str:
    """Returns an error if the hint of a parameter has only a base class of a class in the hint of its value, or ""."""
    kinds = classes(wanted)
    return next(
        (
            str(_records.narrowed(a, b))
            for a in classes(given)
            for b in kinds
            if a not in kinds and _records.is_subclass(a, b)
        ),
        "",
    )


def classes(hint: Any) -> list[Any]:
    """Returns all classes that a hint names."""
    return [typing.get_origin(hint) or hint, *(kind for arg in typing.get_args(hint) for kind in classes(arg))]


def result(node: dict[str, Any]) -> Any:
    """Returns the hint of a step's result."""
    if "map" in node:
        return types.GenericAlias(list, result(node["map"]["do"]))
    call = node.get("loop", {}).get("do") or node.get("sensor", {}).get("poll") or node
    function = getattr(call.get("task"), "function", None)
    return _records.hints(function).get("return", Any) if function else Any
