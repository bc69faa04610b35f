"""Fails attempts that need the files of the project's own machines. Those that they write would vanish, and those of others do not exist."""

from __future__ import annotations

import dis
import functools
import os
import tempfile
import types
from collections.abc import Iterator
from typing import Any, NoReturn

from .._checks import _reachable
from .._errors import Fatal
from .._standins import _missing_files, _refusal

_STATIC = "/app/.windrow/static"
"""The push lists the static files that it has left out in this file."""

_ADVICE = 'tasks share no files with your machines: set STORAGES["default"] to a storage for S3, such as storages.backends.s3.S3Storage'
_NAMES = frozenset({"default_storage", "MEDIA_ROOT", "FileSystemStorage", "ContentFile"})
_METHODS = frozenset({"save", "open", "read", "chunks", "delete", "path", "size", "file"})

_local_fields: set[str] = set()
"""The names of the fields of models whose files are in a FileSystemStorage."""
_is_default_local = False


def guard() -> None:
    """Watches all instances of FileSystemStorage, the folder MEDIA_ROOT, and the search for static files."""
    global _is_default_local
    from django.apps import apps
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
    _is_default_local = settings.STORAGES.get("default", {}).get("BACKEND", "").endswith(".FileSystemStorage")
    for field in (
        field for model in apps.get_models() for field in model._meta.concrete_fields if "storage" in vars(field)
    ):
        kind = type(field.storage)
        if issubclass(kind, FileSystemStorage) or (kind.__name__ == "DefaultStorage" and _is_default_local):
            _local_fields.add(field.name)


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


def faults(function: types.FunctionType) -> Iterator[tuple[int, str]]:
    """Yields the first line of a function that uses such files."""
    for code in _reachable.codes(function.__code__):
        names = _NAMES if _is_default_local else _NAMES - {"default_storage", "ContentFile"}
        if names.isdisjoint(code.co_names) and (
            _local_fields.isdisjoint(code.co_names) or _METHODS.isdisjoint(code.co_names)
        ):
            continue
        steps = [
            step
            for step in dis.get_instructions(code)
            if step.opname in ("LOAD_GLOBAL", "LOAD_ATTR", "LOAD_METHOD", "LOAD_FAST", "IMPORT_FROM")
        ]
        for step, after in zip(steps, [*steps[1:], steps[0]]):
            is_field = (
                step.opname == after.opname == "LOAD_ATTR" and step.argval in _local_fields and after.argval in _METHODS
            )
            if is_field or step.argval in names:
                yield getattr(getattr(step, "positions", None), "lineno", None) or code.co_firstlineno, _ADVICE
                return
