"""Type checkers must refuse exactly the lines with an ignore comment: make lint-python."""

from datetime import date

from typing_extensions import assert_type

from windrow import task, workflow


@task(retry=3, retry_on=[ConnectionError], connections=["shop"], timeout="1m")
def add(a: int, b: int) -> int:
    return a + b


@task
async def load(day: date) -> str:
    return str(day)


@task
def note(text: str) -> None: ...


task(retyr=3)  # type: ignore
task(priority="high")  # type: ignore


def caller() -> None:
    assert_type(add.delay(1, b=2).get(), int)
    assert_type(add.apply_async((1, 2), countdown=60).get(), int)
    assert_type(load.delay(date.today()).get(), str)
    add.delay("x", 2)  # type: ignore
    _ = add.s(1, 2) | add.s(3) | add.s(b=3) | note.s()
    add.s("x", 2, 3)  # type: ignore
    add.s(c=3)  # type: ignore
    add.si(1, 2, 3)  # type: ignore
    add.apply_async((1, 2), queu="fast")  # type: ignore
    add.s(1).set(queu="fast")  # type: ignore


@workflow
def nightly(limit: int = 5) -> None:
    _ = load(workflow.run.logical_date.strftime("%Y-%m-%d"))
    answer = workflow.approve("Add?", form=dict)
    workflow.value(add(add(limit, 1), answer.amount)).when(answer.approved) >> workflow.wait("1m")
    note(workflow.map(add.s(workflow.item, 1), [1, 2]))
    workflow.choose(workflow.state(add(1, 2)), add(1, 2))
    note("big").when(limit > 3)
    add("x", 1)  # type: ignore
