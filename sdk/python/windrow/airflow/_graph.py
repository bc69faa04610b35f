"""DAGs, groups and the dependencies between tasks."""

from __future__ import annotations

import datetime
import functools
import itertools
import os
import sys
from collections.abc import Iterable, Iterator
from typing import Any

from .. import _traceback
from .._errors import DefinitionError
from .._tasks import _steps
from . import _assets, _pendulum, _project, _refused, _template, _timetables, _timezone
from ._constants import NOTSET
from ._exceptions import OTHERS
from ._helpers import LoggingMixin
from ._params import DagParam, ParamsDict
from ._settings import conf, is_set

dags: dict[str, DAG] = {}
"""All DAGs by id."""

current: list[DAG] = []
"""The DAGs whose with blocks are open."""


def listed(value: Any) -> list[Any]:
    """Returns a value that can be one item, several or None as a list."""
    return list(value) if isinstance(value, (list, tuple, set)) else [] if value is None else [value]


class Dependencies:
    """The operators ``>>`` and ``<<`` of tasks, results and groups."""

    @property
    def roots(self) -> list[Any]:
        """The tasks that wait if this depends on others."""
        raise NotImplementedError

    @property
    def leaves(self) -> list[Any]:
        """The tasks that others wait for."""
        return self.roots

    def set_downstream(self, task_or_task_list: Any, edge_modifier: Any = None) -> None:
        connect(self, task_or_task_list)

    def set_upstream(self, task_or_task_list: Any, edge_modifier: Any = None) -> None:
        connect(task_or_task_list, self)

    def __rshift__(self, other: Any) -> Any:
        connect(self, other)
        return other

    def __lshift__(self, other: Any) -> Any:
        connect(other, self)
        return other

    def __rrshift__(self, other: Any) -> Any:
        connect(other, self)
        return self

    def __rlshift__(self, other: Any) -> Any:
        connect(self, other)
        return self


class Label(Dependencies):
    """The label of a dependency, for people. It connects what is before it with what is after it."""

    def __init__(self, label: str | None = None) -> None:
        self.label = label
        self.before: list[Any] = []
        self.after: list[Any] = []


def connect(before: Any, after: Any) -> None:
    """Makes tasks run after others. Both can be lists, groups and labels."""
    for one, two in itertools.product(*([None] if side is None else listed(side) for side in (before, after))):
        if not isinstance(one, Dependencies) or not isinstance(two, Dependencies):
            wrong = two if isinstance(one, Dependencies) else one
            raise DefinitionError(f"{wrong!r} is not a task, a result of a task or a group")
        if isinstance(two, Label):
            two.before.append(one)
            connect(one, _across(two.after, before))
        elif isinstance(one, Label):
            one.after.append(two)
            connect(_across(one.before, after), two)
        else:
            if (
                isinstance(two, TaskGroup) and two.dag.version.major > 2
            ):  # in Airflow 2, an empty group connects nothing
                two.before.append(one)
            for task, other in itertools.product(one.leaves or _before_empty(one), two.roots):
                _connect_tasks(task, other)


def _across(known: list[Any], added: Any) -> list[Any]:
    """Returns the first side of a label. If the label leaves a group, Airflow puts the whole group in the place of its task."""
    groups = [
        part.parent_group if isinstance(part, TaskGroup) else part.roots[0].task_group
        for part in (*known, *listed(added))
    ]
    is_inside = len(set(groups)) == 1
    return [
        part if is_inside or isinstance(part, TaskGroup) or not (group and group.group_id) else group
        for part, group in zip(known, groups)
    ]


def _before_empty(group: Any) -> list[Any]:
    """Returns the tasks that others wait for instead of a group without tasks."""
    return [task for part in getattr(group, "before", ()) for task in part.leaves or _before_empty(part)]


def _connect_tasks(task: Any, other: Any) -> None:
    dag = task.get_dag() or other.get_dag()
    if dag is None or (other.get_dag() or dag) is not dag:
        raise DefinitionError(
            f"{task.task_id} and {other.task_id} are not in the same DAG: create them in `with DAG(…):`, or pass dag="
        )
    task.dag = other.dag = dag
    other.upstream_task_ids.add(task.task_id)
    task.downstream_task_ids.add(other.task_id)


def chain(*tasks: Any) -> None:
    """Connects tasks in a row. Two lists of the same length are connected in pairs."""
    for one, two in itertools.pairwise(tasks):
        if not isinstance(one, (list, tuple)) or not isinstance(two, (list, tuple)):
            connect(one, two)
        elif len(one) != len(two):
            raise DefinitionError(f"chain cannot connect lists with {len(one)} and {len(two)} tasks")
        else:
            for left, right in zip(one, two):
                connect(left, right)


