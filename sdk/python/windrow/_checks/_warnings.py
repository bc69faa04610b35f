"""Finds code that works in an ordinary process, but not in a sandbox. An upload prints it with the file and line."""

from __future__ import annotations

import collections
import dis
import importlib.util
import sys
import re
import types
from collections.abc import Iterable, Iterator
from typing import Any

from .._standins import _unavailable
from .._traceback import position
from . import _environment, _missing, _reachable

_MAX_WARNINGS = 20
_MAX_BYTES = 400  # bytes of a warning; a node refuses manifests with longer ones than 500
_CHANGES = {"append", "appendleft", "add", "update", "extend", "insert", "setdefault"}
_COUNTS = ("+", "+=", "-", "-=")
_LOAD_LOCAL = ("LOAD_FAST", "LOAD_FAST_BORROW", "LOAD_DEREF")
_CALLABLE = (types.FunctionType, types.BuiltinFunctionType, types.MethodType, type)

_NO_PROCESSES = "the sandbox has no processes. To work in parallel, start other tasks"
_PROCESSES = re.compile(r"(subprocess|_posixsubprocess|_?multiprocessing)\..*|os\.(system|popen|fork|exec|spawn|posix_spawn|wait).*")
"""Names that fail in the sandbox, because it has no processes."""


def warnings(tasks: Iterable[Any]) -> list[str]:
    """Returns what to know about the functions of tasks, and about the user's code that they can call."""
    tasks = list(tasks)
    bound = {
        task.__func__.__code__
        for task in tasks
        if type(task) is types.MethodType and hasattr(task.__func__, "__code__")
    }
    found = {
        (code.co_filename, line, text)
        for function in _reachable.functions(tasks)
        for code in _reachable.codes(function.__code__)
        for line, text in _all(code, function.__globals__, code in bound)
    }
    lines = [_short(text) for text in (*_environment.warnings(), *_unavailable_packages(tasks))]
    lines += [_short(f"{position(file, line)}: {text}") for file, line, text in sorted(found)]
    omitted = len(lines) - _MAX_WARNINGS
    return lines if omitted <= 0 else [*lines[:_MAX_WARNINGS], f"there are {omitted} more lines like these"]


def _unavailable_packages(tasks: list[Any]) -> Iterator[str]:
    """Yields a line for each package that cannot work, with the tasks that use it or a package that imports it."""
    if not _unavailable.packages:
        return
    used = [(getattr(task, "__name__", "?"), set(_used_packages(task))) for task in tasks]
    for package in {package.package: package for package in _unavailable.packages.values()}.values():
        leading = package.importers | {module.partition(".")[0] for module in package.modules}
        if names := sorted({name for name, packages in used if packages & leading}):
            yield f"{package}. {'These tasks can reach it' if package.optional else 'These tasks fail if they use it'}: {', '.join(names)}"


def _used_packages(task: Any) -> Iterator[str]:
    """Yields the packages whose names the user's functions of a task contain."""
    for function in _reachable.functions([task]):
        for code in _reachable.codes(function.__code__):
            for name in code.co_names:
                value = function.__globals__.get(name)
                kind = type(value)  # unlike isinstance, this does not load lazy objects
                owner = value if issubclass(kind, _CALLABLE) else kind
                module = name if value is None else value.__name__ if issubclass(kind, types.ModuleType) else getattr(owner, "__module__", "")
                yield str(module).partition(".")[0]


def _short(text: str) -> str:
    return text.encode()[:_MAX_BYTES].decode(errors="ignore")


def _all(code: types.CodeType, names: dict[str, Any], is_method: bool) -> Iterator[tuple[int, str]]:
    steps = list(dis.get_instructions(code))
    yield from _faults(code, steps, names)
    yield from _counters(steps, names, code.co_varnames[0] if is_method and code.co_argcount else None)
    yield from _missing_packages(code, steps)


def _faults(code: types.CodeType, steps: list[dis.Instruction], names: dict[str, Any]) -> Iterator[tuple[int, str]]:
    """Yields the lines of a function with what is wrong there."""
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
            if text := _about(value, member):
                yield line, text
            if _is_empty_container(value):
                starts[where and where[0::2]] = name
                if member in _CHANGES:
                    yield line, _lost(name)
        elif step.opname == "STORE_SUBSCR" and where and (name := starts.get(where[0::2], "")):
            yield line, _lost(name)
        elif step.opname == "STORE_GLOBAL" and not (name in read and names.get(name) is None):
            yield line, _lost(name)  # without those that are created when they are first needed, which does no harm
        elif step.opname == "IMPORT_NAME" and _PROCESSES.fullmatch(f"{name}."):
            yield line, _NO_PROCESSES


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


def _missing_packages(code: types.CodeType, steps: list[dis.Instruction]) -> Iterator[tuple[int, str]]:
    """Yields the imports in a function that will fail, unless the function is prepared for that."""
    for level, _, step in zip(steps, steps[1:], steps[2:]):
        if step.opname != "IMPORT_NAME" or level.argval != 0 or _missing.is_caught(code, step.offset):
            continue
        package = str(step.argval).partition(".")[0]
        if package not in sys.modules and not _unavailable.find(package) and not importlib.util.find_spec(package):
            where = getattr(step, "positions", None)
            yield (
                (where and where.lineno) or code.co_firstlineno,
                f"No module named {package!r}, so this import will fail",
            )


def _about(value: Any, member: str) -> str:
    """Returns what to know about a function or class, or about the member of a module."""
    if type(value) is types.ModuleType:
        name = f"{value.__name__}.{member}"
    elif issubclass(type(value), _CALLABLE):
        name = f"{value.__module__}.{value.__name__}"
    else:
        return ""
    if _PROCESSES.fullmatch(name) and not member.isupper():  # constants exist
        return _NO_PROCESSES
    return ""


def _is_empty_container(value: Any) -> bool:
    """Reports whether a value is a container that is still empty after the import. Others can be registers of functions."""
    return issubclass(type(value), (dict, list, set, collections.deque)) and not value


def _lost(name: str) -> str:
    return f"{name} loses this value when the attempt ends: keep it in a database or in windrow.state"
