"""Fails attempts that look for files of the project's own machines. They would find nothing, and conclude that there is no work.

Celery applications, Django projects and DAG folders all use this check. Its verdict depends on where a path is:

- In a temporary folder, anything can be missing.
- In a ``shared`` folder, each missing path and each listing stops the task.
- Elsewhere, a missing path or the listing of an empty folder stops the task, unless the task or its run has deleted the files.

There is one exception, for code such as ``if not os.path.exists("out"): os.mkdir("out")``. A task can ask whether a path in the
project's folder exists. It fails only if it has not created that path by its end.
"""

from __future__ import annotations

import builtins
import enum
import functools
import io
import os
import sys
import traceback
import urllib.parse
from typing import Any

from .._errors import Fatal
from .._tasks import _host
from .._traceback import package
from . import _refusal
from ._refusal import is_in

shared: dict[str, str] = {}
"""The folders in which other processes of the project keep files, each with advice. The upload can contain an old copy."""

deleted: set[str] = set()
"""The paths that the attempt, or an earlier step of its run, has deleted. They would be missing on any machine."""


class Use(enum.Enum):
    """What a function does with its path."""

    OPEN = enum.auto()
    LIST = enum.auto()
    PROBE = enum.auto()
    DELETE = enum.auto()


_FUNCTIONS_OF_OS = {
    Use.OPEN: ("chdir", "open"),
    Use.LIST: ("listdir", "scandir"),
    Use.PROBE: ("access", "lstat", "stat"),
    Use.DELETE: ("remove", "rename", "replace", "rmdir", "unlink"),
}

_UNCHECKED = ("/tmp", "/var/tmp", "/dev", "/.dockerenv", "/app/site-packages")
_SYSTEM = ("/bin", "/etc", "/lib", "/opt", "/proc", "/run", "/sys", "/usr", "/var/db", "/var/run")
"""Packages look for optional configuration in these folders."""

_HELPERS = (
    __name__,
    "windrow.airflow._disk",
    "windrow.celery._leftovers",
    *"bz2 codecs configparser fileinput genericpath glob gzip lzma os pathlib posixpath shutil tarfile tempfile zipfile".split(),
)
"""The modules that use a path on behalf of their caller."""

_TOLERANT = ("makedirs", "mkdir", "mktemp", "realpath", "touch")
"""These functions give the same result if a path is missing."""

_READERS = ("airflow", "numpy", "openpyxl", "pandas", "PIL", "xml")
"""Packages that open only the files that their caller names. Others search the project, for example for templates."""

_ADVICE = "tasks share no files with your machines: keep it in S3 or a database, or use /tmp for temporary files"

_project: list[str] = []
"""The folders with the uploaded files."""

_expected: dict[str, Fatal] = {}
"""The missing paths that the attempt must still create, each with its refusal."""

_databases: dict[str, object] = {}
"""The SQLite files in use, with their versions before the attempt."""

_access, _listdir, _stat = os.access, os.listdir, os.stat


class Watched:
    """Replaces a function whose first argument is a path. A Python function would become a method in classes that refer to it."""

    def __init__(self, function: Any, use: Use) -> None:
        functools.update_wrapper(self, function)
        self.function, self._use = function, use

    def __call__(self, *args: Any, **options: Any) -> Any:
        file = args[0] if args else options.get("path", options.get("file", options.get("src")))
        if isinstance(file, int) or options.get("dir_fd") is not None:
            return self.function(*args, **options)
        try:
            found = self.function(*args, **options)
        except FileNotFoundError:
            _check_call(_absolute(file), self._use)
            raise
        if self._use is Use.DELETE:
            deleted.add(_absolute(file))
        elif self._use is Use.LIST or found is False:  # os.access raises no error
            _check_call(_absolute(file), self._use)
        return found


def _absolute(file: Any) -> str:
    return os.path.abspath(os.fsdecode(file or "."))


def exists(path: str) -> bool:
    """Reports whether a path exists, without the check."""
    return _access(path, os.F_OK)


def _shared_advice(path: str) -> str:
    return next((advice for folder, advice in shared.items() if is_in(path, folder)), "")


def _problem(path: str) -> str:
    return f"the code uses {path}, but {_shared_advice(path) or _ADVICE}"


def _is_checked(path: str) -> bool:
    return bool(_shared_advice(path)) or not is_in(path, *_UNCHECKED)


def _is_system(path: str) -> bool:
    return is_in(path, *_SYSTEM) and not is_in(path, *_project, *shared)


def _lacks_files(path: str, use: Use) -> bool:
    """Reports whether the project's own machines could have files at a path that the sandbox lacks."""
    if not exists(path):
        return path not in deleted and not is_in(path, *deleted)
    if use is not Use.LIST or not os.path.isdir(path):
        return False
    if _shared_advice(path):
        return True
    is_empty = all(name.startswith(".") for name in _listdir(path))  # files such as .gitkeep only keep the folder
    return is_empty and not any(is_in(other, path) for other in deleted)


