"""Stands in for SQLAlchemy's dialect for asyncpg, which is compiled code. It uses psycopg."""

from __future__ import annotations

from typing import Any

from sqlalchemy.dialects.postgresql.psycopg import PGDialectAsync_psycopg

_UNKNOWN = (
    "ssl",
    "command_timeout",
    "statement_cache_size",
    "prepared_statement_cache_size",
    "prepared_statement_name_func",
)
"""Options of asyncpg that psycopg does not need here. The connection decides about TLS."""


class PGDialect_asyncpg(PGDialectAsync_psycopg):  # type: ignore[misc]
    """Connects with psycopg, and accepts the options of asyncpg."""

    supports_statement_cache = True

    @classmethod
    def get_async_dialect_cls(cls, url: Any) -> Any:
        return cls

    def connect(self, *args: Any, **options: Any) -> Any:
        for name in _UNKNOWN:
            options.pop(name, None)
        if (timeout := options.pop("timeout", None)) is not None:
            options["connect_timeout"] = max(int(timeout), 1)
        if settings := options.pop("server_settings", None):
            options["options"] = " ".join(
                f"-c {name}={str(value).replace(' ', chr(92) + ' ')}" for name, value in settings.items()
            )
        return super().connect(*args, **options)


dialect = PGDialect_asyncpg
