"""Stands in for packages that are not there, so that an import can continue and find everything that is wrong."""

from __future__ import annotations

import dis
import importlib.abc
import importlib.machinery
import importlib.util
import sys
import types
from collections.abc import Sequence
from typing import Any

from .._standins import _unavailable
from .._traceback import package, position

packages: dict[str, str] = {}
"""The packages that the user's files import and that do not exist, with the first place."""

_ASKS = importlib.util.find_spec.__code__
"""The function with which libraries choose between packages. They import none of them."""


class _Kind(type):
    """The class of everything that a missing package contains. It can be called, used as a decorator and inherited."""

    def __getattr__(cls, name: str) -> Any:
        if name.startswith("__"):
            raise AttributeError(name)
        return cls

    def __call__(cls, *args: Any, **kwargs: Any) -> Any:
        return args[0] if len(args) == 1 and callable(args[0]) and not kwargs else cls

    def __iter__(cls) -> Any:
        return iter(())

    def __enter__(cls) -> Any:
        return cls

    def __exit__(cls, *error: object) -> None:
        pass

    def _same(cls, other: Any) -> Any:
        return cls

    __getitem__ = __rshift__ = __lshift__ = __rrshift__ = __rlshift__ = __or__ = __ror__ = _same


class _Anything(metaclass=_Kind):
    pass


class _Module(types.ModuleType):
    def __getattr__(self, name: str) -> Any:
        if name.startswith("__"):
            raise AttributeError(name)
        return _Anything


class _Finder(importlib.abc.MetaPathFinder, importlib.abc.Loader):
    def find_spec(self, name: str, path: Sequence[str] | None, target: Any = None) -> Any:
        top = name.partition(".")[0]
        if top not in packages:
            place = _importer()
            if not place or _unavailable.is_listed(top):
                return None
            packages[top] = place
        return importlib.machinery.ModuleSpec(name, self, is_package=True)

    def create_module(self, spec: importlib.machinery.ModuleSpec) -> types.ModuleType:
        return _Module(spec.name)

    def exec_module(self, module: types.ModuleType) -> None:
        module.__path__ = [f"/missing/{module.__name__}"]  # Django needs the folder of each app


def _importer() -> str:
    """Returns the line of the user's code that needs the package. It is "" if some code is prepared for its failure, or only
    asks whether the package exists.
    """
    frame: types.FrameType | None = sys._getframe(2)
    while frame and frame.f_code is not _ASKS and not _has_handler(frame):
        name = frame.f_code.co_filename
        if package(name) is None:
            return position(name, frame.f_lineno)
        frame = frame.f_back
    return ""


def _has_handler(frame: types.FrameType) -> bool:
    if frame.f_code.co_filename.startswith("<frozen"):  # the import system, which raises what it catches
        return False
    if frame.f_globals is vars(_unavailable):  # its hooks do the same for a missing package
        return False
    return _is_caught(frame.f_code, frame.f_lasti)


def _is_caught(code: types.CodeType, offset: int) -> bool:
    """Reports whether a function handles exceptions at a place in its code."""
    if not hasattr(dis, "_parse_exception_table"):  # before Python 3.11, nobody can tell
        return True
    table = dis._parse_exception_table(code)
    return any(entry.start <= offset < entry.end for entry in table)


def install() -> None:
    """Replaces missing packages from now on."""
    if not any(isinstance(finder, _Finder) for finder in sys.meta_path):
        sys.meta_path.append(_Finder())
