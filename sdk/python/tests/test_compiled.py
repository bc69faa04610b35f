"""Tests the modules that replace packages with compiled code."""

import asyncio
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

from windrow._standins import _greenlet, _orjson


class _Spawned(_greenlet.greenlet):
    provider = True


async def spawn(function, *args):
    """Runs a function as SQLAlchemy does."""
    context = _Spawned(function, _greenlet.getcurrent())
    result, waited = context.switch(*args), False
    while not context.dead:
        waited = True
        try:
            value = await result
        except BaseException:
            result = context.throw(*sys.exc_info())
        else:
            result = context.switch(value)
    assert waited
    return result


def wait(awaitable):
    current = _greenlet.getcurrent()
    assert getattr(current, "provider", False), "nobody can wait here"
    return current.parent.switch(awaitable)


class Greenlet(unittest.TestCase):
    def tearDown(self):
        while _greenlet._idle:
            _greenlet._idle.pop().close()

    def test_functions_wait_for_coroutines(self):
        async def double(n):
            await asyncio.sleep(0.001)
            if n < 0:
                raise ValueError(n)
            return await spawn(lambda: wait(asyncio.sleep(0, 2 * n)))  # a driver can do the same

        def work(n):
            try:
                wait(double(-n))
            except ValueError:
                return wait(double(n)) + wait(double(1))

        async def main():
            with self.assertRaises(ValueError):
                await spawn(lambda: wait(double(-1)))
            return await asyncio.gather(*(spawn(work, n) for n in (1, 2, 3)))

        for _ in range(2):  # each with an event loop of its own
            self.assertEqual(asyncio.run(main()), [4, 6, 8])
        self.assertFalse(hasattr(_greenlet.getcurrent(), "provider"))

    def test_sessions_use_the_database_one_after_the_other(self):
        pool = _Pool()

        async def session(pause):
            one = _Session(pool)
            await spawn(one.execute)
            await asyncio.sleep(pause)
            await spawn(one.lock)
            await asyncio.sleep(0)
            await spawn(one.execute)
            await asyncio.create_task(spawn(one.close))

        async def main(count, pause):
            await asyncio.gather(*(session(pause) for _ in range(count)))

        asyncio.run(main(20, 0))
        self.assertEqual((pool.used, pool.peak), (0, 1))
        asyncio.run(main(5, 0.5))  # others can use the database meanwhile
        self.assertEqual(pool.used, 0)
        self.assertGreater(pool.peak, 1)

    def test_session_can_wait_for_others(self):
        pool = _Pool()

        async def session(*others):
            one = _Session(pool)
            await spawn(one.execute)
            await asyncio.gather(*others)
            await spawn(one.close)

        asyncio.run(session(session(), session(session())))
        self.assertEqual(pool.used, 0)


class _Pool:
    """The pool of an engine, which is the same object here."""

    _max_overflow = 1

    def __init__(self):
        self.pool, self.used, self.peak, self.locked = self, 0, 0, None

    def size(self):
        return 2

    def timeout(self):
        return 30

    def checkedout(self):
        return self.used


class _Session:
    """A session of SQLAlchemy, which is also its transaction and its connection."""

    closed = True

    def __init__(self, bind):
        self.bind, self._connections = bind, {}

    def get_transaction(self):
        return self

    def execute(self):
        if self.closed:
            self.closed, self._connections = False, {self: (self,)}
            self.bind.used += 1
            self.bind.peak = max(self.bind.peak, self.bind.used)
        assert self.bind.used <= 3, "the pool has no connection"
        wait(asyncio.sleep(0.001))

    def lock(self):
        assert self.bind.locked is None, "another session has the lock"
        self.bind.locked = self

    def close(self):
        self.closed, self._connections = True, {}
        self.bind.used -= 1
        self.bind.locked = None if self.bind.locked is self else self.bind.locked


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
