"""Types of pydantic 2: their JSON Schemas, and the JSON from which they can be created again."""

from __future__ import annotations

import copy
import functools
from collections.abc import Collection
from typing import Any

from ._scalars import DATETIME

_HIDDEN = "**********"
"""What pydantic writes instead of a secret."""


_computed: set[str] = set()
"""The names of computed fields in models that refuse unknown ones. A result has them, and can be the argument of the next task."""


def dump(model: Any) -> Any:
    """Returns a model or a dataclass of pydantic as the argument of a task. The task can validate it: it has the aliases of the fields
    and the values of secrets, but no computed fields.
    """
    to_python = type(model).__pydantic_serializer__.to_python
    found = to_python(model, mode="json", by_alias=True, round_trip=True)
    if _HIDDEN in str(found):
        found = _revealed(found, to_python(model, by_alias=True, round_trip=True))
    return found


def _revealed(found: Any, objects: Any) -> Any:
    """Returns JSON with the values of the secrets that the same objects contain."""
    if found == _HIDDEN and hasattr(objects, "get_secret_value"):
        return secret(objects)
    if isinstance(found, dict) and isinstance(objects, dict):
        return {name: _revealed(value, other) for (name, value), other in zip(found.items(), objects.values())}
    if isinstance(found, list) and isinstance(objects, Collection):
        return [_revealed(value, other) for value, other in zip(found, objects)]
    return found


def secret(value: Any) -> Any:
    """Returns the value of a SecretStr or SecretBytes."""
    found = value.get_secret_value()
    return found.decode() if isinstance(found, bytes) else found


@functools.cache
def generator() -> Any:
    """Returns the class that writes the schemas. They accept all that the types accept."""
    from pydantic.json_schema import GenerateJsonSchema

    class Generator(GenerateJsonSchema):  # type: ignore[misc, unused-ignore]
        def datetime_schema(self, schema: Any) -> Any:
            if schema.get("tz_constraint") is not None:
                return super().datetime_schema(schema)
            return dict(DATETIME)

        def time_schema(self, schema: Any) -> Any:
            return {"type": "string"}  # the format "time" would refuse times without a time zone

        def model_schema(self, schema: Any) -> Any:
            found = _with_all_names(super().model_schema(schema), schema["cls"])
            if found.get("additionalProperties") is False:
                for name, field in schema["cls"].model_computed_fields.items():
                    _computed.add(field.alias or name)
                    found["properties"].setdefault(field.alias or name, {"readOnly": True})
            return found

    return Generator


def without_computed(value: Any, error: Any) -> Any:
    """Returns JSON without the computed fields that a model has refused."""
    problems = error.errors() if hasattr(error, "errors") else ()
    places = [
        problem["loc"]
        for problem in problems
        if problem["type"] == "extra_forbidden" and problem["loc"][-1] in _computed
    ]
    if places:
        value = copy.deepcopy(value)
    for *parents, name in places:
        part = value
        for step in parents:
            if (isinstance(part, dict) and step in part) or (isinstance(part, list) and isinstance(step, int)):
                part = part[step]  # others are the names of types in a union
        if isinstance(part, dict):
            part.pop(name, None)
    return value


def _with_all_names(schema: dict[str, Any], model: Any) -> dict[str, Any]:
    """Lets fields have all names that the model accepts: their own and several aliases.

    A field with an alias only for validation has its own name in arguments, see dump, so tasks accept that, too.
    """
    by_name = model.model_config.get("populate_by_name") or model.model_config.get("validate_by_name")
    properties, required, choices = dict(schema.get("properties", {})), list(schema.get("required", ())), []
    for name, field in model.model_fields.items():
        aliases = getattr(field.validation_alias, "choices", [field.validation_alias])
        names = [alias for alias in aliases if isinstance(alias, str)] + [name] * bool(
            by_name or not field.serialization_alias
        )
        known = next((name for name in names if name in properties), None)
        if known is None or len(names) < 2:
            continue
        # A node would fill in the default under one name, which hides a value under another.
        without_default = {key: value for key, value in properties[known].items() if key != "default"}
        properties.update(dict.fromkeys(names, without_default))
        if known in required:
            required.remove(known)
            choices.append({"anyOf": [{"required": [name]} for name in names]})
    if not choices:
        return {**schema, "properties": properties}
    return {**schema, "properties": properties, "required": required, "allOf": choices}
