"""Runs and their tasks, as Airflow describes them. The cluster answers each question when the code asks."""

from __future__ import annotations

import datetime
import functools
import json
from collections.abc import Iterator
from typing import Any

from .._schema import _json
from .._tasks import _host
from . import _ids, _operator, _running, _timetables, _timezone, _xcom
from ._constants import XCOM_RETURN_KEY, DagRunState, DagRunType, TaskInstanceState
from ._exceptions import AirflowException
from ._graph import listed
from ._helpers import LoggingMixin, TaskInstanceKey
from ._settings import conf

known: dict[str, Any] = {}
"""The DAGs of this module by id. Of those in other modules, only the runs are known."""

RUN_ID = "airflow_run_id"
"""The label of a run whose id a task has chosen."""

_STATES = {
    "received": "queued",
    "started": "running",
    "retry": "up_for_retry",
    "failure": "failed",
    "revoked": "failed",
    "pending": None,
}
_TYPES = {"child": "manual", "asset": "asset_triggered"}
_INSTANT = datetime.timedelta(microseconds=1)


def ask(operation: int, **request: Any) -> bytes:
    try:
        return _host.ask(operation, _json.encode({name: value for name, value in request.items() if value is not None}))
    except _host.HostError as e:
        raise AirflowException(e.args[-1]) from None


def _time(text: str | None) -> Any:
    return _timezone.convert_to_utc(_timezone.parse(text)) if text else None


