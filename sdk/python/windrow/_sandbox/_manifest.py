"""Describes the content of the module for the upload."""

from __future__ import annotations

import re
from typing import Any

from .._checks import _unstarted, _warnings
from .._errors import DefinitionError
from .._tasks._schedule import schedules
from .._tasks._task import Task, clashes, tasks
from .._tasks._workflow import workflows

SDK = "windrow-python/1"

_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_.-]{0,254}")


def manifest() -> dict[str, Any]:
    """Returns the manifest. The error lists everything that is wrong."""
    if not tasks and not workflows:
        raise DefinitionError("this module has no tasks: write @task above a function")
    faults = [clash(one, two) for one, two in clashes]
    faults += sorted(_unstarted.faults(tasks.values()))
    entries = []
    for task in tasks.values():
        try:
            entries.append(describe(task))
        except DefinitionError as e:
            faults.append(f"{task.where()}: {e}")
    definitions = []
    warnings = []
    for name, flow in workflows.items():
        if getattr(flow, "_clashes", False):
            faults.append(f'two workflows are called {name}: rename one of them, or use @workflow(name="…")')
        try:
            definitions.append(flow.describe())
        except DefinitionError as e:
            faults.append(str(e))
        for param in sorted(getattr(flow, "_shown", ())):
            warnings.append(
                f"runs of {name} show their parameter {param}, although a task redacts it: let the task read it with windrow.secret"
            )
    if faults:
        raise DefinitionError("\n".join(faults))
    found = {
        "abi": 1,
        "sdk": SDK,
        "tasks": entries,
        "workflows": definitions,
        "schedules": schedules,
        "warnings": [*warnings, *_warnings.warnings(task.function for task in tasks.values())],
    }
    return {name: value for name, value in found.items() if value}


def describe(task: Task[Any, Any]) -> dict[str, Any]:
    """Returns the entry of a task, or raises DefinitionError."""
    if not _NAME.fullmatch(task.name):
        raise DefinitionError(
            f"task {task.name}: the name must start with a letter or _, followed by A-Z, a-z, 0-9, _, . and -"
        )
    return task.describe()


def clash(one: Task[Any, Any], two: Task[Any, Any]) -> str:
    if one.where() == two.where():
        return (
            f'two tasks are called {one.name}, both from {one.where()}: name them with @task(name="…"). A decorator keeps the'
            " names of its functions if it uses functools.wraps"
        )
    return f'two tasks are called {one.name}, in {one.where()} and {two.where()}: rename one of them, or use @task(name="…")'
