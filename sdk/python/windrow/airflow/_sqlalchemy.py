"""Airflow 2 has SQLAlchemy 1, which commits each change outside a transaction. SQLAlchemy 2 would drop it without an error."""

from __future__ import annotations

import functools
import re
from typing import Any

from .._errors import Fatal

_CHANGE = re.compile(r"\s*(update|insert|create|delete|drop|alter|grant|revoke|refresh|truncate|replace|load)\b", re.IGNORECASE)

_uncommitted: dict[Any, str] = {}
"""The kind of a statement, by the transaction that SQLAlchemy has started for it."""


@functools.cache
def adapt(sqlalchemy: Any) -> None:
    if sqlalchemy.__version__.startswith("1."):
        return
    begin = sqlalchemy.Connection._autobegin

    def begin_unasked(connection: Any) -> None:
        begin(connection)
        connection._unasked = connection.get_transaction()

    def committed(connection: Any) -> None:
        _uncommitted.pop(connection.get_transaction(), None)

    def executed(connection: Any, cursor: Any, statement: str, *_: Any) -> None:
        is_unasked = connection.get_transaction() is getattr(connection, "_unasked", False)
        if statement.rstrip("; \n").lower().endswith("commit"):
            committed(connection)
        elif is_unasked and (found := _CHANGE.match(statement)) and not connection._is_autocommit_isolation():
            _uncommitted[connection.get_transaction()] = found[1].upper()

    sqlalchemy.Connection._autobegin = begin_unasked
    sqlalchemy.event.listen(sqlalchemy.Engine, "commit", committed)
    sqlalchemy.event.listen(sqlalchemy.Engine, "after_cursor_execute", executed)


def check() -> None:
    """Fails a task that has relied on such a commit."""
    for kind in _uncommitted.values():
        raise Fatal(f"the statement {kind} was not committed, because tasks have SQLAlchemy 2: use `with engine.begin()`, or require sqlalchemy<2")
