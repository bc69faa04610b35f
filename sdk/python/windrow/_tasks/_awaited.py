"""Lets coroutines await runs concurrently. When the event loop has nothing else to do, one wait covers all of them."""

from __future__ import annotations

import asyncio
import weakref
from collections.abc import Callable
from typing import Any

HasEnded = Callable[[Any], bool]
Wait = Callable[[float | None, list[Any]], object]  # for the first of several runs, with a timeout

_MAX_RUNS = 1000  # of one wait. Further runs take turns
_TURN = 1.0  # seconds


class _Waiters:
    """The coroutines of one event loop that await runs."""

    def __init__(self, has_ended: HasEnded, wait: Wait) -> None:
        self.has_ended, self.wait = has_ended, wait
        self.runs: dict[asyncio.Future[None], Any] = {}
        self.is_scheduled = False

    def advance(self, loop: Any) -> None:
        """Wakes the coroutines whose runs have ended, or else waits. It runs again as long as any are left."""
        for future, run in list(self.runs.items()):
            if not future.done() and self.has_ended(run):
                future.set_result(None)
            if future.done():
                del self.runs[future]
        self.is_scheduled = bool(self.runs)
        if not self.runs:
            return
        if not loop._ready:
            self._wait(loop)
        loop.call_soon(self.advance, loop)

    def _wait(self, loop: Any) -> None:
        limits = [timer.when() - loop.time() for timer in loop._scheduled if not timer.cancelled()]
        turn = list(self.runs)[:_MAX_RUNS]
        if len(turn) < len(self.runs):
            limits.append(_TURN)
            for future in turn:
                self.runs[future] = self.runs.pop(future)
        try:
            self.wait(min(limits, default=None), [self.runs[future] for future in turn])
        except BaseException as e:  # also Cancelled
            for future in self.runs:
                future.set_exception(e)


_of_loop: weakref.WeakKeyDictionary[asyncio.AbstractEventLoop, _Waiters] = weakref.WeakKeyDictionary()


def until_ended(run: Any, has_ended: HasEnded, wait: Wait) -> asyncio.Future[None]:
    """Returns a future that is done when the run has ended."""
    loop = asyncio.get_running_loop()
    waiters, future = _of_loop.setdefault(loop, _Waiters(has_ended, wait)), loop.create_future()
    waiters.runs[future] = run
    if not waiters.is_scheduled:
        waiters.is_scheduled = True
        loop.call_soon(waiters.advance, loop)
    return future
