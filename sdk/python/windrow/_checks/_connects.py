"""Notes where an import tries to connect. That fails, and code that catches the error goes on with other values than in a worker."""

from __future__ import annotations

import contextlib
import functools
import importlib.abc
import importlib.machinery
import socket
import sys
import traceback
import types
from collections.abc import Iterator
from typing import Any

from .. import _traceback
from .._standins import _refusal, _unavailable
from .._traceback import package, position

_DRIVERS = {"psycopg2": "_connect", "psycopg.waiting": "wait_conn"}
"""The functions that connect with compiled code, by their modules."""

_places: dict[str, str] = {}
"""The lines that have tried, each with the module whose import has led there."""

_unreported: list[list[object]] = []
"""The lists of the active blocks of ``unreported``."""


@contextlib.contextmanager
def unreported() -> Iterator[list[object]]:
    """Yields a list that gets an item for each try to connect. These cause no warning, because the caller discards their effects."""
    _unreported.append([])
    try:
        yield _unreported[-1]
    finally:
        _unreported.pop()


def watch() -> None:
    """Starts to note the places."""
    if not any(isinstance(finder, _Finder) for finder in sys.meta_path):
        socket.socket.connect = _noting(socket.socket.connect)  # type: ignore[method-assign]
        sys.meta_path.insert(0, _Finder())


def warnings() -> list[str]:
    """Returns the places, except those in imports that have failed: a task repeats these, and can connect."""
    return [
        f"{place}: this connects during the import, which fails, and all tasks run with what the code has done instead: connect in a task"
        for place, module in _places.items()
        if module in sys.modules
    ]


def advice(error: BaseException) -> str:
    """Returns what to do about an import that has failed because it could not connect, or ""."""
    place = ""
    for cause in _traceback.causes(error) if not _refusal.in_attempt else ():
        place = _traceback.place(cause.__traceback__) or place
        frames = (frame for frame, _ in traceback.walk_tb(cause.__traceback__))
        if place and any(frame.f_globals is globals() and frame.f_code.co_name == "noted" for frame in frames):
            return f"{place} connects during the import, but only tasks can connect: move that call into a task"
    return ""


def _noting(connect: Any) -> Any:
    @functools.wraps(connect)
    def noted(*args: Any, **options: Any) -> Any:
        if _unreported:
            _unreported[-1].append(connect)
        elif not _refusal.in_attempt:
            _note()
        return connect(*args, **options)

    return noted


def _note() -> None:
    """Notes the innermost line of the user, or that of an app of Django."""
    frame: types.FrameType | None = sys._getframe()
    place, module = "", __name__
    while frame and module == __name__:
        code = frame.f_code
        if not place and (package(code.co_filename) is None or code.co_name == "ready"):
            place = position(code.co_filename, frame.f_lineno)
        if place and code.co_name == "<module>":
            module = frame.f_globals.get("__name__", "")
        frame = frame.f_back
    if place:
        _places.setdefault(place, module)


class _Finder(importlib.abc.MetaPathFinder):
    def find_spec(self, name: str, path: Any, target: Any = None) -> Any:
        spec = (
            importlib.machinery.PathFinder.find_spec(name, path)
            if name in _DRIVERS and not _unavailable.find(name)
            else None
        )
        if spec and spec.origin:
            spec.loader = _Loader(name, spec.origin)
        return spec


class _Loader(importlib.machinery.SourceFileLoader):
    def exec_module(self, module: types.ModuleType) -> None:
        super().exec_module(module)
        if connect := getattr(module, _DRIVERS[self.name], None):
            setattr(module, _DRIVERS[self.name], _noting(connect))