def chain_linear(*elements: Any) -> None:
    """Connects each task with all tasks of the next list."""
    for one, two in itertools.pairwise(elements):
        connect(one, two)


def cross_downstream(from_tasks: Any, to_tasks: Any) -> None:
    """Connects all tasks of one list with all of another."""
    connect(from_tasks, to_tasks)


class TaskGroup(Dependencies):
    """A group of tasks, whose ids begin with that of the group."""

    expansion: Any = None
    """The lists for whose items its tasks run, if it is mapped."""

    parent_group: Any

    def __init__(
        self,
        group_id: str | None,
        prefix_group_id: bool = True,
        parent_group: TaskGroup | None = None,
        dag: DAG | None = None,
        default_args: dict[str, Any] | None = None,
        tooltip: str = "",
        ui_color: str = "",
        ui_fgcolor: str = "",
        add_suffix_on_collision: bool = False,
        group_display_name: str = "",
        doc_md: str | None = None,
    ) -> None:
        self.dag: DAG = dag or (parent_group.dag if parent_group else None) or the_dag(f"group {group_id}")
        self.parent_group = parent_group or (self.dag.open_groups[-1] if group_id is not None else None)
        self.default_args: dict[str, Any] = {
            **(self.parent_group.default_args if self.parent_group else {}),
            **(default_args or {}),
        }
        self.prefix_group_id, self.tooltip, self.group_id = prefix_group_id, tooltip, group_id
        self.children: dict[str, Any] = {}  # tasks and groups
        self.before: list[Any] = []  # what it depends on
        if group_id is not None:
            parent: Any = self.parent_group
            name, taken = parent.child_id(group_id), self.dag.task_group_dict
            if name in taken and not add_suffix_on_collision:
                raise DefinitionError(f"DAG {self.dag.dag_id} has two groups with the id {name}: rename one of them")
            self.group_id = name = free_id(name, taken)
            taken[name] = parent.children[name] = self

    def __enter__(self) -> TaskGroup:
        self.dag.open_groups.append(self)
        current.append(self.dag)
        return self

    def __exit__(self, *_: object) -> None:
        current.pop()
        self.dag.open_groups.pop()

    def __iter__(self) -> Iterator[Any]:
        for child in self.children.values():
            yield from child if isinstance(child, TaskGroup) else [child]

    def __getitem__(self, label: str) -> Any:
        return self.children[self.child_id(label)]

    iter_tasks, get_child_by_label = __iter__, __getitem__

    def child_id(self, label: str) -> str:
        return f"{self.group_id}.{label}" if self.group_id and self.prefix_group_id else label

    def add(self, task: Any) -> Any:
        task.task_group.children.pop(task.task_id)
        task.task_group, self.children[task.task_id] = self, task
        return task

    @property
    def roots(self) -> list[Any]:
        own = {task.task_id for task in self}
        return [task for task in self if not own & task.upstream_task_ids]

    @property
    def leaves(self) -> list[Any]:
        own = {task.task_id for task in self if not task.is_teardown}
        last = [task for task in self if task.task_id in own and not own & task.downstream_task_ids]
        return [task for task in last if not (task.is_setup and task.downstream_task_ids)] or last

    def get_roots(self) -> list[Any]:
        return self.roots

    def get_leaves(self) -> list[Any]:
        return self.leaves


def free_id(name: str, taken: Any) -> str:
    """Returns an id that is not taken, such as ``load__1`` for the second call of a function."""
    base, _, number = name.rpartition("__")
    base = base if base and number.isdigit() else name
    numbers = (
        int(end) for start, _, end in (other.rpartition("__") for other in taken) if start == base and end.isdigit()
    )
    return f"{base}__{max(numbers, default=0) + 1}" if name in taken else name


