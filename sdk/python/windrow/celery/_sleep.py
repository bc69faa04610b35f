"""Interrupts ``time.sleep`` at the soft time limit. A worker of Celery does that with a signal, which a sandbox cannot get."""

from __future__ import annotations

import datetime
import time
from typing import Any

from .._tasks._context import context

_real = time.sleep


class Sleep:
    """Replaces ``time.sleep`` in the sandbox."""

    def __init__(self) -> None:
        self.has_interrupted = False
        """Whether the attempt has got the exception, which Celery raises once."""

    def __call__(self, seconds: Any) -> None:
        left = self._soft_limit()
        if left is None or seconds < left:
            _real(seconds)
            return
        from billiard.exceptions import SoftTimeLimitExceeded

        _real(left)
        self.has_interrupted = True
        raise SoftTimeLimitExceeded()

    def _soft_limit(self) -> float | None:
        """Returns the seconds until the soft time limit, or None if there is none or it has interrupted the attempt."""
        deadline = context.call.get("deadline") and context.deadline
        if not deadline or self.has_interrupted:
            return None
        left = context.remaining()
        kill = (deadline - datetime.datetime.now(datetime.timezone.utc)).total_seconds()
        return left if left < kill - 0.05 else None


def install() -> None:
    """Replaces ``time.sleep``. Modules that import the function find this one, so they must be loaded later."""
    time.sleep = Sleep()
