"""Tasks that run tasks, and wait."""

import dataclasses
import unittest

from windrow import RunError, TaskError, chain, chord, context, defer, group, replace, sleep, task, testing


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
        chord(add.s(i, i) for i in range(3))(tsum.s()).get(),
        group(add.s(i, i) for i in range(3))().get(),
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
def careless(how: str):
    """Catches the exception that ends the attempt."""
    try:
        found = add.delay(1, 2).get()
    except:  # noqa: E722
        if how == "raises":
            raise ValueError from None
        if how == "starts":
            square.delay(-1)
        found = "wrong"
    finally:
        if how == "returns":
            return found  # noqa: B012
    return found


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
        return add.delay(n, n).get()

    return await asyncio.gather(one(1), one(2), return_exceptions=True)


@task
def random_way():
    if context.attempt == 1:
        square.delay(1).get()
    return add.delay(1, 2).get()


def as_on_another_node(items: list[int]) -> list[int]:
    """Returns items as a set does: in another order after a wait."""
    return items if context.attempt == 1 else items[::-1]


@task
def by_set(how: str):
    numbers = as_on_another_node([2, 3, 4])
    if how == "map":
        return dict(zip(numbers, square.map(numbers).delay().get()))
    if how == "one by one":
        return {n: square.delay(n).get().value for n in numbers}
    if how == "options":
        runs = {n: add.s(0, 0).set(queue=f"q{n}").delay() for n in numbers}
        sleep("1m")
        return sorted(runs, key=lambda n: runs[n].id)
    runs = {n: square.delay(n) for n in numbers}
    sleep("1m")
    return {n: run.get(timeout=60 if how == "limit" else None).value for n, run in runs.items()}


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
        self.assertEqual((outcome.result, outcome.log, len(outcome.runs)), (14, "started\n" * 2, 1))
        self.assertEqual(outcome.runs[0], {"map": {"task": {"task": ".square", "args": []}, "items": [1, 2, 3]}})

    def test_waits_once_for_all(self):
        outcome = testing.run(one_by_one, [1, 2, 3])
        self.assertEqual((outcome.result, len(outcome.waits), len(outcome.runs)), (14, 1, 3))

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

    def test_caught_wait(self):
        for how in ("continues", "raises", "starts", "returns"):
            with self.subTest(how):
                outcome = testing.run(careless, how)
                self.assertEqual((outcome.result, len(outcome.runs)), (3, 1))
        self.assertEqual(testing.run(gathers).result, [2, 4])

    def test_other_way_after_waiting(self):
        self.assertEqual(testing.run(random_way).error.type, "changed_order")

    def test_other_order_after_waiting(self):
        for how in ("all at once", "limit"):
            outcome = testing.run(by_set, how)
            self.assertEqual((outcome.result, len(outcome.runs)), ({"2": 4, "3": 9, "4": 16}, 3), how)
        self.assertEqual(testing.run(by_set, "options").result, [2, 3, 4])

    def test_other_arguments_after_waiting(self):
        for how in ("map", "one by one"):
            error = testing.run(by_set, how).error
            self.assertEqual(error.type, "changed_order", how)
            self.assertRegex(error.message, "square.? with other arguments.* sorted")

    def test_limit(self):
        self.assertEqual(testing.run(limited).result, 6)

    def test_task_of_another_module(self):
        node = testing.Node(tasks={"mail.send": lambda to, subject: len(to + subject)})
        self.assertEqual(node.run(external).result, 5)


if __name__ == "__main__":
    unittest.main()
