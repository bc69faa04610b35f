"""Turns DAGs into workflows."""

from __future__ import annotations

import contextlib
import importlib
import re
import sys
from typing import Any

from .._errors import DefinitionError
from .._tasks import _task, _values, _workflow
from . import (
    _assets,
    _attempt,
    _callbacks,
    _graph,
    _ids,
    _options,
    _params,
    _psycopg2,
    _refused,
    _rules,
    _runs,
    _sqlalchemy,
    _timetables,
)
from ._loops import Loop
from ._operator import expansion_of
from ._options import span, task_name
from ._settings import conf, is_set

notes: list[str] = []
"""What an upload tells about the rules that it has chosen."""

_UNTRIED = re.compile(r"airflow\.providers\.(apache\.spark|cncf\.kubernetes|docker|google)\b")
_CAPABILITIES = ["connection:*", "variables", "workflows"]


def finish() -> None:
    """Adds the DAGs of the imported files to the module."""
    if _refused.faults:
        raise DefinitionError(_refused.text())
    for name, adapt in (("sqlalchemy", _sqlalchemy.adapt), ("psycopg2", _psycopg2.adapt)):
        if name in sys.modules:  # it can have been imported before Airflow
            adapt(sys.modules[name])
    for dag in _graph.dags.values():
        if dag.tasks:
            _prepare(dag)
            _workflow.workflows[_ids.workflow(dag.dag_id)] = Workflow(dag)  # type: ignore[assignment]


def _prepare(dag: Any) -> None:
    """Does during the import what would otherwise take each attempt a second."""
    for package in ("croniter", "lazy_object_proxy"):
        importlib.import_module(package)
    dag.get_template_env().from_string("{% if ds %}{{ ds | ds }}{% endif %}")
    _attempt.describes_outlets(dag.tasks[0])


def _add(name: str, function: Any, description: str = "") -> str:
    """Adds a task to the module, and returns its name for a definition."""
    _task.tasks[name] = _task.Task(function, {"name": name, "description": description, "capabilities": _CAPABILITIES})
    return f".{name}"


def _note(text: str) -> None:
    if text not in notes:
        notes.append(text)


class Workflow:
    """The workflow of a DAG."""

    function = None

    def __init__(self, dag: Any) -> None:
        self.dag, self.name = dag, _ids.workflow(dag.dag_id)
        _runs.known[dag.dag_id] = dag
        dates = (
            "ds is the start of the data interval"
            if dag.version.major == 2
            else "ds is the time at which a run is due, and manual runs need --date for it"
        )
        _note(
            f"DAGs follow the rules of Airflow {dag.version.major} ({dates}), because {dag.version.reason}. To choose, set AIRFLOW_VERSION in [tool.windrow.env]"
        )
        for task in dag.tasks:
            for own in [task, *(task.body if isinstance(task, Loop) else ())]:
                self._register(own, is_step=own is task)
        with contextlib.suppress(DefinitionError):  # describe reports it
            if _timetables.is_computed(dag.timetable):
                _add(_timetables.task_name(dag), _timetables.next_run(dag))
        self._alerts = _graph.listed(dag.deadline)
        wanted = {
            "on_success": dag.on_success_callback,
            "on_failure": dag.on_failure_callback,
            "on_deadline": [one.callback for one in self._alerts],
        }
        self._callbacks = {
            field: [{"task": _add(_ids.task(dag.dag_id, _ids.helper("dag", field)), _callbacks.of_dag(dag, functions))}]
            for field, functions in wanted.items()
            if functions
        }

    def _register(self, task: Any, is_step: bool) -> None:
        for kind in (task.operator_class if task.is_mapped else type(task)).__mro__:
            if found := _UNTRIED.match(kind.__module__):
                _note(f"the operators of {found[0]} load, but have never run in Windrow: expect their tasks to fail")
            if kind.__name__ == "ExternalPythonOperator":
                _note(
                    "external_python tasks use the module's packages, not their own interpreter's: add these to your requirements"
                )
        if getattr(task, "sla", None) and task.dag.version.major == 2:
            _note("sla has no effect, so nobody hears of late tasks: use a DeadlineAlert")
        if expansion_of(task) and _callbacks.after(task, "failed"):
            _note(
                "mapped tasks get no on_failure_callback if their worker is lost: also set the DAG's on_failure_callback"
            )
        if is_step and not _has_code(task):
            return
        name = task_name(task)
        _add(name, _attempt.function(task), (task.doc_md or task.doc or "").strip().partition("\n")[0][:200])
        if is_step and _attempt.has_counter(task):
            _add(task_name(task, "items"), _attempt.counter(task))
        for field, state in (("on_failure", "failed"), ("on_retry", "up_for_retry")):
            if _callbacks.after(task, state) and (task.retries or state == "failed"):
                called = _add(task_name(task, state), _attempt.killed(task, state))
                if field == "on_retry" or not is_step or expansion_of(task):  # otherwise, its step has a link
                    _task.tasks[name].callbacks[field] = called

    def describe(self) -> dict[str, Any]:
        """Returns the definition as in ``PUT /v1/workflows/{name}``."""
        dag = self.dag
        try:
            if len(self._alerts) > 1:
                raise DefinitionError("it can have only one deadline")
            for task in dag.tasks:
                _rules.check_supported(task)
            schedule = self._schedule()
        except (DefinitionError, ValueError) as e:  # croniter raises the latter
            raise DefinitionError(f"{dag.line}: DAG {dag.dag_id}: {e}") from None
        definition = {
            "name": self.name,
            "description": dag.description,
            "tags": dag.tags,
            "schedule": schedule,
            "params": _params.schema(dag.params) if dag.params else None,
            "max_active_runs": dag.max_active_runs,
            "max_active_tasks": dag.max_active_tasks,
            "pause_after_failures": dag.max_consecutive_failed_dag_runs,
            "timeout": span(dag.dagrun_timeout),
            "deadline": span(self._alerts[0].interval) if self._alerts else None,
            "run_state": "leaves",
            "fail_fast": dag.fail_fast,
            "share_files": True,
            **self._callbacks,
            "tasks": {name: step for task in dag.tasks for name, step in _steps(task).items()},
        }
        return _present(definition)

    def _schedule(self) -> dict[str, Any]:
        dag = self.dag
        schedule = {**_timetables.schedule(dag), **({"assets": _assets.rule(dag.assets)} if dag.assets else {})}
        if schedule.keys() & {"cron", "every"} and "catchup" not in schedule:
            _note(
                "without a start_date, a new or resumed DAG waits for its next tick. Airflow can also run it for the last one"
            )
        if "every" in schedule and not dag.catchup:
            _note(
                "the ticks of a timedelta count from the start_date. With catchup=False, those of your Airflow can be at other times: use a cron expression"
            )
        is_paused = dag.is_paused_upon_creation
        if is_paused is None and (dag.schedule == "@once" or "misfire" in schedule):
            if is_paused := conf.getboolean("core", "dags_are_paused_at_creation"):
                _note(
                    "new DAGs with @once or catchup=False start paused, because they would repeat the last run of your Airflow: windrow workflow resume NAME"
                )
        elif is_paused is None:  # Airflow pauses all new DAGs
            is_unasked = bool(
                dag.catchup and not dag.is_catchup_set and dag.start_date and schedule.keys() - {"assets"}
            )
            option = ("core", "dags_are_paused_at_creation")
            is_paused = conf.getboolean(*option) if is_set(*option) else is_unasked
            if is_paused and is_unasked:
                _note(
                    "new DAGs without catchup=False start paused, because they would run for all dates since their start_date: windrow workflow resume NAME"
                )
        if schedule.keys() - {"assets"} and not is_paused:
            _note(
                "some new DAGs start at once, so they run twice if your Airflow still runs them: windrow workflow pause NAME"
            )
        return {**schedule, "start_paused": True} if schedule and is_paused else schedule


