"""Keeps the project's own code out of preloading. It can read the clock or register receivers of signals, so it must run only
when the import or a task asks for it.
"""

from __future__ import annotations

import contextlib
import importlib.abc
import importlib.machinery
import inspect
import sys
import types
from collections.abc import Callable, Iterator
from typing import Any

from .. import _traceback


class Refused(Exception):
    """Ends a step that needs the project's code. It is not an ImportError, which a library would take for a missing module."""


def owns(file: str | None) -> bool:
    """Reports whether a file belongs to the project, and not to one of its packages."""
    return file is not None and file.startswith(_traceback.root) and _traceback.package(file) is None


class _Finder(importlib.abc.MetaPathFinder):
    def find_spec(self, name: str, path: Any, target: Any = None) -> None:
        spec = importlib.machinery.PathFinder.find_spec(name, path)
        if spec and owns(spec.origin):
            raise Refused(name)


@contextlib.contextmanager
def refusing_imports() -> Iterator[None]:
    """Lets each import of a further module of the project raise Refused."""
    finder = _Finder()
    sys.meta_path.insert(0, finder)
    try:
        yield
    finally:
        sys.meta_path.remove(finder)


def defines(function: object) -> bool:
    """Reports whether a value is a function of the project, or wraps one."""
    if type(function) is not types.FunctionType:
        return False
    candidates = (function, *inspect.getclosurevars(function).nonlocals.values())
    return any(type(each) is types.FunctionType and owns(each.__code__.co_filename) for each in candidates)


def is_from(function: Callable[..., Any], packages: tuple[str, ...]) -> bool:
    """Reports whether a function's code is in one of the packages. Unlike ``__module__``, that is not copied by functools.wraps."""
    if type(function) not in (types.FunctionType, types.MethodType):
        return False  # a proxy of wrapt has the attributes of the original
    return getattr(function, "__globals__", {}).get("__name__", "").partition(".")[0] in packages
