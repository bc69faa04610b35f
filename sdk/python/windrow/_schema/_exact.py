"""Refuses values that a type hint would turn into those of another class. Only the sender can know, because JSON has no classes."""

from __future__ import annotations

import contextlib
import dataclasses
import datetime
import decimal
import enum
import types
import typing
from collections.abc import Callable, Mapping, Sequence, Set, ValuesView
from typing import Any

from .._errors import DefinitionError
from . import _json, _records, _types
from ._scalars import Invalid

Check = Callable[[Any], None]

_CONVERTED = (
    decimal.Decimal,
    datetime.date,
    datetime.timedelta,
    enum.Enum,
    tuple,
)  # a NamedTuple is a list without names
_SIMPLE = (str, int, float, *_CONVERTED)
_known: dict[Any, Check] = {}


def of(hint: Any) -> Check | None:
    """Returns a function that raises Invalid for such values, or None if a hint has none."""
    origin, args = typing.get_origin(hint), typing.get_args(hint)
    if origin is typing.Annotated:
        return of(args[0])
    if inner := getattr(hint, "__supertype__", None) or getattr(hint, "__value__", None):
        return _once(hint, lambda: of(inner))
    if origin in (typing.Union, types.UnionType):
        options = [arg for arg in args if arg is not type(None)]
        return of(options[0]) if len(options) == 1 else _union(options)
    kind = origin or hint
    if isinstance(kind, type) and (_records.has_members(kind) or hasattr(kind, "model_fields")):
        return _once(hint, lambda: _record(hint, kind))
    parts = [of(arg) for arg in args if arg is not Ellipsis]

    def check(value: Any) -> None:
        if isinstance(value, Mapping):
            for key, item in value.items():
                _types.part(parts[-1], item, f".{key}")
        elif isinstance(value, (Sequence, Set, ValuesView)) and not isinstance(value, str):
            for i, item in enumerate(value):
                _types.part(parts[i % len(parts)], item, f"[{i}]")

    return check if any(parts) else None


def _once(hint: Any, build: Callable[[], Check | None]) -> Check:
    """Builds the check of a hint that can refer to itself."""
    if hint not in _known:
        check: Check | None = None
        _known[hint] = lambda value: check(value) if check else None
        with contextlib.suppress(DefinitionError):  # a result needs no type that can be read
            check = build()
    return _known[hint]


def _record(hint: Any, kind: Any) -> Check:
    hints = (
        {name: field.annotation for name, field in kind.model_fields.items()}
        if hasattr(kind, "model_fields")
        else _records._field_hints(hint)
    )
    fields = [(name, found) for name, part in hints.items() if (found := of(part))]
    is_dict = typing.is_typeddict(kind)
    lost = [
        name for name, part in hints.items() if isinstance(part, dataclasses.InitVar) or part is dataclasses.InitVar
    ]

    def check(value: Any) -> None:
        if type(value) is not kind and _records.is_subclass(type(value), kind):
            raise _records.narrowed(type(value), kind)
        if isinstance(value, dict if is_dict else kind):
            if lost:
                raise Invalid("is an InitVar, whose value would not arrive: make it an ordinary field", f".{lost[0]}")
            for name, part in fields:
                _types.part(part, value.get(name) if is_dict else getattr(value, name, None), f".{name}")

    return check


def _union(options: list[Any]) -> Check:
    checks = [(_class(option), of(option)) for option in options]
    load = None
    simple = tuple(kind for kind in options if isinstance(kind, type) and issubclass(kind, _SIMPLE))
    if any(issubclass(kind, _CONVERTED) for kind in simple):
        with contextlib.suppress(DefinitionError):
            load = _types.of(typing.Union[simple]).load

    def check(value: Any) -> None:
        own = [part for kind, part in checks if kind is type(value)]
        if load and type(value) in simple and type(got := load(_json.decoded(value))) is not type(value):
            if got != value or isinstance(value, tuple):
                raise Invalid(
                    f"this {type(value).__name__} would arrive as {type(got).__name__}: keep only one of them in the type hint"
                )
        errors = []
        for part in own or [part for _, part in checks]:
            try:
                _types.part(part, value, "")
            except Invalid as e:
                errors.append(e)
        if errors and len(errors) >= len(own):  # one of list[A] | list[B] is enough
            raise errors[0]

    return check


def _class(hint: Any) -> Any:
    return (
        _class(typing.get_args(hint)[0])
        if typing.get_origin(hint) is typing.Annotated
        else typing.get_origin(hint) or hint
    )
