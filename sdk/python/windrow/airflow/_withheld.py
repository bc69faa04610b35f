"""Fails code that reads an environment variable that its Airflow has and the upload lacks. It would otherwise continue with a default."""

from __future__ import annotations

import os
import sys
from typing import Any

from .. import _traceback
from . import _refused

_names: set[str] = set()

_OF_ENVIRON = (
    "os",
    "posixpath",
    "collections.abc",
    "_collections_abc",
    "decouple",
    "environ.environ",
    "environs",
    __name__,
)
"""The modules between os.environ and the code that reads it."""


class _Environ(os._Environ):  # type: ignore[type-arg]
    def __getitem__(self, name: str) -> Any:
        try:
            return super().__getitem__(name)
        except KeyError:
            if sys._getframe(1).f_code.co_name != "pop":
                _check_read(name)
            raise

    def copy(self) -> dict[Any, Any]:
        return _Copy(self)


class _Copy(dict[str, str]):
    def get(self, name: str, default: Any = None) -> Any:
        if name not in self:
            _check_read(name)
        return super().get(name, default)


def _check_read(name: str) -> None:
    if name in _names and _is_read_by_user(_OF_ENVIRON):  # packages look for many that they do not need
        check(name)


def watch(names: list[str]) -> None:
    """Observes os.environ from now on."""
    _names.update(name for name in names if name not in os.environ)
    if _names:
        os.environ.__class__ = _Environ


def check(name: str) -> None:
    """Refuses the use of a missing variable if the project's Airflow has it."""
    if name in _names:
        _refused.refuse(
            f"your Airflow sets {name}, but the push has not uploaded its value",
            f'set it in [tool.windrow.env] of pyproject.toml, for example to "${{secrets.{name}}}"',
        )


def check_setting(name: str) -> None:
    """Checks an option that is read through ``conf``."""
    if name in _names and _is_read_by_user((__name__, f"{__package__}._settings")) and name not in os.environ.copy():
        check(name)


def _is_read_by_user(helpers: tuple[str, ...]) -> bool:
    frame: Any = sys._getframe()
    while frame.f_back and frame.f_globals.get("__name__") in helpers:
        frame = frame.f_back
    return _traceback.package(frame.f_code.co_filename) is None
