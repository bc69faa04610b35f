"""The durable functions of durable_test.go. They report what they do as events of an asset, which are stored at once and in order."""

import asyncio
import datetime
import time
from dataclasses import dataclass

from windrow import Fatal, RunError, context, defer, emit, external, send_signal, sleep, task, wait_for, workflow

VERSION = "old"


@task
def say(asset, text):
    emit(asset, text)


@task
def echo(value):
    return value


@task
def guarded(asset, name="child"):
    try:
        emit(asset, "began")
        sleep("1h")
    finally:
        sleep(0.01)
        emit(asset, f"{name} undone")


@task
async def parent_with_task_group(asset):
    async def child():
        await guarded.delay(asset)

    async with asyncio.TaskGroup() as group:
        group.create_task(child())


@task
def raises_after_delay(asset):
    say.delay(asset, "shipped")
    raise ValueError("a bad order")


@task
def thousands(asset):
    runs = [echo.delay(i) for i in range(2000)]
    return [runs[-1].get(), sum(echo.map(range(600)).delay().get())]


@task
def missing_child(asset):
    external("nowhere.task").delay()
    say.delay(asset, "sibling")
    try:
        sleep("1h")
    except RunError as e:
        return e.error_type


@task
def renews(asset, times=20):
    renews.delay(asset, times - 1) if times else emit(asset, "last")


@task
def parent_of_two(asset):
    try:
        first, _ = guarded.delay(asset), guarded.delay(asset)
        first.get()
    finally:
        emit(asset, "parent undone")


@task
def blocks(asset):
    try:
        emit(asset, "began")
        time.sleep(3600)
    finally:
        say.delay(asset, "undone").get()


@task
def parent_of_blocked(asset):
    try:
        blocks.delay(asset).get()
    finally:
        emit(asset, "parent undone")


@task
def cleanup_fails(asset):
    try:
        emit(asset, "began")
        sleep("1h")
    finally:
        raise ConnectionError("no refund")


@dataclass
class Payment:
    cents: int


@task
def answers(asset, parent):
    try:
        send_signal(parent, "ready", wait_for("paid", Payment).cents)
        sleep("1h")
    finally:
        emit(asset, "undone")


@task
def controls_child(asset):
    child = answers.delay(asset, context.task_id)
    child.signal("paid", {"amount": 1})
    child.signal("paid", {"cents": 500})
    cents = wait_for("ready")
    child.revoke()
    try:
        child.get()
    except RunError:
        return [cents, child.state]


@task
def leaves_signal(asset):
    send_signal(context.task_id, "item")
    until = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=0.2)
    sleep(until)
    return datetime.datetime.now(datetime.UTC) >= until


@workflow
def echoes(value: int):
    return echo(value)


@task
def starts_workflow(asset):
    return echoes.delay(7).get()


@task
def listens():
    return wait_for("go")


@task
async def gathers(asset):
    async def signal_later(run):
        await asyncio.sleep(0.01)
        run.signal("go", await echo.delay(1))

    listener = listens.delay()
    return await asyncio.gather(listener, signal_later(listener), echo.delay(2))


@task
async def blocks_other_coroutines(asset):
    async def one():
        return echo.delay(1).get()

    try:
        await asyncio.gather(one(), one())
    except Fatal as e:
        return "durable.py" in str(e) and e.error_type


@task
def version(n: int = 0):
    return VERSION


@task
def changes_parameter(old_name):
    return VERSION


@task
def changes_result() -> str:
    return VERSION


@task
def removed():
    return VERSION


@task
def outlives_push():
    if context.state:
        return " ".join([*context.state, VERSION])
    wait_for("go")
    runs = [version.delay(), changes_parameter.delay(old_name=1), changes_result.delay(), removed.delay()]
    defer([VERSION, *(run.get() for run in runs)], after=0.001)


@workflow
def queued():
    return version(1)


@task
def fails(waits):
    if waits:
        sleep(0)
    raise ConnectionError("down")
