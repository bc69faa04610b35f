"""Explains why a settings class of pydantic lacks values: tasks have no environment variables and no file .env."""

from __future__ import annotations

import traceback
from collections.abc import Iterator
from typing import Any

from .. import _traceback
from .._errors import DefinitionError


class SettingsError(DefinitionError):
    """The settings of a project need environment variables that do not exist in tasks."""


def explain(error: BaseException) -> SettingsError | None:
    """Returns a short error with all missing variables, if one of the causes of an error is a settings class."""
    seen: set[int] = set()
    cause: BaseException | None = error
    while cause is not None and id(cause) not in seen:
        seen.add(id(cause))
        if (settings := _settings(cause)) and (names := variables(cause, type(settings))):
            place = _traceback.place(cause.__traceback__)
            return SettingsError(
                f"{place}: {type(settings).__name__} needs environment variables. Tasks have neither those of your machine nor"
                " those in .env, so set them in pyproject.toml:\n"
                + "\n".join(["[tool.windrow.env]", *(f'{name} = ""' for name in names)])
            )
        cause = cause.__cause__ or cause.__context__
    return None


def missing(error: BaseException) -> list[str]:
    """Returns the variables that a settings class misses, if the error is its own."""
    settings = _settings(error)
    return [] if settings is None else variables(error, type(settings))


def _settings(error: BaseException) -> Any:
    """Returns the settings object whose creation has failed, or None."""
    if type(error).__name__ != "ValidationError":
        return None
    for frame, _ in traceback.walk_tb(error.__traceback__):
        found = frame.f_locals.get("__pydantic_self__")
        if hasattr(found, "settings_customise_sources"):
            return found
    return None


def variables(error: Any, kind: Any) -> list[str]:
    """Returns the names of the variables that a settings class misses."""
    config = getattr(kind, "model_config", {})
    delimiter = config.get("env_nested_delimiter")
    names: dict[str, None] = {}
    for fault in error.errors():
        if not fault["type"].endswith("missing"):
            continue
        place = [str(part) for part in fault["loc"]]
        prefix = (
            config.get("env_prefix", "") if place[0] in getattr(kind, "model_fields", ()) else ""
        )  # aliases have none
        for parts in _values(place, _field(place, kind)) if delimiter else [place[:1]]:
            name = prefix + (delimiter or "").join(parts)
            names[name if config.get("case_sensitive") else name.upper()] = None
    return list(names)


def _field(place: list[str], model: Any) -> Any:
    """Returns the field at a place in a model, or None."""
    field = None
    for name in place:
        field = getattr(model, "model_fields", {}).get(name)
        model = getattr(field, "annotation", None)
    return field


def _values(place: list[str], field: Any) -> Iterator[list[str]]:
    """Yields the places of the values that a field needs. Each one in a model has a variable of its own."""
    inner = getattr(getattr(field, "annotation", None), "model_fields", {})
    required = {name: part for name, part in inner.items() if part.is_required()}
    for name, part in required.items():
        yield from _values([*place, name], part)
    if not required:
        yield place
