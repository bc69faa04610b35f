"""Type hints: their schemas, and the conversion from and to JSON."""

import dataclasses
import datetime
import decimal
import enum
import json
import pathlib
import typing
import unittest
import uuid
from typing import Annotated, Any, Generic, Literal, NamedTuple, Optional, TypedDict, TypeVar, Union

from windrow import DefinitionError, Field
from windrow._schema import _json, _records, _signature, _types
from windrow._schema._scalars import Invalid


class Color(enum.Enum):
    RED = "red"
    BLUE = "blue"


class Level(enum.IntEnum):
    LOW = 1
    HIGH = 2


class Point(NamedTuple):
    x: int
    y: float


class Options(TypedDict, total=False):
    size: int
    color: Color


@dataclasses.dataclass
class Tree:
    name: str
    children: list["Tree"] = dataclasses.field(default_factory=list)
    parent: Optional["Tree"] = None

    def __post_init__(self):
        if self.name == "root of all evil":
            raise ValueError("no such name")


@dataclasses.dataclass
class Card:
    number: str


@dataclasses.dataclass
class Account:
    iban: str
    owner: str = ""


T = TypeVar("T")


@dataclasses.dataclass
class Page(Generic[T]):
    items: list[T]
    next: Optional["Page[T]"] = None


UTC = datetime.timezone.utc
DAY = datetime.date(2027, 1, 31)
NOON = datetime.datetime(2027, 1, 31, 12, 0, 0, 500000, tzinfo=UTC)

# hint, JSON, value
VALUES: list[tuple[Any, Any, Any]] = [
    (int, 3, 3),
    (int, 3.0, 3),
    (float, 3, 3.0),
    (bool, True, True),
    (Any, {"a": [1]}, {"a": [1]}),
    (None, None, None),
    (Optional[int], None, None),
    (int | None, 4, 4),
    (Union[int, str], "a", "a"),
    (Union[Card, Account], {"iban": "DE"}, Account("DE")),
    (datetime.date | str, "2027-01-31", DAY),
    (datetime.datetime, "2027-01-31T12:00:00.5Z", NOON),
    (datetime.datetime, "2027-01-31T13:00:00.500000001+01:00", NOON),
    (datetime.datetime, "2027-01-31T12:00:00.5", NOON),
    (datetime.date, "2027-01-31", DAY),
    (datetime.time, "09:30:00", datetime.time(9, 30)),
    (datetime.timedelta, "1h30m", datetime.timedelta(minutes=90)),
    (datetime.timedelta, 1.5, datetime.timedelta(seconds=1.5)),
    (decimal.Decimal, "12.50", decimal.Decimal("12.50")),
    (decimal.Decimal, 0.1, decimal.Decimal("0.1")),
    (uuid.UUID, "6f0c1d9e-2b1a-4c7e-9d57-0c4d3f1f9a55", uuid.UUID("6f0c1d9e-2b1a-4c7e-9d57-0c4d3f1f9a55")),
    (pathlib.Path, "a/b.csv", pathlib.Path("a/b.csv")),
    (bytes, "aGk=", b"hi"),
    (Color, "red", Color.RED),
    (Level, 2, Level.HIGH),
    (Literal["a", 1, None], 1, 1),
    (list[Color], ["red", "blue"], [Color.RED, Color.BLUE]),
    (set[int], [1, 2], {1, 2}),
    (tuple[int, str], [1, "a"], (1, "a")),
    (tuple[int, ...], [1, 2, 3], (1, 2, 3)),
    (dict[str, Point], {"a": [1, 2.5]}, {"a": Point(1, 2.5)}),
    (dict[int, list[int]], {"7": [1]}, {7: [1]}),
    (typing.Mapping[datetime.date, int], {"2027-01-31": 1}, {DAY: 1}),
    (Options, {"color": "blue"}, {"color": Color.BLUE}),
    (Tree, {"name": "a", "children": [{"name": "b"}], "parent": None}, Tree("a", [Tree("b")])),
    (Annotated[str, Field(min_length=1), "a name"], "a", "a"),
    (typing.NewType("Id", int), 3, 3),
    (Page, {"items": [1, "x"]}, Page([1, "x"])),
    (Page[Color], {"items": ["red"], "next": {"items": ["blue"]}}, Page([Color.RED], Page([Color.BLUE]))),
]


