"""What a running task knows: the context of templates and functions."""

from __future__ import annotations

import datetime
import functools
import types
from collections.abc import Callable
from typing import Any

from .._errors import Fatal
from .._tasks._state import State, state
from . import (
    _assets,
    _connections,
    _events,
    _ids,
    _macros,
    _project,
    _running,
    _serde,
    _settings,
    _template,
    _timetables,
    _timezone,
    _xcom,
)
from ._constants import XCOM_RETURN_KEY
from ._exceptions import AirflowException
from ._runs import DagRun, TaskInstance
from ._settings import conf


class RuntimeTaskInstance(TaskInstance):
    """The running task, or one whose callback runs. ``call`` has the arguments of its attempt."""

    def __init__(self, task: Any, cluster_id: str, try_number: int, call: dict[str, Any]) -> None:
        run = DagRun.of_task(cluster_id, task.dag.dag_id)
        if run is None:
            raise AirflowException(
                f"this task needs a run of its DAG: start one with `windrow workflow run {_ids.workflow(task.dag.dag_id)}`"
            )
        super().__init__(
            run,
            task.task_id,
            {"task": cluster_id, "state": "started", "attempts": try_number, "index": call.get("index", -1)},
        )
        self.task, self.call, self.start_date = task, call, _timezone.convert_to_utc(_timezone.utcnow())
        self.pushed = _xcom.Pushed(cluster_id, keeps_tuples=not run.is_old)
        self.skipped: list[str] = []
        """The ids of the tasks that a branch has not chosen."""
        self._context: Any = None

    def xcom_push(self, key: str, value: Any) -> None:
        self.pushed.push(key, value)

    def xcom_values(self, task_id: str, key: str | None, run: DagRun | None = None) -> dict[int, Any]:
        is_own_run = run is None or run is self.dag_run
        if is_own_run and task_id in self.call.get("results", ()):  # the tasks of a loop are no steps
            given = self.call["results"][task_id]
            return {
                int(at): value
                for at, result in given.items()
                for value in _xcom.select(_xcom.in_result(result), key, True)
            }
        found = super().xcom_values(task_id, key, run)
        if is_own_run and task_id == self.task_id:
            for value in _xcom.select(self.pushed.values, key, self.task.multiple_outputs):
                found[self.map_index] = value
        return found

    def get_template_context(self) -> Any:
        self._context = self._context or _build(self)
        return self._context

    def get_dag(self, dag_id: str) -> Any:
        raise AirflowException(f"a task cannot see whether DAG {dag_id} is paused: remove fail_when_dag_is_paused")


class XCom:
    """Reads XComs without a task instance."""

    @staticmethod
    def get_one(
        *, key: str = XCOM_RETURN_KEY, dag_id: str, task_id: str, run_id: str, map_index: int | None = None
    ) -> Any:
        return _running.get_current_context()["ti"].xcom_pull(
            task_id, dag_id, key, map_indexes=map_index, run_id=run_id
        )

    @staticmethod
    def get_value(*, ti_key: Any, key: str) -> Any:
        return XCom.get_one(
            key=key, dag_id=ti_key.dag_id, task_id=ti_key.task_id, run_id=ti_key.run_id, map_index=ti_key.map_index
        )


class Store:
    """Values that outlive an attempt, such as the id of an external job."""

    def __init__(self, name: str, ttl: str | None) -> None:
        self._name, self._ttl = name, ttl

    def get(self, key: str, default: Any = None) -> Any:
        found = state.shared.get(f"{self._name}:{key}")
        return default if found is None else _serde.decode(found["value"])

    def set(self, key: str, value: Any, retention: Any = None) -> None:
        self._check_alone()
        ttl = self._ttl if retention is None else retention if retention <= datetime.timedelta(days=365) else None
        state.shared.set(f"{self._name}:{key}", {"value": _serde.encode(value)}, ttl=ttl)
        state.commit()

    def delete(self, key: str) -> None:
        self._check_alone()
        del state.shared[f"{self._name}:{key}"]
        state.commit()

    @staticmethod
    def _check_alone() -> None:
        if State.has_changes:
            raise Fatal(
                "Airflow's store would also commit the changes of windrow.state: call state.commit() first, or change the state later"
            )

    async def aget(self, key: str, default: Any = None) -> Any:
        return self.get(key, default)

    async def aset(self, key: str, value: Any, retention: Any = None) -> None:
        self.set(key, value, retention)


class _AssetStores:
    def __getitem__(self, asset: Any) -> Store:
        return Store(f"airflow:asset:{_assets.asset_name(asset)}", None)


