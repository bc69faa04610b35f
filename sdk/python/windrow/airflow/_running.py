"""The task of a DAG that runs at the moment."""

from typing import Any

from .._errors import Fatal

context: Any = None
"""Its context. It is None while the files are imported."""

has_ended = False
"""Whether its own code has ended, and its callbacks run."""


def get_current_context() -> Any:
    """Returns the context of the running task."""
    if context is None:
        raise RuntimeError("there is no context while the file is imported: call this in a task")
    return context


def check_can_wait(what: str) -> None:
    """Refuses a wait without a slot in a callback. Afterwards, the task would start again."""
    if has_ended:
        raise Fatal(f"the callback of a task cannot {what}: use a task with a trigger rule, or a callback of the DAG")
