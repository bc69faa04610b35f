"""Addresses of connections, for the drivers of databases and other systems."""

from __future__ import annotations

import os
import re
from dataclasses import dataclass
from urllib.parse import quote, unquote, urlsplit


@dataclass(frozen=True)
class Connection:
    """What a driver needs to use a connection. ``connection("warehouse")`` returns one."""

    host: str
    port: int | None = None
    """None is the usual port of the system."""
    user: str = "windrow"
    password: str = "windrow"
    database: str = ""
    """Empty is the connection's own database."""
    options: str = ""
    """The part of a URL after the question mark."""

    def url(self, scheme: str) -> str:
        """Returns a URL, such as ``connection("warehouse").url("postgresql")``."""
        login = quote(self.user, "") + (":" + quote(self.password, "") if self.password else "")
        host = f"[{self.host}]" if ":" in self.host else self.host
        return "".join(
            (
                f"{scheme}://",
                f"{login}@" if login else "",
                host,
                f":{self.port}" if self.port else "",
                f"/{quote(self.database)}",
                f"?{self.options}" if self.options else "",
            )
        )


def connection(name: str) -> Connection:
    """Returns what a driver needs to use a connection of the namespace::

        @task(connections=["warehouse"])
        def customers() -> int:
            with psycopg.connect(connection("warehouse").url("postgresql")) as db: ...

    In a task, the host is the connection's name, and the password a placeholder: Windrow logs in. In ordinary Python, the
    variable ``WINDROW_CONNECTION_WAREHOUSE`` can have the URL of another system, such as a database for tests.
    """
    url = os.environ.get("WINDROW_CONNECTION_" + re.sub(r"\W", "_", name).upper())
    if not url:
        return Connection(name)
    parts = urlsplit(url)
    return Connection(
        parts.hostname or "localhost",
        parts.port,
        unquote(parts.username or ""),
        unquote(parts.password or ""),
        unquote(parts.path[1:]),
        parts.query,
    )
