"""The same Celery application for both systems. CELERY_LOADER chooses Windrow.

python3 app.py worker|MEASURE
"""

import os
import statistics
import sys
import time

import requests
from celery import Celery, chord, group

import work

app = Celery("app", broker=os.environ.get("REDIS"), backend=os.environ.get("REDIS"))
app.conf.windrow_connections = ["warehouse", "api"]
API = os.environ.get("API", "http://api")


@app.task
def add(x, y):
    return x + y


@app.task
def total(numbers):
    return sum(numbers)


@app.task
def compute():
    return statistics.geometric_mean(work.best())


@app.task
def invoice(number):
    return work.template() + len(work.MAIL.render(rows=work.ROWS)) + work.text()


@app.task
def look(number):
    """Runs five queries. A worker of Celery keeps its connection."""
    return [work.Customer.objects.using("warehouse").get(id=number + n).name for n in range(1, 6)][0]


@app.task
def fetch(number, path):
    return requests.get(API + path, timeout=60).json()


def rate(count, task, *args):
    """Returns the finished tasks per second, from the first call to the last result."""
    begun = time.perf_counter()
    results = group(task.s(n, *args) for n in range(count)).delay().get()
    assert len(results) == count and all(results)
    return count / (time.perf_counter() - begun)


def submit(count=500):
    """Returns the submitted tasks per second."""
    begun = time.perf_counter()
    last = [add.delay(1, 2) for _ in range(count)][-1]
    speed = count / (time.perf_counter() - begun)
    last.get()
    return speed


def wait(count=100):
    """Returns the median time of a call and its result, in milliseconds."""
    took = []
    for n in range(count):
        begun = time.perf_counter()
        assert add.delay(n, 1).get() == n + 1
        took.append(time.perf_counter() - begun)
    return sorted(took)[count // 2] * 1000


def run_group():
    begun = time.perf_counter()
    assert group(add.s(n, n) for n in range(1000)).delay().get() == [2 * n for n in range(1000)]
    return (time.perf_counter() - begun) * 1000


def run_chord():
    begun = time.perf_counter()
    assert chord((add.s(n, n) for n in range(100)), total.s()).delay().get() == 9900
    return (time.perf_counter() - begun) * 1000


MEASURES = {
    "compute": lambda: compute.delay().get(),
    "invoices": lambda: rate(150, invoice),
    "queries": lambda: rate(500, look),
    "request": lambda: rate(500, fetch, "/"),
    "slow": lambda: rate(3000, fetch, "/slow"),
    "group": run_group,
    "chord": run_chord,
    "submit": submit,
    "wait": wait,
}

if __name__ == "__main__":
    if sys.argv[1] == "worker":
        app.worker_main(
            ["worker", *os.environ["POOL"].split(), "--loglevel=ERROR", "--without-gossip", "--without-mingle"]
        )
    add.delay(1, 2).get()  # connects
    print(MEASURES[sys.argv[1]]())
