"""Makes the sockets of PostgreSQL's drivers non-blocking, as their library libpq expects.

libpq asks for that with SOCK_NONBLOCK, which the runtime's ``socket()`` ignores. After a message above 32 KiB, and when it looks for
notifications, libpq reads until the socket has no more data. On a blocking socket, that read never ends.
"""

from __future__ import annotations

import functools
import importlib.abc
import importlib.machinery
import os
import sys
import types
from typing import Any


def _adapt_psycopg2(driver: Any) -> None:
    """Replaces the class of connections, from which all connection factories inherit."""

    class connection(driver.extensions.connection):  # type: ignore[misc]
        __slots__ = ()
        __module__, __qualname__ = "psycopg2.extensions", "connection"

        def __init__(self, *args: Any, **options: Any) -> None:
            super().__init__(*args, **options)
            os.set_blocking(self.fileno(), False)

    connect = driver._connect

    def _connect(dsn: str, connection_factory: Any = None, **options: Any) -> Any:
        return connect(dsn, connection_factory or connection, **options)

    driver._connect = _connect
    driver.extensions.connection = driver._psycopg.connection = connection


def _adapt_psycopg(driver: Any) -> None:
    """Extends the constructor that synchronous and asynchronous connections share. It receives an open connection of libpq."""
    initialize = driver.BaseConnection.__init__

    @functools.wraps(initialize)
    def __init__(self: Any, pgconn: Any) -> None:
        initialize(self, pgconn)
        os.set_blocking(pgconn.socket, False)

    driver.BaseConnection.__init__ = __init__


_ADAPTERS = {"psycopg2": _adapt_psycopg2, "psycopg": _adapt_psycopg}


class _Loader(importlib.machinery.SourcelessFileLoader):
    def exec_module(self, module: types.ModuleType) -> None:
        super().exec_module(module)
        _ADAPTERS[module.__name__](module)


class _Finder(importlib.abc.MetaPathFinder):
    def find_spec(self, name: str, path: Any, target: Any = None) -> importlib.machinery.ModuleSpec | None:
        spec = importlib.machinery.PathFinder.find_spec(name) if name in _ADAPTERS else None
        if spec and spec.origin and spec.origin.endswith(".pyc"):  # the runtime's own copy
            spec.loader = _Loader(name, spec.origin)
        return spec


def install() -> None:
    """Adapts each driver when it is imported, which can also happen during an attempt."""
    sys.meta_path.insert(0, _Finder())
