"""Requests to a cluster, without input and output. The clients carry out the steps, one with threads, one with asyncio."""

from __future__ import annotations

import json
import os
import random
import sys
import time
from collections.abc import Generator
from dataclasses import dataclass, field
from typing import Any, NamedTuple, Protocol, TypeVar, Union, cast
from urllib.parse import urlencode, urljoin, urlsplit

from ._errors import APIError, NotSent, StreamInterruptedError, UnreachableError

DEFAULT_SERVER = "http://127.0.0.1:8080"

_ATTEMPT = 30.0  # seconds in which a server must answer, in addition to the time for which it was asked to wait
_SILENCE = 45.0  # three heartbeats: a stream that is silent for longer is broken
_UNAVAILABLE = (429, 502, 503, 504)  # nothing happened, or the idempotency key makes it safe to repeat


@dataclass
class Request:
    """A request, which can need several attempts."""

    method: str
    path: str
    query: dict[str, Any] = field(default_factory=dict)
    body: bytes | None = None
    content_type: str = "application/json"
    accept: str = "application/json"
    key: str | None = None
    """Repeats with the same key have no further effect. POST requests without a key get one."""
    user: str | None = None
    """The person who answers an approval."""
    wait: float = 0
    """The number of seconds for which the server can wait before it answers."""
    extra_time: float = 0
    """The number of additional seconds that the server may need for a large request."""
    stream: bool = False


class Reply(Protocol):
    """A response. That to a request for a stream has lines instead of a text."""

    status: int
    headers: dict[str, str]
    """With names in lower case."""

    @property
    def text(self) -> bytes: ...

    def close(self) -> None: ...


class Attempt(NamedTuple):
    """Asks for a request to one server. The answer is a Reply, or an OSError."""

    method: str
    url: str
    headers: dict[str, str]
    body: bytes | None
    timeout: float
    stream: bool


class Pause(NamedTuple):
    """Asks for a pause."""

    seconds: float


class NextLine(NamedTuple):
    """Asks for the next line of a stream. The answer is empty at its end."""

    stream: Any
    timeout: float


class Item(NamedTuple):
    """Gives the user the next item of an iterator."""

    value: Any


T = TypeVar("T")
Step = Union[Attempt, Pause, NextLine, Item]
Plan = Generator[Step, Any, T]
"""The steps of a method. The client sends the answer to each step, and raises its error there."""


def _add_trace(headers: dict[str, str]) -> None:
    """Lets tasks continue the active trace if the program uses OpenTelemetry. It imports nothing in other programs."""
    if "opentelemetry.trace" in sys.modules:
        from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

        TraceContextTextMapPropagator().inject(headers)


class Cluster:
    """The servers of a cluster, and what is known of them."""

    def __init__(
        self, servers: str | list[str] | None, namespace: str | None, token: str | None, secure: bool, retry_for: float
    ) -> None:
        servers = servers or os.environ.get("WINDROW_SERVER") or DEFAULT_SERVER
        listed = servers.split(",") if isinstance(servers, str) else servers
        self.servers = [_address(server.strip(), secure) for server in listed]
        self.namespace = namespace or os.environ.get("WINDROW_NAMESPACE") or "default"
        self.token = token or os.environ.get("WINDROW_TOKEN")
        self.retry_for = retry_for
        self.index = 0
        """The highest log index in a response. Reads ask for data that is at least as new."""
        self._current = 0

    def send(self, request: Request, retry_for: float | None = None) -> Plan[Reply]:
        """Returns the first response that is not an error. After each failure, it tries the next server."""
        retry_for = self.retry_for if retry_for is None else retry_for
        key = (request.key or new_idempotency_key()) if request.method == "POST" else None
        headers = self._headers(request, key)
        if key and not request.key and retry_for < 240:
            headers["Idempotency-Key-TTL"] = "5m"
        is_read = request.method == "GET"
        end = time.monotonic() + retry_for
        last: Exception | None = None
        unknown = False  # an earlier attempt may have reached a server
        attempt = 0
        while True:
            pause = 0.0
            hopeless = 0
            for _ in self.servers:
                current = self._current
                try:
                    reply = yield from self._attempt(request, headers, self.servers[current])
                except OSError as e:
                    last = e
                    unknown = unknown or not isinstance(e, NotSent)
                    hopeless += isinstance(e, NotSent) and e.hopeless
                else:
                    if reply.status < 300 or (reply.status == 404 and request.method == "DELETE" and unknown):
                        return reply
                    last = error = _refusal(reply)
                    if error.status not in _UNAVAILABLE:
                        raise error
                    unknown = unknown or error.code == "unknown_outcome"
                    # Retry-After has whole seconds, but an election needs less than one.
                    after = reply.headers.get("retry-after", "")
                    if error.code != "no_leader" and after.isdecimal():
                        pause = max(pause, min(float(after), 60))
                if self._current == current:
                    self._current = (current + 1) % len(self.servers)
            pause = max(pause, backoff(attempt))
            attempt += 1
            if hopeless == len(self.servers) or time.monotonic() + pause > end:
                if isinstance(last, APIError) and (is_read or not unknown):
                    raise last
                raise UnreachableError(self.servers, unknown and not is_read, key, last) from last
            yield Pause(pause)

    def json(self, request: Request, retry_for: float | None = None) -> Plan[T]:
        """Sends a request and returns the JSON in the response. The caller knows its type."""
        reply = yield from self.send(request, retry_for)
        return cast(T, json.loads(reply.text) if reply.text else None)

    def _headers(self, request: Request, key: str | None) -> dict[str, str]:
        headers = {"Accept": request.accept, "X-Windrow-Namespace": self.namespace}
        if self.token:
            headers["Authorization"] = f"Bearer {self.token}"
        if request.user:
            headers["X-Windrow-User"] = request.user
        if request.body is not None:
            headers["Content-Type"] = request.content_type
        if key:
            headers["Idempotency-Key"] = key
        for name, value in headers.items():
            if not value.isprintable():
                raise ValueError(f"the header {name} cannot have a line break or another control character")
            headers[name] = value.encode().decode("latin-1")  # heads are sent as Latin-1, servers expect UTF-8
        _add_trace(headers)
        return headers

    def _attempt(self, request: Request, headers: dict[str, str], server: str) -> Plan[Reply]:
        """Sends a request to one server, and follows redirects of a proxy."""
        query = {name: value for name, value in request.query.items() if value not in (None, "", [])}
        if request.wait:
            query["wait"] = f"{request.wait:.3f}s"
        if request.method == "GET" and self.index:
            query["min_index"] = self.index
        url = server + request.path + ("?" + urlencode(query, doseq=True) if query else "")
        for _ in range(5):
            timeout = _ATTEMPT + request.wait + request.extra_time
            reply: Reply = yield Attempt(request.method, url, headers, request.body, timeout, request.stream)
            self.index = max(self.index, int(reply.headers.get("x-windrow-index") or 0))
            if reply.status not in (307, 308) or "location" not in reply.headers:
                break
            origin, url = urlsplit(url), urljoin(url, reply.headers["location"])
            if urlsplit(url)[:2] != origin[:2]:  # another server must not see the token
                headers = {name: value for name, value in headers.items() if name != "Authorization"}
        return reply


