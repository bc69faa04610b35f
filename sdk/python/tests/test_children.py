"""Tasks that run tasks, and wait."""

import dataclasses
import unittest

from windrow import Result, Task
from windrow import RunError, TaskError, chain, chord, context, defer, group, replace, sleep, task, testing, wait_any, wait_for


@dataclasses.dataclass
class Square:
    of: int
    value: int


@task
def square(n: int) -> Square:
    if n < 0:
        raise TaskError("too small", type="negative")
    return Square(n, n * n)


@task
def add(x: int, y: int) -> int:
    return x + y


@task
def tsum(numbers: list[int]) -> int:
    return sum(numbers)


@task
def value(of: Square) -> int:
    return of.value


@task
def total(numbers: list[int]) -> int:
    print("started")
    return sum(s.value for s in square.map(numbers).delay().get())


@task
def one_by_one(numbers: list[int]) -> int:
    runs = [square.delay(n) for n in numbers]
    return sum(run.get().value for run in runs)


@task
def tolerant(n: int) -> str:
    add.delay(1, 1)  # nobody waits for it
    try:
        return str(square.delay(n).get().value)
    except RunError as e:
        sleep("1h")
        return e.error_type


@task
def canvases() -> list:
    return group(
        chain(add.s(1, 2), add.s(3)),
        add.s(1, 2) | add.s(y=4),
        chord([add.s(1, 1), add.s(2, 2)], tsum.s()),
        add.starmap([(1, 2), (3, 4)]),
        add.chunks([(1, 2), (3, 4), (5, 6)], 2),
        square.s(5) | value.s(),
        add.s(1, 2) | add.si(0, 0),
    ).delay().get()  # fmt: skip


@task
def as_in_celery() -> list:
    return [
        chord((add.s(i, i) for i in range(3)), tsum.s()).delay().get(),
        group(add.s(i, i) for i in range(3)).delay().get(),
        add.apply_async((1, 2), link=square.s()).get(),
    ]


@task
def fourth(n: int):
    replace(square.s(n) | value.s() | square.s())


@task
def poll():
    if context.state != 3:
        defer((context.state or 0) + 1, after="1m")
    return context.attempt


@task
def careless(cleans_up: bool = False):
    """Catches the exception that ends the function."""
    try:
        replace(add.s(1, 2))
    except:  # noqa: E722
        return cleans_up and square.delay(-1).get()


@task
def mistyped() -> int:
    return "text"  # type: ignore[return-value]


@task
def parent():
    return group(add.s(1, 2), mistyped.s()).delay().get()


@task
async def gathers():
    import asyncio

    async def one(n: int):
        return await add.delay(n, n)

    return await asyncio.gather(one(1), one(2), return_exceptions=True)


@task
def fulfil():
    reminders = 0
    try:
        while not wait_for("paid", timeout="72h", default=None):
            reminders += 1
        return [reminders, context.attempt]
    finally:
        print("released", add.delay(1, 2).get())


@task
def first():
    run = square.delay(2)
    return [wait_any(run, "stop") is run, run.state, wait_any("a", "b"), wait_for("a", Square).value, wait_for("b")]


@task
def impatient():
    wait_for("paid", timeout=5)


@task
def limited():
    run = add.delay(1, 2)
    return run.get(timeout=60) + run.get(timeout=60)


@task
def external() -> int:
    from windrow import external

    return external("mail.send").delay("ann", subject="Hi").get()


class Children(unittest.TestCase):
    def test_results_have_their_type(self):
        outcome = testing.run(total, [1, 2, 3])
        self.assertEqual((outcome.result, outcome.log, len(outcome.runs)), (14, "started\n", 1))
        self.assertEqual(outcome.runs[0], {"map": {"task": {"task": ".square", "args": []}, "items": [1, 2, 3]}})

    def test_starts_each_once(self):
        outcome = testing.run(one_by_one, [1, 2, 3])
        self.assertEqual((outcome.result, len(outcome.waits), len(outcome.runs)), (14, 3, 3))

    def test_error_and_sleep(self):
        outcome = testing.run(tolerant, -1)
        self.assertEqual((outcome.result, outcome.waits[1], len(outcome.runs)), ("negative", 3600, 2))

    def test_canvases(self):
        self.assertEqual(testing.run(canvases).result, [6, 7, 6, [3, 7], [[3, 7], [11]], 25, 0])

    def test_as_in_celery(self):
        outcome = testing.run(as_in_celery)
        self.assertEqual(
            (outcome.result, outcome.runs[2]["link"]), ([6, [0, 2, 4], 3], [{"task": ".square", "args": []}])
        )

    def test_replace(self):
        self.assertEqual(testing.run(fourth, 3).result, {"of": 9, "value": 81})
        self.assertEqual(testing.run(fourth, -3).error.type, "dependency")

    def test_defer(self):
        self.assertEqual(testing.run(poll).result, 4)

    def test_wrong_type_names_the_child(self):
        error = testing.run(parent).error
        self.assertRegex(error.message, "^the result of task mistyped .*: must be a whole number, not a string$")
        self.assertEqual((error.type, error.retry), ("invalid_result", False))

    def test_caught_replacement(self):
        outcome = testing.run(careless)
        self.assertEqual((outcome.result, len(outcome.runs)), (3, 1))

    def test_clean_up_is_not_skipped_without_notice(self):
        self.assertRegex(testing.run(careless, True).error.message, r"test_children.py:\d+: defer or replace has ended the function")

    def test_in_coroutines(self):
        self.assertEqual(testing.run(gathers).result, [2, 4])

    def test_misplaced_await_names_the_fix(self):
        import asyncio

        async def sleeps():
            await sleep("1s")

        async def gathers_results():
            await asyncio.gather(add.delay(1, 1).get(), add.delay(2, 2).get())

        self.assertIn("remove await", testing.run(Task(sleeps, {})).error.message)
        self.assertIn("without get()", testing.run(Task(gathers_results, {})).error.message)

    def test_result_has_the_same_methods_as_in_a_program(self):
        def looks():
            result = add.delay(1, 1)
            return [type(result) is Result, result.ready(), result.get(), result.ready(), result.successful()]

        self.assertEqual(testing.run(Task(looks, {})).result, [True, False, 2, True, True])

    def test_signal_after_reminders(self):
        outcome = testing.Node(signals=[("150h", "paid", None)]).run(fulfil)
        self.assertEqual((outcome.result, outcome.log), ([2, 4], "released 3\n"))

    def test_revoke_runs_finally(self):
        outcome = testing.Node(revoke_after="100h").run(fulfil)
        self.assertEqual((outcome.error.type, outcome.error.retry, outcome.log), ("revoked", False, "released 3\n"))

    def test_first_of_several(self):
        signals = [(1, "b", 1), (2, "b", False), (3, "a", {"of": 3, "value": 9})]
        self.assertEqual(testing.Node(signals=signals).run(first).result, [True, "success", ["b", 1], 9, False])

    def test_no_signal(self):
        self.assertEqual(testing.run(impatient).error.type, "TimeoutError")
        self.assertRaisesRegex(LookupError, "for ever", testing.run, first)

    def test_limit(self):
        self.assertEqual(testing.run(limited).result, 6)

    def test_task_of_another_module(self):
        node = testing.Node(tasks={"mail.send": lambda to, subject: len(to + subject)})
        self.assertEqual(node.run(external).result, 5)


if __name__ == "__main__":
    unittest.main()
