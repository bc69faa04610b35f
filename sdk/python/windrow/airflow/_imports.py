"""Makes ``import airflow`` work without Airflow. Its providers are installed packages, which import their base classes from here.

Airflow has moved its classes between modules several times. So each module that _modules lists has all names of _names.
"""

from __future__ import annotations

import importlib
import importlib.abc
import importlib.machinery
import sys
import types
from collections.abc import Callable, Sequence
from typing import Any

from . import _modules


class _Module(types.ModuleType):
    """One of Airflow's modules."""

    def __getattr__(self, name: str) -> Any:
        from . import _names  # only modules that use Airflow need it

        own, inner = self.__name__, f"{self.__name__}.{name}"
        if name.startswith("__") and name != "__version__":
            raise AttributeError(name)
        is_module = _modules.is_known(inner) or inner in sys.modules
        if is_module and own not in _modules.DECORATORS:
            return importlib.import_module(inner)
        found = _names.find(own, name)
        if found is not _names.MISSING:
            return found
        if is_module:
            return importlib.import_module(inner)
        raise AttributeError(f"Windrow has no {inner}")

    def __setattr__(self, name: str, value: Any) -> None:
        """Keeps the module airflow.decorators.task_group from hiding the decorator."""
        if not (isinstance(value, _Module) and self.__name__ in _modules.DECORATORS):
            super().__setattr__(name, value)


class _AdaptingLoader:
    """Changes a module of a provider after its import."""

    def __init__(self, loader: Any, adapt: Callable[[Any], None]) -> None:
        self._loader, self._adapt = loader, adapt

    def __getattr__(self, name: str) -> Any:
        return getattr(self._loader, name)

    def exec_module(self, module: types.ModuleType) -> None:
        self._loader.exec_module(module)
        self._adapt(module)


class _Finder(importlib.abc.MetaPathFinder, importlib.abc.Loader):
    """Finds Airflow's modules."""

    is_used = False

    def find_spec(self, name: str, path: Sequence[str] | None, target: Any = None) -> Any:
        if (
            name in ("sqlalchemy", "psycopg2")
            and self.is_used
            and (found := importlib.machinery.PathFinder.find_spec(name, path))
        ):
            return _adapted(found)
        if name != "airflow" and not (
            name.startswith("airflow.") and getattr(sys.modules.get("airflow"), "__loader__", None) is self
        ):
            return None
        installed = importlib.machinery.PathFinder.find_spec(name, path)
        is_real = installed is not None and installed.origin is not None
        if name == "airflow" and is_real and sys.platform != "wasi":
            return None
        if name.startswith("airflow.providers.") and is_real:
            return _adapted(installed)
        if not _modules.is_known(name):
            return None
        spec = importlib.machinery.ModuleSpec(name, self, is_package=True)
        spec.submodule_search_locations = list(installed.submodule_search_locations or ()) if installed else []
        return spec

    def create_module(self, spec: importlib.machinery.ModuleSpec) -> types.ModuleType:
        self.is_used = True
        return _Module(spec.name)

    def exec_module(self, module: types.ModuleType) -> None:
        """Does nothing: a module finds its names when they are used."""


def _adapted(spec: Any) -> Any:
    from . import _adapters

    if adapt := _adapters.BY_MODULE.get(spec.name.removeprefix("airflow.providers.")):
        spec.loader = _AdaptingLoader(spec.loader, adapt)
    return spec


def install() -> None:
    """Finds Airflow's modules here, unless a program has installed Airflow itself."""
    if _finder not in sys.meta_path:
        sys.meta_path.insert(sys.meta_path.index(importlib.machinery.PathFinder), _finder)


def is_used() -> bool:
    """Reports whether a file has imported one of Airflow's modules from here."""
    return _finder.is_used


_finder = _Finder()
