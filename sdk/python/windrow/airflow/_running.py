"""The task of a DAG that runs at the moment."""

from typing import Any

context: Any = None
"""Its context. It is None while the files are imported."""

deadline: float | None = None
"""The monotonic time at which the ``execution_timeout`` ends. Unlike the soft time limit, a wait does not renew it."""


def get_current_context() -> Any:
    """Returns the context of the running task."""
    if context is None:
        raise RuntimeError("there is no context while the file is imported: call this in a task")
    return context


def is_provided(task: Any) -> bool:
    """Reports whether a task is the running one, and has only the code of a provider."""
    methods = (getattr(type(task), name, None) for name in ("execute", "poke"))
    return task is context["task"] and all(
        method.__module__.startswith(("airflow.providers.", "windrow.")) for method in methods if method
    )
