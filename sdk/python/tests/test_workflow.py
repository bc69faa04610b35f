"""Workflows: the definitions that functions create."""

import json
import os
import pathlib
import unittest

from tests import shop
from windrow import DefinitionError, group, task, testing, workflow
from windrow._tasks._schedule import schedules

GOLDEN = pathlib.Path(__file__).parent.parent / "testdata" / "workflows.json"


@task
def count(rows: list[int], least: int = 0) -> int: ...


@task
def anything(): ...


def built(function):
    """Returns the nodes of a workflow."""
    return workflow(function).describe()["tasks"]


class Definitions(unittest.TestCase):
    def test_all_kinds(self):
        """Run with UPDATE=1 after a change that you want."""
        text = (
            json.dumps(
                {"workflows": [shop.shop.describe(), shop.all_kinds.describe()], "schedules": schedules},
                indent=1,
                ensure_ascii=False,
            )
            + "\n"
        )
        if os.environ.get("UPDATE"):
            GOLDEN.write_text(text)
        self.assertEqual(text, GOLDEN.read_text())

    def test_names(self):
        def flow():
            first = count([1])
            count([first, first]).after(count([2]).named("count_2"))

        self.assertEqual(list(built(flow)), ["count", "count_3", "count_2"])

    def test_texts_are_not_expressions(self):
        def flow():
            rows = anything().named("count")
            count([1]).set(description="a").when(rows["my-part"]["in"][0] == "${x}")

        nodes = built(flow)
        self.assertEqual(nodes["count_2"]["when"], 'tasks.count.result["my-part"]["in"][0] == "${x}"')

    def test_precedence(self):
        def flow():
            a, b = count([1]), count([2])
            count([3]).when((a > 1) | (b > 2)).when(~(a - (b - 1) > 3))

        want = "((tasks.count.result > 1) || (tasks.count_2.result > 2)) && (!((tasks.count.result - (tasks.count_2.result - 1)) > 3))"
        self.assertEqual(built(flow)["count_3"]["when"], want)


class Faults(unittest.TestCase):
    def test_name_the_line(self):
        def condition():
            if count([1]) > 3:
                count([2])

        def wrong_type():
            count(["1"])

        def too_many():
            count([1], 2, 3)

        def unknown_option():
            count([1]).set(que="x")

        def loop():
            for _ in count([1]):
                pass

        def twice():
            count([1]).named("a")
            count([1]).named("a")

        def branch():
            workflow.branch(True, count.s([1]), count.s([2]))

        def arrow():
            count([1]) >> count.s([2])

        def list_arrow():
            [count([1])] >> count.s([2])

        def not_called():
            count([1]) >> count

        def delay():
            count.delay([1])

        def delayed_canvas():
            group(count.s([1])).delay()

        as_step = r"call the task itself, count\(…\), instead of count\.s"
        for flow, line, message in (
            (branch, 1, as_step),
            (arrow, 1, as_step),
            (list_arrow, 1, as_step),
            (not_called, 1, "<task count> is not a step: call it"),
            (delay, 1, as_step),
            (delayed_canvas, 1, "call each task itself"),
            (condition, 1, r"step.when.* durable function"),
            (wrong_type, 1, r"rows\[0\]: must be a whole number, not a string"),
            (too_many, 1, r"too many positional arguments"),
            (unknown_option, 1, r"did you mean queue\?"),
            (loop, 1, r"task\.map"),
            (twice, 2, r"another step is called a"),
        ):
            with self.assertRaisesRegex(
                DefinitionError, rf"test_workflow\.py:{flow.__code__.co_firstlineno + line}: .*{message}"
            ):
                built(flow)

    def test_empty(self):
        with self.assertRaisesRegex(DefinitionError, "has no steps"):
            built(lambda: None)

    def test_tasks_are_functions_again(self):
        self.assertEqual(testing.run(shop.price, shop.Order("tea", 3)).result, 3)
        with self.assertRaises(TypeError):
            shop.shop()


if __name__ == "__main__":
    unittest.main()
