"""DAGs, groups and the dependencies between tasks."""

from __future__ import annotations

import datetime
import itertools
import sys
from collections.abc import Iterable, Iterator
from typing import Any

from .. import _traceback
from .._errors import DefinitionError
from .._tasks import _steps
from . import _refused

dags: dict[str, DAG] = {}
"""All DAGs by id."""

current: list[DAG] = []
"""The DAGs whose with blocks are open."""


class Label:
    """The label of a dependency, for people."""

    def __init__(self, label: str) -> None:
        self.label = label
        self.before: list[Any] = []

    def __rrshift__(self, other: Any) -> Label:
        self.before = listed(other)
        return self

    def __rshift__(self, other: Any) -> Any:
        connect(self.before, other)
        return other

    def __rlshift__(self, other: Any) -> Label:
        self.before = listed(other)
        return self

    def __lshift__(self, other: Any) -> Any:
        connect(other, self.before)
        return other


def listed(value: Any) -> list[Any]:
    return list(value) if isinstance(value, (list, tuple, set)) else [value]


class Dependencies:
    """The operators ``>>`` and ``<<`` of tasks, results and groups."""

    def first(self) -> Iterable[Any]:
        """Returns the tasks that wait if this depends on others."""
        raise NotImplementedError

    def last(self) -> Iterable[Any]:
        """Returns the tasks that others wait for."""
        return self.first()

    def set_downstream(self, other: Any, edge_modifier: Any = None) -> None:
        connect(self, other)

    def set_upstream(self, other: Any, edge_modifier: Any = None) -> None:
        connect(other, self)

    def __rshift__(self, other: Any) -> Any:
        if isinstance(other, Label):
            return other.__rrshift__(self)
        connect(self, other)
        return other

    def __lshift__(self, other: Any) -> Any:
        if isinstance(other, Label):
            return other.__rlshift__(self)
        connect(other, self)
        return other

    def __rrshift__(self, other: Any) -> Any:
        connect(other, self)
        return self

    def __rlshift__(self, other: Any) -> Any:
        connect(self, other)
        return self


def connect(before: Any, after: Any) -> None:
    """Makes tasks run after others. Both can be lists and groups."""
    for one in listed(before):
        for two in listed(after):
            if not isinstance(one, Dependencies) or not isinstance(two, Dependencies):
                wrong = two if isinstance(one, Dependencies) else one
                raise DefinitionError(f"{wrong!r} is not a task, a result of a task or a group")
            downstream = list(two.first())
            for task in one.last():
                for other in downstream:
                    other.upstream.setdefault(task.task_id, task)
                    task.downstream.setdefault(other.task_id, other)


def chain(*tasks: Any) -> None:
    """Connects tasks in a row. Two lists of the same length are connected in pairs."""
    for one, two in itertools.pairwise(tasks):
        if isinstance(one, (list, tuple)) and isinstance(two, (list, tuple)):
            if len(one) != len(two):
                raise DefinitionError(f"chain cannot connect lists with {len(one)} and {len(two)} tasks")
            for left, right in zip(one, two):
                connect(left, right)
        elif isinstance(one, Label) or isinstance(two, Label):
            one >> two
        else:
            connect(one, two)


def chain_linear(*tasks: Any) -> None:
    """Connects each task with all tasks of the next list."""
    for one, two in itertools.pairwise(tasks):
        connect(one, two)


def cross_downstream(from_tasks: Any, to_tasks: Any) -> None:
    """Connects all tasks of one list with all of another."""
    connect(from_tasks, to_tasks)


class TaskGroup(Dependencies):
    """A group of tasks, whose ids begin with that of the group."""

    dag: DAG
    default_args: dict[str, Any]
    prefix: str

    def __init__(
        self,
        group_id: str | None = None,
        prefix_group_id: bool = True,
        parent_group: TaskGroup | None = None,
        dag: DAG | None = None,
        default_args: dict[str, Any] | None = None,
        tooltip: str = "",
        ui_color: str = "",
        ui_fgcolor: str = "",
        add_suffix_on_collision: bool = False,
        group_display_name: str = "",
    ) -> None:
        self.dag = dag or (parent_group.dag if parent_group else None) or the_dag(f"group {group_id}")
        self.parent = parent_group or (self.dag.groups[-1] if self.dag.groups else None)
        self.default_args = {**(self.parent.default_args if self.parent else {}), **(default_args or {})}
        self.children: list[Any] = []  # tasks and groups
        self.prefix = self.parent.prefix if self.parent else ""
        name = self.prefix + (group_id or "")
        taken = self.dag.group_ids
        if name in taken and add_suffix_on_collision:
            name = next(f"{name}__{n}" for n in range(1, len(taken) + 2) if f"{name}__{n}" not in taken)
        self.group_id = name
        if group_id:
            taken.add(name)
        if prefix_group_id and group_id:
            self.prefix = name + "."
        if self.parent:
            self.parent.children.append(self)

    def __enter__(self) -> TaskGroup:
        self.dag.groups.append(self)
        return self

    def __exit__(self, *_: object) -> None:
        self.dag.groups.pop()

    def tasks(self) -> Iterator[Any]:
        for child in self.children:
            if isinstance(child, TaskGroup):
                yield from child.tasks()
            else:
                yield child

    def first(self) -> Iterable[Any]:
        own = {task.task_id: task for task in self.tasks()}
        return [task for task in own.values() if not own.keys() & task.upstream.keys()]

    def last(self) -> Iterable[Any]:
        own = {task.task_id: task for task in self.tasks() if not task.is_teardown}
        return [task for task in own.values() if not own.keys() & task.downstream.keys()]

    def __iter__(self) -> Iterator[Any]:
        return self.tasks()


