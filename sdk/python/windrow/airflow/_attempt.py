"""Runs one attempt at a task of a DAG."""

from __future__ import annotations

import contextlib
import copy
import datetime
import os
import re
import time
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from .._errors import Cancelled, Fatal, Skip
from .._sandbox import _soft_limit
from .._standins import _missing_files, _refusal
from .._tasks import _interrupt, _state, _wait
from .._tasks._context import context as attempt
from . import (
    _callbacks,
    _context,
    _disk,
    _ids,
    _project,
    _retry,
    _rules,
    _running,
    _sqlalchemy,
    _template,
    _timezone,
    _waiting,
)
from ._constants import XCOM_RETURN_KEY, TaskInstanceState
from ._context import RuntimeTaskInstance
from ._exceptions import (
    AirflowException,
    AirflowRescheduleException,
    AirflowTaskTimeout,
    DownstreamTasksSkipped,
    TaskDeferred,
)
from ._mapping import is_mappable
from ._operator import XComArg, expansion_of

_DATE_NAME = re.compile(r"'([dt]s(_nodash\w*)?|logical_date|data_interval_\w+)'")
_MOMENT = datetime.timedelta(minutes=1)
"""A date within this time was read from the clock."""


def is_branch(task: Any) -> bool:
    """Reports whether the step of a task tells the engine which steps to skip. The items of a group check that themselves."""
    return hasattr(task, "skip_all_except") and not expansion_of(task)


def has_counter(task: Any) -> bool:
    """Reports whether a step before a map counts its items."""
    return bool((expansion := expansion_of(task)) and expansion.references())


def describes_outlets(task: Any) -> bool:
    """Reports whether the attempt reports the changes of its outlets. Otherwise, its step does so together with the result."""
    return _project.mentions(task.dag.file, "events")


def function(task: Any) -> Callable[..., Any]:
    """Returns the function of the Windrow task."""

    def run(**call):  # type: ignore[no-untyped-def]
        if attempt.redelivered:
            _report_losses(task, call)
        ti = _start(task, call)
        _check_dates(task, ti.dag_run)
        if _rules.is_checked(task) and not ti.is_resumed:
            _rules.check(task, ti)
        _wait.function.restarts = True
        _wait.around.append(around := lambda: _waiting_inside(ti))
        try:
            with _disk.watch(ti), _sqlalchemy.checked(ti.dag_run):  # with the callbacks
                return _run(task, ti)
        finally:
            _wait.around.remove(around)

    return run


@contextlib.contextmanager
def _waiting_inside(ti: Any) -> Iterator[None]:
    """Encloses a wait in the middle of an operator, such as that for a shell command."""
    ti.pushed.save()
    with _disk.paused():
        yield
    ti.try_number = _try_number()  # an attempt that was killed continues here
    _check_tries(ti)


def _losses() -> int:
    return attempt.delivery - attempt.attempt if attempt.redelivered else 0


def _try_number() -> int:
    """In Airflow, a lost worker uses a try. The cluster counts losses and retries separately."""
    return attempt.retries + _losses() + 1


def _check_tries(ti: Any) -> None:
    if _losses() and ti.try_number > ti.max_tries + 1:
        ti.try_number = ti.max_tries + 1
        raise Fatal("lost workers have used the remaining tries of the task: run it again, or raise its retries")


def counter(task: Any) -> Callable[[], list[int]]:
    """Returns the function of the step before a map. Its result has the number of the items for each of them."""

    def count():  # type: ignore[no-untyped-def]
        ti, expansion = _start(task, {}), expansion_of(task)
        number = expansion.length(ti.get_template_context())
        states = (other.state for source in expansion.sources() for other in ti.dag_run.instances(source.task_id))
        if not number and any(state in ("failed", "upstream_failed") for state in states):
            raise _rules.UpstreamFailed("the task that returns the items has failed")
        return [number] * number

    return count


def _report_losses(task: Any, call: dict[str, Any]) -> None:
    """Calls the callbacks of a retry once for each worker that was lost. The cluster only starts the task again."""
    if not task.retries or not _callbacks.after(task, "up_for_retry"):
        return
    reported = _context.Store("airflow:lost", "30d")
    error = {"type": "worker_lost", "message": "the worker's session ended during the attempt"}
    for number in range(reported.get(attempt.task_id, 0), min(_losses(), task.retries - attempt.retries)):
        reported.set(attempt.task_id, number + 1)
        killed(task, "up_for_retry")(
            {"id": attempt.task_id, "retries": attempt.retries + number, "kwargs": call, "error": error}
        )
        _state.discard()


