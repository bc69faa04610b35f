"""Derives JSON Schemas and converters from type hints."""

from __future__ import annotations

import collections
import collections.abc
import contextlib
import dataclasses
import datetime
import enum
import json
import re
import types
import typing
from typing import Any, NamedTuple

from .._errors import DefinitionError
from . import _field, _json, _records, _scalars
from ._records import NO_DEFAULT
from ._scalars import SCALARS, Invalid, Load, expected, nullable


class Type:
    """A type hint, ready for use. Without a converter, values stay as they are."""

    __slots__ = ("load", "schema")

    def __init__(self, schema: dict[str, Any], load: Load | None) -> None:
        self.schema = schema
        self.load = load


class Slot(NamedTuple):
    """A field of a class, or a parameter of a function."""

    name: str
    type: Type
    required: bool
    default: Any = NO_DEFAULT  # only for the schema


_known: dict[Any, Type] = {}
"""The types of classes with fields, by their hints."""

_LISTS = {
    list: list,
    collections.abc.Sequence: list,
    collections.abc.Iterable: list,
    collections.abc.Collection: list,
    collections.abc.MutableSequence: list,
    collections.deque: collections.deque,
    set: set,
    frozenset: frozenset,
    collections.abc.Set: set,
}
_DICTS = (
    dict,
    collections.abc.Mapping,
    collections.abc.MutableMapping,
    collections.OrderedDict,
    collections.defaultdict,
)


def of(hint: Any) -> Type:
    """Returns the type of a hint. It raises DefinitionError if JSON cannot express it."""
    if hint is None or hint is type(None):
        return _none
    if hint is Any or hint is object or isinstance(hint, typing.TypeVar):
        return Type({}, None)
    if hasattr(hint, "__supertype__"):  # NewType
        return of(hint.__supertype__)
    if hasattr(hint, "__value__"):  # type X = …
        return of(hint.__value__)
    origin, args = typing.get_origin(hint), typing.get_args(hint)
    if origin is typing.Annotated:
        if any(hasattr(rules, "__get_pydantic_core_schema__") for rules in args[1:]):  # such as AfterValidator
            return Type(*_records.pydantic(hint))
        schema, load = of(args[0]).schema, of(args[0]).load
        for rules in args[1:]:
            schema, load = _field.apply(rules, schema, load)
        return Type(schema, load)
    if origin is typing.Literal:
        return _choice({value: value for value in args})
    if origin is typing.Union or origin is types.UnionType:
        if datetime.date in args:  # a datetime accepts the text of a date, too
            args = tuple(
                sorted(args, key=lambda arg: arg is datetime.datetime and args.index(arg) < args.index(datetime.date))
            )
        return _union([of(arg) for arg in args])
    kind = origin or hint
    if kind in SCALARS:
        return Type(*SCALARS[kind])
    if kind is tuple:
        return _tuple(args)
    if kind in _LISTS:
        return _list(_LISTS[kind], of(args[0]) if args else Type({}, None))
    if kind in _DICTS:
        return _dict(*(args or (str, Any)))
    if isinstance(kind, type):
        if issubclass(kind, enum.Enum):
            return _choice({member.value: member for member in kind})
        if record := _record(hint, kind):
            return record
    name = getattr(hint, "__name__", None) or str(hint)
    raise DefinitionError(f"{name} has no JSON form: use a dataclass, a TypedDict, an Enum or a built-in type")


_none = Type(*SCALARS[type(None)])


def _choice(values: dict[Any, Any]) -> Type:
    """Returns the type of an Enum or a Literal: a fixed list of values."""
    plain = [_json.plain(value) if isinstance(value, enum.Enum) else value for value in values]
    for value in plain:
        if value is not None and not isinstance(value, (str, int, float)):
            raise DefinitionError(
                f"{value!r} is a value of an Enum, but only text, numbers, True, False and None can be: give the members such values"
            )
    known = {(type(value), value): result for value, result in zip(plain, values.values())}
    options = ", ".join(map(repr, plain))

    def load(value: Any) -> Any:
        try:
            return known[type(value), value]
        except (KeyError, TypeError):
            raise Invalid(f"is {value!r}; it must be one of {options}") from None

    schema: dict[str, Any] = {"enum": plain}
    kinds = {"string" if isinstance(value, str) else "" for value in plain}
    return Type({"type": "string", **schema} if kinds == {"string"} else schema, load)


def _union(options: list[Type]) -> Type:
    rest = [option for option in options if option is not _none]
    if len(rest) == len(options):
        return _any_of(rest)
    inner = rest[0] if len(rest) == 1 else _any_of(rest)
    load = inner.load
    return Type(nullable(inner.schema), load and (lambda value: None if value is None else load(value)))


