"""Renews state that must differ between attempts.

Each attempt starts from an image of the memory after the import of the module. Without this, all attempts would draw
the same random numbers. Generators with a seed from the user keep it.
"""

from __future__ import annotations

import _random
import contextlib
import gc
import logging
import os
import random
import sys
import types
import uuid
from collections.abc import Iterator
from typing import Any

_generators: list[random.Random] = []  # those to renew in each attempt
_numpy: list[Any] = []
_seeded: set[int] = set()  # ids of those with a seed from the user

_seed, _getstate, _setstate = random.Random.seed, random.Random.getstate, random.Random.setstate
_replaced: list[tuple[object, str, object]] = []  # the original attributes, while the user's module is imported


def watch() -> None:
    """Records which generators the user's module seeds, until the next call of find."""
    unseeded: set[int] = set()  # hashes of states: restoring one undoes a temporary seed

    def seed(self: random.Random, a: Any = None, version: int = 2) -> None:
        _seed(self, a, version)
        (_seeded.discard if a is None else _seeded.add)(id(self))

    def getstate(self: random.Random) -> Any:
        state = _getstate(self)
        if id(self) not in _seeded:
            unseeded.add(hash(state))
        return state

    def setstate(self: random.Random, state: Any) -> None:
        _setstate(self, state)
        (_seeded.discard if hash(_getstate(self)) in unseeded else _seeded.add)(id(self))

    for method in (seed, getstate, setstate):
        for owner, replacement in ((random.Random, method), (random, types.MethodType(method, random._inst))):
            _replaced.append((owner, method.__name__, getattr(owner, method.__name__)))
            setattr(owner, method.__name__, replacement)


@contextlib.contextmanager
def watching_numpy() -> Iterator[None]:
    """Keeps the generator of numpy.random unseeded if the block seeds it and then restores its state."""
    numpy: Any = sys.modules.get("numpy.random")
    before = numpy.get_state(legacy=False) if numpy and _is_random(numpy.mtrand._rand) else None
    yield
    if before and not _is_random(numpy.mtrand._rand) and repr(numpy.get_state(legacy=False)) == repr(before):
        numpy.set_bit_generator(numpy.MT19937())


def find() -> None:
    """Finds the generators to renew. Call it before each image, because the collector hides the objects in an image."""
    _find()
    if id(random._inst) not in _seeded:
        _renew_global()
    uuid._node = uuid._last_timestamp = None  # type: ignore[attr-defined]
    logging._startTime = _Start()  # type: ignore[attr-defined]


def _find() -> None:
    while _replaced:
        setattr(*_replaced.pop())
    numpy = sys.modules.get("numpy.random")
    kinds = tuple(getattr(numpy, name) for name in ("Generator", "RandomState")) if numpy else ()
    _numpy[:] = filter(_is_random, _numpy)  # the user's module can have seeded that of numpy.random
    found = {id(thing): thing for thing in _generators}
    for thing in gc.get_objects():
        kind = type(thing)  # isinstance would also evaluate lazy objects, such as Django's settings
        if issubclass(kind, random.Random) and not issubclass(kind, random.SystemRandom):
            found[id(thing)] = thing
        elif kinds and issubclass(kind, kinds) and _is_random(thing):
            _numpy.append(thing)
    found[id(random._inst)] = random._inst
    _generators[:] = [thing for key, thing in found.items() if key not in _seeded and thing is not random._inst]
    for generator in found.values():
        if id(generator) not in _seeded:
            generator.gauss_next = None  # type: ignore[attr-defined]


def _renew_global() -> None:
    """Renews the generator behind functions such as random.choice when an attempt first uses one of them. Most attempts
    use none, and a new seed costs as much as a small task.
    """
    names = vars(random)
    methods = [name for name, value in names.items() if getattr(value, "__self__", None) is random._inst]
    alone = {"": object()}
    unshared = sys.getrefcount(alone[""])
    if sys.getrefcount(names["_inst"]) > unshared + len(methods) or any(
        sys.getrefcount(names[name]) > unshared for name in methods
    ):
        _generators.append(random._inst)  # a module has imported such a function
        return
    hidden = {name: names.pop(name) for name in (*methods, "_inst")}

    def show(name: str) -> Any:
        if name not in hidden:
            raise AttributeError(f"module 'random' has no attribute {name!r}")
        names.update(hidden)
        del names["__getattr__"]
        _new_seed(hidden["_inst"])
        return names[name]

    names["__getattr__"] = show


def _is_random(generator: Any) -> bool:
    """Reports whether a generator of numpy was created without a seed: then its seed has 128 random bits. It has none after
    numpy.random.seed(…).
    """
    entropy = getattr(getattr(_bits(generator), "seed_seq", None), "entropy", None)
    return isinstance(entropy, int) and entropy >> 64 != 0


def _bits(generator: Any) -> Any:
    """Returns the source of a numpy generator's random bits."""
    return getattr(generator, "bit_generator", None) or generator._bit_generator


def _new_seed(generator: random.Random) -> None:
    _random.Random.seed(generator, int.from_bytes(os.urandom(32), "little"))


def renew() -> None:
    """Gives the attempt random numbers of its own."""
    for generator in _generators:
        _new_seed(generator)
    for generator in _numpy:
        bits = _bits(generator)
        fresh = type(generator)(type(bits)())
        if hasattr(generator, "set_state"):  # a RandomState also keeps the next normal number
            generator.set_state(fresh.get_state(legacy=False))
        else:
            bits.__setstate__(_bits(fresh).__getstate__())  # with the seed from which spawn derives others


class _Start:
    """The start time of logging, which is that of an attempt's first record."""

    def __rsub__(self, now: Any) -> Any:
        logging._startTime = now  # type: ignore[attr-defined]
        return now - now
