"""The options of calls, from the arguments of operators."""

from __future__ import annotations

import datetime
from typing import Any

from .. import _duration
from . import _ids

_CLEAN_UP = datetime.timedelta(minutes=1)
"""The time that a task has after its execution_timeout, for on_kill and its callbacks."""


def span(value: Any) -> Any:
    return value if value in (None, "max") else _duration.text(value)


def task_name(task: Any, purpose: str = "") -> str:
    """Returns the name of the module's task for a task of a DAG, or for one of its helpers."""
    step = _ids.step(task.task_id)
    return _ids.task(task.dag.dag_id, _ids.helper(step, purpose) if purpose else step)


def of_call(task: Any) -> dict[str, Any]:
    """Returns the options of the calls that run a task."""
    limit = task.execution_timeout
    options: dict[str, Any] = {
        "timeout": span(limit + _CLEAN_UP if limit else "max"),
        "soft_timeout": span(limit or None),
        "memory": task._memory,
    }
    if task.queue != "default":
        options["queue"] = task.queue
    if task.max_active_tis_per_dag:
        options["concurrency_key"] = {"key": task_name(task), "limit": task.max_active_tis_per_dag}
    if task.retries:
        factor = task.retry_exponential_backoff
        options["retry"] = {
            "max": task.retries,
            "backoff": span(task.retry_delay),
            "factor": 2 if factor is True else factor or 1,
            **({"max_backoff": span(task.max_retry_delay)} if task.max_retry_delay else {}),
        }
    options["max_deliveries"] = min((task.retries or 0) + 1, 10_000)
    if task.pool != "default_pool":
        options |= {"pool": task.pool, "pool_slots": task.pool_slots}
    return {name: value for name, value in options.items() if value is not None}
