"""Interrupts a task at its soft time limit, with the signal that a worker of Celery uses."""

from __future__ import annotations

import sys
from collections.abc import Callable

from .._tasks import _host

_TIMER = 1
_started = False


def start(error: Callable[[], BaseException]) -> None:
    """Raises an exception in the main thread when the limit passes, also while it computes, sleeps or waits for a socket."""
    global _started
    if sys.platform != "wasi":
        return
    import signal

    import _windrow

    def interrupt(*_: object) -> None:
        if _started:
            _host.call(_host.REMAINING, b"")  # tells the host that the task knows its limit
            raise error()

    signal.signal(signal.SIGUSR1, interrupt)
    _started = True
    _windrow.set_timer(_TIMER, signal.SIGUSR1, max(int(_host.call(_host.REMAINING, b"")) / 1000, 1e-6), 0)


def stop() -> None:
    """Lets the attempt report its outcome without an interruption."""
    global _started
    _started = False
