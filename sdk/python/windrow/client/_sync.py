"""Connections for programs with threads."""

from __future__ import annotations

import collections
import contextlib
import os
import socket
import ssl
import time
from collections.abc import Iterator
from typing import Any
from urllib.parse import SplitResult, urlsplit

from . import _http
from ._cluster import Attempt, Item, NextLine, Pause, Plan, Step, T
from ._errors import NotSent


class Reply(_http.Response):
    """A response whose text was read, or whose lines can be read."""

    def __init__(self, attempt: Attempt, connection: socket.socket) -> None:
        super().__init__(attempt)
        self._connection = connection

    def exchange(self, request: bytes) -> None:
        """Sends the request, and reads the whole response or the head of a stream."""
        with contextlib.suppress(ConnectionError):  # a server can refuse a large body before it has arrived
            self._connection.sendall(request)
        while not (self.has_ended or self.is_stream):
            self.receive(self._connection.recv(_http.PART))

    def line(self, timeout: float) -> bytes:
        self._connection.settimeout(timeout)
        while (line := self.next_line()) is None:
            self.receive(self._connection.recv(_http.PART))
        return line

    def close(self) -> None:
        self._connection.close()


class Transport:
    """Carries out the steps of plans. Threads can share it."""

    def __init__(self, tls: ssl.SSLContext | None) -> None:
        self._tls = tls
        self._idle: dict[tuple[str, str], collections.deque[socket.socket]] = {}
        self._process = os.getpid()

    def run(self, plan: Plan[T]) -> T:
        """Returns the result of a plan."""
        try:
            step = next(plan)
            while True:
                try:
                    answer = self._do(step)
                except OSError as e:
                    step = plan.throw(e)
                else:
                    step = plan.send(answer)
        except StopIteration as end:
            return end.value  # type: ignore[no-any-return]

    def each(self, plan: Plan[None]) -> Iterator[Any]:
        """Yields the items of a plan."""
        try:
            step = next(plan)
            while True:
                if isinstance(step, Item):
                    yield step.value
                    step = next(plan)
                    continue
                try:
                    answer = self._do(step)
                except OSError as e:
                    step = plan.throw(e)
                else:
                    step = plan.send(answer)
        except StopIteration:
            return
        finally:
            plan.close()

    def _do(self, step: Step) -> Any:
        if isinstance(step, Attempt):
            return self._send(step)
        if isinstance(step, Pause):
            return time.sleep(step.seconds)
        assert isinstance(step, NextLine)
        return step.stream.line(step.timeout)

    def _send(self, attempt: Attempt) -> Reply:
        url = urlsplit(attempt.url)
        if self._process != os.getpid():  # a fork must not share connections
            self._idle, self._process = {}, os.getpid()
        idle = self._idle.setdefault((url.scheme, url.netloc), collections.deque())
        request = _http.request(attempt, url)
        while True:
            try:
                connection, is_old = idle.pop(), True
            except IndexError:
                connection, is_old = self._connect(url), False
            reply = Reply(attempt, connection)
            try:
                if connection.gettimeout() != attempt.timeout:
                    connection.settimeout(attempt.timeout)
                reply.exchange(request)
            except BaseException as e:
                connection.close()
                if is_old and isinstance(e, OSError) and not reply.status:  # the server has closed it in the meantime
                    continue
                raise
            if reply.is_stream:
                return reply
            if reply.can_continue:
                idle.append(connection)
            else:
                connection.close()
            return reply

    def _connect(self, url: SplitResult) -> socket.socket:
        try:
            connection = socket.create_connection((url.hostname, _http.port(url)), 5)
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if url.scheme != "https":
                return connection
            self._tls = self._tls or ssl.create_default_context()
            return self._tls.wrap_socket(connection, server_hostname=url.hostname)
        except OSError as e:
            raise NotSent(e) from e

    def close(self) -> None:
        """Closes idle connections."""
        for connections in self._idle.values():
            while connections:
                connections.pop().close()
