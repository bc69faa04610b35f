"""Tells which tasks and schedules of a Celery application have obstacles in Windrow."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from .._checks import _inventory, _warnings
from ..django import _databases, _files
from . import _manifest, _sandbox


def parts() -> Iterator[dict[str, Any]]:
    """Yields the tasks and the entries of beat_schedule."""
    app = _sandbox.app()
    for task, obstacles in zip(_manifest.own(app), _warnings.obstacles(functions(), _files.faults)):
        fault = _manifest.fault(app, task)
        place = _manifest.where(task)
        yield {
            "kind": "task",
            "name": task.name,
            "place": place,
            "faults": [f"{place}: {fault}"] * bool(fault) + obstacles,
        }
    for name, entry in (app.conf.beat_schedule or {}).items():
        fault = _manifest.entry_fault(app, str(name), entry)
        yield {"kind": "schedule", "name": str(name), "place": "", "faults": [fault] if fault else []}


def functions() -> list[Any]:
    """Returns the functions of the tasks."""
    return [_manifest.function(task) for task in _manifest.own(_sandbox.app())]


def faults() -> list[str]:
    """Returns what must change for all tasks."""
    return _databases.faults if _manifest.own(_sandbox.app()) else [_manifest.no_tasks(_sandbox.app())]


def warnings() -> list[str]:
    """Returns what behaves differently, and is no obstacle."""
    return [*_sandbox.warnings(), *_warnings.warnings(functions(), with_obstacles=False)]


def inventory() -> dict[str, Any]:
    """Returns what to compare with a real worker, and the modules that its tasks would import later."""
    return {"items": _inventory.take(_sandbox.app()), "modules": _sandbox.preloaded}


def connections() -> list[str]:
    """Returns the names and hosts to which the tasks connect."""
    app = _sandbox.app()
    return [name for task in _manifest.own(app) for name in _manifest.connections(app, task)]


def services() -> list[Any]:
    """Returns the databases and other systems in the code."""
    return _manifest.services(_sandbox.app())
