"""Classes with fields: dataclasses, TypedDict, NamedTuple, attrs and pydantic."""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import inspect
import sys
import types
import typing
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from .._errors import DefinitionError
from . import _json, _models, _scalars
from ._scalars import Invalid

definitions: dict[str, dict[str, Any]] = {}
"""The schemas of all classes by name. Other schemas refer to them."""

NO_DEFAULT = object()


class Member(NamedTuple):
    """A field of a class."""

    name: str
    hint: Any
    required: bool
    default: Any = NO_DEFAULT


def is_named_tuple(kind: Any) -> bool:
    return issubclass(kind, tuple) and hasattr(kind, "_fields")


def has_members(kind: Any) -> bool:
    """Reports whether a class is a dataclass, a TypedDict, a NamedTuple or one of attrs."""
    return (
        dataclasses.is_dataclass(kind)
        or typing.is_typeddict(kind)
        or is_named_tuple(kind)
        or hasattr(kind, "__attrs_attrs__")
    )


def is_subclass(given: Any, kind: Any) -> bool:
    """Reports whether a class extends another one with fields. Page[int] of pydantic does not extend Page."""
    given = getattr(given, "__pydantic_generic_metadata__", {}).get("origin") or given
    return kind in getattr(given, "__mro__", ())[1:] and (has_members(kind) or hasattr(kind, "model_fields"))


def narrowed(given: type, kind: type) -> Invalid:
    return Invalid(
        f"{given.__name__} would arrive as its base class: write {kind.__name__} | {given.__name__} in the type hint"
    )


def refuse_subclasses(kind: Any, names: set[str], parent: Any = None) -> None:
    """Refuses the fields of an object if they are those of a subclass, which has more than its base class."""
    for other in (parent or kind).__subclasses__():
        if _names(kind) < names == _names(other):
            raise narrowed(other, kind)
        refuse_subclasses(kind, names, other)


def _names(kind: Any) -> set[str]:
    fields = {**getattr(kind, "model_fields", {}), **getattr(kind, "model_computed_fields", {})}
    return {field.alias or name for name, field in fields.items()} or set(_json._fields(kind))


def members(hint: Any) -> list[Member]:
    """Returns the fields of such a class, for a hint such as Order or Page[int]."""
    kind = typing.get_origin(hint) or hint
    if typing.is_typeddict(kind):
        return [_typed_dict_member(kind, name, part) for name, part in _field_hints(hint).items()]
    if dataclasses.is_dataclass(kind):
        found = [_dataclass_member(field) for field in dataclasses.fields(kind) if field.init]
    elif is_named_tuple(kind):
        found = [Member(name, Any, True) for name in kind._fields]
    else:
        nothing = sys.modules["attr"].NOTHING
        found = [Member(field.name, Any, field.default is nothing) for field in kind.__attrs_attrs__ if field.init]
    known = _field_hints(hint)
    return [member._replace(hint=known.get(member.name, Any)) for member in found]


def _dataclass_member(field: dataclasses.Field[Any]) -> Member:
    missing = dataclasses.MISSING
    factory: Any = field.default_factory
    default = factory() if factory in (list, dict) else field.default
    return Member(
        field.name, Any, field.default is missing and factory is missing, NO_DEFAULT if default is missing else default
    )


def _typed_dict_member(kind: Any, name: str, hint: Any) -> Member:
    required = name in kind.__required_keys__
    while (mark := str(typing.get_origin(hint)).rpartition(".")[2]) in ("Required", "NotRequired", "ReadOnly"):
        required = required if mark == "ReadOnly" else mark == "Required"
        hint = typing.get_args(hint)[0]
    return Member(name, hint, required)


def hints(thing: Any) -> dict[str, Any]:
    """Returns the type hints of a class or a function."""
    try:
        found = typing.get_type_hints(thing, include_extras=True)
        if sys.version_info < (3, 11):
            names = vars(sys.modules[thing.__module__])
            found = {name: _resolved(hint, names) for name, hint in found.items()}
        return found
    except NameError as e:
        raise DefinitionError(f"type hint: {e}. Import or define it outside of TYPE_CHECKING") from None
    except TypeError as e:
        raise DefinitionError(f"type hint: {e}") from None


