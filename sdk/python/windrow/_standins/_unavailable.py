"""Stands in for packages that cannot work in the sandbox, so that they do not stop the tasks that do without them.

Importing such a package succeeds, unless the importer has a fallback. While a module is imported, its members can be called,
inherited and used as decorators. In a task, each use raises an error and fails the attempt, also if the error is caught.
"""

from __future__ import annotations

import abc
import ast
import builtins
import contextlib
import dataclasses
import functools
import importlib.abc
import importlib.machinery
import importlib.metadata
import importlib.util
import json
import os
import re
import sys
import traceback
import types
from collections.abc import Iterator
from typing import Any, NoReturn

from .. import _traceback
from .._errors import Fatal
from .._traceback import package as package_of
from . import _refusal


@dataclasses.dataclass
class Package:
    """An entry of the file that ``windrow push`` writes."""

    package: str
    version: str
    modules: list[str]
    reason: str
    optional: bool
    """The project has said that its tasks can do without it."""
    tried: bool = False
    """Its Python files have been imported, and could not do without its compiled code."""

    def __str__(self) -> str:
        return f"{self.package} {self.version}".rstrip() + f" cannot work in the sandbox: {self.reason}"


packages: dict[str, Package] = {}
"""By the names of their modules."""

_with_fallback: dict[str, Package] = {}
"""Those whose Python files have worked so far."""

_top_names: set[str] = set()
"""The first parts of the names in both."""

_entry_package: str | None = None
"""The top-level package of the module that the project has named as its entry."""

_import = builtins.__import__
_find_spec = importlib.util.find_spec
_FOR_IMPORTS = {"ImportError", "ModuleNotFoundError"}
_FRAMEWORKS = ("celery", "django", "kombu")


def _is_own(file: str) -> bool:
    """Reports whether a source file is the project's own. A project can also be installed as a package."""
    return package_of(file) in (None, _entry_package)


def _frames(callee: types.FrameType | None = None) -> Iterator[types.FrameType]:
    """Yields the callers of a frame, by default of the running one, without this SDK and the import system."""
    frame = (callee or sys._getframe()).f_back
    while frame:
        if package_of(frame.f_code.co_filename) != "":
            yield frame
        frame = frame.f_back


def _is_importing() -> bool:
    frame: types.FrameType | None = sys._getframe(1)
    while frame and not frame.f_code.co_filename.startswith("<frozen importlib"):
        frame = frame.f_back
    return frame is not None


def _is_defining() -> bool:
    """Reports whether a member is used for a definition. A file of the user that a task imports can do the task's work."""
    return _is_importing() and not (_refusal.in_attempt and _is_own(next(_frames()).f_code.co_filename))


def _refuse(member: Any, *_: Any) -> NoReturn:
    package = member.__unavailable__
    advice = (
        ""
        if package.optional
        else f'. If your code has a fallback for this, add "{package.package}" to optional-packages in [tool.windrow]'
    )
    error = Fatal(f"{member.__qualname__} was used, but {package}{advice}", type="unavailable_package")
    if not package.optional and not _is_defining():
        _refusal.stop(error)
    raise error