class DagRun:
    """A run of a DAG. Windrow dates a scheduled run by its tick, and Airflow by the start of its data interval."""

    partition_key = partition_date = backfill_id = None

    def __init__(self, dag_id: str, stored: dict[str, Any]) -> None:
        self.dag_id, self.id = dag_id, stored["id"]
        self.dag: Any = known.get(dag_id)
        self.is_old = (self.dag or _running.context["dag"]).version.major == 2
        self.state = DagRunState("failed" if stored["state"] == "cancelled" else stored["state"])
        self.note, self.events = stored.get("note"), stored.get("events") or []
        self.queued_at, self.start_date, self.end_date = (
            _time(stored.get(name)) for name in ("created_at", "started_at", "finished_at")
        )
        self.tick = _time(stored.get("logical_date")) or self.queued_at
        origin = self._origin(stored)
        kind = _TYPES.get(origin["type"], origin["type"])
        self.run_type = DagRunType("dataset_triggered" if self.is_old and kind == "asset_triggered" else kind)
        self.external_trigger, self.is_backfill = kind == "manual", kind == "backfill"
        is_scheduled = kind in ("scheduled", "backfill")
        self.data_interval_start, self.data_interval_end = self._interval(origin, is_scheduled)
        self.date = self.logical_date = self.execution_date = self.data_interval_start if is_scheduled else self.tick
        if not self.is_old and (kind == "asset_triggered" or origin.get("undated")):
            self.logical_date = self.execution_date = self.data_interval_start = self.data_interval_end = None
        self.run_after = self.tick if is_scheduled else self.queued_at
        made = self.generate_run_id(self.run_type, self.logical_date if self.is_old else self.run_after)
        self.run_id = stored.get("labels", {}).get(RUN_ID) or made
        params = stored.get("params") or {}
        given = (
            stored.get("given", ())
            if origin is stored or params != origin.get("params", {})
            else origin.get("given", ())
        )
        self.conf = params if stored["type"] == "child" else {name: params[name] for name in given if name in params}

    @staticmethod
    def _origin(stored: dict[str, Any]) -> dict[str, Any]:
        """Returns the run that a rerun repeats with its dates."""
        while "rerun_of" in stored:
            earlier = json.loads(ask(_host.RUNS, id=stored["rerun_of"]))
            if not earlier or earlier[0].get("logical_date") != stored.get("logical_date"):
                break
            stored = earlier[0]
        return stored

    def _interval(self, stored: dict[str, Any], is_scheduled: bool) -> tuple[Any, Any]:
        start, end = (_time(stored.get(name)) or self.tick for name in ("data_interval_start", "data_interval_end"))
        if self.is_old and (
            sources := [
                run for event in self.events if (run := self.of_task(event.get("task_id"))) and run.logical_date
            ]
        ):
            return min(run.data_interval_start for run in sources), max(run.data_interval_end for run in sources)
        if stored.get("own_interval") or self.events:
            return start, end
        if self.dag is None:
            return (
                (start, end)
                if conf.getboolean("scheduler", "create_cron_data_intervals", self.is_old)
                else (self.tick, self.tick)
            )
        if is_scheduled:
            return _timetables.interval(self.dag, self.tick)
        start, end = map(_timezone.convert_to_utc, self.dag.timetable.infer_manual_data_interval(run_after=self.tick))
        return start, end

    def __repr__(self) -> str:
        return f"<DagRun {self.dag_id} @ {self.logical_date}: {self.run_id}, state:{self.state}>"

    @staticmethod
    def generate_run_id(run_type: Any, logical_date: Any = None, *, run_after: Any = None) -> str:
        return f"{run_type}__{(run_after or logical_date).isoformat()}"

    @classmethod
    def of_task(cls, task: str | None, dag_id: str | None = None) -> Any:
        """Returns the run that a task of the cluster belongs to, or None."""
        found = json.loads(ask(_host.RUNS, task=task)) if task else ()
        return next((cls(dag_id or stored["workflow"], stored) for stored in found), None)

    @classmethod
    def by_tick(cls, dag_id: str, first: Any = None, last: Any = None, state: Any = None) -> Iterator[DagRun]:
        """Yields the newest run for each date: upwards from ``first``, or downwards from ``last``."""
        while True:
            query = {"from": first, "to": last, "oldest_first": first is not None, "state": state, "limit": 10}
            page = [
                cls(dag_id, stored) for stored in json.loads(ask(_host.RUNS, workflow=_ids.workflow(dag_id), **query))
            ]
            yield from page
            if not page:
                return
            first, last = (page[-1].tick + _INSTANT, None) if first is not None else (None, page[-1].tick - _INSTANT)

    @classmethod
    def at(cls, dag_id: str, logical_date: Any) -> Any:
        """Returns the newest run with a logical date, or None. Its tick is that date, or the next one of the schedule."""
        date, found = _timezone.convert_to_utc(logical_date), []
        for run in cls.by_tick(dag_id, first=date):
            if run.logical_date == date:
                found.append(run)
            elif run.date > date and run.run_type in ("scheduled", "backfill"):
                break
        return max(found, key=lambda run: run.queued_at, default=None)

    @classmethod
    def find(
        cls, dag_id: Any, run_id: Any = None, execution_date: Any = None, state: Any = None, *, logical_date: Any = None
    ) -> list[DagRun]:
        """Returns runs of DAGs by their ids, logical dates or state, oldest first."""
        dates, ids, found = listed(execution_date or logical_date), set(listed(run_id)), []
        for name in listed(dag_id):
            missing = set(ids)
            for run in filter(None, (cls.at(name, date) for date in dates)) if dates else cls.by_tick(name):
                found += [run] if (not ids or run.run_id in ids) and state in (None, run.state) else []
                missing.discard(run.run_id)
                if ids and not missing:
                    break
        return sorted(found, key=lambda run: run.date)

    def earlier(self, state: Any = None) -> Iterator[DagRun]:
        """Yields the runs with earlier logical dates, by descending tick."""
        if self.logical_date is None:
            return iter(())
        last = self.tick + (
            self.data_interval_end - self.data_interval_start
        )  # a run can be due after a later one that a person has started
        return (
            run
            for run in self.by_tick(self.dag_id, last=last, state=state)
            if run.logical_date and run.date < self.date
        )

    def get_previous_dagrun(self, state: Any = None) -> Any:
        return next(self.earlier(state), None)

    def get_state(self) -> Any:
        return self.state

    def get_dag(self) -> Any:
        return self.dag

    def _steps(self, step: str | None, with_results: bool) -> list[dict[str, Any]]:
        found: list[dict[str, Any]] = []
        while True:
            page = json.loads(ask(_host.STEPS, run=self.id, step=step, results=with_results, after=len(found)))
            found += page["steps"]
            if not page["more"]:
                return found

    def instances(self, task_id: str, with_xcoms: bool = False) -> list[TaskInstance]:
        """Returns the instance of a task, or one for each item of a map."""
        return [TaskInstance(self, task_id, step) for step in self._steps(_ids.step(task_id), with_xcoms)]

    def get_task_instances(self, state: Any = None) -> list[TaskInstance]:
        by_step = {_ids.step(task_id): task_id for task_id in self.dag.task_dict} if self.dag else {}
        found = []
        for step in self._steps(None, False):
            task_id = by_step.get(step["step"]) if self.dag else _ids.task_id(step["step"])
            if task_id and (not self.dag or _operator.expansion_of(self.dag.task_dict[task_id])):
                found += self.instances(task_id)
            elif task_id:
                found.append(TaskInstance(self, task_id, step))
        return [
            ti
            for ti in found
            if state is None or ti.state in listed(list(state) if isinstance(state, frozenset) else state)
        ]

    def get_task_instance(self, task_id: str, *, map_index: int = -1) -> Any:
        return next((ti for ti in self.instances(task_id) if ti.map_index == map_index), None)


