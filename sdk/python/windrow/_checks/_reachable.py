"""Finds the user's functions that tasks can call. It follows names, so it misses calls that only the data decides."""

from __future__ import annotations

import contextlib
import functools
import importlib.util
import sys
import types
from collections.abc import Iterable, Iterator
from typing import Any

from .._traceback import package
from ._bytecode import import_statements

_CALLABLE = (types.FunctionType, types.BuiltinFunctionType, types.MethodType, type)

_SENDS = frozenset({"delay", "delay_on_commit", "apply_async", "apply_async_on_commit", "s", "si", "signature"})
_COMMON = frozenset(name for kind in (dict, list, set, str) for name in dir(kind))
"""Names of methods that say nothing about the class."""


class Graph:
    """The user's functions that some tasks can call. With ``load``, it runs the imports in them, and ignores their errors."""

    def __init__(self, tasks: Iterable[Any], load: bool = False) -> None:
        self._load = load
        self._callers: dict[types.FunctionType, list[types.FunctionType | int]] = {}  # a number is a task
        self._waiting: list[types.FunctionType] = []
        self._classes: dict[int, dict[str, Any]] = {}
        for index, task in enumerate(tasks):
            self._add(index, [task], frozenset())
        users: dict[str, list[types.FunctionType]] = {}
        while self._waiting:
            while self._waiting:
                function = self._waiting.pop()
                names = names_of(function)
                self._add(function, self._used(function, names), names)
                for name in names - _COMMON:
                    users.setdefault(name, []).append(function)
            self._add_unique_methods(users)

    def functions(self) -> list[types.FunctionType]:
        """Returns all functions that a task can call, with those of the tasks."""
        return list(self._callers)

    def tasks(self, functions: Iterable[types.FunctionType]) -> set[int]:
        """Returns the positions of the tasks that can call one of some functions."""
        return {caller for caller in self.callers(functions) if isinstance(caller, int)}

    def callers(self, functions: Iterable[types.FunctionType]) -> set[types.FunctionType | int]:
        """Returns some functions with their direct and indirect callers. A number is the position of a task."""
        waiting: list[Any] = list(functions)
        seen = set(waiting)
        while waiting:
            for caller in self._callers.get(waiting.pop(), ()):
                if caller not in seen:
                    seen.add(caller)
                    waiting.append(caller)
        return seen

    def _add(self, caller: types.FunctionType | int, values: Iterable[Any], names: frozenset[str]) -> None:
        """Adds the functions in the values that a caller uses. It calls only the methods with these names itself."""
        waiting, seen = list(values), {}
        while waiting:
            value = waiting.pop()
            if id(value) in seen:
                continue
            seen[id(value)] = value
            kind = type(value)  # unlike isinstance, this does not load the lazy objects of Django
            if kind is types.FunctionType and package(value.__code__.co_filename) is None:
                if value not in self._callers:
                    self._waiting.append(value)
                self._callers.setdefault(value, []).append(caller)
            elif kind is types.FunctionType:
                waiting += _closure(value)
            elif kind in (types.MethodType, staticmethod, classmethod):
                waiting.append(value.__func__)
            elif kind in (functools.partial, property):
                waiting.append(value.fget if kind is property else value.func)
            elif issubclass(kind, type):
                waiting += [
                    member for name, member in self._members(value).items() if name in names or _is_hook(value, name)
                ]
            elif kind.__module__ == "celery.local":
                if not names & _SENDS:  # or the other task has an attempt of its own
                    with contextlib.suppress(Exception):  # it is no task
                        waiting.append(value.run)
            elif kind is not types.ModuleType:
                waiting += [kind, *(member for member in _attributes(value) if type(member) is types.FunctionType)]

    def _members(self, kind: type) -> dict[str, Any]:
        """Returns the members that the user has written of a class, also the inherited ones."""
        if id(kind) not in self._classes:
            own = [base for base in reversed(kind.__mro__) if is_own(vars(base).get("__module__"))]
            self._classes[id(kind)] = {
                name: member for base in own for name, member in vars(base).items() if _has_code(member)
            }
        return self._classes[id(kind)]

    def _add_unique_methods(self, users: dict[str, list[types.FunctionType]]) -> None:
        """Adds the methods that functions call on their arguments and results, if only one class has such a name."""
        methods: dict[str, dict[int, Any]] = {}
        for members in self._classes.values():
            for name, member in members.items():
                methods.setdefault(name, {})[id(member)] = member
        for name, found in methods.items():
            for function in users.pop(name, ()) if len(found) == 1 else ():
                self._add(function, found.values(), frozenset())

    def _used(self, function: types.FunctionType, names: frozenset[str]) -> Iterator[Any]:
        """Yields the values of a function's global names, its class, and the members that it uses of the user's modules."""
        known = function.__globals__
        yield from _closure(function)
        waiting = [known.get(name) for name in (*names, function.__qualname__.partition(".")[0])]
        for module, members in imports(function):
            if self._load:
                with contextlib.suppress(Exception):  # the function reports it
                    __import__(module, known, None, members)
            waiting.append(sys.modules.get(module))
        modules = set()
        while waiting:
            value = waiting.pop()
            if type(value) is not types.ModuleType:
                yield value
            elif value not in modules and is_own(value.__name__):
                modules.add(value)
                waiting += [vars(value)[name] for name in names if name in vars(value)]


