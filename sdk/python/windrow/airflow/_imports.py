"""Makes ``import airflow`` work without Airflow.

Airflow has moved its classes between modules several times. So every module whose name begins with ``airflow.`` has all
names that this package knows.
"""

from __future__ import annotations

import importlib.abc
import importlib.machinery
import sys
import types
from collections.abc import Sequence
from typing import Any


class _Module(types.ModuleType):
    """One of Airflow's modules."""

    windrow = True

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__"):
            raise AttributeError(name)
        from . import _names, _unknown  # only modules that use Airflow need them

        if (value := _names.find(name)) is not None:
            return value
        if name.islower():  # perhaps a module, which the import system then looks for
            raise AttributeError(f"Windrow has no {self.__name__}.{name}")
        return _unknown.operator(name, self.__name__)


class _Finder(importlib.abc.MetaPathFinder, importlib.abc.Loader):
    """Finds Airflow's modules, and those of Kubernetes if the package is missing."""

    is_used = False

    def find_spec(self, name: str, path: Sequence[str] | None, target: Any = None) -> Any:
        if name.partition(".")[0] not in ("airflow", "kubernetes"):
            return None
        return importlib.machinery.ModuleSpec(name, self, is_package=True)

    def create_module(self, spec: importlib.machinery.ModuleSpec) -> types.ModuleType:
        if spec.name.startswith("kubernetes"):
            from . import _kubernetes

            return _kubernetes.Module(spec.name)
        self.is_used = True
        return _Module(spec.name)

    def exec_module(self, module: types.ModuleType) -> None:
        module.__path__ = []


def install() -> None:
    """Finds Airflow's modules here, unless Airflow itself is installed."""
    if _finder not in sys.meta_path:
        sys.meta_path.append(_finder)


def is_used() -> bool:
    """Reports whether a file has imported one of Airflow's modules from here."""
    return _finder.is_used


_finder = _Finder()