class TaskInstance(LoggingMixin):
    """A task in a run, or an item of a map. ``step`` is what the cluster knows about it."""

    hostname = ""

    def __init__(self, dag_run: DagRun, task_id: str, step: dict[str, Any]) -> None:
        self.dag_run, self.dag_id, self.run_id, self.task_id = dag_run, dag_run.dag_id, dag_run.run_id, task_id
        self.logical_date = self.execution_date = dag_run.logical_date
        self.id, self.map_index, self.try_number, self._step = (
            step["task"],
            step.get("index", -1),
            step.get("attempts", 0),
            step,
        )
        state = (
            "upstream_failed" if step.get("error") == "upstream_failed" else _STATES.get(step["state"], step["state"])
        )
        self.state = state and TaskInstanceState(state)
        self.start_date, self.end_date = _time(step.get("started_at")), _time(step.get("finished_at"))
        self.task: Any = dag_run.dag.task_dict.get(task_id) if dag_run.dag else None

    def __repr__(self) -> str:
        return f"<TaskInstance: {self.dag_id}.{self.task_id} {self.run_id} [{self.state}]>"

    max_tries = property(lambda self: self.task.retries)
    operator = property(lambda self: self.task.task_type)
    queue = property(lambda self: self.task.queue)
    pool = property(lambda self: self.task.pool)

    @property
    def key(self) -> TaskInstanceKey:
        return TaskInstanceKey(self.dag_id, self.task_id, self.run_id, self.try_number, self.map_index)

    @property
    def duration(self) -> Any:
        return self.start_date and self.end_date and (self.end_date - self.start_date).total_seconds()

    @property
    def log_url(self) -> str:
        """The page of the task in the web UI, whose address is Airflow's setting ``base_url``."""
        return f"{(conf.get('api', 'base_url') or conf.get('webserver', 'base_url')).rstrip('/')}/#/tasks/{self.id}"

    mark_success_url = log_url

    def get_dagrun(self) -> DagRun:
        return self.dag_run

    def current_state(self) -> Any:
        return self.dag_run.get_task_instance(self.task_id, map_index=self.map_index).state

    def get_previous_dagrun(self, state: Any = None) -> Any:
        return self.dag_run.get_previous_dagrun(state)

    def get_previous_ti(self, state: Any = None) -> Any:
        """In Airflow 2, the state is that of the run. In Airflow 3, it is that of the task."""
        is_old = self.dag_run.is_old
        found = (run.get_task_instance(self.task_id) for run in self.dag_run.earlier(state if is_old else None))
        return next((ti for ti in found if is_old or (ti and state in (None, ti.state))), None)

    @functools.cached_property
    def _xcoms(self) -> dict[str, Any]:
        """Its XComs as JSON values. The step must have been read with its result."""
        if self._step["state"] != "success":
            return _xcom.stored(self.id) if self.start_date or self.state in ("running", "queued", "deferred") else {}
        text = bytearray()
        while self._step.get("large") and (part := ask(_host.RESULT, task=self.id, offset=len(text))):
            text += part
        return _xcom.in_result(json.loads(text) if text else self._step.get("result"))

    def _select(self, key: str | None) -> list[Any]:
        return _xcom.select(self._xcoms, key, self.task is None or self.task.multiple_outputs)

    def xcom_values(self, task_id: str, key: str | None, run: DagRun | None = None) -> dict[int, Any]:
        """Returns the XComs with a key that the items of a task have, by their indexes. That of a task without items is -1."""
        found = (run or self.dag_run).instances(task_id, with_xcoms=True)
        return {ti.map_index: value for ti in found for value in ti._select(key)}

    def xcom_pull(
        self,
        task_ids: Any = None,
        dag_id: str | None = None,
        key: str | None = XCOM_RETURN_KEY,
        include_prior_dates: bool = False,
        *,
        map_indexes: Any = None,
        default: Any = None,
        run_id: str | None = None,
    ) -> Any:
        """Returns XComs of other tasks. The two versions of Airflow differ in what they return for several values, or for none."""
        run: Any = self.dag_run
        if dag_id not in (None, self.dag_id) or run_id not in (None, self.run_id):
            run = next(iter(DagRun.find(dag_id or self.dag_id, run_id or self.run_id)), None)
        runs = self._runs(run, dag_id or self.dag_id, include_prior_dates)
        pull = self._pull_as_2 if self.dag_run.is_old else self._pull_as_3
        return pull(
            task_ids if task_ids is None or isinstance(task_ids, str) else list(task_ids),
            key,
            runs,
            map_indexes,
            default,
        )

    def _runs(self, run: DagRun | None, dag_id: str, with_earlier: bool) -> Iterator[DagRun]:
        if run:
            yield run
        if with_earlier:
            yield from (
                run.earlier() if run else (other for other in DagRun.by_tick(dag_id) if other.date <= self.dag_run.date)
            )

    def _pull_as_2(self, task_ids: Any, key: str | None, runs: Iterator[DagRun], indexes: Any, default: Any) -> Any:
        def values(task_id: str, run: DagRun) -> dict[int, Any]:
            found = self.xcom_values(task_id, key, run)
            return (
                found
                if indexes is None
                else {at: found[at] for at in ([indexes] if isinstance(indexes, int) else indexes) if at in found}
            )

        if isinstance(task_ids, list) or not isinstance(indexes, (int, type(None))):
            return [
                value
                for run in runs
                for task_id in dict.fromkeys(_newest_first(run) if task_ids is None else listed(task_ids))
                for value in values(task_id, run).values()
            ]
        for run in runs:
            for task_id in listed(task_ids) or _newest_first(run):
                if found := values(task_id, run):
                    return list(found.values()) if indexes is None and -1 not in found else next(iter(found.values()))
        return default

    def _pull_as_3(self, task_ids: Any, key: str | None, runs: Iterator[DagRun], indexes: Any, default: Any) -> Any:
        all_runs, pulled = list(runs), []
        for task_id in [self.task_id] if task_ids is None else listed(task_ids):
            found = [self.xcom_values(task_id, key, run) for run in all_runs]
            if indexes is None:
                pulled += [value for values in reversed(found) for value in values.values()] or [None]
            for at in () if indexes is None else [indexes] if isinstance(indexes, int) else indexes:
                pulled.append(next((values[at] for values in found if values.get(at) is not None), default))
        is_single = not isinstance(task_ids, list) and isinstance(indexes, (int, type(None)))
        return pulled[0] if is_single and len(pulled) == 1 else pulled

    @staticmethod
    def get_dr_count(dag_id: str, logical_dates: Any = None, run_ids: Any = None, states: Any = None) -> int:
        return sum(not states or run.state in states for run in DagRun.find(dag_id, run_ids, logical_dates))

    @staticmethod
    def get_dagrun_state(dag_id: str, run_id: str) -> Any:
        return next((run.state for run in DagRun.find(dag_id, run_id)), None)

    @staticmethod
    def get_task_states(
        dag_id: str,
        map_index: Any = None,
        task_ids: Any = None,
        task_group_id: Any = None,
        logical_dates: Any = None,
        run_ids: Any = None,
    ) -> dict[str, dict[str, Any]]:
        """Returns the states of tasks by the id of their run. The index of an item follows the id of its task."""
        states: dict[str, dict[str, Any]] = {}
        for run in DagRun.find(dag_id, run_ids, logical_dates):
            found = (
                [ti for task_id in task_ids for ti in run.instances(task_id)] if task_ids else run.get_task_instances()
            )
            group = run.dag and run.dag.task_group_dict.get(task_group_id)
            inside = {task.task_id for task in group or ()}
            for ti in found:
                is_inside = (
                    not task_group_id
                    or ti.task_id in inside
                    or (not run.dag and ti.task_id.startswith(f"{task_group_id}."))
                )
                if is_inside and map_index in (None, ti.map_index):
                    states.setdefault(run.run_id, {})[
                        ti.task_id if ti.map_index < 0 else f"{ti.task_id}_{ti.map_index}"
                    ] = ti.state
        return states

    @staticmethod
    def get_ti_count(
        dag_id: str,
        map_index: Any = None,
        task_ids: Any = None,
        task_group_id: Any = None,
        logical_dates: Any = None,
        run_ids: Any = None,
        states: Any = None,
    ) -> int:
        found = TaskInstance.get_task_states(dag_id, map_index, task_ids, task_group_id, logical_dates, run_ids)
        return sum(not states or state in states for run in found.values() for state in run.values())


def _newest_first(run: DagRun) -> list[str]:
    """Returns the ids of the tasks that have started, from the last one that has ended to the first."""
    started = [ti for ti in run.get_task_instances() if ti.start_date or ti.state in ("running", "queued")]
    return list(
        dict.fromkeys(
            ti.task_id for ti in sorted(started, key=lambda ti: ti.end_date or _timezone.utcnow(), reverse=True)
        )
    )
