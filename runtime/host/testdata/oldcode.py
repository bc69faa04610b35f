import ctypes
import os

from windrow import task
from windrow._tasks import _host

library = ctypes.CDLL("/app/cases.so")
region = os.environ["REGION"]


@task
def steps(n: int):
    seen = []
    for name in {f"step {i}" for i in range(n)}:
        seen.append(f"{name} {hash(name)} {library.counts()} {region}")
        _host.call(40, b'{"after":1}')
    return seen
