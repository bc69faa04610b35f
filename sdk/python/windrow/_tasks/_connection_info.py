"""What a task can know about its connections."""

from __future__ import annotations

import dataclasses
import json
from typing import Any

from . import _host


@dataclasses.dataclass(frozen=True)
class ConnectionInfo:
    """The fields of a connection that are not secret."""

    type: str
    """Such as ``postgres``."""
    host: str = ""
    port: int = 0
    """0 for the usual port of the type."""
    schema: str = ""
    """For databases, the name of the database."""
    login: str = ""
    extra: dict[str, Any] = dataclasses.field(default_factory=dict)


def connection_info(name: str) -> ConnectionInfo:
    """Returns what a task can know about one of its connections. It never sees passwords::

    @task(connections=["warehouse"])
    def tables():
        schema = connection_info("warehouse").schema
    """
    try:
        found = json.loads(_host.ask(_host.DESCRIBE, name.encode()))
    except _host.HostError as e:
        raise ConnectionError(e.args[-1]) from None
    if found is None:
        raise ConnectionError(f"there is no connection {name}: create it with windrow connection set {name} URL")
    return ConnectionInfo(
        **{field.name: found[field.name] for field in dataclasses.fields(ConnectionInfo) if field.name in found}
    )
