"""Fails tasks that return with a part of their work undone: a file that will vanish, or a program that has not run."""

from __future__ import annotations

import builtins
import functools
import io
import os
import subprocess
import sys
import tempfile
import traceback
from typing import Any

from .._errors import Fatal
from .._sandbox import _packages
from .._standins import _unavailable
from .._tasks import _host
from .._traceback import package, position

_NO_RESULTS = (".log", ".lock", ".pid", "/dev/stdout", "/dev/stderr")

_unread: dict[str, tuple[int, int] | None] = {}
"""The files that the attempt has opened for writing, with their versions then. A task that reads its file later can have passed it on."""

_refusals: list[OSError] = []
"""The errors of the programs that the attempt has tried to start."""


class _Open:
    """Replaces open. A function would become a method in classes that refer to it."""

    def __init__(self) -> None:
        self._open = builtins.open
        functools.update_wrapper(self, self._open)

    def __call__(self, file: Any, mode: str = "r", *args: Any, **options: Any) -> Any:
        opened = self._open(file, mode, *args, **options)
        if _unavailable.in_attempt and not isinstance(file, int):
            if not opened.writable():
                _unread.pop(_path(file), None)
            elif package(sys._getframe(1).f_code.co_filename) not in ("logging", "loguru"):
                _unread.setdefault(path := _path(file), _version(path))
        return opened


def _path(file: Any) -> str:
    return os.path.abspath(os.fsdecode(file))


def _version(path: str) -> tuple[int, int] | None:
    """Returns the size and time of a file, or None if it has no content."""
    return (found.st_size, found.st_mtime_ns) if os.path.isfile(path) and (found := os.stat(path)).st_size else None


def _noting(rename: Any) -> Any:
    @functools.wraps(rename)
    def noted(src: Any, dst: Any, **options: Any) -> None:
        rename(src, dst, **options)
        if _unavailable.in_attempt and package(sys._getframe(1).f_code.co_filename) not in ("logging", "loguru"):
            _unread[_path(dst)] = None

    return noted


def _noting_refusals(start: Any) -> Any:
    @functools.wraps(start)
    def noted(*args: Any, **options: Any) -> Any:
        try:
            return start(*args, **options)
        except OSError as e:
            if _unavailable.in_attempt:
                _refusals.append(e)
            raise

    return noted


def watch() -> None:
    """Starts to note both. Call it before the import, because modules keep these functions."""
    if sys.platform == "wasi" and not isinstance(builtins.open, _Open):
        builtins.open = io.open = _Open()
        os.rename, os.replace = _noting(os.rename), _noting(os.replace)
        os.system, subprocess.Popen.__init__ = map(_noting_refusals, (os.system, subprocess.Popen.__init__))


def check() -> None:
    """Sets the attempt's failure for such work. Temporary files, logs, locks, the caches of packages, and errors that packages catch are no loss."""
    for error in _refusals:
        for frame, line in traceback.walk_tb(error.__traceback__):
            if package(file := frame.f_code.co_filename) is None:
                _unavailable.failure = _unavailable.failure or Fatal(f"{position(file, line)}: {error.strerror}")
    for path in sorted(_unread) if not _host.envelope.get("share_files") else ():
        scratch = tempfile.gettempdir()
        if (
            not path.startswith((scratch + os.sep, _packages.FOLDER))
            and not path.endswith(_NO_RESULTS)
            and _version(path) not in (None, _unread[path])
        ):
            message = f"the task has written {path}, but files vanish when an attempt ends: store it in S3 or a database, or in {scratch} if nobody needs it"
            _unavailable.failure = _unavailable.failure or Fatal(message, type="local_file")
