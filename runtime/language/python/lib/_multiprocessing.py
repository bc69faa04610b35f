"""The semaphore behind the locks and queues of multiprocessing. A task has one process, so it only synchronizes threads."""

import threading

from _windrow_system import refuse_process

_RECURSIVE_MUTEX = 0


class SemLock:
    """As CPython's class of this name."""

    SEM_VALUE_MAX = 2**31 - 1
    handle = 0
    name = None  # with a name, multiprocessing would start a process that deletes the semaphore

    def __init__(self, kind, value, maxvalue, name=None, unlink=True):
        self.kind, self.maxvalue = kind, maxvalue
        self._value, self._released = value, threading.Condition(threading.Lock())
        self._owner, self._acquisitions = None, 0

    def acquire(self, block=True, timeout=None):
        with self._released:
            if not (self.kind == _RECURSIVE_MUTEX and self._is_mine()):
                if not self._released.wait_for(self._get_value, timeout if block else 0):
                    return False
                self._value -= 1
                self._owner = threading.get_ident()
            self._acquisitions += 1
            return True

    def release(self):
        with self._released:
            if self.kind == _RECURSIVE_MUTEX and not self._is_mine():
                raise AssertionError("attempt to release recursive lock not owned by thread")
            if self._value >= self.maxvalue:
                raise ValueError("semaphore or lock released too many times")
            self._acquisitions -= 1
            if self.kind != _RECURSIVE_MUTEX or not self._acquisitions:
                self._value += 1
                self._released.notify()

    def __enter__(self):
        return self.acquire()

    def __exit__(self, *error):
        self.release()

    def _count(self):
        return self._acquisitions

    def _get_value(self):
        return self._value

    def _is_mine(self):
        return self._acquisitions > 0 and self._owner == threading.get_ident()

    def _is_zero(self):
        return self._value == 0

    def _after_fork(self):
        self._acquisitions = 0


def sem_unlink(name):
    """Does nothing, because no semaphore has a name."""


send = recv = refuse_process
