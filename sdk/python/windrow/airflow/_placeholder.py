"""Keeps the placeholder for passwords from being used as data."""

from __future__ import annotations

import base64
import functools
import sys
import types
from collections.abc import Iterable
from typing import Any, NoReturn

from .. import _traceback
from .._errors import Fatal
from .._standins import _unavailable

PLACEHOLDER = "windrow-logs-in"

_FORMS = [PLACEHOLDER.encode(), *(base64.b64encode(PLACEHOLDER[at : at + 12].encode()) for at in range(3))]
"""Base64 has one of these, wherever the placeholder starts."""

_QUERIES = ("execute", "executemany")
_DRIVERS = ("psycopg", "pymysql")  # whose cursors are written in Python

_TOOL = 3  # of sys.monitoring; it has no reserved use


def refuse(conn_id: str, field: str, problem: str = "") -> NoReturn:
    raise Fatal(
        f"{problem or f'tasks cannot read {field} of connection {conn_id}'}, because a server logs in for them. If your code needs the value itself,"
        f' store the URL or JSON of the connection as a secret, and set AIRFLOW_CONN_{conn_id.upper()} = "${{secrets.NAME}}" in [tool.windrow.env]',
        type="hidden_credential",
    )


def check_data(data: str | bytes, what: str) -> None:
    """Refuses data that contains the placeholder of a password."""
    if any(form.decode() in data if isinstance(data, str) else form in data for form in _FORMS):
        refuse("NAME", "", f"{what} contains the password of a connection. Tasks have only a placeholder for it")


def check_files(paths: Iterable[str]) -> None:
    """Refuses files with the placeholder, if the user's code has read a password."""
    for path in paths if check_requests.cache_info().currsize else ():
        with open(path, "rb") as file:
            for line in file:
                check_data(line, path)


def _called(code: Any, offset: int, function: Any, first: Any) -> Any:
    """Keeps the user's code from making bytes of the placeholder, as for a digest or a signature."""
    if type(function) in (types.MethodDescriptorType, types.BuiltinMethodType) and function.__name__ in _QUERIES:
        return None  # for _returned
    if (function is not str.encode and function is not bytes) or _traceback.package(code.co_filename) is not None:
        return sys.monitoring.DISABLE  # type: ignore[attr-defined, unused-ignore]
    return check_data(first, "an encoded text") if isinstance(first, str) else None


def _check_sql(data: str | bytes) -> None:
    try:
        check_data(data, "an SQL statement")
    except Fatal as error:  # loops that insert rows often ignore errors
        _unavailable.stop(error)


def _returned(code: Any, offset: int, function: Any, first: Any) -> None:
    """Checks the last statement of psycopg2. Its compiled cursors show it only afterwards."""
    cursor, driver = getattr(function, "__self__", first), sys.modules.get("psycopg2.extensions")
    if driver and isinstance(cursor, driver.cursor):
        _check_sql(cursor.query or b"")


def _started(code: Any, offset: int) -> Any:
    """Checks a statement and its parameters before a driver sends them."""
    frame = sys._getframe(1)
    if code.co_name not in _QUERIES or str(frame.f_globals.get("__name__")).partition(".")[0] not in _DRIVERS:
        return sys.monitoring.DISABLE  # type: ignore[attr-defined, unused-ignore]
    return _check_sql(repr([frame.f_locals[name] for name in code.co_varnames[1 : code.co_argcount]]))


@functools.cache
def check_requests() -> None:
    """Keeps the placeholder out of encoded texts, SQL and HTTP requests. It covers urllib, requests and boto3."""
    import http.client

    if monitoring := getattr(sys, "monitoring", None):
        monitoring.use_tool_id(_TOOL, "windrow")
        monitoring.register_callback(_TOOL, monitoring.events.CALL, _called)
        monitoring.register_callback(_TOOL, monitoring.events.C_RETURN, _returned)
        monitoring.register_callback(_TOOL, monitoring.events.PY_START, _started)
        monitoring.set_events(_TOOL, monitoring.events.CALL | monitoring.events.PY_START)
    send = http.client.HTTPConnection.send

    def checked(self: Any, data: Any) -> None:
        if isinstance(data, bytes):
            check_data(data, "an HTTP request")
        send(self, data)

    http.client.HTTPConnection.send = checked  # type: ignore[method-assign]
