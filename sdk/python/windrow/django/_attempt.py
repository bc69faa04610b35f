"""Runs tasks of django.tasks in the sandbox."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable
from typing import Any

from django.tasks.base import TaskContext, TaskResult, TaskResultStatus
from django.tasks.signals import task_finished, task_started
from django.utils import timezone

from .._tasks._context import context
from . import _result
from ._backend import Task


def function(task: Task) -> Callable[..., Any]:
    """Returns the function that runs an attempt. Its arguments are JSON values, whatever the type hints say, as in Django."""
    run = _async(task) if inspect.iscoroutinefunction(task.func) else _sync(task)
    functools.update_wrapper(run, task.func)
    parameters = [p.replace(annotation=p.empty) for p in inspect.signature(task.func).parameters.values()]
    run.__signature__ = inspect.Signature(parameters[1:] if task.takes_context else parameters)  # type: ignore[attr-defined]
    run.__annotations__ = {}
    return run


def _sync(task: Task) -> Callable[..., Any]:
    def run(*args: Any, **kwargs: Any) -> Any:
        result = _start(task, args, kwargs)
        try:
            value = task.func(*_arguments(result), **kwargs)
        except Exception:
            _end(result, TaskResultStatus.FAILED)
            raise
        return _end(result, TaskResultStatus.SUCCESSFUL, value)

    return run


def _async(task: Task) -> Callable[..., Any]:
    async def run(*args: Any, **kwargs: Any) -> Any:
        result = _start(task, args, kwargs)
        try:
            value = await task.func(*_arguments(result), **kwargs)
        except Exception:
            _end(result, TaskResultStatus.FAILED)
            raise
        return _end(result, TaskResultStatus.SUCCESSFUL, value)

    return run


def _start(task: Task, args: Any, kwargs: Any) -> TaskResult:
    now = timezone.now()
    result = _result.new(
        task,
        context.task_id,
        args,
        kwargs,
        status=TaskResultStatus.RUNNING,
        started_at=now,
        last_attempted_at=now,
        worker_ids=["windrow"] * context.attempt,
    )
    task_started.send(type(task.get_backend()), task_result=result)
    return result


def _arguments(result: TaskResult) -> list[Any]:
    return [TaskContext(task_result=result), *result.args] if result.task.takes_context else result.args


def _end(result: TaskResult, status: TaskResultStatus, value: Any = None) -> Any:
    """Sends Django's signal, and returns the value."""
    for name, content in (("finished_at", timezone.now()), ("status", status), ("_return_value", value)):
        object.__setattr__(result, name, content)
    task_finished.send(type(result.task.get_backend()), task_result=result)
    return value
