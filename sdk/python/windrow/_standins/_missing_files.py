"""Fails attempts that look for files of the project's own machines. They would find nothing, and conclude that there is no work."""

from __future__ import annotations

import builtins
import functools
import io
import os
import sys
import traceback
from typing import Any

from .._tasks import _host
from .._traceback import package
from . import _refusal
from ._refusal import is_in

shared: dict[str, str] = {}
"""The folders in which other processes of the project keep files, each with advice. The upload can contain an old copy."""

_OWN = ("/app", "/tmp", "/var/tmp", "/dev", "/.dockerenv")
_SYSTEM = ("/etc", "/lib", "/opt", "/proc", "/run", "/sys", "/usr", "/var/db", "/var/run")
"""Packages look for optional configuration in these folders."""

_HELPERS = (
    __name__,
    "windrow.celery._leftovers",
    "codecs",
    "configparser",
    "genericpath",
    "glob",
    "os",
    "pathlib",
    "posixpath",
    "shutil",
    "tempfile",
    "zipfile",
)
_TOLERANT = ("makedirs", "mkdir", "realpath")
"""These functions give the same result if a path is missing."""

_ADVICE = "tasks share no files with your machines: keep it in S3 or a database, or use /tmp for temporary files"

_listdir = os.listdir


class _Watched:
    """Replaces a function whose first argument is a path. A Python function would become a method in classes that refer to it."""

    def __init__(self, function: Any) -> None:
        self._function = function
        self._lists = function.__name__ in ("listdir", "scandir")
        self._opens = function.__name__ == "open"
        functools.update_wrapper(self, function)

    def __call__(self, *args: Any, **options: Any) -> Any:
        try:
            found = self._function(*args, **options)
        except FileNotFoundError as e:
            if options.get("dir_fd") is None:
                self._check(e.filename, is_missing=True)
            raise
        if self._lists and args:  # the task can have created an empty folder in the place of a missing one
            self._check(args[0], is_missing=not _listdir(args[0]))
        elif found is False and args:  # from os.access
            self._check(args[0], is_missing=True)
        return found

    def _check(self, file: Any, is_missing: bool) -> None:
        if not file or isinstance(file, int) or _host.envelope.get("share_files"):
            return
        path = os.path.abspath(os.fsdecode(file))
        advice = next((advice for folder, advice in shared.items() if is_in(path, folder)), "")
        if not advice and (not is_missing or is_in(path, *_OWN)):
            return
        caller = _caller()
        is_data = self._opens and not is_in(path, *_SYSTEM) and os.path.dirname(path) != "/"
        if caller is None or (caller and is_data and _refusal.in_attempt):
            _refusal.report("path", path, f"the code uses {path}, but {advice or _ADVICE}")


def _caller() -> str | None:
    """Returns the package that wants a file, None for the project's code, or "" if it is this SDK or does not need it."""
    for frame, _ in traceback.walk_stack(sys._getframe()):
        if frame.f_globals.get("__name__") not in _HELPERS:
            return package(frame.f_code.co_filename)
        if frame.f_code.co_name in _TOLERANT:
            break
    return ""


def _watch_databases() -> None:
    """SQLite opens its files in compiled code."""
    import sqlite3

    connect = sqlite3.connect

    @functools.wraps(connect)
    def checked(database: Any, *args: Any, **options: Any) -> Any:
        path = os.path.normpath(os.fsdecode(database).removeprefix("file:"))
        if os.path.isabs(path) and not is_in(path, *_OWN):
            _refusal.report("path", path, f"the code uses {path}, but {_ADVICE}")
        return connect(database, *args, **options)

    sqlite3.connect = sqlite3.dbapi2.connect = checked


def watch() -> None:
    """Replaces the functions. Call it before the import, because modules keep them."""
    if sys.platform != "wasi" or isinstance(os.stat, _Watched):
        return
    _watch_databases()
    builtins.open = io.open = _Watched(builtins.open)
    for name in (
        "access",
        "chdir",
        "listdir",
        "lstat",
        "open",
        "remove",
        "rename",
        "replace",
        "scandir",
        "stat",
        "unlink",
    ):
        function = getattr(os, name)
        setattr(os, name, _Watched(function))
        for supporting in (os.supports_dir_fd, os.supports_fd, os.supports_follow_symlinks):
            if function in supporting:
                supporting.add(getattr(os, name))
