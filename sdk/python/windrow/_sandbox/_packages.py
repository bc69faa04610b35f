"""Compiles the packages that a module imports, before any code of the module runs.

The host keeps an image of the memory after this, and imports each version of the module from there. No code of the packages runs here,
so the image depends on nothing but their files.
"""

from __future__ import annotations

import importlib.machinery
import opcode
import os
import re
import types
from collections.abc import Iterable, Iterator
from typing import Any

_FOLDER = "/app/site-packages"

_CELERY = (
    "celery.app.trace", "celery.app.utils", "celery.backends.base", "celery.fixups.django", "celery.loaders.app", "celery.schedules",
    "kombu.serialization", "kombu.utils.json",
)  # fmt: skip
"""What this SDK imports for an application of Celery."""

_AIRFLOW = ("airflow.providers.standard.decorators.python", "croniter", "jinja2.ext", "jinja2.nativetypes", "jinja2.sandbox", "pendulum")
"""What it imports for DAG files."""

_IMPORT, _CONSTANT, _EXTENDED, _NAME, _ATTRIBUTE = (
    opcode.opmap[name] for name in ("IMPORT_NAME", "LOAD_CONST", "EXTENDED_ARG", "LOAD_NAME", "LOAD_ATTR")
)
_SMALL = opcode.opmap.get("LOAD_SMALL_INT")  # since Python 3.14
_JUMPS = {number for name, number in opcode.opmap.items() if re.fullmatch("POP_JUMP_(FORWARD_)?IF_FALSE", name)}
_FUNCTION = 0x02  # a flag of code that a class does not have

_codes: dict[str, types.CodeType] = {}
"""The compiled modules by their files."""


def compile_all(names: Iterable[str]) -> None:
    """Compiles modules of packages, and what they import themselves."""
    waiting, seen = list(names), set()
    if "celery" in waiting:
        waiting += _CELERY
    if any(name.partition(".")[0] == "airflow" for name in waiting):
        waiting += _AIRFLOW
    while waiting:
        name = waiting.pop()
        if name in seen:
            continue
        seen.add(name)
        if parent := name.rpartition(".")[0]:
            waiting.append(parent)
        path = os.path.join(_FOLDER, *name.split("."))
        is_package = os.path.isfile(os.path.join(path, "__init__.py"))
        file = os.path.join(path, "__init__.py") if is_package else path + ".py"
        if not os.path.isfile(file):
            continue
        with open(file, "rb") as source:
            text = source.read()
        try:
            code = compile(text, file, "exec", dont_inherit=True)
        except (SyntaxError, ValueError):  # the import reports it, if there is one
            continue
        _codes[file] = code
        waiting += _imports(code, name if is_package else parent)


def _imports(code: types.CodeType, package: str) -> Iterator[str]:
    """Yields the modules that a module imports when it is imported itself."""
    operations = code.co_code[::2]
    unused = list(_for_type_checkers(code))
    at = -1
    while (at := operations.find(_IMPORT, at + 1)) >= 0:
        if any(start < at < end for start, end in unused):
            continue
        level, names = _constants_before(code, at)
        of = code.co_names[_argument(code, at)]
        if level:
            parent = package.rsplit(".", level - 1)[0] if level > 1 else package
            of = f"{parent}.{of}" if of else parent
        yield of
        yield from (f"{of}.{name}" for name in names or ())
    for value in code.co_consts:
        if isinstance(value, types.CodeType) and not value.co_flags & _FUNCTION:
            yield from _imports(value, package)


def _argument(code: types.CodeType, at: int) -> int:
    """Returns the argument of an operation, which can continue one or more before it."""
    value, shift = code.co_code[2 * at + 1], 8
    while at > 0 and code.co_code[2 * at - 2] == _EXTENDED:
        at -= 1
        value |= code.co_code[2 * at + 1] << shift
        shift += 8
    return value


def _constants_before(code: types.CodeType, at: int) -> list[Any]:
    """Returns the two constants that an import uses: how many packages it goes up, and the names that it needs."""
    found: list[Any] = []
    while len(found) < 2 and at > 0:
        at -= 1
        if code.co_code[2 * at] == _CONSTANT:
            found.insert(0, code.co_consts[_argument(code, at)])
        elif code.co_code[2 * at] == _SMALL:
            found.insert(0, _argument(code, at))
    return found if len(found) == 2 and isinstance(found[0], int) else [0, None]


def _for_type_checkers(code: types.CodeType) -> Iterator[tuple[int, int]]:
    """Yields the operations in blocks such as ``if TYPE_CHECKING:``."""
    if "TYPE_CHECKING" not in code.co_names:
        return
    name = code.co_names.index("TYPE_CHECKING")
    for load in (bytes([_NAME, name & 255]), bytes([_ATTRIBUTE, name << 1 & 255])):
        at = -1
        while (at := code.co_code.find(load, at + 1)) >= 0:
            for jump in range(at // 2 + 1, min(at // 2 + 16, len(code.co_code) // 2)) if at % 2 == 0 else ():
                if code.co_code[2 * jump] in _JUMPS:
                    yield jump, jump + 1 + _argument(code, jump)
                    break


def _get_code(self: Any, fullname: str) -> Any:
    return _codes.get(self.path) or super(importlib.machinery.SourceFileLoader, self).get_code(fullname)


def use() -> None:
    """Lets imports use the compiled modules."""
    if _codes:
        importlib.machinery.SourceFileLoader.get_code = _get_code  # type: ignore[method-assign]


def forget() -> None:
    """Ends the use of compiled modules."""
    if _codes:
        _codes.clear()
    if "get_code" in vars(importlib.machinery.SourceFileLoader):
        del importlib.machinery.SourceFileLoader.get_code
