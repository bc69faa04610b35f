"""Places in which a wait must lead to a snapshot. The list of functions in runtime/language/python/waits.txt comes from them."""

import asyncio
import collections
import contextlib
import contextvars
import ctypes
import dataclasses
import functools
import heapq
import itertools
import json
import math
import operator
import re
import sqlite3
import sys
import threading
import types
import weakref

from windrow import sleep, task

waiting = True


def w(*args, **kwargs):
    if waiting:
        sleep(0)  # a longer one is rejected beside other asyncio tasks
    return 7


def text(*args):
    return str(w())


def nothing(*args, **kwargs):
    w()


def numbers(*args):
    yield w()
    yield w() + 1


def delegates():
    yield from numbers()


def decorated(f):
    return functools.wraps(f)(lambda *args, **kwargs: f(*args, **kwargs))


def deep(n, through):
    return n + through(deep)(n - 1, through) if n else w()


class Thing:
    method = __call__ = __getitem__ = __len__ = __contains__ = __enter__ = __next__ = __hash__ = __eq__ = __lt__ = w
    __add__ = __radd__ = __iadd__ = __sub__ = __mul__ = __or__ = __rshift__ = w
    __exit__ = __setitem__ = nothing
    __iter__, __str__, __repr__ = numbers, text, text
    value, cached, of_class, static = property(w, w), functools.cached_property(w), classmethod(w), staticmethod(w)

    def __bool__(self):
        return bool(w())


class Dynamic:
    __getattr__ = __setattr__ = __get__ = w


class Child(Thing):
    described = Dynamic()

    def __init__(self, *args, **kwargs):
        self.n = super().method() + super().value


class New:
    __new__ = w


class Meta(type):
    def __call__(cls, *args, **kwargs):
        return super().__call__(*args, **kwargs)


class Mortal:
    __del__ = w


@dataclasses.dataclass
class Data:
    n: int = dataclasses.field(default_factory=w)


@contextlib.contextmanager
def managed():
    try:
        yield w()
    except KeyError:
        w()
    finally:
        w()


def statements():
    with Thing() as a, managed() as b, contextlib.ExitStack() as stack:
        stack.callback(w)
    with Thing(), managed():
        raise KeyError
    t = Thing()
    t.value = t[0] = Dynamic().x = 1
    t += 1
    c, d = numbers()
    e, *f = numbers()
    return a, b, c, d, e, f, t


def generator_methods():
    g = managed.__wrapped__()
    return g.send(None), g.close()


async def coroutine():
    await asyncio.sleep(0)
    return w()


async def stream():
    yield await coroutine()


async def cancelled():
    try:
        await asyncio.Future()
    finally:
        w()


async def concurrent():
    loop = asyncio.get_running_loop()
    loop.call_soon(w)
    async with asyncio.TaskGroup() as group, contextlib.asynccontextmanager(stream)():
        victim = group.create_task(cancelled())
        await group.create_task(coroutine())
        victim.cancel()
    future = loop.create_future()
    loop.call_soon(future.set_exception, KeyError())
    with contextlib.suppress(KeyError):
        await future
    return w(), await asyncio.gather(coroutine(), asyncio.wait_for(coroutine(), 1e6)), w(), [n async for n in stream()]


class Awaitable:
    def __await__(self):
        return coroutine().__await__()


async def awaitables():
    unfinished = closing()
    return await Awaitable(), await anext(unfinished, 0), await unfinished.aclose()


async def closing():
    with managed() as n:
        yield n


async def eager():
    asyncio.get_running_loop().set_task_factory(asyncio.eager_task_factory)
    return await asyncio.create_task(concurrent())


def in_sqlite():
    with contextlib.closing(sqlite3.connect(":memory:")) as db:
        db.create_function("w", 0, w)
        return db.execute("select w() union all select w()").fetchall(), list(db.cursor().execute("select w() union all select w()"))


def in_thread():
    thread = threading.Thread(target=w)
    thread.start()
    thread.join()


def beside_thread():
    end = threading.Event()
    thread = threading.Thread(target=end.wait)
    thread.start()
    return w(), end.set(), thread.join()


def after_thread():
    thread = threading.Thread()
    return thread.start(), thread.join(), w()


def in_library():
    """Only the library's frame is not listed."""
    one_argument, code = 8, ctypes.cast(ctypes.PyDLL("/app/caller.so").f, ctypes.c_void_p)
    definition = (ctypes.c_void_p * 4)(ctypes.cast(b"f", ctypes.c_void_p), code, one_argument)
    create = ctypes.pythonapi.PyCFunction_NewEx
    create.restype = ctypes.py_object
    return create(definition, ctypes.py_object(w), None)(1)


def calls(f):
    return f(), f(1), f(a=1), f(*[1]), f(*range(9), **{"a": 1})


