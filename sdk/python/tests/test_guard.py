"""Ordinary Python in the function of a workflow gives Python's result, or an error at the upload."""

import dataclasses
import datetime
import functools
import importlib.util
import itertools
import json
import operator
import pathlib
import typing
import unittest
import urllib.parse

from windrow import DefinitionError, task, testing, workflow
from windrow._tasks._workflow import Workflow

from .node import needs_node


class Spot(typing.NamedTuple):
    x: int
    y: int


@dataclasses.dataclass
class Row:
    n: int
    yes: bool
    note: str | None
    names: dict[int, str]
    day: datetime.date
    at: Spot


@task
def row() -> Row:
    return Row(7, True, None, {7: "a"}, datetime.date(2028, 3, 1), Spot(1, 2))


@task
def text_of(value) -> str:
    return str(value)


def using(function):
    return Workflow(lambda: text_of(function(first := row())).after(first), {"name": "flow"})


def matched(r):
    match r.note:
        case None | datetime.date.min:
            return 1


def matched_inside(subject):
    match subject:
        case [list()] | {"rows": list()} | Spot(list()) | Box(list()):
            return 1


def is_list(value):
    return type(value) is list


@dataclasses.dataclass
class Box:
    content: object

    @property
    def is_empty(self):
        return self.content is None


class Batch:
    def __init__(self, rows):
        self.rows = rows if isinstance(rows, list) else [rows]


@functools.singledispatch
def by_type(value):
    return 1


class Kinds:
    @functools.singledispatchmethod
    def of(self, value):
        return 1

    def __getitem__(self, value):
        return isinstance(value, list)


TABLES = {"kinds": Kinds()}