def _any_of(options: list[Type]) -> Type:
    """Returns the type of a union. An option with exactly the form of a value converts it, or else the first that fits completely."""
    if any(option.load is None for option in options):
        return Type({}, None)

    def load(value: Any) -> Any:
        errors, exact = [], []
        for option in options:
            if _has_form(option, value):
                with contextlib.suppress(Invalid), _records.unknown_fields_refused(True):
                    exact.append(part(option.load, value, ""))
        if len(classes := {type(each) for each in exact}) > 1:
            names = " and ".join(sorted(kind.__name__ for kind in classes))
            raise Invalid(f'fits {names}, and JSON has no classes: give each a field such as kind: Literal["a"] = "a"')
        if exact:
            return exact[0]
        for strict in (True, False):
            for option in options:
                try:
                    with _records.unknown_fields_refused(strict):
                        return option.load(value)  # type: ignore[misc]
                except Invalid as e:
                    errors.append(e)
        # The option that was meant is probably the one that fits best: its fault is deepest, and no missing field.
        deepest = max(errors, key=lambda e: (e.path.count(".") + e.path.count("["), e.reason != "is required"))
        if deepest.path:
            raise deepest
        reasons = dict.fromkeys(e.reason for e in errors)
        raise Invalid("; or ".join(reasons))

    schemas = [option.schema for option in options]
    kinds = [schema["type"] for schema in schemas if schema.keys() == {"type"} and isinstance(schema["type"], str)]
    return Type({"type": kinds} if len(kinds) == len(schemas) else {"anyOf": schemas}, load)


def _has_form(option: Type, value: Any) -> bool:
    """Reports whether a value is the number of this type, or an object with all its fields and no others."""
    if type(value) is dict:
        fields = _records.definitions.get(option.schema.get("$ref", "").rpartition("/")[2], {}).get("properties")
        return fields is not None and fields.keys() == value.keys()
    return type(value) in (int, float) and option.load is SCALARS[type(value)][1]


def _items(load: Load | None, values: list[Any]) -> list[Any]:
    """Converts the elements of a list."""
    if load is None:
        return values
    try:
        return [load(value) for value in values]
    except Invalid:
        for i, value in enumerate(values):  # again, for the index
            part(load, value, f"[{i}]")
        raise


def part(load: Load | None, value: Any, path: str) -> Any:
    """Converts a part of a value. Errors name its path."""
    try:
        return load(value) if load else value
    except Invalid as e:
        raise e.inside(path) from None


def _list(build: type, item: Type) -> Type:
    schema: dict[str, Any] = {"type": "array"}
    if item.schema:
        schema["items"] = item.schema
    if issubclass(build, (set, frozenset)):
        schema["uniqueItems"] = True

    def load(value: Any) -> Any:
        if type(value) is not list:
            raise expected("a list", value)
        values = _items(item.load, value)
        return values if build is list else build(values)

    return Type(schema, load)


def _tuple(args: tuple[Any, ...]) -> Type:
    if not args or args[-1] is Ellipsis:
        every = _list(list, of(args[0]) if args else Type({}, None))
        return Type(every.schema, lambda value: tuple(every.load(value)))  # type: ignore[misc]
    return _fixed([of(arg) for arg in args if arg != ()], tuple)


def _fixed(items: list[Type], build: Any) -> Type:
    """Returns the type of a list with a fixed length."""
    schema = {
        "type": "array",
        "prefixItems": [item.schema for item in items],
        "minItems": len(items),
        "maxItems": len(items),
    }

    def load(value: Any) -> Any:
        if type(value) is not list:
            raise expected("a list", value)
        if len(value) != len(items):
            raise Invalid(f"has {len(value)} elements; it must have {len(items)}")
        return build(part(item.load, v, f"[{i}]") for i, (item, v) in enumerate(zip(items, value)))

    return Type(schema, load)


def _dict(key: Any, value: Any) -> Type:
    keys, values = of(key), of(value)
    schema: dict[str, Any] = {"type": "object"}
    if values.schema:
        schema["additionalProperties"] = values.schema
    number = keys.schema.get("type") in ("integer", "number")
    if number:
        schema["propertyNames"] = {
            "pattern": r"^-?[0-9]+$" if keys.schema["type"] == "integer" else r"^-?[0-9.]+([eE][-+]?[0-9]+)?$"
        }
    read = keys.load if key is not str else None

    def load_key(text: str) -> Any:
        if read is None:
            return text
        for parse in (int, float) if number else (json.loads, str) if text == "null" else (str, json.loads):
            with contextlib.suppress(ValueError):
                return read(parse(text))
        raise Invalid(f"has the key {text!r}, which is not valid")

    def load(value: Any) -> Any:
        if type(value) is not dict:
            raise expected("an object", value)
        if read is None and values.load is None:
            return value
        return {load_key(k): part(values.load, v, f".{k}") for k, v in value.items()}

    return Type(schema, load)


