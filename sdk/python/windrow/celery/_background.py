"""Finishes the work that a task has left to threads. A worker's process lives on after the task, but an attempt does not."""

from __future__ import annotations

import _thread
import asyncio
import atexit
import contextlib
import functools
import sys
import threading
import time
import traceback
import weakref
from typing import Any

from .._errors import Fatal
from .._standins import _refusal
from .._tasks import _host
from .._traceback import package

_PATIENCE = 5.0  # seconds for all daemons
_TURN = 0.002  # seconds

_own: weakref.WeakSet[threading.Thread] = weakref.WeakSet()
"""The threads that the project's code has created. Those of packages often run forever, for example to monitor a server."""

_first_waits: dict[threading.Thread, Any] = {}
"""The frame in which each of them was first seen waiting, after the task's function had returned."""


@functools.cache
def watch() -> None:
    """Starts to note who creates threads."""
    create = threading.Thread.__init__

    @functools.wraps(create)
    def noted(self: threading.Thread, *args: Any, **options: Any) -> None:
        create(self, *args, **options)
        callers = (package(frame.f_code.co_filename) for frame, _ in traceback.walk_stack(sys._getframe(1)))
        if next((caller for caller in callers if caller != "threading"), "") is None:
            _own.add(self)

    threading.Thread.__init__ = noted  # type: ignore[method-assign]


def finish() -> None:
    """Waits for threads. If daemons remain, it calls the functions of atexit, with which clients send what they have collected."""
    if not (_refusal.in_attempt and _thread._count()):
        return
    with contextlib.suppress(RuntimeError):  # they would wait forever
        threading._shutdown()  # type: ignore[attr-defined]
    end = time.monotonic() + min(
        _PATIENCE, int(_host.call(_host.REMAINING, b"")) / 2000
    )  # half of the time that is left
    _wait(end, only_own=True)  # they can need these clients
    if _thread._count():
        atexit._run_exitfuncs()
    for thread in _wait(end, only_own=False):
        problem = (
            f"the daemon thread {thread.name} ends with the attempt, but is not done: join or stop it in task_postrun"
        )
        if thread in _own and "threading" not in _refusal.optional["package"]:
            advice = 'If its work can be lost, add "threading" to optional-packages in [tool.windrow]'
            _refusal.record(Fatal(f"{problem}. {advice}", type="unfinished_thread"))
        else:
            print(f"warning: {problem}", file=sys.stderr)


def _wait(end: float, only_own: bool) -> list[threading.Thread]:
    """Waits while threads have work, and returns those that still have some at the end. ``only_own`` means those in the user's code."""
    while True:
        time.sleep(_TURN)
        frames = sys._current_frames()
        del frames[threading.get_ident()]
        busy = [
            thread
            for thread in threading.enumerate()
            if thread.ident in frames and _has_work(thread, frames[thread.ident], only_own)
        ]
        if not busy or time.monotonic() >= end:
            return busy


def _has_work(thread: threading.Thread, frame: Any, only_own: bool) -> bool:
    """Reports whether a thread does more than wait for a queue, an event, or the tasks of an empty loop."""
    if only_own and all(package(caller.f_code.co_filename) is not None for caller, _ in traceback.walk_stack(frame)):
        return False
    if (
        frame.f_back
        and frame.f_back.f_code.co_name == "_run_once"
        and isinstance(loop := frame.f_back.f_locals.get("self"), asyncio.BaseEventLoop)
    ):
        return bool(asyncio.all_tasks(loop))
    if isinstance(thread, threading.Timer) or frame.f_code is not threading.Condition.wait.__code__:
        return True
    # A thread that works in intervals must have one more turn, to send what the task has left for it.
    has_interval = thread in _own and frame.f_locals["timeout"] is not None
    return has_interval and _first_waits.setdefault(thread, frame) is frame
