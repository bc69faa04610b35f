"""Airflow 2 has SQLAlchemy 1, which commits each change outside a transaction. SQLAlchemy 2 would drop it without an error."""

from __future__ import annotations

import contextlib
import functools
import re
from collections.abc import Iterator
from typing import Any

from .._errors import Fatal
from .._standins import _refusal

_CHANGE = re.compile(
    r"\s*(update|insert|create|delete|drop|alter|grant|revoke|refresh|truncate|replace|load|import)\b", re.IGNORECASE
)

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

    def executed(connection: Any, cursor: Any, statement: str, parameters: Any, context: Any, many: bool) -> None:
        commits = context and context.execution_options.get(
            "autocommit", context.is_crud or context.isddl or _CHANGE.match(statement)
        )
        is_unasked = connection.get_transaction() is getattr(connection, "_unasked", False)
        if statement.rstrip("; \n").lower().endswith("commit"):
            committed(connection)
        elif is_unasked and commits and not connection._is_autocommit_isolation():
            _uncommitted[connection.get_transaction()] = statement.split()[0].upper()

    sqlalchemy.Connection._autobegin = begin_unasked
    sqlalchemy.event.listen(sqlalchemy.Engine, "commit", committed)
    sqlalchemy.event.listen(sqlalchemy.Engine, "after_cursor_execute", executed)


@contextlib.contextmanager
def checked(run: Any) -> Iterator[None]:
    """Fails the task if a block has relied on such a commit, however the block ends."""
    problem = "was not committed, because tasks have SQLAlchemy 2: use `with engine.begin()`, or require sqlalchemy<2"
    try:
        yield
    except Exception as error:
        problem += f". After it, the task has raised {error!r}"
        raise
    finally:
        for kind in _uncommitted.values() if run.is_old else ():
            _refusal.stop(Fatal(f"the statement {kind} {problem}"))