def _build(ti: RuntimeTaskInstance) -> dict[str, Any]:
    task, run, day = ti.task, ti.dag_run, ti.logical_date
    triggers = _events.Triggering(_assets.assets_in(task.dag.assets), run.events)
    params = {
        **task.dag.params,
        **task.params,
        **(run.conf if conf.getboolean("core", "dag_run_conf_overrides_params") else {}),
    }
    context = {
        "dag": task.dag, "task": task, "ti": ti, "task_instance": ti, "dag_run": run, "run_id": run.run_id, "params": params,
        "logical_date": day, "data_interval_start": run.data_interval_start, "data_interval_end": run.data_interval_end,
        **{name: text(day) for name, text in _template.FILTERS.items()},
        "task_instance_key_str": f"{ti.dag_id}__{ti.task_id}__{day.strftime('%Y%m%d') if day else run.run_id}", "map_index_template": task.map_index_template,
        "macros": _macros, "conn": _connections.Connections(), "var": {"value": _settings.Variables(False), "json": _settings.Variables(True)},
        "inlets": task.inlets, "outlets": task.outlets, "inlet_events": _events.Inlets(task.inlets), "outlet_events": _events.Outlets(),
        "triggering_asset_events": triggers, "expanded_ti_count": ti.call.get("count"), "task_reschedule_count": 0,
        "task_state_store": Store(f"airflow:{run.id}:{_ids.step(ti.task_id)}:{ti.map_index}", "30d"), "asset_state_store": _AssetStores(),
        **_history(run), **(_of_airflow_2(run, triggers) if run.is_old else {"partition_key": None, "partition_date": None}),
    }  # fmt: skip
    if day is None:
        context = {
            name: value
            for name, value in context.items()
            if name not in ("logical_date", *_template.FILTERS) and "data_interval" not in name
        }
    if "loop" in ti.call:
        context["loop"] = types.SimpleNamespace(**_serde.decode(ti.call["loop"]))
    return context


def _history(run: DagRun) -> dict[str, Any]:
    """Returns the dates of the last successful run. Finding it takes a request, so a project that never names them gets proxies."""
    import lazy_object_proxy

    previous = functools.cache(lambda: run.get_previous_dagrun("success"))
    names = [
        "data_interval_start",
        "data_interval_end",
        "start_date",
        "end_date",
        *(["execution_date"] if run.is_old else []),
    ]
    value: Callable[[Any], Any] = (
        (lambda read: read()) if _project.mentions(run.dag.file, "history") else lazy_object_proxy.Proxy
    )
    return {
        f"prev_{name}_success": value(functools.partial(lambda name: getattr(previous(), name, None), name))
        for name in names
    }


def _of_airflow_2(run: DagRun, triggers: Any) -> dict[str, Any]:
    """Returns the names that Airflow 3 has removed."""
    day, timetable = run.logical_date, run.dag.timetable
    before = after = day if run.external_trigger else None
    if not run.external_trigger and isinstance(timetable, _timetables.Ticks):
        has_intervals = isinstance(
            timetable, (_timetables.CronDataIntervalTimetable, _timetables.DeltaDataIntervalTimetable)
        )
        before, after = timetable._get_prev(day) if has_intervals else None, timetable._get_next(day)
    days = {
        "prev": before,
        "next": after,
        "yesterday": day - datetime.timedelta(days=1),
        "tomorrow": day + datetime.timedelta(days=1),
    }
    return {
        "execution_date": day, "prev_execution_date": before, "next_execution_date": after, "conf": conf, "test_mode": False,
        "triggering_dataset_events": {asset.uri: events for asset, events in triggers.items()},
        **{f"{name}_{form}": _template.FILTERS[form](date) for name, date in days.items() for form in ("ds", "ds_nodash")},
    }  # fmt: skip


def context_to_airflow_vars(context: Any, in_env_var_format: bool = False) -> dict[str, str]:
    """Returns the variables that describe a task to other programs, such as ``AIRFLOW_CTX_DAG_ID``."""
    ti, task = context["ti"], context["task"]
    found = {
        "dag_email": ",".join([task.email] if isinstance(task.email, str) else task.email or ()), "dag_owner": task.owner, "dag_id": ti.dag_id,
        "task_id": ti.task_id, "execution_date" if ti.dag_run.is_old else "logical_date": ti.logical_date and ti.logical_date.isoformat(),
        "try_number": ti.try_number, "dag_run_id": ti.run_id,
    }  # fmt: skip
    return {
        f"AIRFLOW_CTX_{name.upper()}" if in_env_var_format else f"airflow.ctx.{name}": str(value)
        for name, value in found.items()
        if value
    }
