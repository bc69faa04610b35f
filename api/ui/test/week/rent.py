"""The nightly rent of instruments, for the tests of what the web UI states."""

from windrow import task, workflow

PRICES = {"flute": 10, "harp": None}


@task
def instruments() -> list[str]:
    return ["flute", "harp", "piano"]


@task
def charge(name: str) -> int:
    return PRICES[name] + 1


@task
def send() -> None:
    print("sent")


@workflow(schedule="30 0 * * *", timezone="Europe/Berlin", end="2026-01-10T00:00:00Z")
def nightly():
    charges = charge.map(instruments())
    answer = workflow.approve("Send the bills?").after(charges)
    send().when(answer.approved)
