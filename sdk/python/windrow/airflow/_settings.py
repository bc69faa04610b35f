"""Variables, and Airflow's configuration."""

from __future__ import annotations

import importlib
import json
import os
from typing import Any

from .._schema import _json
from .._tasks import _host
from . import _generated, _providers, _withheld
from ._constants import NOTSET
from ._exceptions import OTHERS, AirflowException, AirflowRuntimeError
from ._placeholder import check_data


def lookup_variable(key: str) -> str | None:
    """Returns a variable as a text, or None. As in Airflow, the environment takes precedence."""
    name = f"AIRFLOW_VAR_{key.upper()}"
    if (text := os.environ.get(name)) is not None:
        return text
    stored = _host.ask(_host.VARIABLE, key.encode())
    if not stored:
        _withheld.check(name)
        return None
    value = json.loads(stored)
    return (
        value
        if isinstance(value, str)
        else json.dumps(value, indent=2)
        if isinstance(value, (dict, list))
        else stored.decode()
    )


class Variable:
    """The variables of the namespace, which are texts here."""

    @classmethod
    def get(cls, key: str, default_var: Any = NOTSET, deserialize_json: bool = False, *, default: Any = NOTSET) -> Any:
        text, default = lookup_variable(key), default_var if default is NOTSET else default
        if text is not None:
            return json.loads(text) if deserialize_json else text
        if default is NOTSET:
            raise AirflowRuntimeError(f"there is no variable {key}: create it with windrow variable set {key} VALUE")
        return default

    @classmethod
    def set(cls, key: str, value: Any, description: str | None = None, serialize_json: bool = False) -> None:
        _store(_variable(key, value, description, serialize_json))

    @classmethod
    def update(cls, key: str, value: Any, serialize_json: bool = False) -> None:
        cls.get(key)
        cls.set(key, value, serialize_json=serialize_json)

    @classmethod
    def setdefault(cls, key: str, default: Any, description: str | None = None, deserialize_json: bool = False) -> Any:
        if lookup_variable(key) is None:
            variable = _variable(key, default, description, deserialize_json)
            _store({**variable, "if_absent": True})
            if lookup_variable(key) == variable["value"]:  # otherwise, another task was faster
                return default
        return cls.get(key, deserialize_json=deserialize_json)

    @classmethod
    def delete(cls, key: str) -> None:
        _store({"name": key})


def _variable(key: str, value: Any, description: str | None, serialize_json: bool) -> dict[str, str]:
    text = json.dumps(value, indent=2) if serialize_json else str(value)
    check_data(text, f"the variable {key}")
    return {"name": key, "value": text, "description": description or ""}


def _store(variable: dict[str, Any]) -> None:
    try:
        _host.ask(_host.SET_VARIABLE, _json.encode(variable))
    except _host.HostError as e:
        raise AirflowException(e.args[-1]) from None


class Variables:
    """``var.value`` and ``var.json`` in templates."""

    def __init__(self, is_json: bool) -> None:
        self._is_json = is_json

    def __getattr__(self, key: str) -> Any:
        if key.startswith("__"):
            raise AttributeError(key)
        return self.get(key)

    def get(self, key: str, default: Any = NOTSET) -> Any:
        return Variable.get(key, default, self._is_json)


_DEFAULTS = {**_generated.DEFAULTS, "API__BASE_URL": "", "WEBSERVER__BASE_URL": "", "CORE__EXECUTOR": "LocalExecutor"}

_WITHOUT_PROVIDERS = ("core", "scheduler")
"""Sections that no provider declares. Each DAG reads them, and loading providers is slow."""


def is_set(section: str, key: str) -> bool:
    """Reports whether the project has chosen a value for an option."""
    return f"AIRFLOW__{section}__{key}".upper() in os.environ


class _Configuration:
    """Airflow's configuration: the environment variables AIRFLOW__SECTION__KEY, and the defaults of Airflow and its providers."""

    def get(self, section: str, key: str, fallback: Any = NOTSET, **_: Any) -> Any:
        name = f"{section.upper().replace('.', '_')}__{key.upper()}"
        _withheld.check_setting(f"AIRFLOW__{name}")
        value = os.environ.get(f"AIRFLOW__{name}", _DEFAULTS.get(name))
        if value is None and section not in _WITHOUT_PROVIDERS:
            value = _providers.default_setting(section.lower(), key.lower())
        if value is None:
            value = fallback
        if value is NOTSET:
            raise OTHERS["AirflowConfigException"](
                f"[{section}] {key} is not set: set AIRFLOW__{name} in [tool.windrow.env]"
            )
        return value

    get_mandatory_value = get

    def _converted(self, convert: Any, section: str, key: str, fallback: Any) -> Any:
        value = self.get(section, key, fallback)
        return convert(value) if isinstance(value, str) else value

    def getboolean(self, section: str, key: str, fallback: Any = NOTSET) -> Any:
        return self._converted(lambda text: text.lower() in ("1", "t", "true"), section, key, fallback)

    def getint(self, section: str, key: str, fallback: Any = NOTSET) -> Any:
        return self._converted(int, section, key, fallback)

    def getfloat(self, section: str, key: str, fallback: Any = NOTSET) -> Any:
        return self._converted(float, section, key, fallback)

    def getjson(self, section: str, key: str, fallback: Any = None) -> Any:
        return self._converted(json.loads, section, key, fallback)

    def getimport(self, section: str, key: str, fallback: Any = NOTSET) -> Any:
        module, _, name = (self.get(section, key, fallback) or "").rpartition(".")
        return getattr(importlib.import_module(module), name) if module else None

    def has_option(self, section: str, key: str) -> bool:
        return self.get(section, key, None) is not None


conf = _Configuration()
