"""A task that reports each of its starts to the test."""

import time
import urllib.request

from windrow import context, task


@task(connections=["receiver"], max_deliveries=1000, retry=10, timeout="5m")
def report(url: str, seconds: int) -> None:
    urllib.request.urlopen(f"{url}/{context.task_id}/{context.attempt}", data=b"").close()
    time.sleep(seconds)