_OPTIONS = frozenset(
    "schedule_interval timetable catchup tags doc_md concurrency max_active_tasks max_active_runs max_consecutive_failed_dag_runs dagrun_timeout"
    " fail_fast fail_stop on_success_callback on_failure_callback deadline template_searchpath template_undefined render_template_as_native_obj user_defined_macros"
    " user_defined_filters is_paused_upon_creation dag_display_name access_control owner_links default_view orientation auto_register"
    " full_filepath disable_bundle_versioning".split()
)
"""The arguments of a DAG that have an effect here, or only help people."""


class DAG:
    """A DAG, which becomes a workflow."""

    def __init__(
        self,
        dag_id: str,
        description: str | None = None,
        schedule: Any = None,
        start_date: datetime.datetime | None = None,
        end_date: datetime.datetime | None = None,
        default_args: dict[str, Any] | None = None,
        params: dict[str, Any] | None = None,
        **options: Any,
    ) -> None:
        self.dag_id, self.description, self.default_args = dag_id, description, dict(default_args or {})
        self.schedule = (
            schedule if schedule is not None else options.pop("schedule_interval", options.pop("timetable", None))
        )
        self.start_date = start_date or self.default_args.get("start_date")
        self.end_date = end_date or self.default_args.get("end_date")
        self.params = dict(params or {})
        if unknown := options.keys() - _OPTIONS:
            _refused.refuse(f"Windrow has no argument {', '.join(sorted(unknown))} of a DAG", "remove it")
        self.options = options
        self.doc_md = options.get("doc_md")
        self.tags = list(options.get("tags") or ())
        self.task_dict: dict[str, Any] = {}
        self.groups: list[TaskGroup] = []  # the open ones
        self.group_ids: set[str] = set()
        self.inner: list[DAG] = []  # those of its mapped groups
        self.is_registered = False
        """Whether a with block has made it known. Otherwise, it counts only as a global variable of a DAG file."""
        self.line = _steps.caller()
        self.file, self.namespace = _origin()
        other = dags.get(dag_id)
        if other is not None and other.line != self.line:
            _refused.refuse(f"another DAG has the id {dag_id}, in {other.line}", "rename one of them")
        dags[dag_id] = self

    def __repr__(self) -> str:
        return f"<DAG: {self.dag_id}>"

    def __enter__(self) -> DAG:
        self.is_registered = self.options.get("auto_register", True)
        current.append(self)
        return self

    def __exit__(self, *_: object) -> None:
        current.pop()

    @property
    def tasks(self) -> list[Any]:
        return list(self.task_dict.values())

    @property
    def task_ids(self) -> list[str]:
        return list(self.task_dict)

    def get_task(self, task_id: str) -> Any:
        return self.task_dict[task_id]

    def has_task(self, task_id: str) -> bool:
        return task_id in self.task_dict

    def drop(self) -> None:
        """Keeps the DAG out of the upload."""
        dags.pop(self.dag_id, None)
        for inner in self.inner:
            inner.drop()

    def add(self, task: Any) -> None:
        if task.task_id in self.task_dict:
            raise DefinitionError(f"DAG {self.dag_id} has two tasks with the id {task.task_id}: rename one of them")
        self.task_dict[task.task_id] = task

    def free_id(self, name: str) -> str:
        """Returns an id for a further call of the same function, such as ``load__1``."""
        if name not in self.task_dict:
            return name
        return next(f"{name}__{n}" for n in range(1, len(self.task_dict) + 2) if f"{name}__{n}" not in self.task_dict)


def drop_unregistered(modules: Iterable[Any]) -> None:
    """Forgets the DAGs that Airflow would not find in the modules of DAG files, with the DAGs of their mapped groups."""
    if unregistered := [dag for dag in dags.values() if not dag.is_registered]:
        found = {id(value) for module in modules for value in getattr(module, "__dict__", {}).values()}
        for dag in unregistered:
            if id(dag) not in found:
                dag.drop()


def _origin() -> tuple[str, dict[str, Any]]:
    """Returns the user's file that creates a DAG, and its global names."""
    frame = sys._getframe(1)
    while frame.f_back and _traceback.package(frame.f_code.co_filename) is not None:
        frame = frame.f_back
    return frame.f_code.co_filename, frame.f_globals


def the_dag(what: str) -> DAG:
    """Returns the DAG whose with block is open."""
    if not current:
        raise DefinitionError(f"{what} belongs to no DAG: create it in `with DAG(…):`, or pass dag=")
    return current[-1]