def codes(code: types.CodeType) -> Iterator[types.CodeType]:
    """Yields the code of a function, and of the functions in it."""
    yield code
    for constant in code.co_consts:
        if isinstance(constant, types.CodeType):
            yield from codes(constant)


def names_of(function: types.FunctionType) -> frozenset[str]:
    """Returns the global names and the names of attributes that a function uses."""
    return frozenset(name for code in codes(function.__code__) for name in code.co_names)


def imports(function: types.FunctionType) -> Iterator[tuple[str, tuple[str, ...]]]:
    """Yields the modules that a function imports, each with the names that it takes from it."""
    for code in codes(function.__code__):
        for _, module, level, members in import_statements(code):
            with contextlib.suppress(ImportError):  # a relative import outside a package
                yield (
                    importlib.util.resolve_name("." * level + module, function.__globals__.get("__package__")),
                    members,
                )


def used_modules(function: types.FunctionType) -> Iterator[str]:
    """Yields the modules of what a function uses, each with a dot at its end."""
    for module, _ in imports(function):
        yield module + "."
    for name in names_of(function) & function.__globals__.keys():
        value = function.__globals__[name]
        kind = type(value)  # unlike isinstance, this does not load lazy objects
        yield f"{value.__name__ if issubclass(kind, types.ModuleType) else getattr(value if issubclass(kind, _CALLABLE) else kind, '__module__', '')}."


def is_own(module: Any) -> bool:
    """Reports whether the name of a module belongs to the user's project."""
    file = getattr(sys.modules.get(module) if isinstance(module, str) else None, "__file__", None)
    return bool(file) and package(str(file)) is None


def _has_code(member: Any) -> bool:
    kind = type(member)
    return kind in (types.FunctionType, staticmethod, classmethod, property) or kind.__name__ == "cached_property"


@functools.cache
def _is_hook(kind: type, name: str) -> bool:
    """Reports whether Python or a package can call a method."""
    return name.startswith("__") or any(
        name in vars(base) and not is_own(vars(base).get("__module__")) for base in kind.__mro__
    )


def _closure(function: types.FunctionType) -> list[Any]:
    found = []
    for cell in function.__closure__ or ():
        with contextlib.suppress(ValueError):  # it is not set
            found.append(cell.cell_contents)
    return found


def _attributes(value: Any) -> Iterable[Any]:
    """Returns the values of an object's attributes."""
    try:
        return list(object.__getattribute__(value, "__dict__").values())
    except (AttributeError, TypeError):
        return ()
