"""Classes with fields: dataclasses, TypedDict, NamedTuple, attrs and pydantic."""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import inspect
import re
import sys
import types
import typing
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from . import _json, _models, _scalars, _types
from ._errors import DefinitionError
from ._scalars import Invalid, expected

definitions: dict[str, dict[str, Any]] = {}
"""The schemas of all classes by name. Other schemas refer to them."""

_known: dict[Any, _types.Type] = {}


NO_DEFAULT = object()


class Slot(NamedTuple):
    """A field of a class, or a parameter of a function."""

    name: str
    type: _types.Type
    required: bool
    default: Any = NO_DEFAULT  # only for the schema


def of(hint: Any) -> _types.Type | None:
    """Returns the type of a class with fields, such as Order or Page[int], or None for other classes."""
    if hint in _known:
        return _known[hint]
    kind = typing.get_origin(hint) or hint
    read = _reader(kind)
    if read is None:
        return None
    name = re.sub(r"\W", "_", kind.__name__)  # pydantic names a class Page[int]
    while name in definitions:
        name += "_"
    definitions[name] = {}
    record = _known[hint] = _types.Type({"$ref": f"#/$defs/{name}"}, lambda value: load(value))
    try:
        schema, load = read(hint)
    except DefinitionError as e:
        del definitions[name], _known[hint]
        raise DefinitionError(f"{kind.__name__}.{e}") from None
    definitions[name].update(schema)
    record.load = load  # fields that refer to their own class keep the longer way
    return record


def _reader(kind: type) -> Any:
    if hasattr(kind, "__get_pydantic_core_schema__") or hasattr(kind, "__pydantic_validator__"):
        return pydantic
    if dataclasses.is_dataclass(kind):
        return _dataclass
    if typing.is_typeddict(kind):
        return _typed_dict
    if issubclass(kind, tuple) and hasattr(kind, "_fields"):
        return _named_tuple
    if hasattr(kind, "parse_obj"):
        return _model
    if hasattr(kind, "__attrs_attrs__"):
        return _attrs
    return None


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


def _slots(hint: Any, found: list[tuple[str, bool, Any]]) -> list[Slot]:
    """Completes fields, given as name, whether it is required, and default."""
    known = _field_hints(hint)
    return [slot(name, known.get(name, Any), required, default) for name, required, default in found]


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


def slot(name: str, hint: Any, required: bool, default: Any = NO_DEFAULT) -> Slot:
    if default is None and hint is not Any:  # "day: date = None" allows None, too
        hint = typing.Optional[hint]
    try:
        return Slot(name, _types.of(hint), required, default)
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


def _loader(slots: list[Slot], build: Any) -> _scalars.Load:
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
        if _scalars.strict and len(fields) != len(value):
            raise Invalid("is not a known field", "." + next(name for name in value if name not in names))
        return fields if build is dict else built(build, fields)

    return load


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


def _dataclass(hint: Any) -> tuple[dict[str, Any], _scalars.Load]:
    kind = typing.get_origin(hint) or hint
    missing = dataclasses.MISSING
    found = []
    for field in dataclasses.fields(kind):
        if field.init:
            required = field.default is missing and field.default_factory is missing
            default = field.default_factory() if field.default_factory in (list, dict) else field.default
            found.append((field.name, required, NO_DEFAULT if default is missing else default))
    slots = _slots(hint, found)
    return object_schema(slots), _loader(slots, kind)


def _typed_dict(whole: Any) -> tuple[dict[str, Any], _scalars.Load]:
    kind = typing.get_origin(whole) or whole
    slots = []
    for name, hint in _field_hints(whole).items():
        required = name in kind.__required_keys__
        while (mark := str(typing.get_origin(hint)).rpartition(".")[2]) in ("Required", "NotRequired", "ReadOnly"):
            required = required if mark == "ReadOnly" else mark == "Required"
            hint = typing.get_args(hint)[0]
        slots.append(slot(name, hint, required))
    return object_schema(slots), _loader(slots, dict)


def _named_tuple(hint: Any) -> tuple[dict[str, Any], _scalars.Load]:
    kind = typing.get_origin(hint) or hint
    slots = _slots(hint, [(name, True, NO_DEFAULT) for name in kind._fields])
    as_list = _types.fixed([s.type for s in slots], kind._make)
    return as_list.schema, as_list.load  # type: ignore[return-value]


def _attrs(hint: Any) -> tuple[dict[str, Any], _scalars.Load]:
    kind = typing.get_origin(hint) or hint
    nothing = sys.modules["attr"].NOTHING
    slots = _slots(
        hint, [(field.name, field.default is nothing, NO_DEFAULT) for field in kind.__attrs_attrs__ if field.init]
    )
    return object_schema(slots), _loader(slots, kind)


def _model(kind: Any) -> tuple[dict[str, Any], _scalars.Load]:
    """Uses the schema and the validation of a model of pydantic 1."""

    def describe(ref_template: str) -> dict[str, Any]:
        schema: dict[str, Any] = kind.schema(ref_template=ref_template)
        schema["$defs"] = schema.pop("definitions", {})
        for part in (schema, *schema["$defs"].values()):  # the schemas of pydantic 1 do not allow None
            for name in part.get("properties", {}).keys() - set(part.get("required", ())):
                part["properties"][name] = _types.nullable(part["properties"][name])
        return schema

    return _defined(describe), _validator(kind.parse_obj)


def pydantic(hint: Any) -> tuple[dict[str, Any], _scalars.Load]:
    """Uses the schema and the validation of pydantic 2, for its models and all other types that it knows."""
    adapter = sys.modules["pydantic"].TypeAdapter(hint)
    names = {"by_name": True} if "by_name" in inspect.signature(adapter.validate_python).parameters else {}  # since pydantic 2.11

    def validate(value: Any) -> Any:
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