class Guard(unittest.TestCase):
    def test_results_cannot_be_inspected(self):
        code = is_list.__code__
        for function in (
            lambda r: r if isinstance(r, list) else [r],
            lambda r: isinstance(r, typing.Iterable),
            lambda r: type(r).__name__,
            lambda r: r.__class__.__name__,
            lambda r: getattr(r, "__class__", None),
            lambda r: 1 if r is not None else 2,  # a hint can be wrong
            lambda r: r.n is r.n,
            lambda r: r.yes is True,
            lambda r: matched_inside([r]),
            lambda r: matched_inside({"rows": r}),
            lambda r: matched_inside(Spot(r, 1)),
            lambda r: matched_inside(Box(r)),
            lambda r: list(filter(is_list, [r])),
            lambda r: Box(r).is_empty,
            lambda r: Batch(r).rows,
            lambda r: by_type(r),
            lambda r: Kinds().of(r),
            lambda r: TABLES["kinds"][r],
            lambda r: list(filter(functools.partial(operator.is_not, None), [r.note])),
            lambda r: list(itertools.starmap(isinstance, [(r, list)])),
            lambda r: len(list(itertools.groupby([r], key=type))),
        ):
            with self.subTest(line=function.__code__.co_firstlineno):
                self.assertRaisesRegex(DefinitionError, "cannot apply (isinstance|type|__class__|`is`|is_not|match) to", using(function).describe)
        self.assertIs(is_list.__code__, code)

    def test_constants_can_be_inspected(self):
        using(lambda r: [matched_inside(Box([])), Box(1).is_empty, Batch([r.n]).rows, by_type(1), is_list([r])]).describe()

    @needs_node
    def test_same_as_python(self):
        for function in (
            lambda r: [r.note == None, r.n != None, r.day == None, r.at == None, r.names != None, r != None],  # noqa: E711
            lambda r: [f"{r.n}" == "7", f"x{r.n}" != "x7"],
            lambda r: "/".join([f"a{r.n}", "{}".format(str(r.n))]) + "{r.n}".format(**locals()),
            lambda r: [r.names[7], r.names[r.n], r.at.y, len([f"{r.n}"]), isinstance([r], list)],
            lambda r: f"{r.day - datetime.timedelta(hours=30):%d.%m.} {r.day + datetime.timedelta(hours=-1)}",
        ):
            self.assertEqual(testing.run(using(function)).result, str(function(row())))

    def test_refusals_name_the_line_and_the_fix(self):
        for function, message in (
            (lambda r: 1 if r.note is None else 2, r"step.when\(x != None\)"),
            (lambda r: str(r.n).zfill(4), "apply zfill .* in a task, or write a durable function"),
            (lambda r: pathlib.Path(f"/in/{r.n}").suffix, "suffix"),
            (lambda r: len(f"{r.n}"), "len"),
            (lambda r: f"{r.n}"[1:3], "in a task"),
            (lambda r: f"{str(r.n):>4}", "a format"),
            (lambda r: "7" in f"{r.n}", "comparison"),
            (lambda r: "7" in [f"{r.n}"], "comparison"),
            (lambda r: [f"{r.n}"] == ["7"], "comparison"),
            (lambda r: [f"{r.n}"].count("7"), "count"),
            (lambda r: "7".replace(f"{r.n}", ""), "replace"),
            (lambda r: sum(1 for _ in f"{r.n}"), "a loop"),
            (lambda r: [1 for text in [f"{r.note}"] if text], "a condition"),
            (lambda r: {"7": 1}.get(f"{r.n}"), "get"),
            (lambda r: urllib.parse.quote(f"{r.n}"), "quote"),
            (lambda r: json.dumps({"n": f"{r.n}"}), "dumps"),
            (lambda r: isinstance(r.n, int), "isinstance"),
            (lambda r: range(1, r.n + 1), "as an integer.* in a task, or write a durable function"),
            (lambda r: r.n << 1, "in a task"),
            (lambda r: id(r.n), "apply id"),
            (lambda r: text_of(r).result(), "stands for its result"),
            (lambda r: workflow.external("other")().result(), "stands for its result"),
            (lambda r: workflow.vars.rows.distinct(), r"apply \.distinct"),
            (lambda r: r.nmaes, "Row has no field nmaes: use one of n, yes"),
            (lambda r: f"{r.day:%z}", "offset"),
            (lambda r: workflow.run.logical_date.astimezone("UTC").hour, "strftime"),
            (lambda r: workflow.run.logical_date.astimezone("UTC") != 1, "strftime"),
        ):
            with self.assertRaisesRegex(DefinitionError, rf"test_guard.py:{function.__code__.co_firstlineno}: .*{message}"):
                using(function).describe()
        with self.assertRaisesRegex(DefinitionError, "cannot apply match"):
            using(matched).describe()

    def test_checks_helpers_that_are_called_indirectly(self):
        class Default:
            def __call__(self, note):
                return "none" if note is None else note

        for function in (
            lambda r: Default()(r.note),
            lambda r: functools.partial(Default().__call__, r.note)(),
            lambda r: list(map(Default().__call__, [r.note])),
        ):
            self.assertRaisesRegex(DefinitionError, "apply `is`", using(function).describe)

    @unittest.skipUnless(importlib.util.find_spec("pydantic_core"), "needs pydantic")
    @needs_node
    def test_fields_of_a_model(self):
        import pydantic

        class Aliased(pydantic.BaseModel):
            row_count: int = pydantic.Field(alias="rowCount")

        node = testing.Node(steps={"approve": {"rowCount": 3}})
        flow = Workflow(lambda: text_of(workflow.approve("?", form=Aliased).row_count), {"name": "flow"})
        self.assertEqual(node.run(flow).result, "3")

    def test_returns_only_the_result_of_the_run(self):
        for function in (lambda: row().n, lambda: [row(), row()][0], lambda: [first := row(), text_of(first)][0]):
            with self.assertRaisesRegex(DefinitionError, "remove the return.*then skipped"):
                Workflow(function, {"name": "flow"}).describe()
