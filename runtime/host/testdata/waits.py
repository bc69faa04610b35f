import random
import time
import uuid

from windrow import sleep, task


@task
def steps(n: int):
    began, drawn = time.monotonic(), []
    for name in {f"step {i}" for i in range(n)}:
        drawn.append(f"{name} {random.random()} {uuid.uuid4()} {time.time()}")
        print(drawn[-1])
        sleep(1)
    assert time.monotonic() > began
    return drawn
