"""Prepares the drivers for PostgreSQL that a module has imported. Each attempt connects, and would fill their caches again."""

from __future__ import annotations

import contextlib
import encodings.utf_8
import sys
from typing import Any

_ROUNDS = 20  # after which the interpreter has adapted the code


def warm() -> None:
    """Runs the parts of a connect that need no server."""
    for name, prepare in (("psycopg2", _psycopg2), ("psycopg", _psycopg)):
        if name in sys.modules:
            with contextlib.suppress(Exception):  # a module of the user can have this name
                for _ in range(_ROUNDS):
                    prepare(sys.modules[name])


def _psycopg2(driver: Any) -> None:
    driver.extensions.make_dsn("dbname=a", host="b")
    encodings.utf_8.decode(b"a")


def _psycopg(driver: Any) -> None:
    conninfo = driver.conninfo
    params = conninfo.conninfo_to_dict("dbname=a", host="127.0.0.1")
    conninfo.timeout_from_conninfo(params)
    conninfo.make_conninfo("", **conninfo.conninfo_attempts(params)[0])
    driver._conninfo_utils.is_ip_address("b")
    driver.capabilities.has_used_gssapi()
    driver.adapt.AdaptersMap(driver.adapters)
    for query, values in (("SELECT %s, %s", (1, "a")), ("SELECT %(a)s", {"a": 1.5})):
        driver._queries.PostgresQuery(driver.adapt.Transformer()).convert(query, values)
