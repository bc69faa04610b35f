"""Callbacks and deadlines of DAGs, which become tasks of the module."""

from __future__ import annotations

import inspect
from typing import Any

from .._sandbox import _run
from .._tasks import _task
from . import _context, _graph, _running


class AsyncCallback:
    """A function that a deadline calls."""

    def __init__(self, callback_callable: Any, kwargs: dict[str, Any] | None = None) -> None:
        self.function, self.kwargs = callback_callable, kwargs or {}

    def __call__(self, context: Any) -> Any:
        return self.function(context=context, **self.kwargs)


class SyncCallback(AsyncCallback):
    """A function that a deadline calls."""


class DeadlineReference:
    """The time from which a deadline counts. Windrow knows the start of the run."""

    DAGRUN_QUEUED_AT = "queued_at"


class DeadlineAlert:
    """Calls a function if a run takes longer than an interval."""

    def __init__(self, reference: Any, interval: Any, callback: Any, name: str | None = None, **_: Any) -> None:
        self.reference, self.interval, self.callback = reference, interval, callback


def add(dag: Any) -> dict[str, Any]:
    """Adds the tasks for a DAG's callbacks, and returns the fields of the workflow that call them."""
    alert = dag.options.get("deadline")
    wanted = {
        "on_success": dag.options.get("on_success_callback"),
        "on_failure": dag.options.get("on_failure_callback"),
        "on_deadline": alert.callback if alert else None,
    }
    fields: dict[str, Any] = {"deadline": alert.interval} if alert else {}
    for field, functions in wanted.items():
        if functions:
            name = f"{dag.dag_id}.{field}"
            _task.tasks[name] = _task.Task(_caller(dag, functions), {"name": name})
            fields[field] = [{"task": f".{name}"}]
    return fields


def _caller(dag: Any, functions: Any) -> Any:
    def callback(event: Any) -> None:
        run = {"id": event["run"], "logical_date": event.get("logical_date") or event["created_at"]}
        context = _context.build(dag.tasks[-1], {"run": run})  # as Airflow, which passes the last task
        context["dag_run"].state = event.get("state")
        context["reason"] = (event.get("error") or {}).get("message", event.get("state"))
        _running.context = context
        for function in _graph.listed(functions):
            result = function(context)
            if inspect.iscoroutine(result):
                _run.wait(result)

    return callback