def _present(fields: dict[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in fields.items() if value not in (None, {}, [], 0)}


def _has_code(task: Any) -> bool:
    """Reports whether a task needs an attempt. As in Airflow, an empty one does if it has callbacks."""
    is_empty = (
        type(task).inherits_from_empty_operator is not False
        and not task.on_execute_callback
        and not task.on_success_callback
    )
    return (
        not is_empty
        or _rules.is_checked(task)
        or bool(expansion_of(task) or task._pre_execute_hook or task._post_execute_hook)
    )


def _steps(task: Any) -> dict[str, Any]:
    """Returns the step of a task, with its helpers."""
    name, rule = _ids.step(task.task_id), _rules.of_step(task)
    entry = {
        "after": [_ids.step(other) for other in sorted(task.upstream_task_ids)],
        "trigger_rule": None if rule == "all_success" else rule,
    }
    steps, step = {}, {**_action(task), **_effects(task), "setup": task.is_setup}
    if task.is_teardown:
        entry["trigger_rule"] = None
        step["teardown_of"] = [_ids.step(other.task_id) for other in task.upstream_list if other.is_setup]
        if not step["teardown_of"]:  # it always runs
            step["teardown_of"] = [_ids.helper(name, "setup")]
            steps[_ids.helper(name, "setup")] = {"wait": {"for": 0}, "setup": True}
        if task.on_failure_fail_dagrun:
            steps[_ids.helper(name, "check")] = {"wait": {"for": 0}, "after": [name], "trigger_rule": "none_failed"}
    if _attempt.has_counter(task):
        counter = _ids.helper(name, "items")
        steps[counter] = _present({"task": f".{task_name(task, 'items')}", **entry, "queue": step.get("queue")})
        entry = {"after": [counter]}
    return {**steps, name: _present({**step, **entry})}


def _action(task: Any) -> dict[str, Any]:
    """Returns what the step of a task does."""
    if not _has_code(task):
        return {"wait": {"for": 0}}
    call, options = {"task": f".{task_name(task)}"}, _options.of_call(task)
    if expansion := expansion_of(task):
        if _attempt.has_counter(task):
            over: Any = f"${{tasks{_values.member(_ids.helper(_ids.step(task.task_id), 'items'))}.result}}"
        else:
            over = [expansion.length(None)] * expansion.length(None)
        do = {**call, "kwargs": {"index": "${index}", "count": "${item}"}}
        limit = _present({"max_parallel": task.max_active_tis_per_dagrun})
        return {"map": {"over": over, "do": do, "skip_if_empty": True, **limit}, **options}
    if _callbacks.after(task, "failed"):
        options["link_error"] = [{"task": f".{task_name(task, 'failed')}"}]
    if isinstance(task, Loop):
        return {
            "loop": {
                "do": {**call, "kwargs": {"iteration": "${result}"}},
                "until": "result.stop",
                "max": task.max_iterations,
            },
            **options,
        }
    return {**({"branch": call} if _attempt.is_branch(task) else call), **options}


def _effects(task: Any) -> dict[str, Any]:
    """Returns how the step of a task is related to assets and to earlier runs."""
    outlets = [] if _has_code(task) and _attempt.describes_outlets(task) else task.outlets
    return {
        "wait_for_past": task.depends_on_past,
        "wait_for_downstream": task.wait_for_downstream,
        "outlets": [
            _assets.asset_name(one)
            for one in outlets
            if isinstance(one, _assets.Asset) and not isinstance(one, _assets.AssetAlias)
        ],
        "inlets": [_assets.asset_name(one) for one in task.inlets if isinstance(one, _assets.Asset)],
    }
