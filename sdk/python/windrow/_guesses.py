"""Advice for names that users know from Celery and Airflow."""

from __future__ import annotations

from typing import TYPE_CHECKING

MAP = "use task.map(items), or in a workflow with further arguments, workflow.map(task.s(workflow.item, other), items)"

_ADVICE = {
    "expand expand_kwargs partial": MAP,
    "override with_options options set": "set options with task(…).set(…) in a workflow, and elsewhere with apply_async",
    "when after named": "call the task first, as in task(…).when(…)",
    "submit spawn enqueue send": "use task.delay(…), or in a workflow, call the task itself",
    "result wait join": "use get()",
    "on_error": "use link_error",
    "retry": "use raise windrow.Retry(after=…)",
    "request": "use windrow.context",
    "update_state": "use windrow.progress(…)",
    "apply test": "use windrow.testing.run(…)",
    "logical_date execution_date ds data_interval_start data_interval_end run_id": (
        "the function of a workflow can pass workflow.run.logical_date, .data_interval_start, .data_interval_end or .id to a task"
    ),
    "params conf": "the parameters of a run are those of the workflow's function, which can pass them to a task",
}

NAMES = {
    "dag": "workflow", "DAG": "workflow", "flow": "workflow", "shared_task": "task", "AsyncResult": "Result", "Run": "Result", "Variable": "variable",
    "get_current_context": "context", "current_task": "context", "SoftTimeLimitExceeded": "SoftTimeout", "crontab": 'a text such as "0 3 * * *"',
}  # fmt: skip
"""Replacements for names that the package windrow does not have."""


class Explained:
    """Says what to use instead of an attribute that does not exist."""

    if not TYPE_CHECKING:  # they would accept every name

        def __getattr__(self, name):
            if name.startswith("_") or hasattr(type(self), name):  # a property has its own error
                return object.__getattribute__(self, name)
            known = "use one of " + ", ".join(other for other in dir(self) if not other.startswith("_"))
            advice = next((text for names, text in _ADVICE.items() if name in names.split()), known)
            raise AttributeError(f"{type(self).__name__.lstrip('_')} has no attribute {name}: {advice}")
