"""Finds the user's functions that tasks can call."""

from __future__ import annotations

import functools
import sys
import types
from collections.abc import Iterable, Iterator
from typing import Any

from .._traceback import package


def functions(roots: Iterable[Any]) -> Iterator[types.FunctionType]:
    """Yields the user's functions among the roots, and those that they use by name."""
    waiting, seen = list(roots), set()
    while waiting:
        value = waiting.pop()
        if id(value) in seen:
            continue
        seen.add(id(value))
        kind = type(value)  # unlike isinstance, this does not load the lazy objects of Django and Celery
        if kind is types.FunctionType:
            waiting += [cell.cell_contents for cell in value.__closure__ or () if _is_set(cell)]
            if package(value.__code__.co_filename) is None:
                yield value
                waiting += [used for code in codes(value.__code__) for used in _used(code, value.__globals__)]
        elif kind in (types.MethodType, staticmethod, classmethod):
            waiting.append(value.__func__)
        elif kind is functools.partial:
            waiting.append(value.func)
        elif issubclass(kind, type):
            if is_own(value.__module__):
                waiting += vars(value).values()
        elif kind is not types.ModuleType:
            waiting += [kind, *(member for member in _members(value) if type(member) is types.FunctionType)]


def codes(code: types.CodeType) -> Iterator[types.CodeType]:
    """Yields the code of a function, and of the functions in it."""
    yield code
    for constant in code.co_consts:
        if isinstance(constant, types.CodeType):
            yield from codes(constant)


def is_own(module: str | None) -> bool:
    """Reports whether a module belongs to the user's project."""
    file = getattr(sys.modules.get(module or ""), "__file__", None)
    return bool(file) and package(str(file)) is None


def _is_set(cell: Any) -> bool:
    try:
        return cell.cell_contents is not None
    except ValueError:
        return False


def _members(value: Any) -> Iterable[Any]:
    """Returns the values of an object's attributes."""
    try:
        return list(object.__getattribute__(value, "__dict__").values())
    except (AttributeError, TypeError):
        return ()


def _used(code: types.CodeType, names: dict[str, Any]) -> Iterator[Any]:
    """Yields the values of the global names in a function's code, and of members of the user's modules."""
    for name in code.co_names:
        value = names.get(name)
        if type(value) is types.ModuleType and is_own(value.__name__):
            yield from (vars(value)[member] for member in code.co_names if member in vars(value))
        elif value is not None:
            yield value
