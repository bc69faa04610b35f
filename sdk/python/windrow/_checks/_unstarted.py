"""Finds canvases that a task builds and then drops. In a workflow, ``task.map(items)`` adds a step, but in a task it starts nothing."""

from __future__ import annotations

import ast
import contextlib
import functools
import inspect
import linecache
import types
from collections.abc import Iterable, Iterator
from typing import Any

from .. import _traceback
from .._tasks._canvas import Canvas, chain, chord, group
from .._tasks._task import Task
from . import _reachable

_OF_TASK = frozenset({"s", "si", "map", "starmap", "chunks"})
_OF_CANVAS = frozenset({"set", "link", "link_error"})
_FUNCTIONS = (chain, chord, group)


def faults(tasks: Iterable[Task[Any, Any]]) -> Iterator[str]:
    """Yields an error for each statement that only builds a canvas, in the tasks and in the user's functions that they call."""
    waiting, seen = [inspect.unwrap(task.function) for task in tasks], set()
    while waiting:
        function = waiting.pop()
        if type(function) is not types.FunctionType or function in seen:
            continue
        seen.add(function)
        file = function.__code__.co_filename
        if _traceback.package(file) is not None:
            continue
        names = _visible_names(function)
        waiting += names.values()
        builds_canvases = any(_is_builder(value) for value in names.values())
        for statement in _statements(function) if builds_canvases else ():
            if _is_canvas(statement.value, names):
                yield (
                    f"{_traceback.position(file, statement.lineno)}: this line builds a canvas, but never starts it:"
                    " add .delay(), or .delay().get() to wait for its result"
                )


def _visible_names(function: types.FunctionType) -> dict[str, Any]:
    """Returns the outer values that a function uses, by names such as "price" and "tasks.price"."""
    used = _reachable.names_of(function)
    found = {name: function.__globals__[name] for name in used if name in function.__globals__}
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or ()):
        with contextlib.suppress(ValueError):  # it is not set
            found[name] = cell.cell_contents
    for name, module in list(found.items()):
        if type(module) is types.ModuleType:
            found |= {f"{name}.{member}": vars(module)[member] for member in used if member in vars(module)}
    return {name: value for name, value in found.items() if name not in function.__code__.co_varnames}


def _is_builder(value: Any) -> bool:
    return issubclass(type(value), (Task, Canvas)) or any(value is function for function in _FUNCTIONS)


def _is_canvas(node: ast.expr, names: dict[str, Any]) -> bool:
    """Reports whether an expression is known to return a canvas."""
    match node:
        case ast.Await(value):
            return _is_canvas(value, names)
        case ast.BinOp(left, ast.BitOr(), right):
            return _is_canvas(left, names) or _is_canvas(right, names)
        case ast.ListComp(item) | ast.GeneratorExp(item):
            return _is_canvas(item, names)
        case ast.Call(ast.Attribute(owner, method)) if method in _OF_TASK:
            return issubclass(type(names.get(ast.unparse(owner))), Task)
        case ast.Call(ast.Attribute(owner, method)) if method in _OF_CANVAS:
            return _is_canvas(owner, names)
        case ast.Call(function):
            return any(names.get(ast.unparse(function)) is builder for builder in _FUNCTIONS)
    return False


def _statements(function: types.FunctionType) -> list[ast.Expr]:
    """Returns the statements of a function that consist of an expression."""
    code = function.__code__
    source = "".join(linecache.getlines(code.co_filename, function.__globals__))
    definition = _definitions(source).get(code.co_firstlineno)
    return [node for node in ast.walk(definition) if isinstance(node, ast.Expr)] if definition else []


@functools.lru_cache(16)
def _definitions(source: str) -> dict[int, ast.AST]:
    """Returns the functions of a file by their first lines."""
    try:
        nodes = list(ast.walk(ast.parse(source)))
    except SyntaxError:
        return {}
    return {
        min(line.lineno for line in (node, *node.decorator_list)): node
        for node in nodes
        if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef))
    }
