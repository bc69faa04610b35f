"""The task of look.py in Celery. Each process of the worker has a pool of connections.

python3 celerylook.py worker|latency|throughput
"""

import os
import sys
import time

from celery import Celery
from celery.signals import worker_process_init
from psycopg2.pool import SimpleConnectionPool

URL = os.environ["REDIS"]
TASKS = int(os.environ["TASKS"])
app = Celery("bench", broker=URL, backend=URL)
pool = None


@worker_process_init.connect
def connect(**_):
    global pool
    pool = SimpleConnectionPool(1, 1, os.environ["DATABASE"])


@app.task(name="look")
def look(id):
    db = pool.getconn()
    try:
        with db, db.cursor() as cursor:
            cursor.execute("SELECT name FROM customers WHERE id = %s", (id,))
            return cursor.fetchone()[0]
    finally:
        pool.putconn(db)


def latency(count=300):
    took = []
    for n in range(count):
        begun = time.perf_counter()
        assert look.delay(n + 1).get() == f"customer {n + 1}"
        took.append((time.perf_counter() - begun) * 1000)
    took.sort()
    return took[count // 2], took[count * 99 // 100]


def throughput():
    """Fills the queue while the worker does not consume it, and then waits for all results."""
    app.control.cancel_consumer("celery", reply=True)
    results = [look.delay(n + 1) for n in range(TASKS)]
    keys = [app.backend.get_key_for_task(r.id) for r in results]
    begun = time.perf_counter()
    app.control.add_consumer("celery", reply=True)
    for few in (keys[-100:], keys):  # to ask for all of them would slow down the worker
        while app.backend.client.exists(*few) < len(few):
            time.sleep(0.01)
    return (TASKS / (time.perf_counter() - begun),)


if __name__ == "__main__":
    if sys.argv[1] == "worker":
        app.worker_main(["worker", "--concurrency=2", "--loglevel=ERROR", "--without-gossip", "--without-mingle"])
    for value in {"latency": latency, "throughput": throughput}[sys.argv[1]]():
        print(value)
