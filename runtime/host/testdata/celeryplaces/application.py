"""Waits below Celery's tracer, which must lead to snapshots."""

from celery import Celery, Task, shared_task

from windrow import sleep

app = Celery()


class Base(Task):
    def __call__(self, *args, **kwargs):
        return super().__call__(*args, **kwargs)


@shared_task(name="plain")
def plain():
    for _ in range(5):
        sleep("1h")
    return True


@app.task(name="bound", base=Base, bind=True, autoretry_for=[KeyError], soft_time_limit=200)
def bound(self):
    return plain() and plain.s()()
