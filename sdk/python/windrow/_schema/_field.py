"""Rules for the values of a parameter or a field."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any

from ._scalars import Invalid, Load


class Field:
    """Rules and texts for a parameter or a field, used with Annotated::

        def order(count: Annotated[int, Field(ge=1, le=1000, description="how many")]): ...

    The names are those of pydantic. A plain string in Annotated is a description.
    """

    def __init__(
        self,
        *,
        description: str | None = None,
        title: str | None = None,
        examples: list[Any] | None = None,
        ge: float | None = None,
        gt: float | None = None,
        le: float | None = None,
        lt: float | None = None,
        min_length: int | None = None,
        max_length: int | None = None,
        pattern: str | None = None,
        format: str | None = None,
        unique: bool = False,
    ) -> None:
        self.description, self.title, self.examples = description, title, examples
        self.ge, self.gt, self.le, self.lt = ge, gt, le, lt
        self.min_length, self.max_length, self.pattern = min_length, max_length, pattern
        self.format, self.unique = format, unique


_TEXTS = ("title", "description", "examples")

# Keywords for each rule, and a check that returns what is wrong with a value.
_RULES: dict[str, tuple[str, Callable[[Any, Any], str | None]]] = {
    "ge": ("minimum", lambda v, n: None if v >= n else f"is {v}; the minimum is {n}"),
    "gt": ("exclusiveMinimum", lambda v, n: None if v > n else f"is {v}; it must be more than {n}"),
    "le": ("maximum", lambda v, n: None if v <= n else f"is {v}; the maximum is {n}"),
    "lt": ("exclusiveMaximum", lambda v, n: None if v < n else f"is {v}; it must be less than {n}"),
    "min_length": ("min", lambda v, n: None if len(v) >= n else f"has a length of {len(v)}; the minimum is {n}"),
    "max_length": ("max", lambda v, n: None if len(v) <= n else f"has a length of {len(v)}; the maximum is {n}"),
    "pattern": ("pattern", lambda v, p: None if re.search(p, v) else f"is {v!r}; it must match {p}"),
    "unique": (
        "uniqueItems",
        lambda v, _: None if all(e not in v[:i] for i, e in enumerate(v)) else "has equal elements",
    ),
}

_LENGTHS = {"string": "Length", "array": "Items", "object": "Properties"}


def apply(rules: Any, schema: dict[str, Any], load: Load | None) -> tuple[dict[str, Any], Load | None]:
    """Adds the rules of one object in Annotated to a schema and a converter.

    It reads attributes, so that the classes of pydantic and annotated_types work, too.
    """
    if isinstance(rules, str):
        return {**schema, "description": rules}, load
    parts = [rules, *(getattr(rules, "metadata", None) or ())]  # pydantic keeps its rules in there
    schema = dict(schema)
    for name in (*_TEXTS, "format"):
        if (text := getattr(rules, name, None)) and not callable(text):
            schema[name] = text
    checks = []
    for name, (keyword, check) in _RULES.items():
        limit = next((value for value in (getattr(part, name, None) for part in parts) if value is not None), None)
        if limit is None or limit is False or callable(limit):
            continue
        if keyword in ("min", "max"):
            keyword += _LENGTHS.get(_kind(schema), "Length")
        schema[keyword] = getattr(limit, "pattern", limit)
        checks.append((check, limit))
    return schema, _checked(load, checks) if checks else load


def _kind(schema: dict[str, Any]) -> str:
    kind = schema.get("type", "")
    return next((k for k in kind if k != "null"), "") if isinstance(kind, list) else kind


def _checked(load: Load | None, checks: list[tuple[Callable[[Any, Any], str | None], Any]]) -> Load:
    def checked(value: Any) -> Any:
        value = load(value) if load else value
        if value is not None:
            for check, limit in checks:
                if reason := check(value, limit):
                    raise Invalid(reason)
        return value

    return checked
