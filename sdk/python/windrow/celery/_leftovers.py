"""Fails tasks that return with their result in a file that will vanish."""

from __future__ import annotations

import builtins
import functools
import io
import os
import sys
import tempfile
from typing import Any

from .._errors import Fatal
from .._sandbox import _packages
from .._standins import _refusal
from .._tasks import _host
from .._traceback import package

_NO_RESULTS = (".log", ".lock", ".pid", "/dev/stdout", "/dev/stderr")

_unread: dict[str, tuple[int, int] | None] = {}
"""The files that the attempt has opened for writing, with their versions then. A task that reads its file later can have passed it on."""


class _Open:
    """Replaces open. A function would become a method in classes that refer to it."""

    def __init__(self) -> None:
        self._open = builtins.open
        functools.update_wrapper(self, self._open)

    def __call__(self, file: Any, mode: str = "r", *args: Any, **options: Any) -> Any:
        opened = self._open(file, mode, *args, **options)
        if _refusal.in_attempt and not isinstance(file, int):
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
        if _refusal.in_attempt and package(sys._getframe(1).f_code.co_filename) not in ("logging", "loguru"):
            _unread[_path(dst)] = None

    return noted


def watch() -> None:
    """Starts to note files. Call it before the import, because modules keep these functions."""
    if sys.platform == "wasi" and not isinstance(builtins.open, _Open):
        builtins.open = io.open = _Open()
        os.rename, os.replace = _noting(os.rename), _noting(os.replace)


def check() -> None:
    """Records a refusal for such a file. Temporary files, logs, locks and the caches of packages are no loss."""
    for path in sorted(_unread) if not _host.envelope.get("share_files") else ():
        scratch = tempfile.gettempdir()
        if (
            not path.startswith((scratch + os.sep, _packages.FOLDER))
            and not path.endswith(_NO_RESULTS)
            and _version(path) not in (None, _unread[path])
        ):
            message = f"the task has written {path}, but files vanish when an attempt ends: store it in S3 or a database, or in {scratch} if nobody needs it"
            _refusal.record(Fatal(message, type="local_file"))
