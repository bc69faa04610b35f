"""Compiles the packages that a module imports, before any code of the module runs.

The host keeps an image of the memory after this, and imports each version of the module from there. No code of the packages runs here,
so the image depends on nothing but their files. The host can add the module's own files, which later versions use unless they have changed.

Files that the import does not need are kept as bytecode, because an attempt that imports one would otherwise compile it each time.
"""

from __future__ import annotations

import hashlib
import importlib.machinery
import marshal
import os
import re
import shutil
import sys
import types
import warnings
from collections.abc import Iterable, Iterator
from typing import Any

from .._checks._bytecode import for_type_checkers, import_statements

FOLDER = "/app/site-packages"
_EARLIER = "/earlier"
_SDK = os.path.dirname(os.path.dirname(os.path.dirname(__file__)))

_CELERY = (
    "windrow.celery._sandbox", "celery.fixups.django", "celery.loaders.app", "celery.app.events", "celery.contrib.django.task",
    "kombu.serialization", "kombu.utils.json", "celery.app.amqp", "celery.app.builtins", "celery.app.control", "celery.app.task",
    "celery.events.dispatcher", "kombu.transport.memory",
)  # fmt: skip

_LATER = {
    "airflow": (
        "windrow.airflow.*", "airflow.providers.standard.decorators.python", "croniter", "jinja2.ext", "jinja2.nativetypes", "jinja2.sandbox", "pendulum",
    ),
    "celery": _CELERY,
    "sentry_sdk": ("sentry_sdk.integrations.*",),
    "cffi": ("cffi.cparser",),
    "django": (
        "django.conf.global_settings", "django.contrib.admin", "django.core.management", "django.db.backends.postgresql",
        "django.core.cache.backends.locmem", "django.template.loaders.*", "windrow.django.*",
        "django.db.models.sql.compiler", "django.template.defaulttags", "django.template.loader_tags", "django.templatetags.*",
        "django.utils.translation.trans_real", "django.db.migrations.recorder", "django.db.migrations.executor",
        "django.core.management.commands.makemigrations", "django.core.management.commands.migrate",
    ),
    "requests": ("idna",),
    "PIL.Image": ("PIL.*",),
    "psycopg": ("psycopg.types.*",),
}  # fmt: skip
"""What packages or this SDK import in functions."""

_OF_DJANGO = ("apps", "models", "admin", "tasks", "urls", "checks", "signals", "receivers", "templatetags.*")
"""What Django and Celery import of each app."""

_DOTTED = re.compile(r"[A-Za-z_]\w*(\.\w+)*")

_FUNCTION = 0x02  # a flag of code that a class does not have

_codes: dict[str, types.CodeType] = {}
"""The compiled modules by their files."""

_digests: dict[str, bytes] = {}
"""Those of their sources. The module's own files change between versions, and an import can patch a package's."""

_bytecode: dict[str, tuple[bytes, bytes]] = {}
"""The files that have not been imported, each with the digest of its source and its marshalled code."""

# These limit the source that is compiled although nothing is known to import it, in bytes. A MiB takes about a second.
_MAX_PACKAGE_SOURCE = 4 << 20  # once for each set of packages
_MAX_OWN_SOURCE = 1 << 20  # at each upload

_UNUSED_DISTANCE = 3  # a package that nothing imports ranks like a folder this deep in one that is used
_NOT_FOR_TASKS = frozenset({"tests", "test", "migrations"})


def compile_all(names: Iterable[str]) -> None:
    """Compiles modules of packages, what they import themselves, and the parts of this SDK for them."""
    waiting, seen = list(names), set()
    for folder, _, files in os.walk(_EARLIER):
        for path in (os.path.join(folder, file) for file in files):
            file = path.removeprefix(_EARLIER)
            if code := _compile(path, file):
                _codes[file], _digests[file] = code, _digest(path)
                waiting += _named(code) if "settings" in file else ()
    shutil.rmtree(_EARLIER, ignore_errors=True)
    while waiting:
        name = waiting.pop()
        if name in seen or name in sys.modules:
            continue
        seen.add(name)
        if parent := name.rpartition(".")[0]:
            waiting.append(parent)
        path = os.path.join(_SDK if name.startswith("windrow.") else FOLDER, *name.split("."))
        if name.endswith(".*") and os.path.isdir(path[:-1]):
            waiting += [name[:-1] + file.removesuffix(".py") for file in os.listdir(path[:-1])]
        is_package = os.path.isfile(os.path.join(path, "__init__.py"))
        file = os.path.join(path, "__init__.py") if is_package else path + ".py"
        waiting += _LATER.get(name, ()) if os.path.exists(path) or os.path.exists(file) else ()
        if not os.path.isfile(file) or not (code := _compile(file, file)):
            continue
        _codes[file], _digests[file] = code, _digest(file)
        waiting += _imports(code, name if is_package else parent)
        if "settings" in name:
            waiting += _named(code)
        if parent == "django.db.backends" and is_package:
            waiting.append(f"{name}.base")
        if is_package and any(os.path.exists(os.path.join(path, file)) for file in ("apps.py", "models.py")):
            waiting += (
                [f"{name}.{inner}" for inner in _OF_DJANGO] if os.path.isdir(os.path.join(FOLDER, "django")) else ()
            )
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        _store_bytecode([FOLDER], set(_codes), _MAX_PACKAGE_SOURCE)


