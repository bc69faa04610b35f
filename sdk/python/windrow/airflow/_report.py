"""Tells which DAGs run in Windrow as they are."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Any

from .._checks import _services
from .._errors import DefinitionError
from .._sandbox import _user_module
from .._tasks import _task
from . import _compile, _folder, _graph, _refused


def load(entry: str, folder: str, failed: Callable[[BaseException], None]) -> None:
    """Imports all DAG files, or only one."""
    if entry == __package__:
        _folder.load(folder, failed)
    else:
        _user_module.load(entry, folder)


def parts() -> Iterator[dict[str, Any]]:
    """Yields the DAGs, and each file that must change."""
    faults = _refused.by_file()
    for file, texts in faults.items():
        yield {"kind": "file", "name": file, "place": "", "faults": texts}
    for dag in _graph.dags.values():
        if not dag.tasks or dag.line.rpartition(":")[0] in faults:
            continue
        try:
            _compile.Workflow(dag).describe()
            problems = []
        except DefinitionError as e:
            problems = [str(e)]
        yield {"kind": "DAG", "name": dag.dag_id, "place": dag.line, "faults": problems}


def functions() -> list[Any]:
    """Returns the functions of the tasks."""
    return [task.function for task in _task.tasks.values()]


def connections() -> list[str]:
    """Returns the names of the connections that operators have as arguments."""
    fields = [field for dag in _graph.dags.values() for task in dag.tasks for field in vars(task).items()]
    return sorted({value for name, value in fields if name.endswith("conn_id") and isinstance(value, str)})


def services() -> list[_services.Service]:
    """Returns the databases and other systems in the files."""
    return _services.find()
