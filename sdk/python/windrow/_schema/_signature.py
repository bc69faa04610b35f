"""The parameters of a task's function."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any

from .._errors import DefinitionError, InvalidArguments, InvalidResult
from . import _exact, _json, _records, _scalars, _types
from ._scalars import Invalid
from ._types import Slot

_NONE: dict[str, Any] = {}
_MAX_SECRETS = 32  # paths in the option redact
_BY_POSITION = (inspect.Parameter.POSITIONAL_ONLY, inspect.Parameter.POSITIONAL_OR_KEYWORD)


class Signature:
    """Converts the arguments of a call to those of a function."""

    def __init__(self, function: Callable[..., Any]) -> None:
        self.slots: list[Slot] = []  # in the order of positional arguments, then those with names only
        self.positional = 0  # number of slots that accept positional arguments
        self.rest: _types.Type | None = None  # of *args
        self.extra: _types.Type | None = None  # of **kwargs
        hints = _records.hints(function)
        self.result_hint = hints.get("return", Any)
        self.checks = {"return": _exact.of(hints.get("return"))}  # by parameter, with * and ** for the others
        for name, p in inspect.signature(function).parameters.items():
            if name == "self":
                raise DefinitionError(
                    "remove the parameter self. A task is a function, not a method, and `from windrow import context` has"
                    " what Celery's bind=True passes"
                )
            slot = _types.slot(
                name,
                hints.get(name, Any),
                p.default is p.empty,
                _records.NO_DEFAULT if p.default is p.empty else p.default,
            )
            self.checks["*" if p.kind is p.VAR_POSITIONAL else "**" if p.kind is p.VAR_KEYWORD else name] = _exact.of(
                hints.get(name)
            )
            if p.kind is p.VAR_POSITIONAL:
                self.rest = slot.type
            elif p.kind is p.VAR_KEYWORD:
                self.extra = slot.type
            else:
                self.slots.append(slot)
                self.positional += p.kind in _BY_POSITION
        self.names = {slot.name for slot in self.slots}
        self.loads = [slot.type.load for slot in self.slots[: self.positional]]
        schemas = [kind.schema for kind in (*(slot.type for slot in self.slots), self.rest, self.extra) if kind]
        self.needs_digits = b'["number","string"' in _json.encode(complete({"anyOf": schemas}))  # the type of a Decimal
        self.untyped = not any(self.loads)
        self.required = [slot.name for slot in self.slots if slot.required]
        min_args = sum(slot.required for slot in self.slots[: self.positional])
        named_only = any(slot.required for slot in self.slots[self.positional :])
        # Between these numbers of positional arguments, no further ones are necessary.
        self.min_args = min_args if not named_only else len(self.slots) + 1

    def schema(self) -> dict[str, Any] | None:
        """Returns the JSON Schema of the arguments, or None if it cannot describe them."""
        if self.rest:  # a schema has no word for any number of positional arguments
            return None
        schema = _types.object_schema(self.slots)
        if self.extra:
            schema["additionalProperties"] = self.extra.schema or True
        if self.positional:
            schema["x-windrow-args"] = [slot.name for slot in self.slots[: self.positional]]
        if self.single():
            schema["x-windrow-input"] = self.slots[0].name
        return complete(schema)

    def result_schema(self) -> dict[str, Any] | None:
        """Returns the JSON Schema of the result, or None if it cannot describe it."""
        try:
            return complete(dict(_types.of(self.result_hint).schema))
        except DefinitionError:
            return None

    def secrets(self, known: Iterable[str] = ()) -> list[str]:
        """Returns the places of secrets in the arguments, as the option redact names them. They include those that the user has named."""
        found: dict[str, None] = dict.fromkeys(known)
        for i, slot in enumerate(self.slots):
            starts = (f"kwargs.{slot.name}", f"input.{slot.name}", *[f"args.{i}"] * (i < self.positional))
            # With a schema, the node finds the other places of the user's paths.
            named = [
                path[len(start) :]
                for path in found
                for start in starts
                if self.rest and f"{path}.".startswith(f"{start}.")
            ]
            for path in (*named, *_secrets(slot.type.schema, ())):
                found[f"kwargs.{slot.name}{path}"] = found[f"input.{slot.name}{path}"] = None
                if i < self.positional:
                    found[f"args.{i}{path}"] = None
                if i == 0 and self.single():
                    found[f"input{path}"] = None
        if self.rest and _has_secrets(self.rest.schema):
            found["args"] = None
        if self.extra and _has_secrets(self.extra.schema):
            found["kwargs"] = found["input"] = None
        return list(found) if len(found) <= _MAX_SECRETS else ["args", "kwargs", "input"]

    def single(self) -> bool:
        """Reports whether one positional argument is enough."""
        return self.positional > 0 and self.min_args <= 1

    def check(self, args: Sequence[Any], kwargs: dict[str, Any]) -> None:
        """Raises InvalidArguments if an argument would arrive with another class."""
        chained = any(
            slot.required and slot.name not in kwargs for slot in self.slots[len(args) : self.positional]
        )  # a result comes first
        names = [slot.name for slot in self.slots[chained : self.positional]] + ["*"] * len(args)
        try:
            for name, value in (*zip(names, args), *kwargs.items()):
                _types.part(self.checks.get(name, self.checks.get("**")), value, name)
        except Invalid as e:
            raise InvalidArguments(str(e)) from None

    def encode_result(self, result: Any) -> bytes:
        """Returns the JSON of a result. It raises InvalidResult, also if the result would arrive with another class."""
        encoded = _json.encode(result)
        try:
            _types.part(self.checks["return"], result, "result")
        except Invalid as e:
            raise InvalidResult(str(e)) from None
        return encoded

    def bind(self, call: dict[str, Any]) -> tuple[list[Any], dict[str, Any]]:
        """Returns the arguments for the function. It raises InvalidArguments."""
        args = call.get("args") or []
        if self.min_args <= len(args) <= self.positional and args and not call.get("kwargs"):  # the usual call
            if self.untyped:
                return args, _NONE
            try:
                return [load(value) if load else value for load, value in zip(self.loads, args)], _NONE
            except Invalid:
                pass  # the long way finds its place
        kwargs = call.get("kwargs") or {}
        if "input" in call:
            args, kwargs = self._spread(call["input"])
        try:
            if not args and not kwargs:
                if self.required:
                    raise Invalid("is required", self.required[0])
                return [], {}
            return self._any(args, kwargs)
        except Invalid as e:
            raise InvalidArguments(str(e)) from e.__cause__

    def _spread(self, value: Any) -> tuple[list[Any], dict[str, Any]]:
        """Converts an input: an object with the names of parameters, or else the first argument."""
        if (
            type(value) is dict
            and (self.extra or value.keys() <= self.names)
            and all(name in value for name in self.required)
        ):
            return [], value
        if value is None and not self.required:
            return [], {}
        if self.single():
            return [value], {}
        if type(value) is not dict:
            raise InvalidArguments(
                f"the input must be an object with the parameters {', '.join(self.required) or 'of the task'}, not {_scalars.called(value)}"
            )
        return [], value

    def _by_position(self, args: list[Any]) -> list[Any]:
        values: list[Any] = []
        for load, value in zip(self.loads, args):
            if load is not None:
                try:
                    value = load(value)
                except Invalid as e:
                    raise e.inside(self.slots[len(values)].name) from None
            values.append(value)
        return values

    def _any(self, args: list[Any], kwargs: dict[str, Any]) -> tuple[list[Any], dict[str, Any]]:
        if len(args) > self.positional and not self.rest:
            names = ", ".join(slot.name for slot in self.slots[: self.positional])
            raise Invalid(
                f"there are {len(args)} positional arguments, but this task accepts at most {self.positional}"
                + (f": {names}" if names else "")
            )
        values = self._by_position(args)
        if self.rest:
            values += [
                _types.part(self.rest.load, value, f"args[{i}]")
                for i, value in enumerate(args[self.positional :], self.positional)
            ]
        named: dict[str, Any] = {}
        left = dict(kwargs)
        for i, slot in enumerate(self.slots):
            if i < min(len(args), self.positional):
                if slot.name in left:
                    raise Invalid("is set twice, by position and by name", slot.name)
            elif slot.name in left:
                value = _types.part(slot.type.load, left.pop(slot.name), slot.name)
                if i == len(values) < self.positional:
                    values.append(value)
                else:
                    named[slot.name] = value
            elif slot.required:
                raise Invalid("is required", slot.name)
        for name, value in left.items():
            if not self.extra:
                known = ", ".join(slot.name for slot in self.slots)
                raise Invalid("is not a parameter of this task" + (f", which has {known}" if known else ""), name)
            named[name] = _types.part(self.extra.load, value, name)
        return values, named


def _secrets(schema: dict[str, Any], parents: tuple[str, ...]) -> Iterator[str]:
    """Yields the paths of the secrets in a value with this schema. A list with secrets is one itself, as is an object inside of
    another one of its class.
    """
    if schema.get("format") == "password":
        yield ""
    name = str(schema.get("$ref", "")).rpartition("/")[2]
    if name in parents:
        if _has_secrets(schema):
            yield ""
    elif name:
        yield from _secrets(_records.definitions[name], (*parents, name))
    for kind in ("anyOf", "oneOf", "allOf"):
        for part in schema.get(kind, ()):
            yield from _secrets(part, parents)
    for field, part in schema.get("properties", {}).items():
        for path in _secrets(part, parents):
            yield f".{field}{path}"
    for part in (schema.get("items"), schema.get("additionalProperties"), *schema.get("prefixItems", ())):
        if isinstance(part, dict) and _has_secrets(part):
            yield ""


def _has_secrets(schema: dict[str, Any]) -> bool:
    """Reports whether a value with this schema can contain a secret."""
    return b'"format":"password"' in _json.encode(complete(schema))


def complete(schema: dict[str, Any]) -> dict[str, Any]:
    """Adds the definitions to which a schema refers."""
    needed: dict[str, Any] = {}

    def find(part: Any) -> None:
        if isinstance(part, list):
            for item in part:
                find(item)
        elif isinstance(part, dict):
            name = str(part.get("$ref", "")).rpartition("/")[2]
            if name and name not in needed:
                needed[name] = _records.definitions[name]
                find(needed[name])
            for item in part.values():
                find(item)

    find(schema)
    return {
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        **schema,
        **({"$defs": needed} if needed else {}),
    }


def of(function: Callable[..., Any], name: str, kind: str = "task") -> Signature:
    try:
        return Signature(function)
    except DefinitionError as e:
        raise DefinitionError(f"{kind} {name}: {e}") from None
