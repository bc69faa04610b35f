"""Tests the modules that replace packages with compiled code."""

import dataclasses
import datetime
import importlib
import math
import sys
import types
import typing
import unittest
import uuid
from unittest import mock

from windrow._standins import _orjson


class Place(typing.NamedTuple):
    row: int
    seat: int


class Password(str):
    pass


@dataclasses.dataclass
class Price:
    net: int
    parts: dict


class Orjson(unittest.TestCase):
    def test_values_and_options(self):
        day = datetime.datetime(2027, 1, 31, 9, 0, 0, 5, datetime.timezone.utc)
        id = uuid.UUID(int=1)
        for value, option, want in (
            ({"b": "ä", "a": [1, None]}, None, '{"b":"ä","a":[1,null]}'),
            ({"b": 1, "a": 2}, _orjson.OPT_SORT_KEYS | _orjson.OPT_APPEND_NEWLINE, '{"a":2,"b":1}\n'),
            ([day, id], None, f'["2027-01-31T09:00:00.000005+00:00","{id}"]'),
            (day, _orjson.OPT_UTC_Z | _orjson.OPT_OMIT_MICROSECONDS, '"2027-01-31T09:00:00Z"'),
            ({id: {1: 2}}, _orjson.OPT_NON_STR_KEYS, f'{{"{id}":{{"1":2}}}}'),
            ({"a": 1}, _orjson.OPT_INDENT_2, '{\n  "a": 1\n}'),
            (_orjson.Fragment(b"[1]"), None, "[1]"),
            ([math.nan, {"a": -math.inf}], None, '[null,{"a":null}]'),
            (Price(2, {id: 1}), _orjson.OPT_NON_STR_KEYS, f'{{"net":2,"parts":{{"{id}":1}}}}'),
            ({10: 1, 9: 2, "a": 3}, _orjson.OPT_NON_STR_KEYS | _orjson.OPT_SORT_KEYS, '{"10":1,"9":2,"a":3}'),
        ):
            with self.subTest(want):
                self.assertEqual(_orjson.dumps(value, option=option).decode(), want)
        self.assertEqual(_orjson.dumps(1j, default=str), b'"1j"')
        for wrong in (1j, {1: 2}, 2**64, Place(1, 2), "\ud800", Price):
            self.assertRaises(_orjson.JSONEncodeError, _orjson.dumps, wrong)
        for text in (b"{", b"\xff", "NaN", None):
            self.assertRaises(_orjson.JSONDecodeError, _orjson.loads, text)

    def test_default_converts_subclasses(self):
        def default(value):
            return "***" if isinstance(value, str) else value._asdict()

        self.assertEqual(_orjson.dumps(Place(1, 2), default=default), b'{"row":1,"seat":2}')
        self.assertEqual(_orjson.dumps([Password("x")], default, _orjson.OPT_PASSTHROUGH_SUBCLASS), b'["***"]')
        self.assertEqual(_orjson.dumps([Password("x")], default), b'["x"]')


class Asyncpg(unittest.TestCase):
    def test_options_of_asyncpg(self):
        class Dialect:
            def connect(self, *args, **options):
                return options

        module = types.ModuleType("sqlalchemy.dialects.postgresql.psycopg")
        module.PGDialectAsync_psycopg = Dialect
        parents = ("sqlalchemy", "sqlalchemy.dialects", "sqlalchemy.dialects.postgresql")
        with mock.patch.dict(sys.modules, {name: types.ModuleType(name) for name in parents} | {module.__name__: module}):
            dialect = importlib.import_module("windrow._standins._asyncpg").dialect
        options = {"host": "db", "ssl": "require", "timeout": 0.5, "server_settings": {"application_name": "my shop", "jit": "off"}}
        self.assertEqual(
            dialect().connect(**options, statement_cache_size=0),
            {"host": "db", "connect_timeout": 1, "options": "-c application_name=my\\ shop -c jit=off"},
        )


if __name__ == "__main__":
    unittest.main()
