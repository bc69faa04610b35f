"""Fails attempts that leave a file for others. It would vanish, while a worker's stays."""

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
from .._standins import _unavailable
from .._tasks import _host
from .._traceback import package

_unread: set[str] = set()
"""The files that the attempt has written, and not read since. A task that reads its file can have passed it on."""


class _Open:
    """Replaces open. A function would become a method in classes that refer to it."""

    def __init__(self) -> None:
        self._open = builtins.open
        functools.update_wrapper(self, self._open)

    def __call__(self, file: Any, mode: str = "r", *args: Any, **options: Any) -> Any:
        opened = self._open(file, mode, *args, **options)
        if _unavailable.in_attempt and not isinstance(file, int):
            if not opened.writable():
                _unread.discard(_path(file))
            elif package(sys._getframe(1).f_code.co_filename) not in ("logging", "loguru"):
                _unread.add(_path(file))
        return opened


def _path(file: Any) -> str:
    return os.path.abspath(os.fsdecode(file))


def _noting(rename: Any) -> Any:
    @functools.wraps(rename)
    def noted(src: Any, dst: Any, **options: Any) -> None:
        rename(src, dst, **options)
        if _unavailable.in_attempt and package(sys._getframe(1).f_code.co_filename) not in ("logging", "loguru"):
            _unread.add(_path(dst))

    return noted


def watch() -> None:
    """Starts to note files. Call it before the import, because modules keep these functions."""
    if sys.platform == "wasi" and not isinstance(builtins.open, _Open):
        builtins.open = io.open = _Open()
        os.rename, os.replace = _noting(os.rename), _noting(os.replace)


def check() -> None:
    """Sets the attempt's failure if it has left such a file. Temporary files and the caches of packages are no loss."""
    for path in sorted(_unread) if not _host.envelope.get("share_files") else ():
        scratch = tempfile.gettempdir()
        if not path.startswith((scratch + os.sep, _packages.FOLDER)) and os.path.isfile(path) and os.path.getsize(path):
            message = f"the task has written {path}, but files vanish when an attempt ends: store it in S3 or a database, or in {scratch} if nobody needs it"
            _unavailable.failure = _unavailable.failure or Fatal(message, type="local_file")
