"""Lets multiprocessing be imported. Using its locks, queues and pools fails."""

import errno

from _windrow_system import NO_PROCESSES


def _refuse(*args, **options):
    raise OSError(errno.ENOTSUP, NO_PROCESSES)


class SemLock:
    SEM_VALUE_MAX = 2**31 - 1
    __init__ = _refuse


sem_unlink = send = recv = _refuse
