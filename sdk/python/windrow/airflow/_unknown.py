"""Finds what tasks use and Windrow does not have. Functions of tasks do not run during the upload, so only their text tells."""

from __future__ import annotations

import ast
import functools
from collections.abc import Iterator
from typing import Any

from .. import _traceback
from . import _names, _refused
from ._operator import BaseOperator


def check(file: str, text: str) -> None:
    """Refuses the unknown classes of Airflow that the functions in a file call."""
    tree = ast.parse(text, file)
    unknown = dict(_imports(tree))
    if not unknown:
        return
    for function in ast.walk(tree):
        if isinstance(function, (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda)):
            for node in ast.walk(function):
                used = (
                    node.func if isinstance(node, ast.Call) else node.value if isinstance(node, ast.Attribute) else None
                )
                if isinstance(used, ast.Name) and used.id in unknown:
                    _refused.unknown(*unknown[used.id], _traceback.position(file, used.lineno))


def _imports(tree: ast.Module) -> Iterator[tuple[str, tuple[str, str]]]:
    """Yields the imported names that Windrow does not know, with the names and modules of Airflow."""
    for node in ast.walk(tree):
        if isinstance(node, ast.ImportFrom) and not node.level and (node.module or "").partition(".")[0] == "airflow":
            for name in node.names:
                if not name.name.islower() and _names.find(name.name) is None:
                    yield name.asname or name.name, (name.name, node.module or "")


@functools.cache
def operator(name: str, module: str) -> Any:
    """Returns a class whose use refuses the upload. A file can import it without using it."""

    class Kind(type(BaseOperator)):  # type: ignore[misc]
        def __getattr__(cls, member: str) -> Any:
            """Refuses the use of a constant of the class."""
            if member.startswith("_"):
                raise AttributeError(member)
            _refused.unknown(name, module)
            return cls

    def init(self: Any, *args: Any, **kwargs: Any) -> None:
        _refused.unknown(name, module)
        if "task_id" in kwargs:
            known = {key: kwargs[key] for key in ("task_id", "dag", "task_group") if key in kwargs}
            BaseOperator.__init__(self, **known)

    return Kind(name, (BaseOperator,), {"__init__": init})
