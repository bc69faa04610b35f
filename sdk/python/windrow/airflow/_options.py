"""The options of calls, from the arguments of operators."""

from __future__ import annotations

from typing import Any

from .._tasks import _steps


def span(value: Any) -> str | None:
    return None if value is None else _steps.GROUP["timeout"](value)


def of_call(task: Any) -> dict[str, Any]:
    """Returns the options of the calls that run a task."""
    options = {"timeout": span(task.execution_timeout or "max"), "queue": task.queue, "memory": task.memory}
    if limit := task.max_active_tis_per_dag:
        options["concurrency_key"] = {"key": f"{task.dag.dag_id}.{task.task_id}", "limit": limit}
    if task.retries:
        options["retry"] = {
            "max": task.retries,
            "backoff": span(task.retry_delay),
            "factor": 2 if task.retry_exponential_backoff else 1,
            **({"max_backoff": span(task.max_retry_delay)} if task.max_retry_delay else {}),
        }
    if task.pool and task.pool != "default_pool":
        options |= {"pool": task.pool, "pool_slots": task.pool_slots}
    return {name: value for name, value in options.items() if value is not None}
