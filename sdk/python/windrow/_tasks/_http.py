"""HTTP requests through connections. A node sends them, and adds the address and the credentials."""

from __future__ import annotations

import json as _standard_json
from collections.abc import Mapping
from typing import Any
from urllib.parse import urlencode

from .._errors import SoftTimeout, TaskError
from .._schema import _json
from . import _host, _interrupt
from ._context import convert


class HTTPError(TaskError):
    """A response with a status that is not 2xx. ``response`` has it."""

    error_type = "http_status"

    def __init__(self, response: Response) -> None:
        super().__init__(f"status {response.status_code}: {response.text[:200]}")
        self.response = response


class Headers(dict[str, str]):
    """The headers of a response. Upper and lower case are the same."""

    def __getitem__(self, name: str) -> str:
        return super().__getitem__(name.title())

    def __contains__(self, name: object) -> bool:
        return isinstance(name, str) and super().__contains__(name.title())

    def get(self, name: str, default: Any = None) -> Any:
        return super().get(name.title(), default)


class Response:
    """A response of the external system, with any status. Redirects are not followed."""

    def __init__(self, status_code: int, headers: Mapping[str, str], content: bytes) -> None:
        self.status_code = status_code
        self.headers = Headers({name.title(): value for name, value in headers.items()})
        self.content = content

    def __repr__(self) -> str:
        return f"<response {self.status_code}>"

    @property
    def ok(self) -> bool:
        """Whether the status is 2xx."""
        return 200 <= self.status_code < 300

    @property
    def text(self) -> str:
        return self.content.decode("utf-8", "replace")

    def json(self, type: Any = Any) -> Any:
        """Returns the body as JSON values, or converted to a type such as a dataclass."""
        return convert(_standard_json.loads(self.content), type)

    def raise_for_status(self) -> Response:
        """Raises HTTPError if the status is not 2xx."""
        if not self.ok:
            raise HTTPError(self)
        return self


class Connection:
    """An external system. ``http("github")`` returns one."""

    def __init__(self, name: str) -> None:
        self.name = name

    def request(
        self,
        method: str,
        path: str,
        *,
        params: Any = None,
        json: Any = None,
        data: Any = None,
        headers: Mapping[str, str] | None = None,
    ) -> Response:
        """Sends a request. The path is relative to the connection's URL.

        ``params`` is added to the path, ``json`` is sent as JSON, and ``data`` as it is, or as a form if it is a dict. It
        raises ConnectionError if there is no response; the external system may have received the request anyway.
        """
        if params:
            path += ("&" if "?" in path else "?") + urlencode(params, doseq=True)
        sent = dict(headers or {})
        body = b""
        if json is not None:
            body, kind = _json.encode(json), "application/json"
        elif isinstance(data, Mapping):
            body, kind = urlencode(data, doseq=True).encode(), "application/x-www-form-urlencoded"
        else:
            body, kind = data.encode() if isinstance(data, str) else bytes(data or b""), ""
        if kind and not any(name.title() == "Content-Type" for name in sent):
            sent["Content-Type"] = kind
        head = {"connection": self.name, "method": method.upper(), "path": path, "headers": sent}
        _interrupt.check()
        try:
            answer = _host.ask(_host.HTTP, _json.encode(head) + b"\n" + body)
        except SoftTimeout:
            raise
        except _host.HostError as e:
            prefix = f"connection {self.name}: "
            raise ConnectionError(prefix + e.args[1].removeprefix(prefix)) from None
        line, _, content = answer.partition(b"\n")
        described = _standard_json.loads(line)
        return Response(described["status"], described["headers"], content)

    def get(self, path: str, **options: Any) -> Response:
        return self.request("GET", path, **options)

    def head(self, path: str, **options: Any) -> Response:
        return self.request("HEAD", path, **options)

    def post(self, path: str, **options: Any) -> Response:
        return self.request("POST", path, **options)

    def put(self, path: str, **options: Any) -> Response:
        return self.request("PUT", path, **options)

    def patch(self, path: str, **options: Any) -> Response:
        return self.request("PATCH", path, **options)

    def delete(self, path: str, **options: Any) -> Response:
        return self.request("DELETE", path, **options)


def http(connection: str) -> Connection:
    """Returns a connection of the namespace, for HTTP requests::

        @task(connections=["github"])
        def followers(name: str) -> int:
            return http("github").get(f"/users/{name}").raise_for_status().json()["followers"]

    The task must name its connections. It never sees their credentials.
    """
    return Connection(connection)
