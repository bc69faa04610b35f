"""Lets an attempt look like a child that the importing process has forked, and that ends with the task."""

from __future__ import annotations

import _random
import _thread
import concurrent.futures.thread
import contextlib
import gc
import os
import random
import sys
import threading
from collections.abc import Callable

import _windrow

_before: list[Callable[[], object]] = []
_in_child: list[Callable[[], object]] = []


def _register_at_fork(
    *,
    before: Callable[[], object] | None = None,
    after_in_child: Callable[[], object] | None = None,
    after_in_parent: Callable[[], object] | None = None,
) -> None:
    """Replaces os.register_at_fork. No code of the parent runs after the fork."""
    given = [hook for hook in (before, after_in_child, after_in_parent) if hook is not None]
    if not given or not all(map(callable, given)):
        raise TypeError("register_at_fork needs at least one function")
    _before[:0] = filter(None, [before])
    _in_child.extend(filter(None, [after_in_child]))


def install() -> None:
    """Collects the hooks of packages. Those that the standard library has registered until now only concern threads and random
    numbers, and need not run for each attempt.
    """
    os.register_at_fork = _register_at_fork


def _renew_sqlite() -> None:
    """Lets each attempt reset the generator behind random() and randomblob(). SQLite notices a fork only when it opens a file."""
    import ctypes

    reset = ctypes.PyDLL(None).sqlite3_randomness
    reset.restype, reset.argtypes = None, (ctypes.c_int, ctypes.c_void_p)
    _in_child.insert(0, lambda: reset(0, None))


def end_import() -> None:
    """Ends the threads and the alarm of the import, which a child does not inherit."""
    _windrow.set_timer(0, 0, 0, 0)
    if "_sqlite3" in sys.modules and sys.platform == "wasi":
        _renew_sqlite()
    if not _thread._count():
        return
    state = _random.Random.getstate(random._inst)  # the module can have chosen a seed
    _windrow.forget_threads()
    _random.Random.setstate(random._inst, state)
    for pool in gc.get_objects():
        if issubclass(
            type(pool), concurrent.futures.thread.ThreadPoolExecutor
        ):  # it would wait for workers that no longer exist
            pool._threads.clear()
            pool._idle_semaphore = threading.Semaphore(0)


def begin_attempt() -> None:
    """Runs the hooks of a fork."""
    for hook in _before:
        hook()
    for hook in _in_child:
        hook()


def end_attempt() -> None:
    """Waits for the threads that are not daemons, as the interpreter does at its exit."""
    if _thread._count():
        with contextlib.suppress(RuntimeError):  # they would wait forever
            threading._shutdown()  # type: ignore[attr-defined]
