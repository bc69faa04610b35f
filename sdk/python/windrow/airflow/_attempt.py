"""Runs one attempt at a task of a DAG."""

from __future__ import annotations

import copy
from collections.abc import Callable
from typing import Any

from .._errors import Fatal, InvalidArguments, Skip
from . import _context, _graph, _retry, _running, _template
from ._exceptions import AirflowException, AirflowTaskTimeout
from ._operator import RETURN, BaseOperator, Mapped, XComArg


def function(task: Any, pulls: bool, emits: bool, nodes: dict[str, str]) -> Callable[..., Any]:
    """Returns the function of the Windrow task.

    ``pulls`` says whether other tasks can read its result by name, and ``emits`` whether it describes the changes of its outlets.
    """

    def attempt(
        run: Any = None,
        params: Any = None,
        results: Any = None,
        vars: Any = None,
        item: Any = None,
        index: Any = None,
        loop: Any = None,
        iteration: Any = None,
    ) -> Any:
        call = {"run": run, "params": params, "results": results, "vars": vars, "index": index, "loop": loop}
        return _run(task, {**call, "iteration": iteration}, item, pulls, emits, nodes)

    return attempt


def _run(task: Any, call: dict[str, Any], item: Any, pulls: bool, emits: bool, nodes: dict[str, str]) -> Any:
    if not call["run"]:
        name = task.dag.dag_id
        raise InvalidArguments(f"this task needs a run of its DAG: start one with `windrow workflow run {name}`")
    context = _context.build(task, call)
    instance = context["ti"]
    own = task.unmap(_arguments(task, item, instance)) if hasattr(task, "lists") else copy.copy(task)
    context["task"] = instance.task = own
    _running.context = context
    _render(own, context)
    _callback(task.on_execute_callback, context)
    try:
        if own.pre_execute:
            own.pre_execute(context)
        result = own.execute(context)
        if own.post_execute:
            own.post_execute(context, result)
    except Exception as error:
        e = _retry.outcome(task.retry_policy, error, context) if task.retry_policy else error
        context["exception"] = error
        is_last = isinstance(e, Fatal) or instance.try_number > instance.max_tries
        failed = task.on_failure_callback if is_last else task.on_retry_callback
        _callback(task.on_skipped_callback if isinstance(e, Skip) else failed, context)
        if e is error:
            raise
        raise e from error
    if emits:
        context["outlet_events"].emit(task)
    if pulls and result is not None and own.do_xcom_push:
        instance.xcom_push(RETURN, result)
    _callback(task.on_success_callback, context)
    if own.kind == "branch":
        return [nodes[name] for name in _chosen(task, result)]
    return result if own.do_xcom_push or own.kind != "task" else None


_UNSEEN = frozenset(
    "timeout cpu_timeout out_of_memory stack_overflow trap sandbox_crashed worker_lost expired marked module_unavailable input_too_large"
    " input_damaged output_too_large invalid_output expression_error state_conflict".split()
)
"""The errors that no attempt can handle itself, because it was ended from outside, or before or after its code."""


def failure(task: Any, callback: str) -> Callable[[dict[str, Any]], None]:
    """Returns the function that the cluster calls after a failed attempt. ``callback`` is the argument of the task with the user's functions.

    An attempt calls the callbacks for its own exceptions, because it has them. This function does it for all other errors.
    """

    def on_failure(failed: dict[str, Any]) -> None:
        error = failed["error"]
        if error["type"] not in _UNSEEN:
            return
        context = _context.build(task, failed["kwargs"])
        kind = AirflowTaskTimeout if error["type"] == "timeout" else AirflowException
        context["exception"] = kind(f"{error['type']}: {error['message']}")
        instance = context["ti"]
        instance.attempt_id, instance.try_number = failed["id"], failed.get("retries", instance.max_tries) + 1
        instance.state = "up_for_retry" if callback == "on_retry_callback" else "failed"
        _running.context = context
        _callback(getattr(task, callback), context)

    return on_failure


def _chosen(task: Any, result: Any) -> list[str]:
    """Returns the ids of the tasks that a branch has chosen. The id of a group means its first tasks."""
    ids: list[str] = []
    for name in [] if result is None else _graph.listed(result):
        if name in task.dag.task_dict:
            ids.append(name)
        elif name in task.dag.group_ids:
            ids += [other for other in task.downstream if other.startswith(name + ".")]
        else:
            raise Fatal(f"{task.task_id} has chosen {name}, but the DAG has no task with this id")
    return ids


def _arguments(task: Any, item: Any, instance: Any) -> dict[str, Any]:
    """Returns the arguments of one item of a map."""
    items = {next(iter(task.lists)): item} if len(task.lists) == 1 else item
    given = {name: _item(task.lists[name], value) for name, value in items.items()}
    if task.whole:
        given = dict(given["kwargs"])
    return {
        name: value.resolve(instance.read) if isinstance(value, XComArg) else value for name, value in given.items()
    }


def _item(source: Any, value: Any) -> Any:
    if isinstance(source, Mapped):
        return source.option(_item(source.parts[0], value))
    if isinstance(source, XComArg):
        return value
    return list(source.items() if isinstance(source, dict) else source)[value]


def _render(task: BaseOperator, context: Any) -> None:
    names = (task.template_fields,) if isinstance(task.template_fields, str) else task.template_fields
    for name in names:
        if hasattr(task, name):
            object.__setattr__(task, name, _template.render(getattr(task, name), context, task))


def _callback(functions: Any, context: Any) -> None:
    for function in _graph.listed(functions) if functions else ():
        function(context)