class Stream:
    """A stream of events. After a broken connection it continues with the next one, if necessary from another server."""

    def __init__(self, cluster: Cluster, request: Request, after: str = "") -> None:
        self._cluster, self._request, self.after = cluster, request, after
        request.accept, request.stream = "text/event-stream", True
        self._reply: Reply | None = None
        self._has_begun = False
        self._failures = 0

    def next(self) -> Plan[tuple[str, str, bytes]]:
        """Returns the id, the type and the data of the next event."""
        while True:
            if self._reply is None:
                self._reply = yield from self._connect()
            event = {b"id": b"", b"event": b"", b"data": b""}
            while True:
                try:
                    line: bytes = yield NextLine(self._reply, _SILENCE)
                except OSError:
                    line = b""
                if not line.endswith(b"\n"):  # the connection is broken; a part of an event is sent again
                    self.close()
                    yield Pause(backoff(self._failures))
                    self._failures += 1
                    break
                line = line.rstrip(b"\r\n")
                if line:
                    name, _, value = line.partition(b":")
                    event[name] = value.removeprefix(b" ")
                elif event[b"event"] or event[b"data"]:
                    self._failures = 0
                    self.after = event[b"id"].decode() or self.after
                    return event[b"id"].decode(), event[b"event"].decode(), event[b"data"]

    def _connect(self) -> Plan[Reply]:
        self._request.query["after"] = self.after
        try:
            reply = yield from self._cluster.send(self._request)
        except (UnreachableError, APIError) as e:
            if self._has_begun and not (isinstance(e, APIError) and e.status not in _UNAVAILABLE):
                raise StreamInterruptedError(self.after, e) from e
            raise
        self._has_begun = True
        index = int(reply.headers.get("x-windrow-index") or 0)
        if not self.after and index and self._request.path == "/v1/events":
            # Remember the position, or the events after a connection that breaks before the first one would be lost.
            self.after = f"{index - 1}-{2**32 - 1}"
        return reply

    def close(self) -> None:
        if self._reply is not None:
            self._reply.close()
            self._reply = None


def new_idempotency_key() -> str:
    """Returns a random key. Submissions with the same key create one task, even from several programs."""
    return os.urandom(16).hex()


def backoff(failures: int) -> float:
    """Returns a pause that doubles up to a second. Clients differ a little, so that they do not repeat in step."""
    return float(min(0.05 * 2 ** min(failures, 10), 1.0) * (1 - random.random() / 3))


def _address(server: str, secure: bool) -> str:
    url = urlsplit(server if "://" in server else f"{'https' if secure else 'http'}://{server}")
    has_more = url.query or url.fragment or url.username
    if url.scheme not in ("http", "https") or not url.hostname or has_more or url.port == 0:  # port checks the number
        raise ValueError(f"server address {server!r}: use http://HOST:PORT or https://HOST:PORT")
    return url.geturl().rstrip("/")


def _refusal(reply: Reply) -> APIError:
    try:
        problem = json.loads(reply.text)
    except ValueError:
        problem = None
    if isinstance(problem, dict):
        return APIError(reply.status, problem)
    line = reply.text.strip().partition(b"\n")[0][:200].decode(errors="replace")  # a proxy has answered
    return APIError(reply.status, {"detail": f"the response is not from Windrow: {line}"} if line else {})
