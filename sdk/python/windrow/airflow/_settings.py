"""Variables and connections."""

from __future__ import annotations

import json
import os
from typing import Any

from .._tasks import _connection, _connection_info
from . import _running

_MISSING = object()


class Variable:
    """Variables of the namespace."""

    @staticmethod
    def get(key: str, default_var: Any = _MISSING, deserialize_json: bool = False, default: Any = _MISSING) -> Any:
        """Returns a variable in a running task. While the file is imported, it returns the default."""
        given = default if default is not _MISSING else default_var
        known = _running.context["variables"] if _running.context else {}
        value = known.get(key)
        if value is None and (text := os.environ.get(f"AIRFLOW_VAR_{key.upper()}")) is not None:
            value = text
        if value is None:
            if given is not _MISSING:
                return given
            if not _running.context:
                raise KeyError(
                    f"variable {key} is unknown while the file is imported: read it in a task, or pass a default"
                )
            raise KeyError(f"there is no variable {key}: windrow variable set {key} VALUE")
        return json.loads(value) if deserialize_json and isinstance(value, str) else value

    @staticmethod
    def set(key: str, value: Any, **_: Any) -> None:
        raise NotImplementedError("tasks cannot change variables: use `from windrow import state`")


class Connection:
    """A connection, with the fields that drivers need. Windrow adds the password."""

    def __init__(self, name: str) -> None:
        info, place = _connection_info.connection_info(name), _connection.connection(name)
        self.conn_id, self.conn_type = name, info.type
        self.host, self.port, self.login, self.password = place.host, place.port, place.user, place.password
        self.schema = place.database
        self.get_uri = place.url

    @staticmethod
    def get(conn_id: str) -> Connection:
        return Connection(conn_id)


class Connections:
    """``conn`` in templates, such as ``{{ conn.warehouse.host }}``."""

    def __getattr__(self, name: str) -> Connection:
        if name.startswith("__"):
            raise AttributeError(name)
        return Connection(name)

    def get(self, name: str, default_conn: Any = None) -> Connection:
        return Connection(name)


class BaseHook:
    """The base class of your own hooks."""

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        pass

    @classmethod
    def get_connection(cls, conn_id: str) -> Connection:
        return Connection(conn_id)


class _Configuration:
    """Airflow's configuration, of which only the variables AIRFLOW__SECTION__KEY exist."""

    def get(self, section: str, key: str, fallback: Any = "", **_: Any) -> Any:
        return os.environ.get(f"AIRFLOW__{section.upper()}__{key.upper()}", fallback)

    def getboolean(self, section: str, key: str, fallback: Any = False, **_: Any) -> bool:
        return str(self.get(section, key, fallback)).lower() in ("1", "t", "true")

    def getint(self, section: str, key: str, fallback: Any = 0, **_: Any) -> int:
        return int(self.get(section, key, fallback))

    def getfloat(self, section: str, key: str, fallback: Any = 0.0, **_: Any) -> float:
        return float(self.get(section, key, fallback))

    def has_option(self, section: str, key: str, **_: Any) -> bool:
        return self.get(section, key, None) is not None


conf = _Configuration()