class _Member(abc.ABCMeta):
    """The class of everything that such a package contains. Members are classes of exceptions, so that they can follow ``except``."""

    __unavailable__: Package

    def __getattr__(cls, name: str) -> Any:
        if name.startswith(("__", "_abc_")):
            raise AttributeError(name)
        return _member(cls.__unavailable__, f"{cls.__qualname__}.{name}")

    def __call__(cls, *args: Any, **options: Any) -> Any:
        if _is_importing() and len(args) == 1 and isinstance(args[0], types.FunctionType):  # a decorator
            return functools.wraps(args[0])(lambda *_, **__: _refuse(cls))
        if cls.__qualname__.endswith(".close"):  # libraries close unused clients at the exit, and no work is lost
            return None
        return cls._derive()

    def _derive(cls, *_: Any) -> Any:
        return cls if _is_defining() else _refuse(cls)

    def __bool__(cls) -> bool:
        return bool(_is_defining() or _refuse(cls))

    def __eq__(cls, other: object) -> bool:
        if isinstance(other, str | bytes | int | float | tuple | list | dict) and not _is_defining():
            _refuse(cls)
        return cls is other

    __hash__ = type.__hash__

    # Without one of these methods, Python would raise a TypeError, which a task can catch unnoticed.
    __getitem__ = __setitem__ = __delitem__ = __enter__ = __neg__ = __pos__ = __abs__ = __invert__ = __round__ = _derive
    __or__ = __and__ = __xor__ = __lshift__ = __rshift__ = __ror__ = __rand__ = __rxor__ = __rlshift__ = __rrshift__ = (
        _derive
    )
    __add__ = __sub__ = __mul__ = __matmul__ = __truediv__ = __floordiv__ = __mod__ = __divmod__ = __pow__ = _derive
    __radd__ = __rsub__ = __rmul__ = __rmatmul__ = __rtruediv__ = __rfloordiv__ = __rmod__ = __rdivmod__ = __rpow__ = (
        _derive
    )
    # Any value would be wrong, also during an import.
    __str__ = __format__ = __int__ = __float__ = __index__ = __len__ = __iter__ = __contains__ = _refuse
    __lt__ = __le__ = __gt__ = __ge__ = __next__ = __await__ = __aiter__ = __aenter__ = __aexit__ = _refuse

    def __exit__(cls, *_: object) -> None:
        pass


def _member(package: Package, name: str) -> Any:
    return _Member(name, (Exception,), {"__unavailable__": package, "__module__": package.modules[0]})


class _Module(types.ModuleType):
    def __getattr__(self, name: str) -> Any:
        package = find(self.__name__)
        if name.startswith("__") or package is None:
            raise AttributeError(name)
        member = vars(self)[name] = _member(package, f"{self.__name__}.{name}")
        return member


def find(module: str) -> Package | None:
    """Returns the package that contains a module, if it cannot work."""
    while module and module not in packages:
        module = module.rpartition(".")[0]
    return packages.get(module)


def is_listed(top: str) -> bool:
    """Reports whether a top-level module has a stand-in, or gets one if its import fails."""
    return top in _top_names


@functools.cache
def _guarded_lines(file: str) -> list[tuple[range, set[str]]]:
    """Returns the lines of each try in a file, with the names of the exceptions that it catches. "" stands for all."""
    try:
        with open(file, "rb") as source:
            tree = ast.parse(source.read())
    except (OSError, SyntaxError, ValueError):
        return []
    found, statements = [], list[ast.AST](tree.body)
    for node in statements:
        for block in ("body", "orelse", "finalbody", "handlers", "cases"):  # ast.walk would also visit all expressions
            statements += getattr(node, block, ())
        if isinstance(node, ast.Try):
            caught = [
                handler.type or ast.Name("") for handler in node.handlers if not isinstance(handler.body[-1], ast.Raise)
            ]
        elif isinstance(node, ast.With):
            caught = [item.context_expr for item in node.items if "suppress" in ast.unparse(item.context_expr)]
        else:
            continue
        names = {part.id for expression in caught for part in ast.walk(expression) if isinstance(part, ast.Name)}
        found.append((range(node.lineno, (node.body[-1].end_lineno or 0) + 1), names))
    return found


def _is_handling(frame: types.FrameType) -> bool:
    """Reports whether a frame can have a handler, which is much faster than parsing its file."""
    return bool(getattr(frame.f_code, "co_exceptiontable", True))


def _is_plugin(module: types.FrameType) -> bool:
    """Reports whether the module that a frame is importing belongs to the application, although it is installed: it is in one of
    Django's apps, or a framework imports it by name, as for ``autodiscover_tasks``.
    """
    if package_of(module.f_code.co_filename) in _FRAMEWORKS:
        return False
    registry = getattr(sys.modules.get("django.apps"), "apps", None)
    apps = registry.app_configs.values() if registry else ()
    if any(f"{module.f_globals.get('__name__')}.".startswith(f"{app.name}.") for app in apps):
        return True
    importer = next(_frames(module), None)
    if not importer or importer.f_code is not importlib.import_module.__code__:
        return False
    return importer.f_back is not None and package_of(importer.f_back.f_code.co_filename) in _FRAMEWORKS


