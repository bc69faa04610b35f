"""Starts runs of other DAGs, for TriggerDagRunOperator and ``trigger_dag``."""

from __future__ import annotations

import json
import time
from typing import Any

from .._tasks import _host, _wait
from . import _ids, _running, _runs, _timezone
from ._exceptions import OTHERS, AirflowException, AirflowFailException, AirflowSkipException, AirflowTaskTimeout
from ._runs import DagRun


def _start(dag_id: str, run_id: str, conf: Any, logical_date: Any, note: str | None = None) -> str:
    request = {"params": conf or {}, "logical_date": logical_date, "labels": {_runs.RUN_ID: run_id}, "note": note}
    return _runs.ask(_host.TRIGGER, workflow=_ids.workflow(dag_id), **request).decode()


def _exists(dag_id: str, run_id: str | None, logical_date: Any) -> bool:
    return bool((logical_date and DagRun.at(dag_id, logical_date)) or (run_id and DagRun.find(dag_id, run_id)))


def trigger_dag(
    dag_id: str,
    run_id: str | None = None,
    conf: Any = None,
    execution_date: Any = None,
    replace_microseconds: bool = True,
    *,
    logical_date: Any = None,
) -> Any:
    """Starts a run, and returns it."""
    date = logical_date or execution_date or _timezone.utcnow()
    date = date.replace(microsecond=0) if replace_microseconds else date
    if _exists(dag_id, run_id, date):
        raise OTHERS["DagRunAlreadyExists"](f"DAG {dag_id} has a run with this id or logical date")
    conf = json.loads(conf) if isinstance(conf, str) else conf
    return DagRun.of_task(_start(dag_id, run_id or DagRun.generate_run_id("manual", date), conf, date), dag_id)


def adapt(module: Any) -> None:
    """Does what Airflow's task runner does for the operator."""

    def trigger(self: Any, context: Any, run_id: str, parsed_logical_date: Any, parsed_run_after: Any = None) -> None:
        if parsed_run_after:
            raise AirflowFailException("Windrow starts the run at once: use a DateTimeSensor instead of run_after")
        name = self.trigger_dag_id
        is_generated = run_id == DagRun.generate_run_id("manual", parsed_logical_date or _timezone.utcnow())
        has_date = self.logical_date is not module.NOTSET
        if not self.reset_dag_run and _exists(
            name, None if is_generated else run_id, parsed_logical_date if has_date else None
        ):
            kind = AirflowSkipException if self.skip_when_already_exists else AirflowFailException
            raise kind(f"DAG {name} has a run with this id or logical date: set reset_dag_run=True to run it again")
        started = _start(name, run_id, self.conf, parsed_logical_date, self.note)
        ti = _running.get_current_context()["ti"]
        ti.xcom_push(module.XCOM_RUN_ID, run_id)
        end = ti.progress.started + (
            ti.task.execution_timeout.total_seconds() if ti.task.execution_timeout else float("inf")
        )
        while self.wait_for_completion:
            run = DagRun.of_task(started, name)
            if run.state in self.failed_states:
                raise AirflowException(f"run {run.id} of DAG {name} has the state {run.state}")
            if run.state in self.allowed_states:
                return
            if time.time() >= end:
                raise AirflowTaskTimeout(f"the task has taken longer than {ti.task.execution_timeout}")
            _wait.wait(min(self.poke_interval, end - time.time()), [] if run.end_date else [run.id])

    module.TriggerDagRunOperator._trigger_dag_af_3 = trigger
    module.TriggerDagRunOperator._renamed_arguments = {"execution_date": "logical_date"}
