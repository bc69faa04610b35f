"""Finds the hooks, dialects, decorators and settings that the installed providers declare."""

from __future__ import annotations

import functools
import importlib.metadata
import types
from typing import Any, NamedTuple


@functools.cache
def _installed() -> dict[str, Any]:
    found = {}
    for entry in importlib.metadata.entry_points(group="apache_airflow_provider"):
        info = entry.load()()
        found[info["package-name"]] = types.SimpleNamespace(version=entry.dist and entry.dist.version, data=info)
    return found


def _declared(section: str, key: str) -> dict[str, Any]:
    return {entry[key]: entry for provider in _installed().values() for entry in provider.data.get(section, ())}


def default_setting(section: str, key: str) -> str | None:
    """Returns the default that a provider declares for an option of Airflow's configuration, or None."""
    for provider in _installed().values():
        option = provider.data.get("config", {}).get(section, {}).get("options", {}).get(key, {})
        if option.get("default") is not None:
            return str(option["default"]).replace("{{", "{").replace("}}", "}")  # Airflow formats it
    return None


class _Dialect(NamedTuple):
    name: str
    dialect_class_name: str


class ProvidersManager:
    """The part of Airflow's class that hooks and operators use."""

    @property
    def providers(self) -> dict[str, Any]:
        return _installed()

    @property
    def hooks(self) -> dict[str, Any]:
        """By the type of connection."""
        return {
            name: types.SimpleNamespace(hook_class_name=entry["hook-class-name"], connection_type=name)
            for name, entry in _declared("connection-types", "connection-type").items()
        }

    @property
    def dialects(self) -> dict[str, Any]:
        return {
            name: _Dialect(name, entry["dialect-class-name"])
            for name, entry in _declared("dialects", "dialect-type").items()
        }

    @property
    def taskflow_decorators(self) -> dict[str, str]:
        """The full names of the functions behind ``@task.NAME``."""
        return {name: entry["class-name"] for name, entry in _declared("task-decorators", "name").items()}
