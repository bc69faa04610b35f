"""Hooks for databases. They connect with the usual drivers, and Windrow logs in."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from contextlib import closing
from typing import Any

from .._tasks._connection import connection
from ._settings import BaseHook


def fetch_all_handler(cursor: Any) -> Any:
    """Returns all rows of a query, or None if it has none."""
    return cursor.fetchall() if cursor.description is not None else None


def fetch_one_handler(cursor: Any) -> Any:
    """Returns the first row of a query, or None if it has none."""
    return cursor.fetchone() if cursor.description is not None else None


class DbApiHook(BaseHook):
    """The base class of hooks for databases. Your own ones implement ``get_conn``."""

    conn_name_attr = "conn_id"
    default_conn_name = "default_conn_id"
    scheme = ""
    """The start of the URLs that SQLAlchemy uses."""

    def __init__(self, *args: Any, schema: str | None = None, database: str | None = None, **kwargs: Any) -> None:
        super().__init__()
        given = args[0] if args else kwargs.get(self.conn_name_attr) or kwargs.get("conn_id")
        self.name = given or self.default_conn_name
        setattr(self, self.conn_name_attr, self.name)
        self.database = database or schema

    def get_conn_id(self) -> str:
        return self.name

    def get_conn(self) -> Any:
        raise NotImplementedError(f"{type(self).__name__} has no method get_conn")

    def _address(self, database: str) -> dict[str, Any]:
        """Returns the arguments of a driver, which calls the name of the database ``database``."""
        place = connection(self.name)
        found = {"host": place.host, "port": place.port, "user": place.user, "password": place.password}
        found[database] = self.database or place.database
        return {name: value for name, value in found.items() if value}

    def get_cursor(self) -> Any:
        return self.get_conn().cursor()

    def get_uri(self) -> str:
        return connection(self.name).url(self.scheme)

    def get_sqlalchemy_engine(self, engine_kwargs: dict[str, Any] | None = None) -> Any:
        import sqlalchemy

        return sqlalchemy.create_engine(self.get_uri(), **(engine_kwargs or {}))

    def set_autocommit(self, conn: Any, autocommit: bool) -> None:
        conn.autocommit = autocommit

    def run(
        self,
        sql: str | Iterable[str],
        autocommit: bool = False,
        parameters: Any = None,
        handler: Callable[[Any], Any] | None = None,
        split_statements: bool = False,
        return_last: bool = True,
    ) -> Any:
        """Runs statements in one transaction, and returns what the handler makes of their cursor."""
        statements = [sql] if isinstance(sql, str) else list(sql)
        results = []
        with closing(self.get_conn()) as conn:
            if autocommit:
                self.set_autocommit(conn, True)
            with closing(conn.cursor()) as cursor:
                for statement in statements:
                    cursor.execute(statement, parameters) if parameters else cursor.execute(statement)
                    if handler is not None:
                        results.append(handler(cursor))
            if not autocommit:
                conn.commit()
        if handler is None:
            return None
        return results[-1] if return_last and isinstance(sql, str) else results

    def get_records(self, sql: Any, parameters: Any = None, **_: Any) -> Any:
        return self.run(sql, parameters=parameters, handler=fetch_all_handler)

    def get_first(self, sql: Any, parameters: Any = None) -> Any:
        return self.run(sql, parameters=parameters, handler=fetch_one_handler)

    def get_pandas_df(self, sql: Any, parameters: Any = None, **options: Any) -> Any:
        """Returns the rows of a query as a table of pandas."""
        import pandas

        with closing(self.get_conn()) as conn, closing(conn.cursor()) as cursor:
            cursor.execute(sql, parameters) if parameters else cursor.execute(sql)
            return pandas.DataFrame(cursor.fetchall(), columns=[column[0] for column in cursor.description], **options)

    def get_df(self, sql: Any, parameters: Any = None, *, df_type: str = "pandas", **options: Any) -> Any:
        if df_type != "pandas":
            raise ValueError(f"Windrow has no tables of {df_type}: use pandas")
        return self.get_pandas_df(sql, parameters, **options)

    def insert_rows(
        self,
        table: str,
        rows: Iterable[Any],
        target_fields: Any = None,
        commit_every: int = 1000,
        replace: bool = False,
        **options: Any,
    ) -> None:
        """Inserts rows, and commits after each ``commit_every`` of them. 0 means one transaction."""
        fields = list(target_fields or ())
        with closing(self.get_conn()) as conn, closing(conn.cursor()) as cursor:
            for count, row in enumerate(rows, 1):
                values = tuple(row)
                cursor.execute(self._insert(table, len(values), fields, replace, options.get("replace_index")), values)
                if commit_every and count % commit_every == 0:
                    conn.commit()
            conn.commit()

    def _insert(self, table: str, width: int, fields: list[str], replace: bool, index: Any) -> str:
        """Returns the statement that inserts a row."""
        columns = f" ({', '.join(fields)})" if fields else ""
        return f"INSERT INTO {table}{columns} VALUES ({', '.join(['%s'] * width)})"


class PostgresHook(DbApiHook):
    """Uses PostgreSQL."""

    conn_name_attr = "postgres_conn_id"
    default_conn_name = "postgres_default"
    scheme = "postgresql"

    def get_conn(self) -> Any:
        import psycopg2

        return psycopg2.connect(**self._address("dbname"))

    def copy_expert(self, sql: str, filename: str) -> None:
        """Copies a file of the task to a table, or a table to a file."""
        mode = "r+" if "from stdin" in " ".join(sql.lower().split()) else "w+"
        with open(filename, mode) as file, closing(self.get_conn()) as conn, closing(conn.cursor()) as cursor:
            cursor.copy_expert(sql, file)
            conn.commit()

    def _insert(self, table: str, width: int, fields: list[str], replace: bool, index: Any) -> str:
        sql = super()._insert(table, width, fields, replace, index)
        if not replace:
            return sql
        keys = [index] if isinstance(index, str) else list(index or ())
        if not fields or not keys:
            raise ValueError("insert_rows with replace needs target_fields and replace_index")
        others = [f"{name} = excluded.{name}" for name in fields if name not in keys]
        action = f"UPDATE SET {', '.join(others)}" if others else "NOTHING"
        return f"{sql} ON CONFLICT ({', '.join(keys)}) DO {action}"


class MySqlHook(DbApiHook):
    """Uses MySQL or MariaDB, with the package PyMySQL."""

    conn_name_attr = "mysql_conn_id"
    default_conn_name = "mysql_default"
    scheme = "mysql+pymysql"

    def get_conn(self) -> Any:
        import pymysql

        return pymysql.connect(**self._address("database"))

    def set_autocommit(self, conn: Any, autocommit: bool) -> None:
        conn.autocommit(autocommit)

    def _insert(self, table: str, width: int, fields: list[str], replace: bool, index: Any) -> str:
        sql = super()._insert(table, width, fields, replace, index)
        return sql.replace("INSERT", "REPLACE", 1) if replace else sql
