"""The attempt that runs in this process, if it is a sandbox."""

from __future__ import annotations

import json
import threading
from typing import Any

from billiard.exceptions import SoftTimeLimitExceeded

from .. import _errors
from .._sandbox import _soft_limit
from .._tasks import _host, _wait

MAX_KEPT_PROGRESS = 4000  # bytes


class Attempt:
    """What the running attempt has received, and what it has done."""

    def __init__(self, id: str = "") -> None:
        self.id = id
        """The id that the task has in Celery."""
        self.in_graph = False
        """Whether the task is a step of a canvas that the server has as a whole."""
        self.in_function = False
        """Whether the function of the task is running. Before and after it, Celery's tracer does."""
        self.continues_canvas = False
        """Whether the task has received the rest of a canvas, which it must send."""
        self.last: tuple[str, Any, str | None] | None = None
        """The state, result and traceback that the task has stored last. They stay if it raises Ignore."""
        self.output = b""
        """The stored result as JSON."""
        self.progress: dict[str, Any] = {}
        self.next: dict[str, Any] | None = None
        """A call that the task has sent with its own id, as self.retry does."""
        self.replacement = b""
        """The graph that self.replace has asked for. The host learns of it last, because it then refuses all other calls."""
        self.started: set[str] = set()
        """The ids in the canvases that the task has started. The server does not know later steps yet."""
        self.is_replaced_by_messages = False
        self.has_time_limit = True


current: Attempt | None = None
"""None in ordinary programs."""


def ask(operation: int, data: bytes) -> bytes:
    """Performs an operation of the host, with Celery's exception for the soft time limit."""
    try:
        return _host.ask(operation, data)
    except _errors.SoftTimeout:
        _soft_limit.stop()
        raise SoftTimeLimitExceeded() from None


def wait(seconds: float, run: str | None = None) -> bool:
    """Waits without a worker slot, at most until a run has ended, and reports whether it did.

    A task keeps its slot if it would notice a difference to Celery: with a time limit, other threads, a large state or an open transaction.
    """
    if not current or current.has_time_limit or threading.active_count() > 1:
        return False
    if len(progress := json.dumps(current.progress)) > MAX_KEPT_PROGRESS:
        return False
    try:
        _wait.wait(seconds, [run] if run else [])
    except _wait.CannotWait:
        return False
    if current.progress:  # the server keeps only the last attempts
        ask(_host.PROGRESS, progress.encode())
    return True
