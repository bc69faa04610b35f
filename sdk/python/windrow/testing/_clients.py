"""Lets the functions of a test answer what requests and httpx send to some hosts."""

from __future__ import annotations

import contextlib
import http.client
import importlib
import importlib.util
import io
from collections.abc import Callable, Container, Iterator
from typing import Any
from unittest import mock
from urllib.parse import urlsplit

from .._tasks._http import Response

Answer = Callable[[str, str, str, dict[str, str], bytes], Response]
"""Receives the host, the method, the path with its query, the headers and the body."""


@contextlib.contextmanager
def answered(hosts: Container[str], answer: Answer) -> Iterator[None]:
    """Replaces the transports of the libraries that are installed. Other hosts are reached as usual."""
    with contextlib.ExitStack() as stack:
        for library, patches in (("requests", _requests), ("httpx", _httpx)):
            if hosts and importlib.util.find_spec(library):
                for owner, name, function in patches(importlib.import_module(library), hosts, answer):
                    stack.enter_context(mock.patch.object(owner, name, function))
        yield


def _requests(requests: Any, hosts: Container[str], answer: Answer) -> Iterator[tuple[Any, str, Any]]:
    real = requests.adapters.HTTPAdapter.send

    def send(self: Any, request: Any, *args: Any, **kwargs: Any) -> Any:
        host = urlsplit(request.url).hostname or ""
        if host not in hosts:
            return real(self, request, *args, **kwargs)
        body = request.body.read() if hasattr(request.body, "read") else request.body or b""
        parts = [body] if isinstance(body, (str, bytes)) else body
        body = b"".join(part.encode() if isinstance(part, str) else part for part in parts)
        got = answer(host, request.method, request.path_url, dict(request.headers), body)
        raw = requests.packages.urllib3.HTTPResponse(
            io.BytesIO(got.content), got.headers, got.status_code, preload_content=False
        )
        raw.reason = http.client.responses.get(got.status_code, "")
        return self.build_response(request, raw)

    yield requests.adapters.HTTPAdapter, "send", send


def _httpx(httpx: Any, hosts: Container[str], answer: Answer) -> Iterator[tuple[Any, str, Any]]:
    real, real_async = httpx.HTTPTransport.handle_request, httpx.AsyncHTTPTransport.handle_async_request

    def respond(request: Any, body: bytes) -> Any:
        got = answer(request.url.host, request.method, request.url.raw_path.decode(), dict(request.headers), body)
        return httpx.Response(got.status_code, headers=dict(got.headers), content=got.content)

    def send(self: Any, request: Any) -> Any:
        return respond(request, request.read()) if request.url.host in hosts else real(self, request)

    async def send_async(self: Any, request: Any) -> Any:
        return respond(request, await request.aread()) if request.url.host in hosts else await real_async(self, request)

    yield httpx.HTTPTransport, "handle_request", send
    yield httpx.AsyncHTTPTransport, "handle_async_request", send_async