def store_own_bytecode() -> None:
    """Compiles the files that the import has left out. That includes packages if they were too few for an image of their own."""
    has_image = any(file.startswith(FOLDER) for file in _codes)
    folders = [folder for folder in sys.path if isinstance(folder, str) and folder.startswith("/") and _is_own(folder)]
    used = _imported()
    used |= set(filter(_is_current, _codes.keys() - used))
    _store_bytecode(folders if has_image else [*folders, FOLDER], used, _MAX_OWN_SOURCE)


def _is_own(folder: str) -> bool:
    return not f"{folder}/".startswith((f"{FOLDER}/", f"{_SDK}/", "/lib/"))


def _imported() -> set[str]:
    """Returns the files of the imported modules. It avoids their attributes, which would load lazy ones."""
    modules = [module for module in sys.modules.values() if type(module) is types.ModuleType]
    return {file for module in modules if isinstance(file := vars(module).get("__file__"), str)}


def _store_bytecode(roots: list[str], used: set[str], limit: int) -> None:
    """Compiles the files below some folders that are not in use, up to a number of bytes. Neighbours of used files come first."""
    distances = {os.path.dirname(file): 0 for file in used}  # in folders
    files = set()
    for root in roots:
        for folder, inner, names in os.walk(root):
            inner[:] = [name for name in inner if name.isidentifier() and name not in _NOT_FOR_TASKS]
            distance = distances.setdefault(folder, distances.get(os.path.dirname(folder), 0) + 1)
            if os.path.dirname(folder) == FOLDER and distance:
                distance = distances[folder] = _UNUSED_DISTANCE
            files |= {(distance, os.path.join(folder, name)) for name in names if name.endswith(".py")}
    sized = [(distance, os.path.getsize(file), file) for distance, file in files if file not in used]
    for _, size, file in sorted(sized):
        if size <= limit and file not in _bytecode:
            limit -= size
            if code := _compile(file, file):
                _bytecode[file] = _digest(file), marshal.dumps(code)


def _compile(path: str, file: str) -> types.CodeType | None:
    """Compiles the source at a path, for the import of a file."""
    with open(path, "rb") as source:
        try:
            return compile(source.read(), file, "exec", dont_inherit=True)
        except (SyntaxError, ValueError, RecursionError, MemoryError):  # the import reports it, if there is one
            return None


def _digest(path: str) -> bytes:
    with open(path, "rb") as source:
        return hashlib.blake2s(source.read()).digest()


def _named(code: types.CodeType) -> Iterator[str]:
    """Yields the texts in a file with settings that can be names of modules, or of their members."""
    waiting = list(code.co_consts)
    while waiting:
        value = waiting.pop()
        if isinstance(value, tuple):
            waiting += value
        elif isinstance(value, str) and _DOTTED.fullmatch(value) and (value.islower() or "." in value):
            yield value


def _imports(code: types.CodeType, package: str) -> Iterator[str]:
    """Yields the modules that a module imports when it is imported itself."""
    unused = list(for_type_checkers(code))
    for at, of, level, names in import_statements(code):
        if any(start < at < end for start, end in unused):
            continue
        if level:
            parent = package.rsplit(".", level - 1)[0] if level > 1 else package
            of = f"{parent}.{of}" if of else parent
        yield of
        yield from (f"{of}.{name}" for name in names)
    for value in code.co_consts:
        if isinstance(value, types.CodeType) and not value.co_flags & _FUNCTION:
            yield from _imports(value, package)


def _is_current(file: str) -> bool:
    return os.path.isfile(file) and _digests[file] == _digest(file)


def _get_code(self: Any, fullname: str) -> Any:
    loader = importlib.machinery.SourceFileLoader
    if type(self).source_to_code is loader.source_to_code:  # some subclasses rewrite the code, such as typeguard's
        if self.path in _codes and _is_current(self.path):
            return _codes[self.path]
        digest, stored = _bytecode.get(self.path, (b"", b""))
        if stored and digest == hashlib.blake2s(self.get_data(self.path)).digest():
            return marshal.loads(stored)
    return super(loader, self).get_code(fullname)


def use() -> None:
    """Lets imports use the compiled modules."""
    importlib.machinery.SourceFileLoader.get_code = _get_code  # type: ignore[method-assign]


def end_import() -> None:
    """Turns the compiled modules that were not imported into bytecode, which needs less memory, and drops the others."""
    for file in _codes.keys() - _imported():
        if _is_current(file):
            _bytecode[file] = _digests[file], marshal.dumps(_codes[file])
    _codes.clear()
    _digests.clear()
