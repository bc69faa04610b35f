"""Operators in the function of a workflow give what Python gives, or an error."""

import dataclasses
import datetime
import enum
import itertools
import operator
import typing
import unittest
import uuid
from decimal import Decimal
from unittest import mock

from windrow import DefinitionError, task, testing, workflow
from windrow._schema import _json
from windrow._tasks import _steps, _values
from windrow._tasks._workflow import Workflow
from windrow.testing import _expression


class Color(enum.Enum):
    RED = "a"


@dataclasses.dataclass
class Bill:
    totals: list[Decimal | None]


@task
def bill() -> Bill: ...


@task
def amount(x: Decimal) -> Decimal:
    return x


TIMES = [datetime.datetime.fromisoformat(text) for text in ("2027-01-01T10:00+02:00", "2027-01-01T09:00+00:00")]
JSON = [-7, 2, 0, 2**62, -0.5, False, None, "a", [1, 2]]
DECIMALS = [Decimal("9.5"), Decimal("0.00")]
OTHERS = [*TIMES, TIMES[0].date(), datetime.time(9), datetime.timedelta(1), uuid.UUID(int=1), Color.RED, {1, 2}, (1, 2)]
BINARY = [getattr(operator, name) for name in "eq ne lt ge add sub mul truediv floordiv mod and_ or_ getitem".split()]
UNARY = [operator.neg, abs, str, repr, "{:>5}".format, lambda x: x[-1], lambda x: x[1:], lambda x: x in {7}, lambda x: x.split(",", 1)]


def translated(function, values, hints):
    """Returns a list with the result in a workflow, which is empty after an error. A value without a hint is a constant."""
    arguments = [_values.Value(f"params[{i}]", hint=hint) if hint else values[i] for i, hint in enumerate(hints)]
    _values.builder = _steps.Builder("UTC")
    try:
        tree = _expression.parse_template(_values.template(function(*arguments)))
        return [_expression.evaluate(tree, {"params": _json.decoded(values)})]
    except (DefinitionError, _expression.Invalid):
        return []
    finally:
        _values.builder = None


class Operators(unittest.TestCase):
    def check(self, function, values, hints):
        got = translated(function, values, hints)
        if got and function not in (operator.and_, operator.or_):  # they need only one side
            self.assertEqual(repr(got[0]), repr(_json.decoded(function(*values))), (function, values, hints))
        return len(got)

    def test_with_hints(self):
        values, computed = JSON + DECIMALS + OTHERS, 0
        for a in values:
            computed += sum(self.check(function, [a], [type(a)]) for function in UNARY)
            for function, b in itertools.product(BINARY, values):
                computed += self.check(function, [a, b], [type(a), type(b)]) + self.check(function, [a, b], [type(a), None])
        self.assertGreater(computed, 400)

    def test_without_hints(self):
        for function, a, b in itertools.product(BINARY[:-1], JSON + DECIMALS, JSON + DECIMALS):
            self.check(function, [a, b], [typing.Any, typing.Any])
            if not isinstance(b, str):  # nothing tells a Decimal from its text
                self.check(function, [a, b], [typing.Any, None])
        for a in JSON + DECIMALS:
            self.check(str, [a], [typing.Any])

    def test_decimals_near_a_tie(self):
        usual = [Decimal(n).scaleb(-3) for n in range(-1005, 1010, 67)] + [Decimal(1) / 3, Decimal("0E-8"), Decimal("2.665")]
        for a in (*usual, Decimal("0.12500000000000000001"), Decimal("999999999999999"), Decimal("1E+30")):
            computed = self.check("{:.2f}".format, [a], [Decimal]) + self.check(operator.gt, [a, Decimal("0.125")], [Decimal, None])
            self.assertTrue(computed == 2 or a not in usual, a)

    def test_thousands_and_dollars(self):
        numbers = [0, -100, 1234567, -999.999, 12.34567, 1e22, Decimal("1234567.895"), Decimal("-0.001")]
        for form, a in itertools.product(("${:,.2f}", "{:,.0f}$", "$${{a}} $${:,.5f}"), numbers):
            self.assertTrue(self.check(form.format, [a], [type(a)]), (form, a))

    def test_a_decimal_has_the_digits_of_a_number(self):
        for digits in ("19.90", "1.123456789012345678", "12345678901234567.89"):
            with mock.patch.object(_json, "encode_call", return_value=b'{"task":"amount","args":[%s]}' % digits.encode()):
                self.assertEqual(testing.run(amount, 0).result, digits)

    def test_refusals_name_the_line_and_the_fix(self):
        for function, message in (
            (lambda: bill().totals[0] - 100, "cannot apply - to Decimal and int: do this in a task"),
            (lambda: amount.map([1])[0] + 1, r"cannot apply \+ to Decimal"),
            (lambda: workflow.short_circuit(amount(0)), "cannot apply a condition to Decimal"),
            (lambda: workflow.approve(f"{bill()}"), "other values in a task"),
            (lambda: workflow.run.logical_date.strftime("%d"), r'astimezone\("Europe/Berlin"\)'),
        ):
            with self.assertRaisesRegex(DefinitionError, rf"test_operators.py:{function.__code__.co_firstlineno}: .*{message}"):
                Workflow(function, {"name": "flow", "schedule": "30 0 * * *", "timezone": "Europe/Berlin"}).describe()
