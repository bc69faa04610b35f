import hashlib

from windrow import http, sleep, task, workflow


@task
def double(n: int) -> int:
    print(f"doubling {n}")
    return 2 * n


@task
def digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


@task(connections=["api"])
def fetch(n: int) -> int:
    return http("api").get(f"/{n}").json()


@task
def durable(n: int) -> int:
    doubled = double.delay(n).get()
    sleep("5s")
    return double.delay(doubled).get()


@task
def numbers() -> list[int]:
    return [1, 2, 3]


@task
def total(parts: list[int]) -> int:
    return sum(parts)


@workflow(schedule={"every": "5s"}, run_ttl="2m")
def report():
    total(double.map(numbers()))


@task
def version() -> int:
    return VERSION  # the test appends its definition
