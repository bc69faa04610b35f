"""What a running task knows: the context of templates and functions."""

from __future__ import annotations

import datetime
import types
from typing import Any

from .._schema import _json
from .._tasks._context import context as attempt
from .._tasks._state import state
from . import _assets, _dates, _events, _graph, _params, _running, _settings, _template, _timetables
from ._operator import RETURN

_TTL = "7d"  # of XComs that no definition names
_MAX_XCOM_BYTES = 60_000
_TYPES = {"asset": "asset_triggered", "child": "manual", None: "manual"}
_DATES = {"": _dates.ds, "_nodash": _dates.ds_nodash}
_NEIGHBOURS = {"yesterday": datetime.timedelta(days=-1), "tomorrow": datetime.timedelta(days=1)}


class TaskInstance:
    """The running task, with its XComs."""

    def __init__(self, task: Any, call: dict[str, Any], run: dict[str, Any]) -> None:
        self.task, self.task_id, self.dag_id = task, task.task_id, task.dag.dag_id
        self.run_id, self.results = run["id"], call.get("results") or {}
        self.map_index = call["index"] if call.get("index") is not None else -1
        self.try_number = attempt.retries + 1  # an attempt that continues after a wait is the same try
        self.state, self.hostname, self.queue, self.pool = "running", "", task.queue, task.pool
        self.max_tries = task.retries or 0
        self.start_date, self.end_date = datetime.datetime.now(datetime.timezone.utc), None
        self.operator = type(task).__name__
        self.dag_run: Any = None
        self.logical_date = self.execution_date = None
        self.attempt_id = attempt.task_id  # in the cluster

    def __repr__(self) -> str:
        return f"<TaskInstance: {self.dag_id}.{self.task_id} {self.run_id}>"

    @property
    def duration(self) -> float:
        return (datetime.datetime.now(datetime.timezone.utc) - self.start_date).total_seconds()

    @property
    def log_url(self) -> str:
        """The page of the task in the web UI, whose address is Airflow's setting ``base_url``."""
        base = _settings.conf.get("api", "base_url") or _settings.conf.get("webserver", "base_url")
        return f"{base.rstrip('/')}/#/tasks/{self.attempt_id}"

    def get_dagrun(self) -> Any:
        return self.dag_run

    def get_template_context(self) -> Any:
        return _running.context

    def _key(self, task_id: str, index: int, key: str) -> str:
        return f"airflow:{self.run_id}:{task_id}:{index}:{key}"

    def xcom_push(self, key: str, value: Any, **_: Any) -> None:
        """Stores a value for the other tasks of the run."""
        text = _json.encode(value)
        if len(text) > _MAX_XCOM_BYTES:
            if key != RETURN:
                raise ValueError(
                    f"the XCom {key} has {len(text)} bytes, the limit is {_MAX_XCOM_BYTES}: return the value instead"
                )
            value = {"too_large": len(text)}
            state.shared.set(self._key(self.task_id, self.map_index, key), value, ttl=_TTL)
            return
        state.shared.set(self._key(self.task_id, self.map_index, key), {"value": value}, ttl=_TTL)

    def xcom_pull(
        self,
        task_ids: Any = None,
        dag_id: str | None = None,
        key: str = RETURN,
        default: Any = None,
        map_indexes: Any = None,
        **_: Any,
    ) -> Any:
        """Returns a value that another task of the run has stored or returned."""
        if dag_id not in (None, self.dag_id):
            raise ValueError(f"xcom_pull cannot read from another DAG ({dag_id}): use an asset, or the key-value state")
        if task_ids is None:
            task_ids = list(self.task.upstream)
            found = [value for name in task_ids if (value := self._pull(name, key, None, None)) is not None]
            return found[0] if found else default
        if isinstance(task_ids, str):
            return self._pull(task_ids, key, default, map_indexes)
        return [self._pull(name, key, default, map_indexes) for name in task_ids]

    def _pull(self, task_id: str, key: str, default: Any, index: Any) -> Any:
        if key == RETURN and task_id in self.results and index is None:
            return self.results[task_id]
        if index is None and task_id in self.task.dag.task_dict and hasattr(self.task.dag.task_dict[task_id], "lists"):
            found, index = [], 0
            while (stored := state.shared.get(self._key(task_id, index, key))) is not None:
                found.append(stored.get("value"))
                index += 1
            return found
        stored = state.shared.get(self._key(task_id, -1 if index is None else index, key))
        if stored is not None and "too_large" in stored:
            raise ValueError(
                f"the result of {task_id} has {stored['too_large']} bytes, which xcom_pull can only read from a direct upstream task:"
                " pass the result as an argument"
            )
        return default if stored is None else stored["value"]

    def read(self, operator: Any, key: str) -> Any:
        """Returns the result of a task, or one of its other XComs."""
        result = self.results.get(operator.task_id)
        if key == RETURN:
            return result
        return (
            result[key] if isinstance(result, dict) and key in result else self._pull(operator.task_id, key, None, None)
        )


