"""Tells which tasks and schedules of a Celery application run in Windrow as they are."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from .._errors import DefinitionError
from . import _manifest, _sandbox
from ._sandbox import load as load


def parts() -> Iterator[dict[str, Any]]:
    """Yields the tasks and the entries of beat_schedule."""
    app = _sandbox.app()
    for task in _manifest.own(app):
        fault = _manifest.fault(app, task)
        place = _manifest.where(task)
        yield {"kind": "task", "name": task.name, "place": place, "faults": [f"{place}: {fault}"] if fault else []}
    for name, entry in (app.conf.beat_schedule or {}).items():
        try:
            _manifest.entry(app, str(name), entry)
            faults = []
        except DefinitionError as e:
            faults = [str(e)]
        yield {"kind": "schedule", "name": str(name), "place": "", "faults": faults}


def functions() -> list[Any]:
    """Returns the functions of the tasks."""
    return [_manifest.function(task) for task in _manifest.own(_sandbox.app())]


def connections() -> list[str]:
    """Returns the names and hosts to which the tasks connect."""
    app = _sandbox.app()
    return [name for task in _manifest.own(app) for name in _manifest.connections(app, task)]


def services() -> list[Any]:
    """Returns the databases and other systems in the code."""
    return _manifest.services(_sandbox.app())