def _start(task: Any, call: dict[str, Any]) -> Any:
    ti: Any = RuntimeTaskInstance(task, attempt.task_id, _try_number(), call)
    ti.progress = _waiting.Progress.load(ti.try_number)
    ti.is_resumed = bool(ti.progress.reschedules or ti.progress.deferral)
    if ti.is_resumed:
        ti.pushed.restore()
        if ti.pushed.values and ti.progress.reschedules and not ti.progress.deferral:  # the mode reschedule
            ti.pushed.forget()
    elif attempt.attempt > 1 or attempt.redelivered:
        ti.pushed.forget()
    _running.context = ti.get_template_context()
    _running.context["task_reschedule_count"] = ti.progress.reschedules
    return ti


def _check_dates(task: Any, run: Any) -> None:
    """Skips a task that Airflow's run would lack. The tasks after it would never start there."""
    if _is_excluded(task, run):
        if waiting := [other.task_id for other in task.downstream_list if not _is_excluded(other, run)]:
            raise Fatal(
                f"the dates of this task exclude the run, but {waiting[0]} waits for it: give both the same start_date and end_date"
            )
        raise Skip("the date of the run is not between the start_date and the end_date of the task")


def _is_excluded(task: Any, run: Any) -> bool:
    """Applies the dates of a task. Those of its DAG count only for manual runs with a date, because schedules keep to them."""
    start, end, day = task.start_date, task.end_date, run.date
    if not (run.external_trigger and (run.is_old or abs(day - run.queued_at) > _MOMENT)):
        start, end = None if start == task.dag.start_date else start, None if end == task.dag.end_date else end
    is_early = start and day < start and abs(start - _timezone.utcnow()) > _MOMENT
    return not run.is_backfill and run.logical_date is not None and bool(is_early or (end and day > end))


def _run(task: Any, ti: Any) -> Any:
    _wait.function.interrupted_by = (_interrupt.REVOKED,)  # execution_timeout is the only limit that Airflow raises
    context = ti.get_template_context()
    try:
        _check_tries(ti)
        try:
            with _sqlalchemy.checked(ti.dag_run):
                _finish(task, ti, context, _execute(_prepare(task, ti, context), ti, context))
        except DownstreamTasksSkipped:
            pass
        except TaskDeferred as asked:
            ti.progress.defer(asked)
        except AirflowRescheduleException as asked:
            ti.progress.reschedule((asked.reschedule_date - _timezone.utcnow()).total_seconds())
        finally:
            _soft_limit.stop()
            _refusal.stop_if_refused()  # before the callbacks for a success or a retry
        _missing_files.check_end()
        _refusal.stop_if_refused()
        _disk.record(has_failed=False)
        if describes_outlets(task):
            context["outlet_events"].emit(ti.task.outlets)
        else:
            context["outlet_events"].check_unused()
    except _wait.Deferral:
        ti.pushed.save()
        _disk.record(has_failed=False)
        raise
    except BaseException as error:
        if (outcome := _failed(ti, error)) is error:
            raise
        raise outcome from error
    _end(ti, "success")
    return ti.pushed.result(_steps(task.dag, ti.skipped) if is_branch(task) else None)


def _prepare(task: Any, ti: Any, context: Any) -> Any:
    """Returns the operator of the attempt, with its templates rendered."""
    item, from_tasks = task.expansion.item(context, ti.map_index) if task.is_mapped else ({}, set())
    own = context["task"] = ti.task = task.unmap(item) if task.is_mapped else copy.copy(task)
    own._is_defined = False
    context["params"] = {
        **task.dag.params,
        **own.params,
        **{name: context["params"][name] for name in ti.dag_run.conf if name in context["params"]},
    }
    own.resolve_template_files()
    if type(own).render_template_fields is _template.Templater.render_template_fields:
        own._do_render_template_fields(own, own.template_fields, context, own.get_template_env(), from_tasks)
    else:
        own.render_template_fields(context)
    return own


def _execute(task: Any, ti: Any, context: Any) -> Any:
    os.environ.update(_context.context_to_airflow_vars(context, in_env_var_format=True))
    if task._pre_execute_hook and not ti.dag_run.is_old:
        task._pre_execute_hook(context)
    task.pre_execute(context)
    _callbacks.call(task.on_execute_callback, context)
    if task.execution_timeout:
        _running.deadline = time.monotonic() + task.execution_timeout.total_seconds()
        _soft_limit.start(lambda: AirflowTaskTimeout(f"the task has taken longer than {task.execution_timeout}"))
    try:
        result = ti.progress.resume(task, context) if ti.progress.deferral else task.execute(context)
    except (AirflowTaskTimeout, Cancelled):
        _running.deadline = None
        task.on_kill()
        raise
    except SystemExit as e:
        if e.code or not ti.dag_run.is_old:
            raise
        result = None
    finally:
        _running.deadline = None
    return result