def _record(hint: Any, kind: type) -> Type | None:
    """Returns the type of a class with fields, such as Order or Page[int], or None for other classes."""
    if hint in _known:
        return _known[hint]
    read = _reader(kind)
    if read is None:
        return None
    definitions = _records.definitions
    name = re.sub(r"\W", "_", kind.__name__)  # pydantic names a class Page[int]
    while name in definitions:
        name += "_"
    definitions[name] = {}
    record = _known[hint] = Type({"$ref": f"#/$defs/{name}"}, lambda value: load(value))
    try:
        schema, load = read(hint)
    except DefinitionError as e:
        del definitions[name], _known[hint]
        raise DefinitionError(f"{kind.__name__}.{e}") from None
    definitions[name].update(schema)
    record.load = load  # fields that refer to their own class keep the longer way
    return record


def _reader(kind: type) -> Any:
    """Returns the function that derives the schema and the converter of a class, or None."""
    if hasattr(kind, "__get_pydantic_core_schema__") or hasattr(kind, "__pydantic_validator__"):
        return _records.pydantic
    if _records.has_members(kind):
        return _from_members
    return _records.pydantic_v1 if hasattr(kind, "parse_obj") else None


def _from_members(hint: Any) -> tuple[dict[str, Any], Load | None]:
    kind = typing.get_origin(hint) or hint
    slots = [slot(*member) for member in _records.members(hint)]
    if _records.is_named_tuple(kind):
        as_list = _fixed([s.type for s in slots], kind._make)
        return as_list.schema, as_list.load
    late: list[Slot] = []
    for field in dataclasses.fields(kind) if dataclasses.is_dataclass(kind) else ():
        if not field.init:
            with contextlib.suppress(DefinitionError):  # without a JSON form, nobody can pass it
                late.append(slot(field.name, typing.Optional[_records._field_hints(hint)[field.name]], False))
    build = _with_late_fields(kind, late) if late else dict if typing.is_typeddict(kind) else kind
    return object_schema(slots + late), _loader(slots + late, build, kind)


def _with_late_fields(kind: Any, late: list[Slot]) -> Any:
    """Returns a constructor that also accepts the fields with init=False."""

    def build(**fields: Any) -> Any:
        given = {s.name: fields.pop(s.name) for s in late if s.name in fields}
        built = kind(**fields)
        for name, value in given.items():
            if not hasattr(built, name) or _json.encode(getattr(built, name)) != _json.encode(value):
                object.__setattr__(built, name, value)
        return built

    return build


def slot(name: str, hint: Any, required: bool, default: Any = NO_DEFAULT) -> Slot:
    if default is None and hint is not Any:  # "day: date = None" allows None, too
        hint = typing.Optional[hint]
    try:
        return Slot(name, of(hint), required, default)
    except DefinitionError as e:
        raise DefinitionError(f"{name}: {e}") from None


def object_schema(slots: list[Slot]) -> dict[str, Any]:
    """Returns the schema of an object with these fields and no others."""
    properties = {}
    for s in slots:
        properties[s.name] = schema = dict(s.type.schema)
        if s.default is not NO_DEFAULT:
            with contextlib.suppress(Exception):  # a default without a JSON form stays in the code
                schema["default"] = _json.decoded(s.default)
    schema = {"type": "object", "properties": properties, "additionalProperties": False}
    if required := [s.name for s in slots if s.required]:
        schema["required"] = required
    return schema


def _loader(slots: list[Slot], build: Any, kind: type) -> Load:
    """Returns a converter of objects. It passes the fields to build as named arguments."""
    parts = [(s.name, s.type.load, s.required) for s in slots]
    names = {s.name for s in slots}

    def load(value: Any) -> Any:
        if type(value) is not dict:
            raise expected("an object", value)
        fields = {}
        for name, convert, required in parts:
            if name in value:
                if convert is None:
                    fields[name] = value[name]
                    continue
                try:
                    fields[name] = convert(value[name])
                except Invalid as e:
                    raise e.inside("." + name) from None
            elif required:
                raise Invalid("is required", "." + name)
        if len(fields) != len(value):
            _records.refuse_subclasses(kind, set(value))
            if _scalars.strict:
                raise Invalid("is not a known field", "." + next(name for name in value if name not in names))
        return value | fields if build is dict else _records.built(build, fields)

    return load