class Types(unittest.TestCase):
    def test_values(self):
        for hint, given, want in VALUES:
            with self.subTest(hint=hint, given=given):
                load = _types.of(hint).load
                got = load(given) if load else given
                self.assertEqual((type(got), got), (type(want), want))

    def test_results_can_be_arguments(self):
        """A result has the form that the same type accepts."""
        for hint, _, value in VALUES:
            with self.subTest(hint=hint, value=value):
                load = _types.of(hint).load
                again = json.loads(_json.encode(value))
                self.assertEqual(load(again) if load else again, value)

    def test_faults(self):
        for hint, given, message in (
            (int, "3", "must be a whole number, not a string"),
            (int, True, "must be a whole number, not true or false"),
            (int, 1.5, "is 1.5; it must be a whole number"),
            (str, None, "must be a string, not null"),
            (Union[int, str], [], "must be a whole number, not a list; or must be a string, not a list"),
            (Union[Card, Account], {"iban": 5}, "iban: must be a string, not a number"),
            (datetime.date, "31.1.2027", "is '31.1.2027'; it must have a form such as 2027-01-31"),
            (Color, "green", "is 'green'; it must be one of 'red', 'blue'"),
            (Literal[1], True, "is True; it must be one of 1"),
            (tuple[int, str], [1], "has 1 elements; it must have 2"),
            (dict[int, int], {"a": 1}, "has the key 'a', which is not valid"),
            (
                Tree,
                {"name": "a", "children": [{"name": "b", "children": [{}]}]},
                "children[0].children[0].name: is required",
            ),
            (Tree, {"name": "root of all evil"}, "no such name"),
            (Annotated[int, Field(ge=1, lt=9)], 9, "is 9; it must be less than 9"),
            (Annotated[list[int], Field(unique=True)], [1, 1], "has equal elements"),
            (Annotated[str, Field(pattern="^a")], "b", "is 'b'; it must match ^a"),
            (bytes, "a", "must be base64"),
            (Page[int], {"items": [1, "x"]}, "items[1]: must be a whole number, not a string"),
            (Page[int], {"items": [], "next": {"items": ["x"]}}, "next.items[0]: must be a whole number, not a string"),
        ):
            with self.subTest(hint=hint, given=given), self.assertRaises(Invalid) as caught:
                _types.of(hint).load(given)
            self.assertEqual(str(caught.exception), message)

    def test_unknown_fields(self):
        """A node refuses them at submission. In results of other tasks, they do not matter."""
        given = {"number": "1", "until": "2030"}
        self.assertEqual(_types.of(Card).load(given), Card("1"))
        with _records.unknown_fields_refused(True), self.assertRaisesRegex(Invalid, "until: is not a known field"):
            _types.of(Card).load(given)

    def test_types_without_a_json_form(self):
        for hint, message in (
            (socket := type("Socket", (), {}), "Socket has no JSON form"),
            (dataclasses.make_dataclass("Box", [("inside", list[socket])]), r"Box\.inside: Socket has no JSON form"),
            (enum.Enum("Wrong", {"A": object()}), "is a value of an Enum"),
        ):
            with self.assertRaisesRegex(DefinitionError, message):
                _types.of(hint)

    def test_schema(self):
        def function(
            tree: Tree,
            point: Point,
            *,
            level: Level = Level.LOW,
            day: Optional[datetime.date] = None,
            names: dict[str, int] = {},
        ): ...

        schema = _signature.Signature(function).schema()
        self.assertEqual(
            (schema["required"], schema["x-windrow-args"], schema.get("x-windrow-input")),
            (["tree", "point"], ["tree", "point"], None),
        )
        self.assertEqual(schema["properties"]["level"], {"enum": [1, 2], "default": 1})
        self.assertEqual(schema["properties"]["day"], {"type": ["string", "null"], "format": "date", "default": None})
        self.assertEqual(
            schema["properties"]["names"],
            {"type": "object", "additionalProperties": {"type": "integer"}, "default": {}},
        )
        self.assertEqual(
            schema["$defs"]["Tree"]["properties"]["parent"],
            {"anyOf": [{"$ref": "#/$defs/Tree"}, {"type": "null"}], "default": None},
        )
        self.assertEqual(sorted(schema["$defs"]), ["Point", "Tree"])

    def test_schema_accepts_times_without_a_time_zone(self):
        schema = _types.of(datetime.datetime).schema
        self.assertEqual(schema["format"], "iso-date-time")
        for text in ("2027-01-31T12:00:00", "2027-01-31T12:00:00.5Z", "2027-01-31"):
            self.assertRegex(text, schema["pattern"])


class Results(unittest.TestCase):
    def test_faults_name_the_part(self):
        for value, message in (
            ({"rows": [1, object()]}, r"rows\[1\]: object cannot be converted"),
            ([float("nan")], r"\[0\] is nan, which JSON does not have"),
            ({"a": "\ud800"}, "a contains invalid text"),
            ({(1, 2): 3}, "has a key of type tuple"),
        ):
            with self.assertRaisesRegex(TypeError, message):
                _json.encode(value)
        endless: list[Any] = []
        endless.append(endless)
        with self.assertRaisesRegex(TypeError, "contains itself"):
            _json.encode(endless)

    def test_keys(self):
        self.assertEqual(
            _json.encode({DAY: 1, Color.RED: 2, 3: 4, None: 5}), b'{"2027-01-31":1,"red":2,"3":4,"null":5}'
        )

    def test_iterators_are_read_once(self):
        self.assertEqual(_json.encode({"rows": map(str, range(2)), "days": {DAY: 1}}), b'{"rows":["0","1"],"days":{"2027-01-31":1}}')

    def test_other_types(self):
        self.assertEqual(_json.encode([range(2), iter([1]), {"a": 1}.keys(), "é<"]), '[[0,1],[1],["a"],"é<"]'.encode())


if __name__ == "__main__":
    unittest.main()


class RoundTrips(unittest.TestCase):
    def test_values_arrive_unchanged(self):
        bill = dataclasses.make_dataclass("Bill", [("net", int), ("gross", decimal.Decimal, dataclasses.field(init=False, default=0))])(1)
        bill.gross = decimal.Decimal("1.19")
        for hint, value in (
            (float | int, 3),
            (int | float, 2.0),
            (datetime.datetime | datetime.date, datetime.date(2027, 1, 31)),
            (dict[int, int], {2**53 + 1: 1}),
            (dict[Level, dict[bool, int]], {Level.LOW: {True: 1}}),
            (dict[str | None, int], {None: 1, "1": 2}),
            (type(bill), bill),
        ):
            self.assertEqual(repr(_types.of(hint).load(_json.decoded(value))), repr(value))

    def test_classes_with_the_same_fields_are_not_guessed(self):
        paid, refunded = (dataclasses.make_dataclass(name, [("id", int)]) for name in ("Paid", "Refunded"))
        self.assertRaisesRegex(Invalid, "fits Paid and Refunded", _types.of(paid | refunded).load, {"id": 1})
