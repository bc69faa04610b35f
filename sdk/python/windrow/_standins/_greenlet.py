"""Stands in for greenlet, which is compiled code. SQLAlchemy needs it for its asyncio extension.

With greenlet, SQLAlchemy suspends a function that uses the database, and its caller waits for the driver. Here, the function waits itself:
an event loop of its own runs the driver, while that of the caller stands still. So statements of a task run one after the other.
"""

from __future__ import annotations

import asyncio
import functools
from collections.abc import Awaitable
from typing import Any

from windrow._standins import _turns

_idle: list[asyncio.AbstractEventLoop] = []
"""The event loops for drivers. They outlive that of asyncio.run, so connections can stay in their pool."""


class GreenletExit(BaseException):
    """Ends a greenlet. Nothing raises it here."""


class greenlet:
    """A function that runs to its end once its caller has waited for its turn."""

    def __init__(self, run: Any = None, parent: greenlet | None = None) -> None:
        self.run, self.parent, self.dead = run, parent, False
        self._call: Any = None
        self._turn: Any = None

    def switch(self, *args: Any, **options: Any) -> Any:
        """Returns what the caller must await before it calls this method again, for the result.

        The function itself switches to its parent to wait for the driver.
        """
        if self.run is None:
            return _complete(*args)
        if self._call is None:
            self._call, self._turn = functools.partial(self.run, *args, **options), _turns.Turn(self.run, args)
            return self._turn.wait()
        self.dead = True
        before, result = _become(self), None
        try:
            result = self._call()
        finally:
            _become(before)
            self._turn.end(result)
        return result

    def throw(self, kind: Any, error: BaseException | None = None, trace: Any = None) -> Any:
        """Raises the error of a caller that was cancelled before the function could run."""
        self.dead = True
        raise error or kind


_main = _current = greenlet()


def getcurrent() -> greenlet:
    """Returns the greenlet whose function is running."""
    return _current


def _become(other: greenlet) -> greenlet:
    global _current
    before, _current = _current, other
    return before


def _complete(awaitable: Awaitable[Any]) -> Any:
    """Waits for a driver while another event loop is running."""
    loop = _idle.pop() if _idle else asyncio.new_event_loop()
    outer = asyncio._get_running_loop()
    before = _become(_main)
    asyncio._set_running_loop(None)
    try:
        return loop.run_until_complete(awaitable)
    finally:
        _idle.append(loop)
        asyncio._set_running_loop(outer)
        _become(before)