def _finish(task: Any, ti: Any, context: Any, result: Any) -> None:
    """Pushes the result and calls the hooks, in the order of the project's Airflow."""
    if ti.dag_run.is_old:
        _push(task, ti, result)
        ti.task.post_execute(context, result)
        return
    if ti.task._post_execute_hook:
        ti.task._post_execute_hook(context, result)
    ti.task.post_execute(context, None)
    _push(task, ti, result)


def _push(task: Any, ti: Any, result: Any) -> None:
    """Makes the return value an XCom."""
    result = result if ti.task.do_xcom_push else None
    others = [
        expansion
        for other in task.dag.tasks
        if other.task_id in task.downstream_task_ids and (expansion := expansion_of(other))
    ]
    lists = (value for expansion in others for value in expansion.references())
    is_list = any(
        isinstance(value, XComArg) and value.key == XCOM_RETURN_KEY and task in value.sources() for value in lists
    )
    if ti.dag_run.is_old and not ti.task.multiple_outputs:  # it also counts the items of a list
        is_list = is_list or any(task in expansion.sources() and not expansion.references() for expansion in others)
    if is_list and not expansion_of(task) and not is_mappable(result):
        raise TypeError(
            f"another task is expanded over the result, so it must be a list or a dict, not {type(result).__name__}"
        )
    if result is None:
        return
    if ti.task.multiple_outputs and not (isinstance(result, Mapping) and all(isinstance(key, str) for key in result)):
        raise TypeError("with multiple_outputs, the result must be a dict whose keys are texts")
    ti.pushed.add(XCOM_RETURN_KEY, dict(result) if ti.task.multiple_outputs else result)


def _steps(dag: Any, task_ids: list[str]) -> list[str]:
    tasks = [task for task in map(dag.get_task, task_ids) if not task.is_teardown]
    return [
        *(_ids.step(task.task_id) for task in tasks),
        *(_ids.helper(_ids.step(task.task_id), "items") for task in tasks if has_counter(task)),
    ]


def _failed(ti: Any, error: BaseException) -> BaseException:
    """Ends a try without success, and returns the exception that tells the cluster what happens next."""
    context, task = ti.get_template_context(), ti.task
    _state.discard()
    ti.pushed.save()
    outcome = AirflowException(f"the task has called exit({error.code})") if isinstance(error, SystemExit) else error
    if task.retry_policy and not isinstance(error, Cancelled):
        outcome = _retry.outcome(task.retry_policy, outcome, context)
    if not isinstance(outcome, Skip):
        context["exception"] = error
    if (
        ti.logical_date is None
        and type(outcome).__name__ in ("KeyError", "TypeError", "UndefinedError")
        and _DATE_NAME.search(str(error))
    ):
        outcome = AirflowException(
            f"{error!r}. As in Airflow 3, this run has no logical date. To start one that has: windrow workflow run NAME --date TIME"
        )
    if _losses() and ti.try_number > ti.max_tries and not isinstance(outcome, (Skip, Cancelled, Fatal, _refusal.Stop)):
        outcome = Fatal(str(outcome))  # the cluster would try again
    is_last = isinstance(outcome, (Cancelled, Fatal, _refusal.Stop)) or ti.try_number > ti.max_tries
    _end(ti, "skipped" if isinstance(outcome, Skip) else "failed" if is_last else "up_for_retry")
    _state.discard()
    ti.pushed.save()
    _disk.record(has_failed=True)
    return outcome


def _end(ti: Any, state: str) -> None:
    ti.state, ti.end_date = TaskInstanceState(state), _timezone.convert_to_utc(_timezone.utcnow())
    _callbacks.call(_callbacks.after(ti.task, state), ti.get_template_context())


_UNSEEN = frozenset(
    "timeout cpu_timeout out_of_memory stack_overflow trap sandbox_crashed worker_lost expired marked module_unavailable input_too_large"
    " database_unavailable input_damaged output_too_large invalid_output expression_error state_conflict".split()
)
"""The errors that no attempt can handle itself, because it was ended from outside, or before or after its code."""


def killed(task: Any, state: str) -> Callable[..., None]:
    """Returns the function that the cluster calls after a failed attempt, with the state in which the try has ended.

    An attempt calls the callbacks for its own exceptions, because it has them. This function does it for all other errors.
    """

    def callback(failed):  # type: ignore[no-untyped-def]
        error = failed["error"]
        if error["type"] not in _UNSEEN:
            return
        ti = RuntimeTaskInstance(
            task, failed["id"], failed.get("retries", task.retries) + 1, failed.get("kwargs") or {}
        )
        ti.pushed.restore()
        context = _running.context = ti.get_template_context()
        context["exception"] = (AirflowTaskTimeout if error["type"] == "timeout" else AirflowException)(
            f"{error['type']}: {error['message']}"
        )
        with _sqlalchemy.checked(ti.dag_run):
            _end(ti, state)

    return callback
