"""SQL."""

from __future__ import annotations

from datetime import timedelta
from decimal import Decimal
from typing import Any

import pymysql
from windrow import Fatal, connection_info, task

from ._waiting import DAY, MINUTE, wait_until

try:
    import psycopg2
except ImportError:  # the server that has stored these tasks had no wheelhouse
    psycopg2 = None


@task(name="sql", capabilities=["connection:*"])
def run_sql(
    connection: str, query: str | list[str], parameters: list[Any] | dict[str, Any] | None = None
) -> list[dict[str, Any]] | int:
    """Runs SQL in one transaction. Returns the rows of the last statement, or the number of rows that it has changed."""
    return _run(connection, query, parameters)


@task(name="wait_for_row", capabilities=["connection:*"])
def wait_for_row(
    connection: str,
    query: str,
    parameters: list[Any] | dict[str, Any] | None = None,
    every: timedelta = MINUTE,
    timeout: timedelta = DAY,
) -> list[dict[str, Any]]:
    """Waits without a worker slot until a query returns a row whose first value is not null, 0, false or empty."""

    def rows() -> list[dict[str, Any]] | None:
        found = _run(connection, query, parameters)
        if not isinstance(found, list):
            raise Fatal("wait_for_row needs a query that returns rows, such as SELECT")
        return found if found and next(iter(found[0].values()), None) else None

    return wait_until(rows, every, timeout, "the query has returned no row")


def _run(name: str, query: str | list[str], parameters: Any) -> list[dict[str, Any]] | int:
    with _connect(name) as database:
        cursor = database.cursor()
        try:
            for statement in [query] if isinstance(query, str) else query:
                cursor.execute(statement, parameters)
            if cursor.description is None:
                changed = cursor.rowcount
                database.commit()
                return max(changed, 0)
            names = [column[0] for column in cursor.description]
            rows = [dict(zip(names, map(_plain, row), strict=True)) for row in cursor.fetchall()]
            database.commit()
            return rows
        finally:
            cursor.close()


def _plain(value: Any) -> Any:
    """Returns a decimal number as a JSON number if that has the same digits, and otherwise as text."""
    if not isinstance(value, Decimal) or not value.is_finite():
        return value
    number = int(value) if value == value.to_integral_value() and abs(value) < 1 << 53 else float(value)
    return number if Decimal(repr(number)) == value else value


def _connect(name: str) -> Any:
    """Returns a database connection. The host has logged in already, so any password is fine."""
    kind = connection_info(name).type
    if kind == "postgres":
        if psycopg2 is None:
            raise Fatal(
                "the driver for PostgreSQL is missing: put the folder wheelhouse of the release beside a server's windrowd, and restart it"
            )
        return _closing(psycopg2.connect(host=name))
    if kind == "mysql":
        return _closing(pymysql.connect(host=name, user="windrow", password="", charset="utf8mb4"))
    raise Fatal(f"connection {name} has type {kind}, but SQL needs postgres or mysql")


class _closing:
    """Closes a database connection. psycopg2 only ends the transaction after a with statement."""

    def __init__(self, database: Any) -> None:
        self.database = database

    def __enter__(self) -> Any:
        return self.database

    def __exit__(self, *error: object) -> None:
        self.database.close()