def _has_fallback(is_optional: bool) -> bool:
    """Reports whether the running import, or one that has led to it, is prepared for a missing package. A function that catches
    all exceptions is not: it also hides other errors. The project's own fallbacks count only for optional packages: its workers
    have the package, so they never use them.

    A library that loads the project or a plugin has no fallback either: its handler would drop a whole module, with its tasks
    and its receivers of signals.
    """
    is_for_application = False
    for frame in _frames():
        code = frame.f_code
        if code is importlib.import_module.__code__:
            continue
        in_function = code.co_name != "<module>"
        wanted = _FOR_IMPORTS if in_function else {*_FOR_IMPORTS, "Exception", "BaseException", ""}
        is_own = _is_own(code.co_filename)
        counts = is_optional if is_own else not is_for_application
        if (
            counts
            and _is_handling(frame)
            and any(frame.f_lineno in lines and names & wanted for lines, names in _guarded_lines(code.co_filename))
        ):
            return True
        if in_function:
            return False
        is_for_application |= is_own or _is_plugin(frame)
    return False


def _has_own_fallback(package: Package, name: str) -> bool:
    """Imports a package's Python files once, and forgets the package if that succeeds. For many, compiled code is only faster."""
    if package.tried:
        return False
    package.tried = True
    top = next(module for module in package.modules if f"{name}.".startswith(f"{module}."))
    for module in package.modules:
        _with_fallback[module] = packages.pop(module)
    try:
        if getattr(importlib.import_module(top), "__file__", None):  # not only a folder
            return True
    except Exception:  # the upload has named the reason
        pass
    _replace(package)
    return False


def _replace(package: Package) -> None:
    for module in package.modules:
        _with_fallback.pop(module, None)
        packages[module] = package
    for module in [module for module in sys.modules if find(module) is package]:
        del sys.modules[module]


def _is_replaced(name: str) -> bool:
    package = find(name)
    return package is not None and not _has_own_fallback(package, name)


def _check_import(name: str) -> Package | None:
    """Returns the package if a stand-in must replace a module, or raises the error that an importer with a fallback expects."""
    package = find(name) if _is_replaced(name) else None
    if package and _has_fallback(package.optional):
        raise ModuleNotFoundError(str(package), name=name)
    return package


def _checked_import(name: str, globals: Any = None, locals: Any = None, fromlist: Any = (), level: int = 0) -> Any:
    """Replaces __import__, because a module that is already imported would not reach the finder."""
    if level or (top := name.partition(".")[0]) not in _top_names:
        return _import(name, globals, locals, fromlist, level)
    _check_import(name)
    try:
        return _import(name, globals, locals, fromlist)
    except Exception:  # in PyNaCl, only the modules below the first one need compiled code
        is_inside = str((globals or {}).get("__name__")).partition(".")[0] == top
        if top not in _with_fallback or is_inside or _has_fallback(_with_fallback[top].optional):
            raise
    _replace(_with_fallback[top])
    return _checked_import(name, globals, locals, fromlist)


def _checked_find_spec(name: str, package: str | None = None) -> importlib.machinery.ModuleSpec | None:
    """Replaces importlib.util.find_spec, with which code chooses a fallback. The project's own counts only for optional packages."""
    replaced = find(name) if _is_replaced(name) else None
    if replaced and (replaced.optional or not _is_own(sys._getframe(1).f_code.co_filename)):
        return None
    return _find_spec(name, package)


class _Finder(importlib.abc.MetaPathFinder, importlib.abc.Loader):
    def find_spec(self, name: str, path: Any, target: Any = None) -> Any:
        return importlib.machinery.ModuleSpec(name, self, is_package=True) if _check_import(name) else None

    def create_module(self, spec: importlib.machinery.ModuleSpec) -> types.ModuleType:
        return _Module(spec.name)

    def exec_module(self, module: types.ModuleType) -> None:
        vars(module)["__version__"] = getattr(find(module.__name__), "version", "")


