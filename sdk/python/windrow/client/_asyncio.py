"""Connections for programs with asyncio."""

from __future__ import annotations

import asyncio
import collections
import ssl
from collections.abc import AsyncIterator
from typing import Any
from urllib.parse import SplitResult, urlsplit

from . import _http
from ._cluster import Attempt, Item, NextLine, Pause, Plan, Step, T
from ._errors import NotSent


class Reply(_http.Response):
    """A response whose text was read, or whose lines can be read."""

    def __init__(self, attempt: Attempt, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        super().__init__(attempt)
        self._reader, self._writer = reader, writer

    async def exchange(self, request: bytes) -> None:
        """Sends the request, and reads the whole response or the head of a stream."""
        self._writer.write(request)  # does not wait: a server can refuse a large body before it has arrived
        while not (self.has_ended or self.is_stream):
            self.receive(await self._reader.read(_http.PART))

    async def line(self) -> bytes:
        while (line := self.next_line()) is None:
            self.receive(await self._reader.read(_http.PART))
        return line

    def close(self) -> None:
        self._writer.close()


class Transport:
    """Carries out the steps of plans. All tasks of an event loop can share it."""

    def __init__(self, tls: ssl.SSLContext | None) -> None:
        self._tls = tls
        self._idle: dict[tuple[str, str], collections.deque[tuple[asyncio.StreamReader, asyncio.StreamWriter]]] = {}
        self._loop: asyncio.AbstractEventLoop | None = None

    async def run(self, plan: Plan[T]) -> T:
        """Returns the result of a plan."""
        try:
            step = next(plan)
            while True:
                try:
                    answer = await self._do(step)
                except OSError as e:
                    step = plan.throw(e)
                else:
                    step = plan.send(answer)
        except StopIteration as end:
            return end.value  # type: ignore[no-any-return]

    async def each(self, plan: Plan[None]) -> AsyncIterator[Any]:
        """Yields the items of a plan."""
        try:
            step = next(plan)
            while True:
                if isinstance(step, Item):
                    yield step.value
                    step = next(plan)
                    continue
                try:
                    answer = await self._do(step)
                except OSError as e:
                    step = plan.throw(e)
                else:
                    step = plan.send(answer)
        except StopIteration:
            return
        finally:
            plan.close()

    async def _do(self, step: Step) -> Any:
        if isinstance(step, Pause):
            return await asyncio.sleep(step.seconds)
        try:
            if isinstance(step, Attempt):
                return await asyncio.wait_for(self._send(step), step.timeout)
            assert isinstance(step, NextLine)
            return await asyncio.wait_for(step.stream.line(), step.timeout)
        except asyncio.TimeoutError:
            raise TimeoutError("the server took too long to respond") from None

    async def _send(self, attempt: Attempt) -> Reply:
        url = urlsplit(attempt.url)
        if self._loop is not asyncio.get_running_loop():  # the connections of another event loop are useless
            self._idle, self._loop = {}, asyncio.get_running_loop()
        idle = self._idle.setdefault((url.scheme, url.netloc), collections.deque())
        request = _http.request(attempt, url)
        while True:
            try:
                (reader, writer), is_old = idle.pop(), True
            except IndexError:
                (reader, writer), is_old = await self._connect(url), False
            reply = Reply(attempt, reader, writer)
            try:
                await reply.exchange(request)
            except BaseException as e:
                writer.close()
                if is_old and isinstance(e, OSError) and not reply.status:  # the server has closed it in the meantime
                    continue
                raise
            if reply.is_stream:
                return reply
            if reply.can_continue and not writer.transport.get_write_buffer_size():
                idle.append((reader, writer))
            else:
                writer.close()
            return reply

    async def _connect(self, url: SplitResult) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        if url.scheme == "https":
            self._tls = self._tls or ssl.create_default_context()
        tls = self._tls if url.scheme == "https" else None
        try:
            return await asyncio.wait_for(asyncio.open_connection(url.hostname, _http.port(url), ssl=tls), 5)
        except asyncio.TimeoutError:
            raise NotSent("the server does not accept connections") from None
        except OSError as e:
            raise NotSent(e) from e

    def close(self) -> None:
        """Closes idle connections. Those of an event loop that has ended are already useless."""
        for connections in self._idle.values():
            while connections and self._loop and not self._loop.is_closed():
                connections.pop()[1].close()
