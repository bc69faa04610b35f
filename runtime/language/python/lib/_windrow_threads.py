"""Threads that can be joined. The core's own fail at that, because it was built without threads."""

import _thread
import os

_running = set()
"""The handles of the threads that have not ended."""


class _ThreadHandle:
    """As CPython's class of this name."""

    def __init__(self):
        self.ident, self.daemon, self._done, self._lock = 0, True, False, _thread.allocate_lock()

    def is_done(self):
        return self._done

    def join(self, timeout=None):
        if not self.ident:
            raise RuntimeError("thread not started")
        if self._done:
            return
        if self.ident == _thread.get_ident():
            raise RuntimeError("Cannot join current thread")
        if self._lock.acquire(timeout=-1 if timeout is None else timeout):
            self._lock.release()

    def _set_done(self):
        if not self._done:
            self._done = True
            _running.discard(self)
            self._lock.release()


def start_joinable_thread(function, handle=None, daemon=True):
    """Starts a thread, and returns its handle."""
    handle = handle or _ThreadHandle()
    if handle.ident:
        raise RuntimeError("thread already started")

    def run():
        try:
            function()
        finally:
            handle._set_done()

    handle._lock.acquire()
    handle.daemon = daemon
    _running.add(handle)
    try:
        handle.ident = _thread.start_new_thread(run, ())
    except BaseException:
        _running.discard(handle)
        handle._lock.release()
        raise
    return handle


def _shutdown():
    """Waits for all threads that are not daemons."""
    while handle := next((handle for handle in list(_running) if not handle.daemon), None):
        handle.join()


def _forget():
    for handle in list(_running):
        handle._set_done()


def install():
    """Must be called before threading is imported."""
    _thread._ThreadHandle, _thread.start_joinable_thread, _thread._shutdown = (
        _ThreadHandle,
        start_joinable_thread,
        _shutdown,
    )
    os.register_at_fork(after_in_child=_forget)
