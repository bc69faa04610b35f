"""Environment variables that the import of a module needs, from pyproject.toml. Those of the user's machine do not exist."""

from __future__ import annotations

import dis
import os
import re
import sys
import time
import types
from collections.abc import Iterable, Iterator
from typing import Any

from .. import _traceback
from . import _reachable

_READERS = frozenset({"environ", "getenv"})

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


def replace_references() -> None:
    """Gives placeholders to the variables that still refer to a cluster's secrets or variables."""
    for name, value in os.environ.items():
        if "${secrets." in value or "${vars." in value:
            os.environ[name] = placeholder(name)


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
    while frame and not frame.f_code.co_filename.startswith(
        "<frozen importlib"
    ):  # a package reads it when it is imported
        if _traceback.package(frame.f_code.co_filename) is None:
            return (
                _traceback.position(frame.f_code.co_filename, frame.f_lineno) if name in frame.f_code.co_consts else ""
            )
        frame = frame.f_back
    return ""


def _read_by(function: types.FunctionType) -> Iterator[tuple[str, str]]:
    """Yields the variables that a function names after ``environ`` or ``getenv``, each with its place."""
    for code in _reachable.codes(function.__code__):
        if _READERS.isdisjoint(code.co_names):
            continue
        steps = [step for step in dis.get_instructions(code) if step.opname != "PUSH_NULL" and step.argval != "get"]
        for reader, argument, following in zip(steps, steps[1:], steps[2:]):
            if str(reader.argval) not in _READERS or following.opname == "STORE_SUBSCR":
                continue
            name = function.__globals__.get(argument.argval) if argument.opname == "LOAD_GLOBAL" else argument.argval
            if argument.opname in ("LOAD_CONST", "LOAD_GLOBAL") and type(name) is str:
                line = getattr(getattr(reader, "positions", None), "lineno", None) or code.co_firstlineno
                yield name, _traceback.position(code.co_filename, line)


def warnings(functions: Iterable[types.FunctionType]) -> list[str]:
    """Names the variables that do not exist in tasks, although the user's code reads them at its import or in some functions."""
    places = {name: place for name, place in _missing.items() if place}
    for name, place in sorted(found for function in functions for found in _read_by(function)):
        places.setdefault(name, place)
    names = [name for name in places if name not in set(os.environ)]  # a lookup would count as a read
    if not names:
        return []
    return [
        f"{places[names[0]]}: tasks have no environment variables of your machine. If they need these, set them in pyproject.toml,"
        f" in the section [tool.windrow.env]: {', '.join(names)}"
    ]


def place(name: str) -> str:
    """Returns the line of the user's code that has missed a variable, or ""."""
    return _missing.get(name, "")


def blamed(error: BaseException) -> list[str]:
    """Returns the missing variables that an error names, or otherwise those that its line has read."""
    names = [name for name in _missing if name not in os.environ]
    words, line = set(re.findall(r"\w{3,}", str(error))), _traceback.place(error.__traceback__)
    return [name for name in names if name in words] or [
        name for name in names if line and _missing[name] == line and "NoneType" in words
    ]


def advice(error: BaseException) -> str:
    """Returns what to do about an import that has failed because of a missing variable, or ""."""
    if not (names := blamed(error)):
        return ""
    return (
        f"tasks have neither the environment variables of your machine nor those in .env. Set {max(names, key=len)}, and the"
        " others that this code needs, in the section [tool.windrow.env] of pyproject.toml"
    )


_PLACEHOLDERS = {
    r"(DATABASE|DB|POSTGRES).*(URL|URI|DSN)$": "postgresql://user@{0}/name", r"(REDIS|CACHE|BROKER|CELERY).*(URL|URI|BACKEND)$": "redis://{0}/0",
    r"(MAIL|SMTP)_URL$": "smtp://{0}", r"DSN$": "https://key@{0}/1", r"(URL|URI)$": "https://{0}/", r"(HOST|HOSTNAME|SERVER|DOMAIN)$": "{0}",
    r"SECRET|PASSWORD|KEY$": "placeholder" * 4, r"EMAIL$": "user@example.com", r"LEVEL$": "INFO", r"TIME_?ZONE$": "UTC",
    r"(USER|NAME|DB|DATABASE)$": "{1}",
}  # fmt: skip

PLACEHOLDER_DOMAIN = ".invalid"
"""Follows the name of the variable in the host of a placeholder."""


def placeholder(name: str) -> str:
    """Returns a value that the reader of a variable probably accepts."""
    value = next((value for pattern, value in _PLACEHOLDERS.items() if re.search(pattern, name.upper())), "1")
    return value.format(name.lower() + PLACEHOLDER_DOMAIN, name)
