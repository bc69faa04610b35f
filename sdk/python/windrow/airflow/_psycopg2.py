"""Checks what psycopg2 is about to send for the placeholder of passwords. Its classes are compiled, so this needs subclasses."""

from __future__ import annotations

import functools
from typing import Any

from ._placeholder import PLACEHOLDER, check_sql, is_read


class _Source:
    """A file for COPY."""

    def __init__(self, file: Any) -> None:
        self._file, self._end = file, b""

    @property  # type: ignore[misc]
    def __class__(self) -> Any:
        return self._file.__class__  # which decides whether psycopg2 writes texts or bytes

    def __getattr__(self, name: str) -> Any:
        found = getattr(self._file, name)
        return (lambda *size: self._checked(found(*size))) if name in ("read", "readline") else found

    def _checked(self, data: Any) -> Any:
        self._end = self._end[-len(PLACEHOLDER) :] + (data.encode(errors="replace") if isinstance(data, str) else data)
        check_sql(self._end)
        return data


@functools.cache
def _with(checked: type, factory: Any) -> Any:
    """Returns a class like ``factory`` whose calls of the compiled class pass through ``checked``."""
    if factory in (None, checked.__base__):
        return checked
    return (
        type(factory.__name__, (factory, checked), {})
        if isinstance(factory, type) and not issubclass(factory, checked)
        else factory
    )


def _checked(cursor: Any, query: Any, values: Any) -> Any:
    if is_read():
        check_sql(cursor.mogrify(query, values) or b"")
    return values


@functools.cache
def adapt(psycopg2: Any) -> None:
    class cursor(psycopg2.extensions.cursor):  # type: ignore[misc]
        def execute(self, query: Any, vars: Any = None) -> Any:
            return super().execute(query, _checked(self, query, vars))

        def executemany(self, query: Any, vars_list: Any) -> Any:
            return super().executemany(query, (_checked(self, query, values) for values in vars_list))

        def callproc(self, *args: Any) -> Any:
            check_sql(repr(args) if is_read() else "")
            return super().callproc(*args)

        def copy_from(self, file: Any, *args: Any, **kwargs: Any) -> Any:
            return super().copy_from(_Source(file) if is_read() else file, *args, **kwargs)

        def copy_expert(self, sql: Any, file: Any, size: int = 8192) -> Any:
            _checked(self, sql, None)
            return super().copy_expert(sql, _Source(file) if is_read() else file, size)

    class connection(psycopg2.extensions.connection):  # type: ignore[misc]
        def cursor(self, name: Any = None, cursor_factory: Any = None, *args: Any, **kwargs: Any) -> Any:
            return super().cursor(name, _with(cursor, cursor_factory or self.cursor_factory), *args, **kwargs)

    connect = psycopg2._connect
    psycopg2._connect = lambda dsn, connection_factory=None, **options: connect(
        dsn, _with(connection, connection_factory), **options
    )
