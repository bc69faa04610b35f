"""Tasks: arguments, results and errors."""

import dataclasses
import errno
import logging
import multiprocessing
import os
import sys
import unittest
import warnings
from unittest import mock

from windrow import (
    DefinitionError,
    Fatal,
    Retry,
    Skip,
    SoftTimeout,
    TaskError,
    _traceback,
    context,
    load_checkpoint,
    progress,
    save_checkpoint,
    task,
    testing,
    workflow,
)
from windrow._sandbox import _failure


@dataclasses.dataclass
class Line:
    item: str
    count: int = 1


@dataclasses.dataclass
class Order:
    lines: list[Line]


PRICES = {"tea": 4.5, "cup": 12}


class NoStock(Exception):
    pass


@task(retry=3, queue="orders")
def price(order: Order, discount: float = 0) -> float:
    """Prices an order.

    Only in euros.
    """
    return sum(PRICES[line.item] * line.count for line in order.lines) * (1 - discount)


@task
def joined(*numbers: int, separator: str, end=""):
    return separator.join(map(str, numbers)) + end


def recurse(n: int):
    if n == 0:
        raise NoStock("deep")
    recurse(n - 1)


def wrap(n: int):
    try:
        if n > 0:
            wrap(n - 1)
    finally:
        raise NoStock(f"level {n}")


@task
def fail(how: str):
    if how == "deep":
        recurse(500)
    if how == "many causes":
        wrap(100)
    if how == "stuck":
        raise OSError(errno.EDEADLK, "Resource deadlock would occur")
    if how == "chained":
        try:
            return PRICES["coffee"]
        except KeyError as e:
            raise NoStock("no coffee") from e
    if how == "package":
        import lxmlx  # noqa: F401
    if how == "memory":
        raise MemoryError
    raise {
        "plain": NoStock("sold out"),
        "typed": TaskError("sold out", type="no_stock"),
        "fatal": Fatal("never"),
        "fatal of": Fatal(NoStock("gone")),
        "retry": Retry("not yet", after="1m30s"),
        "skip": Skip("nothing to do"),
        "exit": SystemExit(3),
    }[how]


class Silent(Exception):
    def __str__(self):
        return self.missing


@task
def broken(how: str):
    if how == "closed":
        sys.stdout.close()
        sys.stderr.close()
        raise NoStock("sold out")
    if how == "str":
        raise Silent
    if how == "checkpoint":
        save_checkpoint("a" * 70000)
    if how == "os":
        os.system("ls")
    if how == "multiprocessing":
        multiprocessing.Pool(2)


@task
def talk():
    print("a", end="")
    print("b")
    logging.getLogger("shop").info("c")
    logging.debug("not this")
    print("d", file=sys.stderr)
    warnings.warn("e", stacklevel=1)
    print("\ud800")
    sys.stdout.write("f")


@task
def rows(total: int):
    start = load_checkpoint(int) or 0
    for row in range(start, total):
        progress(row + 1, total)
        if row == 2 and context.attempt == 1:
            save_checkpoint(row)
            raise NoStock
    return start


@task
def partial() -> int:
    try:
        progress(1)
    except SoftTimeout:
        fail.delay("plain")  # a task that knows can still start others
        return 0


@task
async def later(n: int):
    import asyncio

    return await asyncio.gather(*(asyncio.sleep(0, i) for i in range(n)))


class Arguments(unittest.TestCase):
    def test_function_stays_a_function(self):
        self.assertEqual(price(Order([Line("tea", 2)]), discount=0.5), 4.5)

    def test_dataclass(self):
        order = {"lines": [{"item": "tea", "count": 2}, {"item": "cup"}]}
        node = testing.Node()
        for outcome in (
            node.run(price, order),
            node.run(price, Order([Line("tea", 2), Line("cup")])),
            node.run(price, order=order, discount=0),
            node.run_input(price, order),
            node.run_input(price, {"order": order}),
        ):
            self.assertEqual(outcome.result, 21)

    def test_errors_name_the_place(self):
        for call, message in (
            (((), {}), "order: is required"),
            ((({},), {}), "order.lines: is required"),
            (
                (({"lines": [{"item": "tea", "count": "2"}]},), {}),
                "order.lines[0].count: must be a whole number, not a string",
            ),
            ((({"lines": [], "line": 1},), {}), "order.line: is not a known field"),
            (((1, 2, 3), {}), "there are 3 positional arguments, but this task accepts at most 2: order, discount"),
            ((({"lines": []},), {"order": 1}), "order: is set twice, by position and by name"),
            ((({"lines": []},), {"rebate": 1}), "rebate: is not a parameter of this task, which has order, discount"),
        ):
            args, kwargs = call
            error = testing.run(price, *args, **kwargs).error
            self.assertEqual((error.type, error.message, error.retry), ("invalid_arguments", message, False))

    def test_names_after_any_number_of_positions(self):
        self.assertEqual(testing.run(joined, 1, 2, separator=";").result, "1;2")
        self.assertEqual(testing.run(joined, 1, 2, end="!").error.message, "separator: is required")


