"""A Django project whose task writes an ordinary mail. make bench-celery runs it, with and without its warm-up function.

python3 app.py worker|COUNT
"""

import os
import sys

from celery import Celery, group

os.environ.setdefault("DJANGO_SETTINGS_MODULE", "desk.settings")
app = Celery("desk", broker=os.environ.get("REDIS"), backend=os.environ.get("REDIS"))
app.conf.update(CELERY_DB_REUSE_MAX=100000)
app.autodiscover_tasks()

FIRST_DIGEST = "8ee602ff266bdd00"  # as a worker of Celery computes it

if __name__ == "__main__":
    if sys.argv[1] == "worker":
        app.worker_main(
            ["worker", *os.environ["POOL"].split(), "--loglevel=ERROR", "--without-gossip", "--without-mingle"]
        )
    results = group(app.signature("tickets.tasks.digest", [n]) for n in range(int(sys.argv[1]))).delay().get()
    assert results[0] == FIRST_DIGEST, results[0]
    print(len(results))
