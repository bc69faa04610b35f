"""Interrupts a task at its soft time limit, with the signal that a worker of Celery uses."""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Callable, Iterator

from .._tasks import _host, _wait

_TIMER = 1
_started = False


def start(error: Callable[[], BaseException]) -> None:
    """Raises an exception in the main thread when the limit passes, also while it computes, sleeps or waits for a socket."""
    global _started
    if sys.platform != "wasi":
        return
    import signal

    def interrupt(*_: object) -> None:
        if not _started:
            return
        if not int(_host.call(_host.REMAINING, b"")):  # also tells the host that the task knows its limit
            raise error()
        _set_timer()  # a later attempt continues the function

    signal.signal(signal.SIGUSR1, interrupt)
    _started = True
    _wait.around.append(_renewed)
    _set_timer()


def _set_timer() -> None:
    import signal

    import _windrow

    _windrow.set_timer(_TIMER, signal.SIGUSR1, max(int(_host.call(_host.REMAINING, b"")) / 1000, 1e-6), 0)


@contextlib.contextmanager
def _renewed() -> Iterator[None]:
    yield
    _set_timer()


def stop() -> None:
    """Lets the attempt report its outcome without an interruption."""
    global _started
    _started = False