class Store:
    """Values that outlive an attempt, such as the id of an external job."""

    def __init__(self, name: str) -> None:
        self._name = name

    def get(self, key: str, default: Any = None) -> Any:
        found = state.shared.get(f"{self._name}:{key}")
        return default if found is None else found["value"]

    def set(self, key: str, value: Any, retention: Any = None) -> None:
        seconds = (
            retention
            if isinstance(retention, datetime.timedelta) and retention < datetime.timedelta(days=3650)
            else None
        )
        state.shared.set(f"{self._name}:{key}", {"value": value}, ttl=seconds)
        state.commit()

    def delete(self, key: str) -> None:
        del state.shared[f"{self._name}:{key}"]
        state.commit()

    async def aget(self, key: str, default: Any = None) -> Any:
        return self.get(key, default)

    async def aset(self, key: str, value: Any, retention: Any = None) -> None:
        self.set(key, value, retention)


class _AssetStores:
    def __getitem__(self, asset: Any) -> Store:
        return Store(f"airflow:asset:{asset.uri}")


def build(task: Any, call: dict[str, Any]) -> dict[str, Any]:
    """Returns the context of an attempt."""
    run = call["run"]
    instance = TaskInstance(task, call, run)
    day = _dates.parse(run["logical_date"])
    start, end = _dates.parse(run.get("data_interval_start")) or day, _dates.parse(run.get("data_interval_end")) or day
    older = {}
    if isinstance(task.dag.schedule, _timetables.Timetable):
        start, end = _timetables.interval(task.dag, day)
    elif day == end and _assets.is_dated_by_start(task.dag.schedule):
        day = start
        older = {"next_execution_date": end, "next_ds": _dates.ds(end), "next_ds_nodash": _dates.ds_nodash(end)}
    triggers = _events.Events(_assets.assets_in(task.dag.schedule), run.get("events") or [])
    loop = call.get("loop")
    params = _params.merged(call.get("params") or {}, task)
    dag_run = types.SimpleNamespace(
        run_id=run["id"], conf=call.get("params") or {}, logical_date=day, data_interval_start=start, data_interval_end=end,
        execution_date=day, end_date=None, dag_id=task.dag.dag_id, run_type=_TYPES.get(run.get("type"), run.get("type")), state="running", run_after=end, start_date=end, partition_key=None,
    )  # fmt: skip
    instance.dag_run, instance.logical_date, instance.execution_date = dag_run, day, day
    variables = {name: value for name, value in (call.get("vars") or {}).items() if value is not None}
    return {
        "dag": task.dag, "task": task, "ti": instance, "task_instance": instance, "run_id": run["id"], "dag_run": dag_run, "params": params,
        "conf": {}, "logical_date": day, "execution_date": day, "data_interval_start": start, "data_interval_end": end,
        "ds": _dates.ds(day), "ds_nodash": _dates.ds_nodash(day), "ts": day.isoformat(), "ts_nodash": day.strftime("%Y%m%dT%H%M%S"),
        "ts_nodash_with_tz": day.isoformat().replace("-", "").replace(":", ""), "macros": _template.macros, "test_mode": False,
        "task_instance_key_str": f"{task.dag.dag_id}__{task.task_id}__{day.strftime('%Y%m%d')}", "inlets": task.inlets, "outlets": task.outlets,
        "inlet_events": _events.Events([asset for asset in _graph.listed(task.inlets or []) if isinstance(asset, _assets.Asset)]),
        "triggering_asset_events": triggers, "triggering_dataset_events": triggers, "outlet_events": _events.Outlets(),
        "var": types.SimpleNamespace(value=variables, json=variables), "conn": _settings.Connections(), **older,
        **{f"{name}_ds{form}": text(day + days) for form, text in _DATES.items() for name, days in _NEIGHBOURS.items()},
        "task_state_store": Store(f"airflow:{run['id']}:{task.task_id}:{instance.map_index}:store"), "asset_state_store": _AssetStores(),
        "expanded_ti_count": None, "prev_data_interval_start_success": None, "prev_data_interval_end_success": None,
        "variables": variables, "call": {name: value for name, value in call.items() if name not in ("index", "iteration")}, "iteration": call.get("iteration"),
        **({"loop": types.SimpleNamespace(**loop)} if loop else {}),
    }  # fmt: skip
