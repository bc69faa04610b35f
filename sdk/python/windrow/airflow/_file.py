"""Imports one DAG file. As in Airflow, where each has a process of its own, it shares no modules of the user with other files."""

from __future__ import annotations

import contextlib
import dataclasses
import hashlib
import importlib.machinery
import importlib.util
import os
import sys
import types
from collections.abc import Collection, Iterator
from typing import Any

from .. import _traceback
from .._tasks import _schedule, _task, _workflow
from . import _compile, _graph, _ids, _refused

_codes: dict[str, types.CodeType] = {}
"""The user's compiled files."""

_created: list[tuple[str, Any, int]] = []
"""The DAGs of the running import: the module whose top level has created each, and how many tasks it had after that."""


class _Loader(importlib.machinery.SourceFileLoader):
    """Compiles each file of the user only once, however often it is imported."""

    def get_code(self, fullname: str) -> Any:
        if self.path not in _codes:
            _codes[self.path] = compile(self.get_data(self.path), self.path, "exec", dont_inherit=True)
        return _codes[self.path]

    def exec_module(self, module: types.ModuleType) -> None:
        before = {id(dag) for dag in _graph.dags.values()}
        super().exec_module(module)
        before |= {id(dag) for _, dag, _ in _created}
        _created.extend((self.path, dag, len(dag.tasks)) for dag in _graph.dags.values() if id(dag) not in before)


def _find_in(folder: str) -> Any:
    if not os.path.isdir(folder) or not f"{folder}/".startswith(_traceback.root) or "site-packages" in folder:
        raise ImportError("not a folder of the user")
    return importlib.machinery.FileFinder(folder, (_Loader, [".py"]))


def install() -> None:
    """Loads the user's modules with a cache from now on."""
    sys.path_hooks.insert(0, _find_in)


def _is_users(module: Any) -> bool:
    names = vars(module) if type(module) is types.ModuleType else {}
    place = names.get("__file__") or next(
        iter(getattr(names.get("__path__"), "_path", ())), ""
    )  # of a package without __init__.py
    return bool(place) and _traceback.package(f"{place}/") is None


@dataclasses.dataclass
class Content:
    """What the import of a file has defined, and how it has changed the process."""

    dags: dict[str, Any] = dataclasses.field(default_factory=dict)
    tasks: dict[str, _task.Task[Any, Any]] = dataclasses.field(default_factory=dict)
    workflows: dict[str, Any] = dataclasses.field(default_factory=dict)
    schedules: list[dict[str, Any]] = dataclasses.field(default_factory=list)
    modules: dict[str, Any] = dataclasses.field(default_factory=dict)
    path: list[str] = dataclasses.field(default_factory=list)
    environment: dict[str, str] = dataclasses.field(default_factory=dict)
    directory: str = "."

    def dag_of(self, workflow: str) -> Any:
        """Returns the DAG of a workflow, or None."""
        return next((dag for name, dag in self.dags.items() if _ids.workflow(name) == workflow), None)

    def restore(self) -> None:
        """Makes the process as it was after the import."""
        sys.modules.update(self.modules)
        sys.path[:] = self.path
        os.environ.update(self.environment)
        os.chdir(self.directory)
        _graph.dags.update(self.dags)


@contextlib.contextmanager
def isolated(content: Content) -> Iterator[None]:
    """Undoes what a block changes in the process, and stores that in the content."""
    modules, path, environment, directory = set(sys.modules), list(sys.path), dict(os.environ), os.getcwd()
    try:
        yield
    finally:
        content.modules = {
            name: sys.modules.pop(name) for name in sys.modules.keys() - modules if _is_users(sys.modules[name])
        }
        content.path, content.directory = list(sys.path), os.getcwd()
        content.environment = dict(os.environ.items() - environment.items())
        sys.path[:] = [*path, *(entry for entry in content.path if entry not in path and "site-packages" in str(entry))]
        for name in content.environment:
            del os.environ[name]
        os.environ.update(environment.items() - os.environ.items())
        os.chdir(directory)


def forget() -> None:
    """Forgets what the last file has defined."""
    for found in (
        _graph.dags,
        _graph.current,
        _refused.faults,
        _task.tasks,
        _task.clashes,
        _workflow.workflows,
        _schedule.schedules,
        _created,
    ):
        found.clear()


def execute(file: str) -> types.ModuleType:
    """Runs the top level of a file, under the name that Airflow gives its module."""
    forget()
    if os.path.dirname(file).endswith(".zip"):
        sys.path.insert(0, os.path.dirname(file))
    name = f"unusual_prefix_{hashlib.sha1(file.encode()).hexdigest()}_{os.path.basename(file).removesuffix('.py').replace('.', '_')}"
    spec = importlib.util.spec_from_file_location(
        name, file, loader=_Loader(name, file), submodule_search_locations=None
    )
    assert spec and spec.loader
    sys.modules[name] = module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def find_dags(module: types.ModuleType, files: Collection[str]) -> dict[str, Any]:
    """Returns the DAGs that Airflow would find in an executed file. Those that it has only imported from other DAG files are theirs."""
    _graph.drop_unregistered([module])
    for file, dag, size in _created:
        if file != module.__file__ and file in files and len(dag.tasks) == size and dag in _graph.dags.values():
            dag.drop()
    if importlib.util.find_spec("airflow_local_settings"):
        _apply_policies(importlib.import_module("airflow_local_settings"))
    return dict(_graph.dags)


def _apply_policies(settings: types.ModuleType) -> None:
    """Calls the cluster policies, which can change or refuse DAGs and tasks."""
    for dag in _graph.dags.values():
        if policy := getattr(settings, "dag_policy", None):
            policy(dag)
        if policy := getattr(settings, "task_policy", None):
            for task in dag.tasks:
                policy(task)


def finish(content: Content) -> None:
    """Turns the DAGs into workflows, and stores them in the content with everything else that the file has defined."""
    _compile.finish()
    content.dags, content.tasks = dict(_graph.dags), dict(_task.tasks)
    content.workflows, content.schedules = dict(_workflow.workflows), list(_schedule.schedules)
