"""Fails attempts that look for files of the project's own machines. They would find nothing, and conclude that there is no work."""

from __future__ import annotations

import builtins
import functools
import io
import os
import sys
import traceback
from typing import Any

from .._errors import Fatal
from .._tasks import _host
from .._traceback import package
from . import _refusal

shared: dict[str, str] = {}
"""The folders in which other processes of the project keep files, each with advice. The upload can contain an old copy."""

_OWN = ("/app", "/tmp", "/dev")
_SYSTEM = ("/etc", "/lib", "/opt", "/proc", "/run", "/sys", "/usr", "/var/db", "/var/run")
"""Packages look for optional configuration in these folders."""

_HELPERS = (
    __name__,
    "windrow.celery._leftovers",
    "codecs",
    "genericpath",
    "glob",
    "os",
    "pathlib",
    "shutil",
    "tempfile",
)
_CREATORS = ("makedirs", "mkdir")
_ADVICE = "tasks share no files with your machines: keep it in S3 or a database, or use /tmp for temporary files"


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
        if self._lists and args:
            self._check(args[0], is_missing=False)
        return found

    def _check(self, file: Any, is_missing: bool) -> None:
        if not _refusal.in_attempt or not file or isinstance(file, int) or _host.envelope.get("share_files"):
            return
        path = os.path.abspath(os.fsdecode(file))
        advice = next((advice for folder, advice in shared.items() if _is_in(path, folder)), "")
        if not advice and (not is_missing or _is_in(path, *_OWN)):
            return
        caller = _caller()
        is_data = self._opens and not _is_in(path, *_SYSTEM) and os.path.dirname(path) != "/"
        if caller is None or (caller and is_data):
            _refusal.stop(Fatal(f"the task uses {path}, but {advice or _ADVICE}", type="local_file"))


def _is_in(path: str, *folders: str) -> bool:
    return any(f"{path}/".startswith(f"{folder}/") for folder in folders)


def _caller() -> str | None:
    """Returns the package that wants a file, None for the project's code, or "" if it is this SDK or creates a folder."""
    for frame, _ in traceback.walk_stack(sys._getframe()):
        if frame.f_globals.get("__name__") not in _HELPERS:
            return package(frame.f_code.co_filename)
        if frame.f_code.co_name in _CREATORS:
            break
    return ""


def watch() -> None:
    """Replaces the functions. Call it before the import, because modules keep them."""
    if sys.platform != "wasi" or isinstance(os.stat, _Watched):
        return
    builtins.open = io.open = _Watched(builtins.open)
    for name in ("listdir", "lstat", "open", "remove", "scandir", "stat", "unlink"):
        function = getattr(os, name)
        setattr(os, name, _Watched(function))
        for supporting in (os.supports_dir_fd, os.supports_fd, os.supports_follow_symlinks):
            if function in supporting:
                supporting.add(getattr(os, name))
