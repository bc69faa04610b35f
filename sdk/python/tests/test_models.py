"""Types of pydantic 2 as parameters and results."""

import importlib.util
import json
import unittest
from datetime import datetime, time
from decimal import Decimal

if importlib.util.find_spec("pydantic") is None:
    raise unittest.SkipTest("pydantic is not installed")

import pydantic
import pydantic.dataclasses
from pydantic import AliasChoices, BaseModel, ConfigDict, Field, Json, SecretBytes, SecretStr, computed_field
from pydantic.alias_generators import to_camel

if pydantic.VERSION.startswith("1."):
    raise unittest.SkipTest("pydantic 1 has other models")

from windrow._schema import _json, _records, _signature, _types
from windrow._tasks._task import Task
from windrow._tasks._workflow import workflow, workflows


class Line(BaseModel):
    model_config = ConfigDict(alias_generator=to_camel, populate_by_name=True, extra="forbid")

    unit_price: Decimal
    count: int = 1

    @computed_field
    @property
    def line_total(self) -> Decimal:
        return self.unit_price * self.count


class Card(BaseModel):
    number: SecretStr
    pins: list[SecretBytes] = []


class Order(BaseModel):
    lines: list[Line]
    card: Card | None = None
    at: datetime = datetime(2027, 1, 31)
    opens: time = time(9)


@pydantic.dataclasses.dataclass(config=ConfigDict(alias_generator=to_camel))
class Door:
    room_number: int


class Person(BaseModel):
    full_name: str = Field(validation_alias=AliasChoices("fullName", "name"))
    age: int


class Safe(BaseModel):
    codes: set[SecretStr]
    inner: list["Safe"] = []


class Raw(BaseModel):
    numbers: Json[list[int]]


ORDER = Order(lines=[Line(unit_price=2)], card=Card(number="4111", pins=[b"12"]))


class Models(unittest.TestCase):
    def test_arguments_can_be_validated_again(self):
        found = json.loads(_json.encode_call({"args": [ORDER, SecretStr("pw")]}))["args"]
        self.assertEqual(found[0]["lines"], [{"unitPrice": "2", "count": 1}])
        self.assertEqual(found[0]["card"], {"number": "4111", "pins": ["12"]})
        self.assertEqual(found[1], "pw")
        self.assertEqual(_types.of(Order).load(found[0]), ORDER)
        self.assertEqual(json.loads(_json.encode_call(Raw(numbers="[1]"))), {"numbers": "[1]"})
        self.assertEqual(json.loads(_json.encode_call(Safe(codes={"12"}))), {"codes": ["12"], "inner": []})

    def test_fields_with_aliases_only_for_validation(self):
        person = Person(name="Ada", age=36)
        for encode in (_json.encode, _json.encode_call):
            self.assertEqual(_types.of(Person).load(json.loads(encode(person))), person)

    def test_dataclasses_have_aliases(self):
        door = Door(roomNumber=7)
        for encode in (_json.encode, _json.encode_call):
            self.assertEqual(_types.of(Door).load(json.loads(encode(door))), door)

    def test_results_have_computed_fields_but_no_secrets(self):
        found = json.loads(_json.encode(ORDER))
        self.assertEqual(found["lines"], [{"unitPrice": "2", "count": 1, "lineTotal": "2"}])
        self.assertEqual(found["card"]["number"], "**********")
        self.assertEqual(_types.of(Order).load(found).lines, ORDER.lines)  # as the argument of the next task

    def test_schema_accepts_what_the_model_accepts(self):
        line = _types.of(Line).schema
        while "$ref" in line:
            line = _records.definitions[line["$ref"].rpartition("/")[2]]
        self.assertEqual(set(line["properties"]), {"unitPrice", "unit_price", "count", "lineTotal"})
        self.assertEqual(line["allOf"], [{"anyOf": [{"required": ["unitPrice"]}, {"required": ["unit_price"]}]}])
        _types.of(Person)
        person = _records.definitions["Person"]
        self.assertEqual(set(person["properties"]), {"name", "fullName", "full_name", "age"})
        self.assertEqual((person["required"], len(person["allOf"])), (["age"], 1))
        times = json.dumps(_signature.complete(_types.of(Order).schema))
        self.assertIn('"opens"', times)
        self.assertNotIn('"date-time"', times)  # it would refuse times without a time zone
        self.assertNotIn('"time"', times)

    def test_secrets_are_redacted(self):
        def pay(order: Order, password: SecretStr): ...

        paths = _signature.of(pay, "pay").secrets()
        self.assertIn("args.0.card.number", paths)
        self.assertIn("kwargs.order.card.pins", paths)
        self.assertIn("args.1", paths)
        self.assertNotIn("input", paths)

    def test_secrets_are_redacted_at_any_depth(self):
        def close(safe: Safe): ...

        def open(*codes: SecretStr, **others: Safe): ...

        self.assertIn("args.0.inner", _signature.of(close, "close").secrets())
        self.assertEqual(_signature.of(open, "open").secrets(), ["args", "kwargs", "input"])

    def test_secrets_are_redacted_beside_other_arguments(self):
        def pay(person: str, password: SecretStr): ...

        redact = Task(pay, {"redact": ["args.0"]}).describe()["defaults"]["redact"]
        self.assertEqual(redact, ["args.0", "kwargs.password", "input.password", "args.1"])

    def test_paths_are_completed_without_a_schema(self):
        def pay(person, password, *others): ...

        self.assertEqual(_signature.of(pay, "pay").secrets(["kwargs.password"]), ["kwargs.password", "input.password", "args.1"])

    @unittest.skipIf(importlib.util.find_spec("celery") is None, "Celery is not installed")
    def test_secrets_of_celery_tasks_are_redacted(self):
        from celery import Celery

        from windrow.celery import _manifest

        app = Celery("shop", set_as_current=False)

        @app.task(name="pay", pydantic=True)
        def pay(card: Card): ...

        defaults = {task["name"]: task["defaults"] for task in _manifest.tasks(app)}
        self.assertIn("args.0.number", defaults["pay"]["redact"])


if __name__ == "__main__":
    unittest.main()


class Forms(unittest.TestCase):
    def test_defaults_hide_no_answer(self):
        class Terms(BaseModel, populate_by_name=True):
            due_days: int = Field(30, alias="dueDays")
            percent: int = 5

        @workflow
        def terms():
            workflow.approve("Which?", form=Terms)

        form = workflows.pop("terms").describe()["tasks"]["approve"]["approve"]["form"]
        self.assertIs(form["additionalProperties"], False)
        self.assertEqual([name for name, field in form["properties"].items() if "default" in field], ["percent"])


class Subclasses(unittest.TestCase):
    def test_a_subclass_is_refused(self):
        base = pydantic.create_model("Fee", cents=(int, 1))
        taxed = pydantic.create_model("TaxedFee", __base__=base, tax=(int, 19))
        outer = pydantic.create_model("Fees", fees=(list[base], []))

        def function(x: outer) -> base: ...

        task = Task(function, {})
        self.assertRaisesRegex(ValueError, r"x\.fees\[0\]: TaxedFee would", task.s, outer(fees=[taxed()]))
        self.assertRaisesRegex(TypeError, r"Fee \| TaxedFee", task.read, {"cents": 1, "tax": 7})
        self.assertEqual(_types.of(base | taxed).load({"cents": 1, "tax": 7}), taxed(tax=7))
