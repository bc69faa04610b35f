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

from .node import needs_node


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


@task
def same(value: typing.Any):
    return value


def translated(function, values, hints, path):
    """Returns the expression for a case whose values are at a path, or None if it is refused. A value without a hint is a constant."""
    arguments = [_values.Value(f"{path}[{i}]", hint=hint) if hint else values[i] for i, hint in enumerate(hints)]
    _values.builder = _steps.Builder("UTC")
    try:
        return _values.Value(_values.literal(function(*arguments)))
    except DefinitionError:
        return None
    finally:
        _values.builder = None


class Operators(unittest.TestCase):
    def check(self, cases):
        """Evaluates cases, each a function with its values and their hints, on a node. It returns those that have a result."""
        rows = list({repr(values): values for _, values, _ in cases}.values())
        places = {repr(values): i for i, values in enumerate(rows)}
        expressions = {f"case{i}": translated(*case, f"params.rows[{places[repr(case[1])]}]") for i, case in enumerate(cases)}
        accepted = {name: value for name, value in expressions.items() if value is not None}

        def evaluate(rows: list):
            workflow.parallel([same(value).named(name) for name, value in accepted.items()])

        steps = testing.run(Workflow(evaluate, {}), rows).steps
        computed = []
        for i, (function, values, hints) in enumerate(cases):
            step = steps.get(f"case{i}")
            if step and step.state == "success":
                computed.append(cases[i])
                if function not in (operator.and_, operator.or_):  # they need only one side
                    self.assertEqual(repr(step.result), repr(_json.decoded(function(*values))), (function, values, hints))
            elif step:
                self.assertEqual(step.error["type"], "expression_error")
        return computed

    @needs_node
    def test_with_hints(self):
        values = JSON + DECIMALS + OTHERS
        cases = [(function, [a], [type(a)]) for function, a in itertools.product(UNARY, values)]
        for function, a, b in itertools.product(BINARY, values, values):
            cases += [(function, [a, b], [type(a), type(b)]), (function, [a, b], [type(a), None])]
        self.assertGreater(len(self.check(cases)), 400)

    @needs_node
    def test_without_hints(self):
        cases = [(str, [a], [typing.Any]) for a in JSON + DECIMALS]
        for function, a, b in itertools.product(BINARY[:-1], JSON + DECIMALS, JSON + DECIMALS):
            cases.append((function, [a, b], [typing.Any, typing.Any]))
            if not isinstance(b, str):  # nothing tells a Decimal from its text
                cases.append((function, [a, b], [typing.Any, None]))
        self.check(cases)

    @needs_node
    def test_decimals_near_a_tie(self):
        def cases(numbers):
            formatted = [("{:.2f}".format, [a], [Decimal]) for a in numbers]
            return formatted + [(operator.gt, [a, Decimal("0.125")], [Decimal, None]) for a in numbers]

        usual = [Decimal(n).scaleb(-3) for n in range(-1005, 1010, 67)] + [Decimal(1) / 3, Decimal("0E-8"), Decimal("2.665")]
        self.assertEqual(len(self.check(cases(usual))), 2 * len(usual))
        self.check(cases([Decimal("0.12500000000000000001"), Decimal("999999999999999"), Decimal("1E+30")]))

    @needs_node
    def test_thousands_and_dollars(self):
        numbers = [0, -100, 1234567, -999.999, 12.34567, 1e22, Decimal("1234567.895"), Decimal("-0.001")]
        forms = ("${:,.2f}", "{:,.0f}$", "$${{a}} $${:,.5f}")
        cases = [(form.format, [a], [type(a)]) for form, a in itertools.product(forms, numbers)]
        self.assertEqual(self.check(cases), cases)

    def test_a_decimal_has_the_digits_of_a_number(self):
        for digits in ("19.90", "1.123456789012345678", "12345678901234567.89"):
            with mock.patch.object(_json, "encode_call", return_value=b'{"task":"amount","args":[%s]}' % digits.encode()):
                self.assertEqual(testing.run(amount, 0).result, digits)

    def test_refusals_name_the_line_and_the_fix(self):
        for function, message in (
            (lambda: bill().totals[0] - 100, "cannot apply - to Decimal and int.* in a task"),
            (lambda: amount.map([1])[0] + 1, r"cannot apply \+ to Decimal"),
            (lambda: workflow.short_circuit(amount(0)), "cannot apply a condition to Decimal"),
            (lambda: workflow.approve(f"{bill()}"), "other values in a task"),
            (lambda: workflow.run.logical_date.strftime("%d"), r'astimezone\("Europe/Berlin"\)'),
        ):
            with self.assertRaisesRegex(DefinitionError, rf"test_operators.py:{function.__code__.co_firstlineno}: .*{message}"):
                Workflow(function, {"name": "flow", "schedule": "30 0 * * *", "timezone": "Europe/Berlin"}).describe()
