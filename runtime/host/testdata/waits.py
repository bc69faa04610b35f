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


@task
def holds_much():
    data = bytearray(random.randbytes(3_000_000))
    for step in range(6):
        if step == 3:
            data.reverse()
        data[step * 100_000] = step
        expected = hash(bytes(data[::50]))
        sleep(0)
        assert hash(bytes(data[::50])) == expected