class Errors(unittest.TestCase):
    def test_types(self):
        for how, want in {
            "plain": ("NoStock", "sold out", None, None),
            "typed": ("no_stock", "sold out", None, None),
            "fatal": ("fatal", "never", False, None),
            "fatal of": ("NoStock", "gone", False, None),
            "retry": ("Retry", "not yet", True, "90s"),
            "skip": ("skipped", "nothing to do", False, None),
            "exit": ("SystemExit", "3", None, None),
        }.items():
            error = testing.run(fail, how).error
            self.assertEqual((error.type, error.message, error.retry, error.after), want, how)

    def test_traceback_has_only_user_frames(self):
        outcome = testing.run(fail, "chained")
        self.assertNotIn("_run.py", outcome.error.traceback)
        self.assertIn("KeyError: 'coffee'", outcome.error.traceback)
        self.assertIn("direct cause", outcome.error.traceback)
        self.assertIn(outcome.error.traceback, outcome.log)

    def test_long_tracebacks_omit_the_middle(self):
        with mock.patch.object(_traceback, "_FRAMES", 3):
            trace = testing.run(fail, "deep").error.traceback
        self.assertIn("in fail", trace)
        self.assertIn('raise NoStock("deep")', trace)
        self.assertLess(trace.count("\n"), 20)
        if sys.version_info >= (3, 11):
            self.assertRegex(trace, r"omits \d+ calls")
        trace = testing.run(fail, "many causes").log
        self.assertEqual(trace.count("NoStock: level"), 2 * _traceback._CAUSES)
        self.assertLess(trace.index("NoStock: level 0\n"), trace.index("NoStock: level 100\n"))

    def test_endless_wait(self):
        with mock.patch("sys.platform", "wasi"):
            self.assertRegex(testing.run(fail, "stuck").error.message, "nothing can end this wait")

    @unittest.skipIf(sys.version_info < (3, 11), "exceptions have no notes")
    def test_missing_package(self):
        with mock.patch("sys.platform", "wasi"):
            error = testing.run(fail, "package").error
        self.assertRegex(error.message, r"No module named 'lxmlx': add the package to requirements\.txt")
        self.assertIn("requirements.txt", error.traceback)

    def test_broken_exceptions_and_streams(self):
        for how, type, message in (
            ("closed", "NoStock", "^sold out$"),
            ("str", "Silent", "__str__ failed: AttributeError"),
            ("checkpoint", "ValueError", "a checkpoint can have up to 65536 bytes as JSON, but this one has 70002"),
        ):
            error = testing.run(broken, how).error
            self.assertEqual(error.type, type)
            self.assertRegex(error.message, message)

    @unittest.skipUnless(sys.platform == "wasi", "only a sandbox has no processes")
    def test_no_processes(self):
        for how in ("os", "multiprocessing"):
            with self.subTest(how):
                self.assertRegex(testing.run(broken, how).error.message, "a task cannot start pro")

    def test_long_texts_fit(self):
        for message, trace in (("é" * 9000, "x" * 3), ("a" * 10, "\n\u20ac" * 9000), ('"' * 5000, "")):
            text = _failure._fitting({"type": "T", "message": message, "trace": trace})
            self.assertLessEqual(len(text), 4096)
            self.assertGreater(len(text), 3500)


class Log(unittest.TestCase):
    def test_in_order(self):
        log = testing.run(talk).log
        lines = log.splitlines()
        self.assertEqual([line[-1] for line in lines if "warn(" not in line], ["b", "c", "d", "e", "0", "f"], log)
        self.assertIn("UserWarning: e", log)


class Checkpoints(unittest.TestCase):
    def test_next_attempt_continues(self):
        first = testing.run(rows, 5)
        self.assertEqual(
            (first.error.type, first.checkpoint, first.progress[-1]), ("NoStock", 2, {"done": 3, "total": 5})
        )
        second = testing.Node(attempt=2, checkpoint=first.checkpoint).run(rows, 5)
        self.assertEqual((second.result, len(second.progress)), (2, 3))


class Limits(unittest.TestCase):
    def test_soft_time_limit(self):
        node = testing.Node(timeout=0)
        self.assertEqual(node.run(rows, 1).error.type, "soft_timeout")
        self.assertEqual(node.run(partial).result, 0)

    def test_memory(self):
        self.assertEqual(testing.run(fail, "memory").error.type, "out_of_memory")


class Async(unittest.TestCase):
    def test_async_def(self):
        self.assertEqual(testing.run(later, 3).result, [0, 1, 2])


class Options(unittest.TestCase):
    def test_manifest(self):
        entry = price.describe()
        self.assertEqual(entry["description"], "Prices an order.")
        self.assertEqual(entry["defaults"], {"retry": {"max": 3}, "queue": "orders"})

    def test_unknown_option_lists_the_valid_ones(self):
        for options, message in (
            ({"retrys": 1}, "did you mean retry?"),
            ({"time_limit": 1}, "did you mean timeout?"),
            ({"priority": 10}, "priority of task f: 10 must be a whole number from 0 to 9"),
            ({"timeout": "soon"}, "is not a duration"),
        ):
            with self.assertRaisesRegex(DefinitionError, message):

                @task(**options)
                def f(): ...

    def test_wrong_definitions(self):
        def bound(self, x): ...

        @workflow
        def flow(): ...

        with self.assertRaisesRegex(DefinitionError, "task bound: remove the parameter self"):
            task(bound).describe()
        with self.assertRaisesRegex(DefinitionError, "<workflow flow> has two decorators: remove @task"):
            task(flow)
        with self.assertRaisesRegex(DefinitionError, "workflow flow has no steps"):
            testing.run(flow)
        with self.assertRaisesRegex(TypeError, "is not a task: write @task above the function"):
            testing.run(bound)


if __name__ == "__main__":
    unittest.main()
