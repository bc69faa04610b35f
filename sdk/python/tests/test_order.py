"""The order of lines does not order steps, so a workflow that seems to rely on it is refused."""

import contextlib
import unittest

from windrow import DefinitionError, chain, task, workflow
from windrow._checks import _unstarted
from windrow._tasks._task import Task
from windrow._tasks._workflow import Workflow


@task
def clear(*_: object): ...


@task
def load(*_: object): ...


def describe(function):
    return Workflow(function, {"name": "flow"}).describe()


def refresh():
    clear()
    load()


def in_a_helper():
    refresh()


def in_a_loop():
    for region in ("eu", "us"):
        load(region)


def between_a_result_and_its_use():
    rows = load()
    clear()
    load(rows)


def after_the_same_step():
    first = load()
    first >> clear()
    first >> load()


def after_parallel_steps():
    workflow.parallel(clear(), clear())
    load()


def in_two_groups():
    with workflow.group("first"):
        clear()
    with workflow.group("second"):
        load()


def shared_by_parallel_steps():
    cleared, rows = clear(), load()
    cleared >> [load(), load(rows)]


def through_other_steps():
    clear() >> load() >> load()


def through_a_result():
    cleared = clear()
    load(load().after(cleared))


def in_parallel_chains():
    workflow.parallel(clear(region) >> load(region) for region in ("eu", "us")) >> load()


def listed_together():
    [clear(), clear()] >> load() >> [load(), load()]


def in_reverse():
    last = load()
    clear() >> last


def on_two_sides():
    large, small = load(), load()
    workflow.branch(True, large, small)
    large >> clear()
    small >> clear()


def in_ordered_groups():
    with workflow.group("first") as first:
        workflow.parallel(clear(), clear())
    with workflow.group("second").after(first):
        load()


def with_a_teardown():
    setup = load().set(setup=True)
    clear().set(teardown_of=setup)
    setup >> load()


def by_name():
    clear().named("first")
    load(workflow.expr("tasks.first.result")).named("second")
    load().after("second")


def parallel_on_both_sides():
    workflow.parallel(clear(), clear()) >> workflow.parallel(load(), load()) >> [clear(), clear()]


def list_before_parallel():
    [clear(), clear()] >> workflow.parallel(load(), load())


def beside_an_approval():
    answer = workflow.approve("Load?")
    clear(load(), answer)


def after_an_optional_step(full: bool):
    clear().when(full)
    load()


def after_a_block(full: bool):
    with workflow.when(full):
        cleared = clear()
    cleared >> load()


def after_a_block_in_any_case(full: bool):
    with workflow.when(full):
        cleared = clear() >> clear()
    cleared >> load().when(full) >> load().set(trigger_rule="none_failed")


def same_group_twice():
    with workflow.group("import", queue="heavy"):
        rows = load()
    with workflow.group("import"):
        load(rows)


def signatures():
    [load.s(region) for region in ("eu", "us")]
    clear()


def finally_early():
    try:
        work = load()
    finally:
        work >> clear()


@contextlib.contextmanager
def locked():
    lock = load()
    yield lock
    lock >> clear()


def in_with():
    with locked():
        pass


def swallowed_by_with(pages: int):
    with contextlib.suppress(TypeError):
        range(pages)
    load()


async def asynchronous():
    load()


def generator():
    yield load()


def lazy():
    map(load, ["eu"])
    clear()


def always_in_a_group():
    loaded = load()
    with workflow.group("outer", trigger_rule="always"), workflow.group("inner"):
        loaded >> clear()


def without_steps_inside():
    try:
        with contextlib.suppress(KeyError):
            region = {}["region"]
        region = int("eu")
    except ValueError:
        region = "eu"
    load(region)


class Order(unittest.TestCase):
    def test_names_both_lines_and_both_fixes(self):
        line = refresh.__code__.co_firstlineno
        want = rf"test_order.py:{line + 1}: load \(.*:{line + 2}\) .* clear\(…\) >> load\(…\).* workflow.parallel\(clear"
        self.assertRaisesRegex(DefinitionError, want, describe, refresh)

    def test_refuses_unordered_steps(self):
        for function in (
            in_a_helper,
            in_a_loop,
            between_a_result_and_its_use,
            after_the_same_step,
            after_parallel_steps,
            in_two_groups,
            shared_by_parallel_steps,
            beside_an_approval,
            lambda: [clear.map([1]), load()] and None,
            lambda: [workflow.external("other")(), load()] and None,
            lambda: [workflow.signal("ready"), load()] and None,
            lambda: [load() >> workflow.wait("1h"), load()] and None,
        ):
            with self.subTest(function.__code__.co_firstlineno):
                self.assertRaisesRegex(DefinitionError, "the order of lines", describe, function)

    def test_accepts_ordered_and_parallel_steps(self):
        for function in (
            through_other_steps,
            through_a_result,
            in_parallel_chains,
            listed_together,
            in_reverse,
            on_two_sides,
            in_ordered_groups,
            with_a_teardown,
            by_name,
            parallel_on_both_sides,
            list_before_parallel,
            after_a_block_in_any_case,
            without_steps_inside,
            lambda: load(clear(), clear()),
            lambda: {"clear": clear(), "load": load()},
        ):
            with self.subTest(function.__code__.co_firstlineno):
                describe(function)

    def test_does_not_let_a_skipped_step_skip_later_ones_unnoticed(self):
        for function in (after_an_optional_step, after_a_block):
            with self.subTest(function.__name__):
                self.assertRaisesRegex(DefinitionError, 'trigger_rule="none_failed"', describe, function)

    def test_refuses_statements_that_a_graph_does_not_have(self):
        for function, fix in (
            (finally_early, "inside `try`.*all_done"),
            (in_with, "inside `with`.*all_done"),
            (swallowed_by_with, "durable function"),
            (asynchronous, "remove async"),
            (lambda: asynchronous(), "remove async"),
            (generator, "remove yield"),
            (lazy, "workflow.parallel"),
            (signatures, "adds no step"),
            (same_group_twice, "a name of its own"),
            (lambda: [clear()] >> [load()], r"workflow.parallel\(a, b\) >>"),
            (lambda: load() >> clear().set(trigger_rule="always"), "waits for nothing.*all_done"),
            (always_in_a_group, "waits for nothing.*all_done"),
        ):
            with self.subTest(function.__name__):
                self.assertRaisesRegex(DefinitionError, fix, describe, function)


def forgotten_map():
    load.map([1, 2, 3])


def forgotten_in_a_helper():
    forgotten_map()


async def forgotten_chain():
    if load:
        chain(load.s(), clear.s()).set(labels={"a": "b"})


def forgotten_pipe():
    load.s() | clear.s()


mapping = Workflow(forgotten_map, {})


def started(clear):
    load.map([1]).delay()
    mapping.delay()
    clear.map(str)


class Canvases(unittest.TestCase):
    def test_must_be_started(self):
        for function in (forgotten_map, forgotten_in_a_helper, forgotten_chain, forgotten_pipe):
            (fault,) = _unstarted.faults([Task(function, {})])
            self.assertRegex(fault, r"test_order.py:\d+: .*add \.delay\(\)")
        self.assertEqual(list(_unstarted.faults([Task(started, {})])), [])