def _field_hints(hint: Any) -> dict[str, Any]:
    """Returns the type hints of a class. For Page[int], they have int instead of the type variable."""
    kind = typing.get_origin(hint)
    if kind is None:
        return hints(hint)
    given = dict(zip(kind.__parameters__, typing.get_args(hint)))

    def known(part: Any) -> Any:
        if isinstance(part, typing.TypeVar):
            return given.get(part, part)
        variables = getattr(part, "__parameters__", ())
        return part[tuple(map(known, variables))] if variables and typing.get_origin(part) else part

    return {name: known(part) for name, part in hints(kind).items()}


def _resolved(hint: Any, names: dict[str, Any]) -> Any:
    """Evaluates names in hints such as list["Tree"], which Python 3.10 leaves as they are."""
    if isinstance(hint, str):
        return eval(hint, names)
    if isinstance(hint, types.GenericAlias):
        origin: Any = hint.__origin__
        return origin[tuple(_resolved(arg, names) for arg in hint.__args__)]
    if typing.get_origin(hint) is typing.Union:
        return typing.Union[tuple(_resolved(arg, names) for arg in typing.get_args(hint))]
    return hint


def built(build: Any, fields: dict[str, Any]) -> Any:
    """Creates an object. A class can refuse its fields with a ValueError, for example in __post_init__."""
    try:
        return build(**fields)
    except Invalid:
        raise
    except ValueError as e:
        raise _invalid(e) from e
    except AssertionError as e:
        raise Invalid(str(e)) from e


def pydantic_v1(kind: Any) -> tuple[dict[str, Any], _scalars.Load]:
    """Uses the schema and the validation of a model of pydantic 1."""

    def describe(ref_template: str) -> dict[str, Any]:
        schema: dict[str, Any] = kind.schema(ref_template=ref_template)
        schema["$defs"] = schema.pop("definitions", {})
        for part in (schema, *schema["$defs"].values()):  # the schemas of pydantic 1 do not allow None
            for name in part.get("properties", {}).keys() - set(part.get("required", ())):
                part["properties"][name] = _scalars.nullable(part["properties"][name])
        return schema

    return _defined(describe), _validator(kind.parse_obj)


def pydantic(hint: Any) -> tuple[dict[str, Any], _scalars.Load]:
    """Uses the schema and the validation of pydantic 2, for its models and all other types that it knows."""
    adapter = sys.modules["pydantic"].TypeAdapter(hint)
    names = (
        {"by_name": True} if "by_name" in inspect.signature(adapter.validate_python).parameters else {}
    )  # since pydantic 2.11
    ignores = isinstance(hint, type) and getattr(hint, "model_config", {}).get("extra") != "allow"

    def validate(value: Any) -> Any:
        if ignores and type(value) is dict:
            refuse_subclasses(hint, set(value))
        try:
            return adapter.validate_python(value, **names)
        except ValueError as e:  # strict types accept text as a date in JSON, but not in Python
            return adapter.validate_json(_json.encode(_models.without_computed(value, e)), **names)

    return _defined(functools.partial(adapter.json_schema, schema_generator=_models.generator())), _validator(validate)


def _defined(describe: Callable[..., dict[str, Any]]) -> dict[str, Any]:
    """Returns a schema of pydantic, and adds its definitions to those of all classes. Other classes can have their names."""
    prefix = ""
    while True:
        schema = describe(ref_template=f"#/$defs/{prefix}{{model}}")
        found = {prefix + name: part for name, part in schema.pop("$defs", {}).items()}
        if all(definitions.get(name, part) == part for name, part in found.items()):
            definitions.update(found)
            return schema
        prefix += "_"


def _validator(validate: _scalars.Load) -> _scalars.Load:
    def load(value: Any) -> Any:
        try:
            return validate(value)
        except ValueError as e:
            raise _invalid(e) from e

    return load


def _invalid(e: ValueError) -> Invalid:
    """Returns the error of a class. That of pydantic lists all problems, with addresses of its documentation."""
    if not hasattr(e, "errors"):
        return Invalid(str(e))
    found = []
    for problem in e.errors():
        path = "".join(f"[{part}]" if isinstance(part, int) else f".{part}" for part in problem["loc"])
        found.append(Invalid(problem["msg"], path))
    return found[0] if len(found) == 1 else Invalid("; ".join(map(str, found)))


@contextlib.contextmanager
def unknown_fields_refused(strict: bool) -> Iterator[None]:
    """Makes unknown fields an error for a while."""
    before, _scalars.strict = _scalars.strict, _scalars.strict or strict
    try:
        yield
    finally:
        _scalars.strict = before
