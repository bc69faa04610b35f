"""Renews state that must differ between attempts.

Each attempt starts from an image of the memory after the import of the module. Without this, all attempts would draw
the same random numbers. Generators with a seed from the user keep it.
"""

from __future__ import annotations

import _random
import gc
import logging
import os
import random
import sys
import uuid
from typing import Any

_generators: list[random.Random] = []  # those to renew in each attempt
_numpy: list[Any] = []
_seeded: set[int] = set()  # ids of those with a seed from the user

_seed, _setstate = random.Random.seed, random.Random.setstate
_global_seed: list[Any] = []  # random.seed, while the user's module is imported


def watch() -> None:
    """Records which generators the user's module seeds, until the next call of find."""

    def seed(self: random.Random, a: Any = None, version: int = 2) -> None:
        _seed(self, a, version)
        (_seeded.discard if a is None else _seeded.add)(id(self))

    def setstate(self: random.Random, state: Any) -> None:
        _setstate(self, state)
        _seeded.add(id(self))

    def global_seed(a: Any = None, version: int = 2) -> None:
        seed(random._inst, a, version)

    _global_seed.append(random.seed)
    random.Random.seed, random.Random.setstate, random.seed = seed, setstate, global_seed  # type: ignore[method-assign]


def find() -> None:
    """Finds the generators to renew. Call it before each image, because the collector hides the objects in an image."""
    _find()
    if id(random._inst) not in _seeded:
        _renew_global()
    uuid._node = uuid._last_timestamp = None  # type: ignore[attr-defined]
    logging._startTime = _Start()  # type: ignore[attr-defined]


def _find() -> None:
    if _global_seed:
        random.Random.seed, random.Random.setstate = _seed, _setstate  # type: ignore[method-assign]
        random.seed = _global_seed.pop()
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
