"""A value arrives with its class, or is refused."""

import dataclasses
import datetime
import unittest
from decimal import Decimal
from typing import Any, NamedTuple, TypedDict

from windrow import DefinitionError, testing
from windrow._errors import InvalidArguments
from windrow._tasks._task import Task
from windrow._tasks._workflow import Workflow


@dataclasses.dataclass
class Line:
    cents: int


@dataclasses.dataclass
class Taxed(Line):
    tax: int = 19


class Refund(Line):
    pass


class Bill(NamedTuple):
    lines: list[Line]


class Credit(Bill):
    pass


class Row(TypedDict):
    line: Line


@dataclasses.dataclass
class Price:
    cents: int
    rate: dataclasses.InitVar[int] = 1


def typed(parameter, result=Any, value=None):
    def function(x):
        return value

    function.__annotations__ = {"x": parameter, "return": result}
    return Task(function, {})


class Exact(unittest.TestCase):
    def test_senders_refuse_another_class(self):
        for hint, value, message in (
            (Line, Taxed(1), r"write Line \| Taxed in the type hint"),
            (Line | Row | None, Refund(1), "Refund would arrive as its base class"),
            (Bill, Bill([Line(1), Taxed(1)]), r"\.lines\[1\]: Taxed"),
            (Bill, Credit([]), "Credit"),
            (dict[str, tuple[int, Row]], {"a": (1, {"line": Refund(1)})}, r"\.a\[1\]\.line: Refund"),
            (Bill | Credit, Credit([]), "Credit would arrive as Bill"),
            (Decimal | str, "007", "str would arrive as Decimal"),
            (str | datetime.date, datetime.date.min, "date would arrive as str"),
            (list[Price], [Price(5, rate=2)], r"\[0\]\.rate: is an InitVar"),
        ):
            task = typed(hint)
            for send, args in ((task.s, [value]), (task.si, [value]), (task.map, [[value]]), (task.starmap, [[[value]]]), (testing.run, [task, value])):
                self.assertRaisesRegex(InvalidArguments, message, send, *args)
            error = testing.run(typed(Any, hint, value), 0).error
            self.assertRegex(error.message, message)
            self.assertIs(error.retry, False)

    def test_exact_values_arrive(self):
        for hint, value in ((Line | Taxed, Taxed(1)), (list[Line] | list[Taxed], [Taxed(1)]), (Decimal | str, "n/a"), (Line | None, None)):
            task = typed(hint, hint, value)
            self.assertEqual(task.read(testing.run(task, value).result), value)

    def test_receivers_drop_no_fields_of_a_subclass(self):
        with self.assertRaisesRegex(InvalidArguments, r"Line \| Taxed"):
            typed(Line).signature.bind({"args": [{"cents": 1, "tax": 7}]})
        self.assertEqual(typed(Any, Row).read({"line": {"cents": 1}, "tax": 7}), {"line": Line(1), "tax": 7})

    def test_workflows_compare_hints(self):
        for function, message in (
            (lambda: typed(Line).map(typed(Any, list[Line | Refund])(0)), r"Line \| Refund"),
            (lambda: typed(tuple).map(typed(Any, dict[str, Decimal])(0)), "each Decimal as JSON"),
        ):
            self.assertRaisesRegex(DefinitionError, message, Workflow(function, {"name": "flow"}).describe)
