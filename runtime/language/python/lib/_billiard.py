"""Lets billiard be imported, which is Celery's copy of multiprocessing."""

from _multiprocessing import SemLock, recv, sem_unlink, send
