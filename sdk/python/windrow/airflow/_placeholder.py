"""Keeps the placeholder for passwords from being used as data."""

from __future__ import annotations

import functools
from typing import Any, NoReturn

from .._errors import Fatal

PLACEHOLDER = "windrow-logs-in"


def refuse(conn_id: str, field: str, problem: str = "") -> NoReturn:
    raise Fatal(
        f"{problem or f'tasks cannot read {field} of connection {conn_id}'}, because a server logs in for them. If your code needs the value itself,"
        f' store the URL or JSON of the connection as a secret, and set AIRFLOW_CONN_{conn_id.upper()} = "${{secrets.NAME}}" in [tool.windrow.env]',
        type="hidden_credential",
    )


def check_data(data: str | bytes, what: str) -> None:
    """Refuses data that contains the placeholder of a password."""
    if PLACEHOLDER in data if isinstance(data, str) else PLACEHOLDER.encode() in data:
        refuse("NAME", "", f"{what} contains the password of a connection. Tasks have only a placeholder for it")


@functools.cache
def check_requests() -> None:
    """Keeps the placeholder out of HTTP requests. It covers urllib, requests and boto3."""
    import http.client

    send = http.client.HTTPConnection.send

    def checked(self: Any, data: Any) -> None:
        if isinstance(data, bytes):
            check_data(data, "an HTTP request")
        send(self, data)

    http.client.HTTPConnection.send = checked  # type: ignore[method-assign]
