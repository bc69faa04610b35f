"""The application of Celery's own integration tests. Both the sandbox and the tests import it."""

import os
import sys

if sys.platform == "wasi":
    os.environ.update(REDIS_HOST="redis", REDIS_PORT="6379")  # the name of a connection

from celery import Celery

app = Celery("t.integration", broker="redis://", backend="redis://")
app.conf.update(windrow_tasks=["*"], windrow_beat=True)
app.conf.windrow_connections = ["redis"]
app.set_default()

from t.integration import tasks  # noqa: E402

app.register_task(tasks.ClassBasedAutoRetryTask())
