"""Raises Cancelled in running code: while it sleeps or waits for a socket, and when it reports progress."""

from __future__ import annotations

import signal
import sys
import threading

from .._errors import Cancelled
from . import _host, _wait

REVOKED, TIMEOUT = b"revoked", b"timeout"

_SIGNAL = 63  # CANCEL_SIGNAL of the system library


def install() -> None:
    """Handles the signal with which the system library ends a blocking call."""
    if sys.platform == "wasi":
        signal.signal(_SIGNAL, lambda *_: check())


def check() -> None:
    """Raises Cancelled in the main thread if the task must clean up now. It does so only once."""
    function = _wait.function
    if not function.interrupted_by or function.is_cancelled or threading.get_ident() != threading.main_thread().ident:
        return
    cause = _host.call(_host.CANCELLED, b"")
    if cause in function.interrupted_by:
        _host.call(_host.CANCELLED, cause)
        function.is_cancelled = True
        raise Cancelled("the attempt has reached its timeout" if cause == TIMEOUT else "the task was cancelled")
