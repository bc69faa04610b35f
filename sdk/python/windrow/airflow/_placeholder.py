"""Keeps the placeholder for passwords from being used as data."""

from __future__ import annotations

import base64
import functools
import re
import sys
import types
from collections.abc import Iterable
from typing import Any, NoReturn

from .. import _traceback
from .._errors import Fatal
from .._standins import _refusal

PLACEHOLDER = "windrow-logs-in"

_FORMS = [PLACEHOLDER.encode(), *(base64.b64encode(PLACEHOLDER[at : at + 12].encode()) for at in range(3))]
"""Base64 has one of these, wherever the placeholder starts."""

_QUERIES = ("execute", "executemany")
_SENDERS = (*_QUERIES, "_maybe_prepare_gen", "_execute_send", "write")
_DRIVERS = ("psycopg", "pymysql")  # whose cursors are written in Python

_LOGIN = re.compile(rb"(?is)\A.{4,5}%b\0\Z|\$4\r\nAUTH\r\n(\$\d+\r\n[^\r]*\r\n){1,2}" % PLACEHOLDER.encode())
"""The messages with a plain password: of PostgreSQL and MySQL, and of Redis."""

_TOOL = 3  # of sys.monitoring; it has no reserved use


def refuse(conn_id: str, field: str, problem: str = "") -> NoReturn:
    _refusal.stop(
        Fatal(
            f"{problem or f'tasks cannot read {field} of connection {conn_id}'}, because a worker logs in for them. If your code needs the value itself,"
            f' store the URL or JSON of the connection as a secret, and set AIRFLOW_CONN_{conn_id.upper()} = "${{secrets.NAME}}" in [tool.windrow.env]',
            type="hidden_credential",
        )
    )


def check_data(data: str | bytes, what: str) -> None:
    """Refuses data that contains the placeholder of a password."""
    if any(form.decode() in data if isinstance(data, str) else form in data for form in _FORMS):
        refuse("NAME", "", f"{what} contains the password of a connection. Tasks have only a placeholder for it")


def is_read() -> bool:
    """Reports whether the user's code has read a password."""
    return bool(check_requests.cache_info().currsize)


def check_files(paths: Iterable[str]) -> None:
    """Refuses files with the placeholder, if the user's code has read a password."""
    for path in paths if is_read() else ():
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


def check_sql(data: str | bytes) -> None:
    check_data(data, "an SQL statement")


def _returned(code: Any, offset: int, function: Any, first: Any) -> None:
    """Checks the last statement of a cursor that does not come from the classes of _psycopg2."""
    cursor, driver = getattr(function, "__self__", first), sys.modules.get("psycopg2.extensions")
    if driver and isinstance(cursor, driver.cursor):
        check_sql(cursor.query or b"")


def _started(code: Any, offset: int) -> Any:
    """Checks a statement and its parameters before a driver sends them."""
    frame = sys._getframe(1)
    if code.co_name not in _SENDERS or str(frame.f_globals.get("__name__")).partition(".")[0] not in _DRIVERS:
        return sys.monitoring.DISABLE  # type: ignore[attr-defined, unused-ignore]
    for value in (frame.f_locals[name] for name in code.co_varnames[1 : code.co_argcount]):
        for part in [value.query, *(value.params or ())] if code.co_name.startswith("_") else [value]:
            check_sql(bytes(part) if isinstance(part, (bytes, bytearray, memoryview)) else repr(part))
    return None


def _check_sent(kind: type, name: str) -> None:
    """Checks the bytes that a method of sockets sends. Only drivers with a compiled client library avoid these methods."""
    send = getattr(kind, name)

    def checked(self: Any, data: Any, *args: Any, **kwargs: Any) -> Any:
        parts = list(data) if name == "sendmsg" else [data]
        if _FORMS[0] in (sent := b"".join(parts)):
            check_data(_LOGIN.sub(b"", sent), "a message to a server")
        return send(self, parts if name == "sendmsg" else data, *args, **kwargs)

    setattr(kind, name, checked)


@functools.cache
def check_requests() -> None:
    """Keeps the placeholder out of encoded texts, SQL, HTTP requests and sockets."""
    import http.client
    import socket
    import ssl

    for kind in (socket.socket, ssl.SSLSocket, ssl.SSLObject):
        for name in {"send", "sendall", "sendmsg", "write"}.intersection(dir(kind)):
            _check_sent(kind, name)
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
