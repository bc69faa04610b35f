"""Compiles the packages that a module imports, before any code of the module runs.

The host keeps an image of the memory after this, and imports each version of the module from there. No code of the packages runs here,
so the image depends on nothing but their files. The host can add the module's own files, which later versions use unless they have changed.
"""

from __future__ import annotations

import hashlib
import importlib.machinery
import os
import re
import shutil
import sys
import types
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
"""Those of the sources of the module's own files."""


def compile_all(names: Iterable[str]) -> None:
    """Compiles modules of packages, what they import themselves, and the parts of this SDK for them."""
    waiting, seen = list(names), set()
    for folder, _, files in os.walk(_EARLIER):
        for path in (os.path.join(folder, file) for file in files):
            file = path.removeprefix(_EARLIER)
            if code := _compile(path, file):
                _digests[file] = _digest(path)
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
        waiting += _imports(code, name if is_package else parent)
        if "settings" in name:
            waiting += _named(code)
        if parent == "django.db.backends" and is_package:
            waiting.append(f"{name}.base")
        if is_package and any(os.path.exists(os.path.join(path, file)) for file in ("apps.py", "models.py")):
            waiting += (
                [f"{name}.{inner}" for inner in _OF_DJANGO] if os.path.isdir(os.path.join(FOLDER, "django")) else ()
            )


def _compile(path: str, file: str) -> types.CodeType | None:
    """Compiles the source at a path, for the import of a file."""
    with open(path, "rb") as source:
        try:
            _codes[file] = compile(source.read(), file, "exec", dont_inherit=True)
        except (SyntaxError, ValueError):  # the import reports it, if there is one
            return None
    return _codes[file]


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


def _get_code(self: Any, fullname: str) -> Any:
    is_current = self.path not in _digests or _digests[self.path] == _digest(self.path)
    return (is_current and _codes.get(self.path)) or super(importlib.machinery.SourceFileLoader, self).get_code(
        fullname
    )


def use() -> None:
    """Lets imports use the compiled modules."""
    if _codes:
        importlib.machinery.SourceFileLoader.get_code = _get_code  # type: ignore[method-assign]


def forget() -> None:
    """Ends the use of compiled modules."""
    if _codes:
        _codes.clear()
        _digests.clear()
    if "get_code" in vars(importlib.machinery.SourceFileLoader):
        del importlib.machinery.SourceFileLoader.get_code
