"""Tells what of an existing project runs in Windrow as it is, for ``windrow import``."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, Protocol

from . import _traceback
from ._checks import _environment, _missing, _services, _settings, _warnings
from ._errors import DefinitionError


class _Project(Protocol):
    """What the packages for Celery and Airflow know about a project."""

    def parts(self) -> Iterable[dict[str, Any]]:
        """Returns the tasks, DAGs and schedules, each with its faults."""

    def functions(self) -> Iterable[Any]:
        """Returns the functions of the tasks."""

    def connections(self) -> Iterable[str]:
        """Returns the names and hosts to which the tasks connect."""

    def services(self) -> list[_services.Service]:
        """Returns the databases and other systems in the code."""


_project: _Project | None = None

_faults: list[str] = []
"""What ended the import of a file, or belongs to no part."""


def load(entry: str, folder: str) -> None:
    """Imports the project. Whatever fails becomes a part of the report."""
    global _project
    from .airflow import _report as airflow  # makes Airflow's module names known

    _missing.install()
    _environment.watch()
    try:
        if ":" in entry:
            from .celery import _report as celery

            celery.load(entry)
            _project = celery
        else:
            _project = airflow
            airflow.load(entry, folder, _add)
    except BaseException as e:  # also SystemExit
        _add(e)


def _add(error: BaseException) -> None:
    """Adds an exception that ended an import."""
    error = _settings.explain(error) or error
    if advice := _environment.advice(error):
        error.args = (f"{error}: {advice}",)
    place = "" if isinstance(error, DefinitionError) else _traceback.place(error.__traceback__)
    _faults.append(f"{place}: {type(error).__name__}: {error}" if place else str(error))


def manifest() -> dict[str, Any]:
    """Returns the report instead of a manifest."""
    found: dict[str, Any] = {"faults": _faults, "packages": _missing.packages}
    if _project:
        found["parts"] = list(_project.parts())
        found["warnings"] = _warnings.warnings(_project.functions())
        services = _project.services()
        found["services"] = [service.describe() for service in services]
        found["connections"] = sorted(set(_project.connections()) - {service.host for service in services})
    return found
