"""Tells what of a Celery application runs in Windrow as it is, for ``windrow import``."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterable
from typing import Any, Protocol

from . import _entry
from ._checks import _blockers, _environment, _missing, _services, _warnings


class _Project(Protocol):
    """What the package for Celery knows about a project."""

    def parts(self) -> Iterable[dict[str, Any]]:
        """Returns the tasks and schedules, each with its faults."""

    def functions(self) -> Iterable[Any]:
        """Returns the functions of the tasks."""

    def connections(self) -> Iterable[str]:
        """Returns the names and hosts to which the tasks connect."""

    def services(self) -> list[_services.Service]:
        """Returns the databases and other systems in the code."""


_project: _Project | None = None

_faults: list[str] = []
"""What ended the import of a file, or belongs to no part."""

_found: dict[str, Any] = {}
"""Other fields of the report."""


def load(entry: str) -> None:
    """Imports the project. Whatever fails becomes a part of the report."""
    global _project
    _environment.watch()
    for name, value in os.environ.items():
        if "${secrets." in value or "${vars." in value:  # only a cluster has them
            os.environ[name] = _environment.placeholder(name)
    search = _blockers.Search()
    search.run(lambda: _entry.load_celery(entry))
    _faults.extend(search.faults())
    if search.error:
        with contextlib.suppress(Exception):
            _found["services"] = [service.describe() for service in _services.find()]
        return
    from .celery import _report as celery

    _project = celery
    _faults.extend(celery.faults())
    _found.update(warnings=celery.warnings(), inventory=celery.inventory())


def manifest() -> dict[str, Any]:
    """Returns the report instead of a manifest."""
    found: dict[str, Any] = {"faults": _faults, "packages": _missing.packages, **_found}
    if _project:
        found["parts"] = list(_project.parts())
        if "warnings" not in found:
            found["warnings"] = _warnings.warnings(_project.functions())
        services = _project.services()
        found["services"] = [service.describe() for service in services]
        hosts = {host for host in _project.connections() if not host.endswith(_environment.PLACEHOLDER_DOMAIN)}
        found["connections"] = sorted(hosts - {service.host for service in services})
    return found