thing = Thing()
PLACES = {
    "plain": w,
    "calls": lambda: [calls(f) for f in (w, thing.method, Thing.of_class, Thing.static, thing, decorated(w), types.MethodType(thing, 1))],
    "partial": lambda: (calls(functools.partial(w, 1)), calls(functools.partial(thing.method, b=1)), calls(functools.partial(thing, 1))),
    "caches": lambda: (functools.cache(w)(), functools.lru_cache(w)(1), Thing().cached, collections.defaultdict(w)[0]),
    "constructors": lambda: ([c.n for c in calls(Child)], New(), Data()),
    "attributes": lambda: (thing.value, getattr(thing, "value", 0), hasattr(thing, "value"), Dynamic().x, Child.described, thing.value.bit_length()),
    "operators": lambda: (thing + 1, 1 + thing, thing - 1, thing * 1, thing | 1, thing >> 1, thing == 1, thing < 1, not thing),
    "containers": lambda: (thing[0], len(thing), 1 in thing, next(thing), list(thing), str(thing), repr(thing), f"{thing}"),
    "statements": statements,
    "generators": lambda: (next(numbers()), list(delegates()), [*numbers()], 8 in numbers(), max(*numbers()), generator_methods()),
    "comprehensions": lambda: ([w() for _ in numbers()], {w() for _ in "a"}, {n: w() for n in delegates()}),
    "consumers": lambda: [f(numbers()) for f in (sum, list, tuple, set, frozenset, sorted, min, max, any, all, collections.deque, dict.fromkeys)],
    "specialized": lambda: (sum(numbers()), list(numbers()), tuple(numbers()), sorted(numbers()), any(numbers()), dict(enumerate(numbers()))),
    "methods": lambda: ([].extend(numbers()), set().update(numbers()), {}.update(enumerate(numbers())), "".join(map(text, "a"))),
    "keys": lambda: (sorted("ab", key=w), ["a"].sort(key=w), max("a", key=w), heapq.nsmallest(2, "abc", key=w), functools.reduce(w, "ab")),
    "iterators": lambda: (list(map(w, "a")), list(filter(w, "a")), list(zip(numbers(), "ab", strict=True)), next(iter(w, 0))),
    "itertools": lambda: (list(itertools.islice(itertools.chain(numbers()), 2)), list(itertools.batched(itertools.starmap(w, ["a"]), 1, strict=True))),
    "operator": lambda: (operator.methodcaller("method")(thing), operator.attrgetter("value")(thing), operator.call(w), weakref.proxy(thing)()),
    "asyncio": lambda: asyncio.run(concurrent()),
    "contextvars": lambda: (contextvars.copy_context().run(w), contextvars.copy_context().run(*[w], a=1)),
    "eval": lambda: (eval("w()"), exec("w()")),
    "deep": lambda: (deep(500, lambda f: f), deep(500, functools.partial)),
    "awaitables": lambda: asyncio.run(awaitables()),
    "eager tasks": lambda: asyncio.run(eager()),
    "metaclass": lambda: calls(Meta("A", (New,), {})),
    "slot wrappers": lambda: (w.__call__(), functools.partial(w).__call__(), object.__getattribute__(thing, "value"), numbers().__next__()),
    "dispatch": lambda: (functools.singledispatch(w)(1), managed()(w)()),
    "in place": lambda: (operator.iadd([], numbers()), {*numbers()}, collections.deque().extend(numbers()), collections.OrderedDict(enumerate(numbers()))),
    "groups": lambda: ([k for k, _ in itertools.groupby(numbers(), w)], list(itertools.accumulate(numbers())), math.fsum(numbers())),
    "re": lambda: re.sub("a", text, "aa"),
    "json": lambda: (json.loads('[{"a":{}}]', object_hook=w), json.dumps({"a": [thing]}, default=w)),
    "sqlite": in_sqlite,
    "Counter": lambda: collections.Counter(numbers()),
    "__del__": lambda: bool(Mortal()),
    "after a thread": after_thread,
    # These must use the log.
    "log: in a thread": in_thread,
    "log: beside a thread": beside_thread,
    "log: in a library": in_library,
    "log: not listed": lambda: list(itertools.takewhile(w, "a")),
}


@task
def places():
    return list(PLACES)


@task
def visit(place: str):
    global waiting
    w(), w(), w(), w()  # the first waits stay in the log
    cold = PLACES[place]()
    waiting = False
    for _ in range(70):  # Python specializes the bytecode
        want = PLACES[place]()
    waiting = True
    return cold == PLACES[place]() == want and w() == 7


@task
def endless():
    w(), w(), w(), w()
    with contextlib.suppress(RecursionError):
        sys.setrecursionlimit(10**6)
        deep(10**6, functools.partial)
    print("loops")
    while True:
        pass


@task
def steps():
    total = 0
    while True:
        total += w()
