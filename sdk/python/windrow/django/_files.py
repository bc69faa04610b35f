"""Fails attempts that need the files of the project's own machines. Those that they write would vanish, and those of others do not exist."""

from __future__ import annotations

import functools
import os
import tempfile
from collections.abc import Iterator
from typing import Any, NoReturn

from .._errors import Fatal
from .._standins import _missing_files, _refusal

_STATIC = "/app/.windrow/static"
"""The push lists the static files that it has left out in this file."""

_ADVICE = 'tasks share no files with your machines: set STORAGES["default"] to a storage for S3, such as storages.backends.s3.S3Storage'


def guard() -> None:
    """Watches all instances of FileSystemStorage, the folder MEDIA_ROOT, and the search for static files."""
    from django.conf import settings
    from django.core.files.storage import FileSystemStorage

    scratch = tempfile.gettempdir()
    before = set(os.listdir(scratch))
    for name in (
        "_save",
        "_open",
        "exists",
        "path",
        "delete",
        "listdir",
        "size",
        "get_accessed_time",
        "get_created_time",
        "get_modified_time",
    ):
        setattr(FileSystemStorage, name, _guarded(getattr(FileSystemStorage, name), scratch, before))
    root = os.path.abspath(settings.MEDIA_ROOT)
    if root not in (scratch, os.getcwd(), os.sep):
        _missing_files.shared[root] = f"{_ADVICE}, and use default_storage"
        _refusal.final_checks.append(functools.partial(_check_unchanged, root, dict(_files(root))))
    if os.path.exists(_STATIC):
        _guard_static()


def _fail(message: str) -> NoReturn:
    _refusal.stop(Fatal(message, type="local_file"))


def _guarded(method: Any, scratch: str, before: set[str]) -> Any:
    changes = method.__name__ in ("_save", "delete")

    @functools.wraps(method)
    def guarded(self: Any, name: Any, *args: Any, **options: Any) -> Any:
        if _refusal.in_attempt:
            top = os.path.relpath(self.location, scratch).partition(os.sep)[0]
            is_temporary = top not in (".", "..", *before) and os.path.isdir(
                os.path.join(scratch, top)
            )  # the task has created it
            is_static = (
                os.path.basename(self.location) == "static"
                or hasattr(self, "post_process")
                or "Static" in type(self).__name__
            )
            writes = changes or (
                method.__name__ == "_open" and set(options.get("mode", args[0] if args else "")) & set("wax+")
            )
            if not is_temporary and (writes or not (is_static or os.path.exists(os.path.join(self.location, name)))):
                _fail(f"{name} is in a FileSystemStorage, but {_ADVICE}")
            if is_static and method.__name__ == "_open":
                _check_static(name)
        return method(self, name, *args, **options)

    return guarded


def _files(root: str) -> Iterator[tuple[str, tuple[int, int]]]:
    for folder, _, names in os.walk(root):
        for name in names:
            status = os.stat(path := os.path.join(folder, name))
            yield path, (status.st_size, status.st_mtime_ns)


def _check_unchanged(root: str, before: dict[str, tuple[int, int]]) -> None:
    """Fails an attempt that has written to MEDIA_ROOT without a storage."""
    for path, status in _files(root) if os.path.isdir(root) else ():
        if before.get(path) != status:
            message = f"the task has written {os.path.relpath(path, root)} to MEDIA_ROOT, but {_ADVICE}, and write through default_storage"
            _refusal.record(Fatal(message, type="local_file"))


def _guard_static() -> None:
    from django.contrib.staticfiles import finders

    find = finders.FileSystemFinder.find

    @functools.wraps(find)
    def checked(self: Any, path: str, *args: Any, **options: Any) -> Any:
        if _refusal.in_attempt:
            _check_static(path)
        return find(self, path, *args, **options)

    finders.FileSystemFinder.find = checked


def _check_static(name: str) -> None:
    if not os.path.exists(_STATIC):
        return
    with open(_STATIC, encoding="utf-8") as file:
        for path in file.read().splitlines():
            if path.endswith(f"/{name}"):
                _fail(
                    f"the static file {path} was not uploaded: list it as include in [tool.windrow] of pyproject.toml"
                )
