"""Lets multiprocessing be imported. Using its locks, queues and pools fails."""

from _windrow_system import refuse_process


class SemLock:
    SEM_VALUE_MAX = 2**31 - 1
    __init__ = refuse_process


sem_unlink = send = recv = refuse_process
