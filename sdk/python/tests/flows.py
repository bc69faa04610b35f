"""Workflows that must end alike in windrow.testing and in the sandbox. testdata/flows.json has the outcomes, and a Go test checks them, too."""

import dataclasses
import datetime
import enum
from decimal import Decimal

from windrow import Skip, chord, context, task, workflow


@task
def same(value=None):
    return value


@task
def ratio(n: int) -> float:
    return 6 / n


@task
def skip():
    raise Skip("not today")


@task
def double(n: int | None = None) -> int:
    return 2 * (n or 1)


@workflow
def values(n: int = 7, name: str = "Ada"):
    row = same({"n": n, "tags": ["a", "b"], "half": 0.5})
    day = workflow.run.logical_date.strftime("%Y-%m-%d")
    same([-row.n / 2, -row.n % 4, row.half * 3, row.tags.size(), f"{name} {row.tags[-1]} {row.half} {day}", "tasks.py ${5}", row.n == 7.0])


@workflow
def operators(n: int = -7, at: datetime.datetime = datetime.datetime.fromisoformat("2026-03-01T03:00:00+02:00")):
    row, date = same({"two": 2, "yes": True, "none": None, "text": "9.5"}), workflow.run.logical_date
    numbers = [n / row.two, n // row.two, n % 3, row.two + row.two, row.none == 0, row.yes == True, n * 1.0 != 3]  # noqa: E712
    times = [at > date, at == date, f"{(date - datetime.timedelta(days=30)).astimezone('America/New_York'):%d %H}"]
    text = f"{n} {n / 7} {n < 0} {row.yes} {row.none} {row.text} {row.text.size()} {workflow.expr('1 + 1')} {workflow.run.workflow}"
    failed = [same(row.text + row.text).named("sum"), same(row.text == 0).named("equal"), same(n / (n + 7) > 1).named("zero")]
    same([*numbers, *times, text]).named("all").after([step.set(allow_failure=True) for step in failed]).set(trigger_rule="all_done")


@workflow
def python(nobody: str | None = None, names: dict[int, str] = {-1: "a"}, at: datetime.datetime = datetime.datetime(2026, 3, 29, 22, 30)):
    before = at.astimezone("Europe/Berlin") - datetime.timedelta(days=1)  # this day has 23 hours
    day, first = before.date(), same(1).named("first")
    with workflow.group("later").after(first):
        return same([nobody is None, day is not None, f"{first}" == "1", names[-1], day, f"{before:%H} {day + datetime.timedelta(3):%d.%m.}"])


@workflow
def maps():
    some = ratio.map(same([1, 0, 3])).set(allow_failure=True)
    workflow.parallel(
        same([some, workflow.state(some), workflow.error(some).type]).set(trigger_rule="all_done"),
        workflow.map(same.s([workflow.index, workflow.item]), {"a": [1, 2], "b": ["x", "y"]}, mode="product").named("grid"),
        workflow.map(same.s(), [[1, 2], [3]], mode="zip").named("pairs"),
        same(same.map([], skip_if_empty=True).named("empty")).named("after_empty"),
        values.map([{"n": 1}, {"name": "Bo"}]),
    )


@task
def sum_of(first: list[int], second: list[int]) -> int:
    return sum(first) + sum(second)


@workflow
def empty_source():
    sum_of(double.map(same([1, 2])), double.map(same([])))


@workflow
def cleanup_after_failure():
    same().after(ratio(0)).set(trigger_rule="all_done")


@workflow(run_state="leaves")
def cleanup_as_in_airflow():
    same().after(ratio(0)).set(trigger_rule="all_done")


@workflow
def failed_teardown():
    ratio(0).set(teardown_of=same().set(setup=True))


@workflow(fail_fast=True)
def fallback():
    first = ratio(0).set(allow_failure=True)
    same(1).after(first).set(trigger_rule="one_failed")


@workflow
def blocked_by_allowed_failure():
    same(ratio(0).set(allow_failure=True))


@workflow
def choices():
    n = workflow.loop(double.s(workflow.result), until=workflow.result > 10, max=9)
    large, small = same("large").named("large"), same("small").named("small")
    workflow.branch((n > 10) & ~(n == 3), large, small)
    join = same([large, small]).named("join").set(trigger_rule="none_failed")
    never = same(1).named("never").when(n < 0)
    cut = workflow.short_circuit(n == 0) >> same(2).named("cut") >> same(3).named("cut_too").set(trigger_rule="all_done")
    x, y = same(4).named("x"), same(5).named("y")
    workflow.choose(same.s("x"), x, y).named("pick")
    workflow.parallel(join, never, cut, x, y)


@workflow(on_failure=same.s())
def rules():
    good, bad, skipped = same(1).named("good"), ratio(0).named("bad"), skip()
    blocked, last = same(bad).named("blocked"), []
    for rule in ("all_success", "all_failed", "all_done", "all_done_min_one_success", "all_skipped", "one_success", "one_failed",
                 "one_done", "none_failed", "none_failed_min_one_success", "none_skipped"):  # fmt: skip
        for i, upstream in enumerate(([good, bad], [good, skipped], [blocked], [skipped])):
            last.append(workflow.wait().named(f"{rule}_{i}").after(*upstream).set(trigger_rule=rule))
    last += [same(good.missing).named("invalid"), workflow.loop(double.s(1), until="false", max=2)]
    workflow.parallel(last)


@workflow
def groups():
    with workflow.group("first") as first:
        ratio(0).set(allow_failure=True) >> same(1).named("rescue").set(trigger_rule="all_done")
    with workflow.group("second", trigger_rule="none_failed") as second:
        skip() >> same(2).named("last")
    first >> second
    absent = workflow.sensor(same.s(0), every="10ms", timeout="20ms", soft_fail=True).named("absent").after(second)
    workflow.parallel(absent, workflow.sensor(same.s("file")).named("present"))


@task
def pair(n: int) -> tuple[Decimal, list[int]]:
    if not n:
        raise Skip()
    return Decimal("2.675"), []


@workflow(on_success=ratio.si(2))
def money(limit: Decimal = Decimal("10.00"), rate: float = 2.675, n: int = 3):
    total, nothing = pair(1)
    some, none = same(1).named("some"), same(0).named("none")
    workflow.branch(nothing, some, none)
    text = f"{total:.2f} {limit:.1f} {rate:.2f} {n:.1f} {workflow.run.logical_date.date().isoformat()}"
    last = same([total < limit, limit == 10, total >= 2.5, total != Decimal("2.6750"), text, pair.map([0])]).when(n)
    workflow.parallel(some, none, last)


@task(priority=8)
def urgent(n: int = 0) -> int:
    return context.priority


@workflow(defaults={"priority": 1})
def own_options():
    same([urgent(), urgent.map([1]), workflow.sensor(urgent.s()), workflow.loop(urgent.s(1), until=True, max=1), workflow.short_circuit(urgent.s())])


class Region(str, enum.Enum):
    EU = "eu"


@dataclasses.dataclass
class Line:
    price: Decimal = Decimal("1234567.895")


@task
def price(line: Line) -> Decimal:
    return line.price


@workflow
def priced(line: Line):
    price(Line(line.price))


@workflow
def texts(n: int = -1234, small: float = 1e-5, large: float = 1e16):
    same([f"${priced({}):,.2f} {n:,} {small} {large}", {Region.EU: n}])


@workflow
def floats(x: float, some: float | None, either: int | float, none: float | None = None):
    same([f"{x} {x * 2} {some} {either} {none} {same(x)}", x == 3, some > 2, none == 1])


@workflow
def whole_floats():
    floats(3, 3, 3)


@workflow
def overflow(n: int = 2**70 + 1):
    same(n + 1)


@task(ignore_result=True)
def quiet():
    return 1


@task
def children():
    canvases = [skip.s() | same.si(0), chord([skip.s(), same.s(1)], same.si(0)), same.s(1).link(ratio.si(0)), quiet.s()]
    return [canvas.delay().get() for canvas in canvases]


@task
def options(n: int):
    return [context.priority, context.labels, context.headers]


@workflow
def calls():
    never = same(1).named("never").when(False)
    items = options.map([1]).set(priority=7, labels={"a": "b"}, headers={"c": "d"})
    same([children(), items, workflow.error(never).type]).set(trigger_rule="all_done")