def _check_call(path: str, use: Use) -> None:
    """Checks a path that Python code has listed, or has not found."""
    if not _is_checked(path) or os.path.basename(path).startswith(".env"):  # the push names its variables
        return
    caller, helpers = _caller()
    if caller == "" or not _lacks_files(path, use):
        return
    in_project = is_in(path, *_project) and not _shared_advice(path)
    if caller:
        reads_data = use is Use.OPEN or "glob" in helpers
        is_search = caller not in _READERS if in_project else _is_system(path) or os.path.dirname(path) == "/"
        if reads_data and not is_search and _refusal.in_attempt:
            _refusal.report("path", path, _problem(path))
    elif "shutil" in helpers and (use is Use.PROBE or not _shared_advice(path)):
        _expect(path)  # it probes the destination of a copy, and passes through empty folders
    elif not in_project or use in (Use.OPEN, Use.LIST):
        _refusal.report("path", path, _problem(path))
    elif "glob" not in helpers:  # a pattern such as */config.yaml probes each folder
        _expect(path)


def check_command(path: str, use: Use) -> None:
    """Checks a path that a shell command has used. The command's changes must have arrived."""
    if _is_checked(path) and not _is_system(path) and _lacks_files(path, use):
        _refusal.report("path", path, _problem(path))


def check_shared(path: str) -> None:
    """Checks a file that is about to be opened. Appending would create it without an error."""
    if _shared_advice(path):
        check_command(path, Use.OPEN)


def _caller() -> tuple[str | None, set[str]]:
    """Returns the package that wants a file, and the helpers that it has called.

    The package is None for the project's code, and "" if it is this SDK or does not need the file.
    """
    helpers: set[str] = set()
    for frame, _ in traceback.walk_stack(sys._getframe()):
        module = frame.f_globals.get("__name__", "")
        if module not in _HELPERS:
            return package(frame.f_code.co_filename), helpers
        if frame.f_code.co_name in _TOLERANT:
            break
        helpers.add(module)
    return "", helpers


def _expect(path: str) -> None:
    if _refusal.in_attempt and path not in _expected and not _refusal.is_optional("path", path):
        _expected[path] = _refusal.error_for("path", path, _problem(path))


def check_end() -> None:
    """Records a refusal if the attempt has not created a path that it has missed, or has changed a database that will vanish.

    Call it only before a success. An error can have kept the task from creating the path, and must remain retryable.
    """
    for path, error in _expected.items():
        if _lacks_files(path, Use.PROBE):
            _refusal.record(error)
    if _host.envelope.get("share_files"):  # the next steps get the database
        return
    for path, version in _databases.items():
        if _database_version(path) != version and not _refusal.is_optional("path", path):
            _refusal.record(_refusal.error_for("path", path, f"the task has changed {path}, but {_ADVICE}"))


def _database_version(path: str) -> object:
    """Returns a value that changes with each commit. It is false if the database is missing or empty."""
    files = [_stat(file) for file in (path, f"{path}-wal") if exists(file)]
    return [(file.st_size, file.st_mtime_ns) for file in files if file.st_size]


def _database_path(name: str) -> str:
    """Returns the file that an argument of sqlite3.connect names, or "" for a temporary database."""
    if name.startswith("file:"):
        uri = urllib.parse.urlsplit(name)
        name = "" if "mode=memory" in uri.query else urllib.parse.unquote(uri.path)
    return "" if name in ("", ":memory:") else _absolute(name)


def _watch_databases() -> None:
    """SQLite opens its files in compiled code, and creates those that are missing."""
    import sqlite3

    connect = sqlite3.connect

    @functools.wraps(connect)
    def checked(database: Any, *args: Any, **options: Any) -> Any:
        path = _database_path(os.fsdecode(database))
        if path and _is_checked(path):
            version = _databases.setdefault(path, _database_version(path))
            if not version and path not in deleted:
                _refusal.report("path", path, _problem(path))
        return connect(database, *args, **options)

    sqlite3.connect = sqlite3.dbapi2.connect = checked


def watch(*homes: str) -> None:
    """Replaces the functions. Call it before the import, because modules keep them.

    ``homes`` are the folders besides /app that contain the uploaded files.
    """
    if sys.platform != "wasi" or is_watching():
        return
    _project.extend(["/app", *homes])
    _watch_databases()
    builtins.open = io.open = Watched(builtins.open, Use.OPEN)
    for use, names in _FUNCTIONS_OF_OS.items():
        for name in names:
            function = getattr(os, name)
            setattr(os, name, Watched(function, use))
            for supporting in (os.supports_dir_fd, os.supports_fd, os.supports_follow_symlinks):
                if function in supporting:
                    supporting.add(getattr(os, name))


def is_watching() -> bool:
    """Reports whether the module is a project that was written for other machines."""
    return bool(_project)


def end_import() -> None:
    """Notes what the import has written to its databases, which no attempt is to blame for."""
    _databases.update({path: _database_version(path) for path in _databases})
