"""Finds code that gets other values in a sandbox, without an error. An upload prints it with the file and line.

These warnings are guesses. There are none for code that fails its attempt with a clear error.
"""

from __future__ import annotations

import collections
import dis
import sys
import types
from collections.abc import Iterable, Iterator
from typing import Any

from .._standins import _refusal, _site, _unavailable
from .._traceback import position
from . import _connects, _differences, _environment, _reachable

_MAX_WARNINGS = 20
_MAX_BYTES = 490  # bytes of a warning; a node refuses manifests with longer ones than 500
_CHANGES = {"append", "appendleft", "add", "update", "extend", "insert", "setdefault"}
_COUNTS = ("+", "+=", "-", "-=")
_LOAD_LOCAL = ("LOAD_FAST", "LOAD_FAST_BORROW", "LOAD_DEREF")
_STORE_GLOBAL = dis.opmap["STORE_GLOBAL"]
_STORES = {dis.opmap["STORE_ATTR"], dis.opmap["STORE_SUBSCR"]}
_SUMS = [
    bytes([dis.opmap["BINARY_OP"], number])
    for number, (_, sign) in enumerate(getattr(dis, "_nb_ops", ()))
    if sign in _COUNTS
]

_LOST = "loses this value when the attempt ends: keep it in a database or in windrow.state"


def warnings(tasks: Iterable[Any]) -> list[str]:
    """Returns what to know about the functions of tasks, and about the user's code that they can call."""
    tasks = list(tasks)
    graph = _reachable.Graph(tasks)
    bound = {task.__func__ for task in tasks if type(task) is types.MethodType}
    found = {
        (function.__code__.co_filename, line, text)
        for function in graph.functions()
        for line, text in _lost_values(function, function in bound)
    }
    found |= {
        (function.__code__.co_filename, line, text)
        for function in graph.functions()
        for line, text in _differences.find(function)
    }
    lines = _site.warnings + _environment.warnings(graph.functions()) + _connects.warnings() + _refusal.warnings
    lines += [
        f"{package}. Tasks fail if they use it"
        for package in _unavailable.packages.values()
        if not package.optional and any(module in sys.modules for module in package.modules)
    ]
    lines += [f"{position(file, line)}: {text}" for file, line, text in sorted(found)]
    return limited(lines, _MAX_WARNINGS)


def limited(warnings: list[str], count: int = 49) -> list[str]:
    """Returns different warnings within the limits of a manifest."""
    lines = list(dict.fromkeys(map(_short, warnings)))
    return lines if len(lines) <= count else [*lines[:count], f"there are {len(lines) - count} more lines like these"]


def _short(text: str) -> str:
    return text if len(text.encode()) <= _MAX_BYTES else text.encode()[:_MAX_BYTES].decode(errors="ignore") + " …"


def _lost_values(function: types.FunctionType, is_method: bool) -> Iterator[tuple[int, str]]:
    names = function.__globals__
    for code in _reachable.codes(function.__code__):
        if _is_worth_reading(code, names):
            steps = list(dis.get_instructions(code))
            yield from _changed_globals(code, steps, names)
            yield from _counters(steps, names, code.co_varnames[0] if is_method and code.co_argcount else None)


def _is_worth_reading(code: types.CodeType, names: dict[str, Any]) -> bool:
    """Reports whether code can have a finding. Reading the instructions of all code would take seconds."""
    operations = set(code.co_code[::2])
    if _STORE_GLOBAL in operations or (operations & _STORES and any(sign in code.co_code for sign in _SUMS)):
        return True
    return any(_is_empty_container(names.get(name)) for name in code.co_names)


def _changed_globals(
    code: types.CodeType, steps: list[dis.Instruction], names: dict[str, Any]
) -> Iterator[tuple[int, str]]:
    """Yields the lines of a function that change a global variable."""
    line = code.co_firstlineno
    read: set[str] = set()
    starts: dict[Any, str] = {}  # containers by the place where their names begin
    for step, after in zip(steps, [*steps[1:], None]):
        where = getattr(step, "positions", None)
        line = (where and where.lineno) or line
        name = str(step.argval)
        if step.opname == "LOAD_GLOBAL":
            read.add(name)
            value, member = names.get(name), str(after.argval) if after and after.opname.startswith("LOAD_") else ""
            if _is_empty_container(value):
                starts[where and where[0::2]] = name
                if member in _CHANGES:
                    yield line, _lost(name)
        elif step.opname == "STORE_SUBSCR" and where and (name := starts.get(where[0::2], "")):
            yield line, _lost(name)
        elif step.opname == "STORE_GLOBAL" and not (name in read and names.get(name) is None):
            yield line, _lost(name)  # without those that are created when they are first needed, which does no harm


def _counters(steps: list[dis.Instruction], names: dict[str, Any], task: str | None) -> Iterator[tuple[int, str]]:
    """Yields the lines that count in a member or item of a global value, or of the task's own object."""
    starts: dict[Any, str] = {}  # values by the place where their names begin
    for index, step in enumerate(steps):
        if not (where := getattr(step, "positions", None)):
            continue
        name = str(step.argval)
        if (step.opname == "LOAD_GLOBAL" and name in names) or (step.opname in _LOAD_LOCAL and name == task):
            starts[where[0::2]] = name
        elif step.opname in ("STORE_ATTR", "STORE_SUBSCR") and where[0::2] in starts:
            before = steps[max(index - 3, 0) : index]
            if any(other.opname == "BINARY_OP" and other.argrepr in _COUNTS for other in before):
                yield where.lineno, _lost(starts[where[0::2]])


def _is_empty_container(value: Any) -> bool:
    """Reports whether a value is a container that is still empty after the import. Others can be registers of functions."""
    return issubclass(type(value), (dict, list, set, collections.deque)) and not value


def _lost(name: str) -> str:
    return f"{name} {_LOST}"
