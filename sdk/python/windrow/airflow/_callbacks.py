"""Callbacks and notifiers. Those of a DAG run in tasks of their own."""

from __future__ import annotations

import inspect
import sys
from collections.abc import Callable
from typing import Any

from .. import _traceback
from .._errors import DefinitionError
from .._sandbox import _run
from .._tasks._context import context as attempt
from .._tasks._wait import Deferral
from . import _mail, _running, _sqlalchemy
from ._constants import DagRunState, TaskInstanceState
from ._context import RuntimeTaskInstance
from ._graph import listed
from ._helpers import LoggingMixin, import_string
from ._template import Templater


class BaseNotifier(LoggingMixin, Templater):
    """A callback with templates. Notifiers implement ``notify``."""

    def __init__(self, context: Any = None) -> None:
        super().__init__()
        self.context = context or {}

    def notify(self, context: Any) -> None:
        raise NotImplementedError(f"{type(self).__name__} has no method notify")

    def __call__(self, context: Any) -> None:
        context.update({name: getattr(self, name) for name in self.template_fields})
        self.render_template_fields(context)
        self.notify(context)


class AsyncCallback:
    """A function or a class of notifiers that a deadline calls."""

    def __init__(self, callback_callable: Any, kwargs: dict[str, Any] | None = None) -> None:
        self.function, self.kwargs = callback_callable, kwargs or {}

    def __call__(self, context: Any) -> Any:
        function = import_string(self.function) if isinstance(self.function, str) else self.function
        if isinstance(function, type):
            return function(**self.kwargs)(context)
        takes_context = any(
            name == "context" or one.kind is one.VAR_KEYWORD
            for name, one in inspect.signature(function).parameters.items()
        )
        return function(**self.kwargs, **({"context": context} if takes_context else {}))


class DeadlineReference:
    """The time from which a deadline counts. Windrow knows the start of the run."""

    DAGRUN_QUEUED_AT = "queued_at"


class DeadlineAlert:
    """Calls a function if a run takes longer than an interval."""

    def __init__(self, reference: Any, interval: Any, callback: Any, name: str | None = None) -> None:
        if reference != DeadlineReference.DAGRUN_QUEUED_AT:
            raise DefinitionError("a deadline can count only from DeadlineReference.DAGRUN_QUEUED_AT")
        self.interval, self.callback = interval, callback


def call(functions: Any, context: Any) -> None:
    """Calls callbacks. As in Airflow, their errors are only logged. A refusal still fails the attempt."""
    for function in listed(functions):
        try:
            if inspect.iscoroutine(result := function(context)):
                _run.wait(result)
        except Deferral:
            raise
        except BaseException as e:
            print(
                f"the callback {getattr(function, '__name__', type(function).__name__)} has failed:\n{_traceback.text(e)}",
                file=sys.stderr,
            )


def after(task: Any, state: str) -> list[Any]:
    """Returns the callbacks for the state in which a try at a task ends, with the mail about it."""
    own = {"success": "success", "skipped": "skipped", "up_for_retry": "retry", "failed": "failure"}[state]
    sends_mail = task.email and getattr(task, f"email_on_{own}", False)
    also = (
        task.on_success_callback if state == "skipped" and task.dag.version.major == 2 else None
    )  # Airflow 2 calls both
    return [
        *listed(getattr(task, f"on_{own}_callback")),
        *listed(also),
        *([_mail.report_failure] if sends_mail else []),
    ]


def of_dag(dag: Any, functions: Any) -> Callable[..., None]:
    """Returns the function of the task that calls callbacks of a DAG. Their context is that of the failed task, or of the last one."""

    def callback(event):  # type: ignore[no-untyped-def]
        ti = RuntimeTaskInstance(dag.tasks[-1], attempt.task_id, 1, {})
        ended = [other for other in ti.dag_run.get_task_instances() if other.end_date]
        last = max(ended, key=lambda other: (other.state == TaskInstanceState.FAILED, other.end_date), default=None)
        if last:
            for name in ("task", "task_id", "id", "map_index", "state", "try_number", "start_date", "end_date"):
                setattr(ti, name, getattr(last, name))
        context = _running.context = ti.get_template_context()
        if event["state"] in ("success", "failed"):  # the run ends only after its callbacks
            ti.dag_run.state, ti.dag_run.end_date = DagRunState(event["state"]), ti.end_date
        is_late = (event.get("error") or {}).get("type") == "timeout" and "task" not in event
        context["reason"] = "success" if event["state"] == "success" else "timed_out" if is_late else "task_failure"
        with _sqlalchemy.checked(ti.dag_run):
            call(functions, context)

    return callback
