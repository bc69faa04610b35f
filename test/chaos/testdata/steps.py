"""Functions whose results show a lost, repeated or confused step."""

import random
import time

from windrow import sleep, state, task, wait_for

# A node can be killed three times while it still compiles Python, so these tasks allow more than the usual three deliveries.


@task(max_deliveries=20)
def square(n: int) -> int:
    state.shared.add("children")
    return n * n


@task(max_deliveries=20)
def hundred(number: int) -> int:
    drawn, squares = {f"step {i}": random.randrange(10**6) for i in range(100)}, {}
    for i, name in enumerate(set(drawn)):  # each node has another order
        if i % 10 == 0:
            assert wait_for("go") == [number, i // 10]
        squares[name] = square.delay(drawn[name]).get()
        state.shared.add("steps")
    assert squares == {name: n * n for name, n in drawn.items()}
    return number


@task
def empty():
    pass


@task
def loop(steps: int) -> list[float]:
    """Returns the median seconds of the steps around the tenth, and of the last ones."""
    first, last = [], []
    for i in range(steps):
        began = time.time()
        empty.delay().get()
        last = [*last[-10:], time.time() - began]
        if i == 15:
            first = last
    return [sorted(times)[5] for times in (first, last)]


@task
def sleeper(number: int) -> int:
    state.shared.add("asleep")
    wait_for("wake", timeout="72h")
    sleep(0)
    return number
