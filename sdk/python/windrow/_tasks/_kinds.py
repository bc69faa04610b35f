"""What type hints say about the values in a workflow. JSON does not: it has a Decimal or a time as a text."""

from __future__ import annotations

import collections.abc
import datetime
import enum
import types
import typing
from typing import Any

from .._schema import _records


class Number:
    """A computed int or float."""


class Timestamp(datetime.datetime):
    """A time of the expression language. It is in UTC."""


class Duration(datetime.timedelta):
    """A duration of the expression language."""


class Run(typing.TypedDict):
    """The hint of ``workflow.run``."""

    id: str
    workflow: str
    type: str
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


def result(node: dict[str, Any]) -> Any:
    """Returns the hint of a step's result."""
    if "map" in node:
        return types.GenericAlias(list, result(node["map"]["do"]))
    call = node.get("loop", {}).get("do") or node.get("sensor", {}).get("poll") or node
    function = getattr(call.get("task"), "function", None)
    return _records.hints(function).get("return", Any) if function else Any