def install(folder: str, entry: str, optional: list[str]) -> None:
    """Replaces the packages that the upload in a folder lists. The project can do without the optional ones. Its entry has a
    form such as proj.celery:app, and is empty for DAGs.
    """
    global _entry_package
    _entry_package = re.split(r"[.:]", entry)[0] or None
    path = os.path.join(folder, ".windrow", "unavailable.json")
    if not os.path.exists(path):
        return
    with open(path, encoding="utf-8") as file:
        listed = [Package(**entry, optional=entry["package"] in optional) for entry in json.load(file)]
    for package in listed:
        _add(package)


def _add(package: Package) -> None:
    if not _top_names:
        _hook_imports()
    packages.update(dict.fromkeys(package.modules, package))
    _top_names.update(module.partition(".")[0] for module in package.modules)


def _hook_imports() -> None:
    importlib.util.find_spec = _checked_find_spec
    if builtins.__import__ is not _replacing_import:  # which calls it, too
        builtins.__import__ = _checked_import
    sys.meta_path.insert(1, _Finder())  # after the replacements that work


@contextlib.contextmanager
def replacing_failed_imports() -> Iterator[None]:
    """Gives a stand-in to each installed package, or module of one, whose import fails within the block."""
    builtins.__import__ = _replacing_import
    try:
        yield
    finally:
        if builtins.__import__ is _replacing_import:  # or the project has its own hook
            builtins.__import__ = _checked_import if _top_names else _import


def _replacing_import(name: str, globals: Any = None, locals: Any = None, fromlist: Any = (), level: int = 0) -> Any:
    earlier_warnings = len(_refusal.warnings)
    try:
        return _checked_import(name, globals, locals, fromlist, level)
    except Exception as error:
        module = "" if level else _failed_module(error)
        if not module or not _needs_stand_in(module, globals or {}):
            raise
        package = _failed_package(module, error)
    _add(package)
    _replace(package)
    _refusal.warnings[earlier_warnings:] = [f"{package}. Tasks fail if they use it"]
    return _replacing_import(name, globals, locals, fromlist)  # the statement can name more modules


def _needs_stand_in(module: str, importer: dict[str, Any]) -> bool:
    """Reports whether a module, given by its globals, gets a stand-in instead of the error of an import."""
    file = importer.get("__file__") or __file__
    if _is_own(file):
        return True
    is_other_package = package_of(file) not in ("", module.partition(".")[0])
    return is_other_package and next(_frames()).f_code.co_name == "<module>" and not _has_fallback(is_optional=False)


def _failed_module(error: Exception) -> str:
    """Returns the installed module whose import has raised an error. It returns "" if the project can fix the error with a
    requirement or a setting.
    """
    is_from_framework = type(error).__module__.partition(".")[0] in _FRAMEWORKS
    if is_from_framework or isinstance(error, (ModuleNotFoundError, KeyError, MemoryError)):
        return ""
    frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__)]
    failed = next((frame for frame in frames if frame.f_code.co_name == "<module>"), None)
    if not failed or any(_is_own(frame.f_code.co_filename) for frame in frames):
        return ""
    module: str = failed.f_globals["__name__"]
    top = module.partition(".")[0]
    if top in _FRAMEWORKS or find(module) or "site-packages" not in failed.f_code.co_filename:
        return ""
    return module


def _failed_package(module: str, error: Exception) -> Package:
    """Describes the installed package of a module. A namespace that several packages share, such as google, stands for itself."""
    top = module.partition(".")[0]
    installed = importlib.metadata.distributions()  # packages_distributions would parse the metadata of all
    found = [each for each in installed if top in (each.read_text("top_level.txt") or "").split()]
    name, version = (found[0].name, found[0].version) if len(found) == 1 else (top, "")
    name = re.sub(r"[-_.]+", "-", name).lower()
    reason = f"importing {module} fails on Python 3.14 for WebAssembly, at {_traceback.origin(error)}"
    return Package(name, version, [module], reason, optional=name in _refusal.optional["package"], tried=True)