class DAG(LoggingMixin):
    """A DAG, which becomes a workflow."""

    def __init__(
        self,
        dag_id: str,
        description: str | None = None,
        schedule: Any = NOTSET,
        *,
        schedule_interval: Any = NOTSET,
        timetable: Any = None,
        start_date: Any = None,
        end_date: Any = None,
        default_args: dict[str, Any] | None = None,
        params: Any = None,
        catchup: bool | None = None,
        template_searchpath: Any = None,
        template_undefined: Any = None,
        user_defined_macros: dict[str, Any] | None = None,
        user_defined_filters: dict[str, Any] | None = None,
        jinja_environment_kwargs: dict[str, Any] | None = None,
        render_template_as_native_obj: bool = False,
        concurrency: int | None = None,
        max_active_tasks: int | None = None,
        max_active_runs: int | None = None,
        max_consecutive_failed_dag_runs: int | None = None,
        dagrun_timeout: datetime.timedelta | None = None,
        deadline: Any = None,
        on_success_callback: Any = None,
        on_failure_callback: Any = None,
        fail_fast: bool = False,
        fail_stop: bool = False,
        is_paused_upon_creation: bool | None = None,
        auto_register: bool = True,
        tags: Iterable[str] | None = None,
        doc_md: str | None = None,
        **others: Any,
    ) -> None:
        _refused.check_arguments("DAG", others)
        self.dag_id, self.description, self.doc_md, self.tags = dag_id, description, doc_md, list(tags or ())
        self.dag_display_name = others.get("dag_display_name") or dag_id
        self.line, self.file = _steps.caller(), origin()
        self.fileloc = os.path.abspath(self.file)
        self.version = _project.version(self.file)
        if self.version.major > 2 and (schedule_interval is not NOTSET or timetable is not None):
            self.version = _project.Version(
                2, "some DAGs have schedule_interval or timetable, which Airflow 3 has removed"
            )
        _pendulum.adapt()
        self.default_args = dict(default_args or {})
        self.params = ParamsDict({**(params or {}), **self.default_args.pop("params", {})})
        start, end = (
            as_time(given or self.default_args.get(name))
            for name, given in (("start_date", start_date), ("end_date", end_date))
        )
        self.timezone = start.tzinfo if start else _timezone.default_zone()
        self.start_date, self.end_date = _timezone.convert_to_utc(start), _timezone.convert_to_utc(end)
        self._set_schedule(
            next((given for given in (schedule, schedule_interval) if given is not NOTSET), timetable or NOTSET)
        )
        self.is_catchup_set = catchup is not None
        self.catchup = (
            conf.getboolean("scheduler", "catchup_by_default", self.version.major == 2) if catchup is None else catchup
        )
        self.template_searchpath, self.template_undefined = listed(template_searchpath), template_undefined
        self.user_defined_macros, self.user_defined_filters = user_defined_macros, user_defined_filters
        self.jinja_environment_kwargs, self.render_template_as_native_obj = (
            jinja_environment_kwargs,
            render_template_as_native_obj,
        )
        self.max_active_tasks = max_active_tasks or concurrency
        if not self.max_active_tasks and is_set("core", "max_active_tasks_per_dag"):
            self.max_active_tasks = conf.getint("core", "max_active_tasks_per_dag")
        if max_consecutive_failed_dag_runs is None:
            max_consecutive_failed_dag_runs = conf.getint("core", "max_consecutive_failed_dag_runs_per_dag")
        self.max_active_runs = max_active_runs or conf.getint("core", "max_active_runs_per_dag")
        self.max_consecutive_failed_dag_runs, self.fail_fast = max_consecutive_failed_dag_runs, fail_fast or fail_stop
        self.dagrun_timeout, self.deadline = dagrun_timeout, deadline
        self.on_success_callback, self.on_failure_callback = on_success_callback, on_failure_callback
        self.is_paused_upon_creation, self.auto_register = is_paused_upon_creation, auto_register
        self.task_dict: dict[str, Any] = {}
        self.task_group_dict: dict[str, TaskGroup] = {}
        self.task_group = TaskGroup(None, dag=self)
        self.open_groups = [self.task_group]
        self.is_registered = False
        """Whether a with block has made it known. Otherwise, it counts only as a global variable of a DAG file."""
        other = dags.get(dag_id)
        if other is not None and other.line != self.line:
            _refused.refuse(f"another DAG has the id {dag_id}, in {other.line}", "rename one of them")
        dags[dag_id] = self

    def _set_schedule(self, when: Any) -> None:
        """Sets the timetable, and the assets that start runs. Airflow 2 runs a DAG daily unless it has another schedule."""
        is_old = self.version.major == 2
        if when is NOTSET:
            when = datetime.timedelta(days=1) if is_old and self.start_date else None
        self.schedule = self.schedule_interval = when
        self.assets: Any = None
        if isinstance(when, _assets.AssetOrTimeSchedule):
            when, self.assets = when.timetable, when.assets
        elif isinstance(when, (_assets.Rule, list, tuple, set)):
            when, self.assets = None, when
        self.timetable: Any = when
        if when == "@once":
            self.timetable = _timetables.OnceTimetable(needs_start=is_old)
        elif when in (None, "@none"):
            self.timetable = _timetables.NullTimetable()
        elif isinstance(when, str) and when != "@continuous":
            by_interval = conf.getboolean("scheduler", "create_cron_data_intervals", is_old)
            kind: Any = _timetables.CronDataIntervalTimetable if by_interval else _timetables.CronTriggerTimetable
            self.timetable = kind(when, timezone=self.timezone)
        elif isinstance(when, datetime.timedelta) or type(when).__name__ == "relativedelta":
            by_interval = conf.getboolean("scheduler", "create_delta_data_intervals", is_old)
            self.timetable = (
                _timetables.DeltaDataIntervalTimetable if by_interval else _timetables.DeltaTriggerTimetable
            )(when)
        elif not isinstance(when, _timetables.Timetable):
            name = when if isinstance(when, str) else type(when).__name__
            _refused.refuse(
                f"Windrow cannot run the schedule {name}", "use a cron expression, a timedelta, a timetable or assets"
            )
            self.timetable = _timetables.NullTimetable()

    def __repr__(self) -> str:
        return f"<DAG: {self.dag_id}>"

    def __enter__(self) -> DAG:
        self.is_registered = self.auto_register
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

    @property
    def roots(self) -> list[Any]:
        return [task for task in self.tasks if not task.upstream_task_ids]

    @property
    def leaves(self) -> list[Any]:
        return [task for task in self.tasks if not task.downstream_task_ids]

    @property
    def folder(self) -> str:
        return os.path.dirname(self.fileloc)

    @property
    def owner(self) -> str:
        return ", ".join(sorted({task.owner for task in self.tasks}))

    @property
    def task(self) -> Any:
        """``@task`` for this DAG."""
        return functools.partial(sys.modules["airflow"].task.python, dag=self)

    def param(self, name: str, default: Any = NOTSET) -> DagParam:
        if default is not NOTSET:
            self.params[name] = default
        return DagParam(name)

    def get_task(self, task_id: str) -> Any:
        if task_id not in self.task_dict:
            raise OTHERS["TaskNotFound"](f"DAG {self.dag_id} has no task {task_id}")
        return self.task_dict[task_id]

    def has_task(self, task_id: str) -> bool:
        return task_id in self.task_dict

    def get_template_env(self, *, force_sandboxed: bool = False) -> Any:
        return _template.environment(self, self.render_template_as_native_obj and not force_sandboxed)

    def set_dependency(self, upstream_task_id: str, downstream_task_id: str) -> None:
        connect(self.get_task(upstream_task_id), self.get_task(downstream_task_id))

    def add_task(self, task: Any) -> None:
        if self.task_dict.setdefault(task.task_id, task) is not task:
            raise DefinitionError(f"DAG {self.dag_id} has two tasks with the id {task.task_id}: rename one of them")
        task._dag, task.task_group = self, task.task_group or self.task_group
        task.task_group.children[task.task_id] = task

    def add_tasks(self, tasks: Iterable[Any]) -> None:
        for task in tasks:
            self.add_task(task)

    def drop(self) -> None:
        """Keeps the DAG out of the upload."""
        dags.pop(self.dag_id, None)


def as_time(value: Any) -> Any:
    """Returns a date of a DAG with its time zone."""
    if isinstance(value, str):
        return _timezone.parse(value)
    if isinstance(value, datetime.date) and not isinstance(value, datetime.datetime):
        value = datetime.datetime.combine(value, datetime.time())
    return _timezone.coerce_datetime(value)


def drop_unregistered(modules: Iterable[Any]) -> None:
    """Forgets the DAGs that Airflow would not find in the modules of DAG files."""
    if unregistered := [dag for dag in dags.values() if not dag.is_registered]:
        found = {id(value) for module in modules for value in getattr(module, "__dict__", {}).values()}
        for dag in unregistered:
            if id(dag) not in found:
                dag.drop()


def origin() -> str:
    """Returns the user's file that creates a DAG."""
    frame = sys._getframe(1)
    while frame.f_back and _traceback.package(frame.f_code.co_filename) is not None:
        frame = frame.f_back
    return frame.f_code.co_filename


def the_dag(what: str) -> DAG:
    """Returns the DAG whose with block is open."""
    if not current:
        raise DefinitionError(f"{what} belongs to no DAG: create it in `with DAG(…):`, or pass dag=")
    return current[-1]
