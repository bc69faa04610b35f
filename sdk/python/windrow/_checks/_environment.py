"""Environment variables that the import of a module needs, from pyproject.toml. Those of the user's machine do not exist."""

from __future__ import annotations

import os
import sys
import time
import types
from typing import Any

from .. import _traceback

_missing: dict[str, str] = {}
"""The variables that the import has not found. Those in the user's own code have their first place, all others ""."""

_find = os._Environ.__getitem__


def load(declared: dict[str, str], filled: dict[str, str]) -> None:
    """Sets the variables of the module. ``filled`` has those that refer to secrets and variables, with their values. The others
    do not replace a variable that exists.
    """
    for name, value in declared.items():
        os.environ.setdefault(name, value)
    os.environ.update(filled)
    if "TZ" in os.environ:
        time.tzset()


def watch() -> None:
    """Notes which variables are missing, until stop_watching."""

    def __getitem__(self: Any, name: Any) -> Any:
        try:
            return _find(self, name)
        except KeyError:
            if name not in _missing:
                _missing[name] = _place(name)
            raise

    os._Environ.__getitem__ = __getitem__  # type: ignore[method-assign]


def stop_watching() -> None:
    """Lets attempts read variables at the usual speed."""
    os._Environ.__getitem__ = _find  # type: ignore[method-assign]


def _place(name: str) -> str:
    """Returns the line of the user's code that contains the name of the variable, or ""."""
    frame: types.FrameType | None = sys._getframe(2)
    while frame and not frame.f_code.co_filename.startswith("<frozen importlib"):  # a package reads it when it is imported
        if _traceback.package(frame.f_code.co_filename) is None:
            return _traceback.position(frame.f_code.co_filename, frame.f_lineno) if name in frame.f_code.co_consts else ""
        frame = frame.f_back
    return ""


def warnings() -> list[str]:
    """Returns what to know about the variables that the user's code reads, and that do not exist in tasks."""
    names = [name for name, place in _missing.items() if place and name not in os.environ]
    if not names:
        return []
    return [
        f"{_missing[names[0]]}: tasks have no environment variables of your machine. If they need these, set them in pyproject.toml,"
        f" in the section [tool.windrow.env]: {', '.join(names)}"
    ]


def advice(error: BaseException) -> str:
    """Returns what to do about an import that has failed because of a missing variable, or ""."""
    text = str(error)
    names = [name for name in _missing if len(name) > 2 and name in text and name not in os.environ]
    if not names:
        return ""
    return (
        f"tasks have neither the environment variables of your machine nor those in .env. Set {max(names, key=len)}, and the"
        " others that this code needs, in the section [tool.windrow.env] of pyproject.toml"
    )
