"""A module with every kind of workflow step. Its definitions are in testdata/workflows.json, where Go tests read them."""

import dataclasses
import datetime

from windrow import external, schedule, task, workflow


@dataclasses.dataclass
class Order:
    item: str
    count: int = 1


@dataclasses.dataclass
class Decision:
    approved: bool
    note: str = ""


@task
def orders(day: datetime.date | None = None, limit: int = 100) -> list[Order]:
    return [Order("tea", n) for n in range(limit)]


@task
def price(order: Order, rate: float = 1) -> float:
    return order.count * rate


@task
def report(prices: list[float], title: str = "") -> dict: ...


@task
def exists(path: str) -> bool: ...


@task
def train(model: dict | None = None) -> dict: ...


@task
def which(total: float) -> str: ...


@task
def alarm(run: dict): ...


mail = external("mail.send")


@workflow(
    schedule="0 3 * * *",
    timezone="Europe/Berlin",
    overlap="skip",
    max_active_runs=1,
    on_failure=alarm,
    defaults={"retry": 2},
)
def shop(day: datetime.date | None = None, limit: int = 1000):
    """Bills the orders of a day."""
    rows = orders(day, limit=limit)
    prices = price.map(rows, max_parallel=20)
    total = report(prices, f"Sales of {workflow.run.logical_date.astimezone('Europe/Berlin').strftime('%Y-%m-%d')}")
    answer = workflow.approve(
        f"Bill {total.sum} EUR?", form=Decision, timeout="1d", default={"approved": False}, assignees=["ann"]
    )
    mail("ann", total).when(answer.approved & (total.rows > 0)).set(queue="mail", priority=9)


@workflow(schedule={"assets": ["sales"]}, name="all-kinds", tags=["test"], timeout="2h", run_state="leaves")
def all_kinds(region: str = "eu", options: dict | None = None):
    file = workflow.sensor(exists.s(f"{region}/a.csv"), every="30s", timeout="2h", soft_fail=True)
    sales = workflow.sensor(run=shop, before="24h")
    workflow.sensor(asset="stock") >> [file, sales]
    uploaded = workflow.signal("uploaded", timeout="1h", default={"file": "a.csv"})
    with workflow.group("load", queue="heavy") as load:
        begin = train().named("begin").set(setup=True)
        one = price(Order(uploaded.file, 2), rate=1.5)
        end = train(None).named("end").set(teardown_of=[begin])
        begin >> one >> end
    paused = workflow.wait("10m").after(load)
    morning = workflow.wait(until=workflow.run.data_interval_end + datetime.timedelta(hours=6))
    best = workflow.loop(train.s(workflow.result), until=workflow.result.loss < 0.01, max=100, every="1s")
    [paused, morning] >> best
    with workflow.when(best.loss != 1):
        grid = workflow.map(
            price.s(workflow.item.order, workflow.index), {"order": [Order("tea")], "n": [1, 2]}, mode="product"
        )
    large, small = report([1, 2], "costs ${5}").named("large"), report(grid).named("small")
    workflow.branch(best.loss > 0.5, large, small)
    x, y = exists("x").named("x"), exists("y").named("y")
    chosen = workflow.choose(which.s(best.loss), x, y)
    last = [
        workflow.short_circuit(workflow.vars.limits.rows >= 10).after(best)
        >> workflow.latest_only()
        >> alarm({"state": workflow.state(chosen)}),
        shop(limit=5).set(trigger_rule="none_failed", allow_failure=True).after(large),
        shop.map([{"limit": 1}, {"limit": 2}], max_parallel=1, skip_if_empty=True),
        workflow.external("sales")(region=region),
        workflow.short_circuit(exists.s("z"), direct=True),
    ]
    workflow.parallel(file, sales, end, small, x, y, last)


schedule("nightly", "@daily", report.s([1, 2], title="all"), timezone="Europe/Berlin")
schedule("often", datetime.timedelta(minutes=15), price.s(Order("tea")) | mail.s(), overlap="skip")
