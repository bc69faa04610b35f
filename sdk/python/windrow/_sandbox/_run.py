"""Runs one attempt at a task."""

from __future__ import annotations

import logging
from collections.abc import Callable, Coroutine
from typing import Any

from .._errors import Fatal, InvalidArguments, SoftTimeout
from .._schema import _json, _scalars
from .._tasks import _host, _interrupt, _wait
from .._tasks._task import Task, tasks
from . import _failure, _soft_limit

find: Callable[[str], Task[Any, Any] | None] = tasks.get
"""Returns the task with a name. A DAG folder replaces it."""


def run(envelope: bytes, task: Task[Any, Any] | None = None) -> int:
    """Runs the task that an envelope names, and reports its outcome. It returns 0, or 1 after a failure."""
    call = _host.envelope = _json.scan(envelope.decode(), 0)[0]
    try:
        task = task or find(call["task"])
        if task is None:
            raise InvalidArguments(f"this module has no task {call['task']}", type="unknown_task")
        if task.log_level is not None:
            logging.getLogger().setLevel(task.log_level)
        args, kwargs = task.signature.bind(_scalars.with_digits(envelope) if task.signature.needs_digits else call)
        if "soft_deadline" in call:
            _soft_limit.start(lambda: SoftTimeout("the soft time limit has passed: finish now"))
        _wait.function.interrupted_by = (_interrupt.REVOKED, _interrupt.TIMEOUT)
        try:
            result = task.function(*args, **kwargs)
            if task.is_async:
                result = wait(result)
        finally:
            _wait.function.interrupted_by = ()
            _soft_limit.stop()
        if result is not None and not _wait.function.deferral:
            _host.call(_host.OUTPUT, task.signature.encode_result(result))
    except BaseException as e:  # also SystemExit
        if not _wait.function.deferral:
            return _failure.report(e, task)
    return _defer(_wait.function.deferral) if _wait.function.deferral else 0


def _defer(deferral: _wait.Deferral) -> int:
    try:
        deferral.report()
        return 0
    except Exception as e:
        return _failure.report(Fatal(f"the task cannot wait: {e}", type="invalid_wait"))


loop: Any = None
"""The event loop of async tasks. An image contains it, because creating one is slow."""


def wait(coroutine: Coroutine[Any, Any, Any]) -> Any:
    """Runs an async function to its end."""
    import asyncio

    if loop is None:
        return asyncio.run(coroutine)
    try:
        return loop.run_until_complete(coroutine)
    finally:
        if left := asyncio.all_tasks(loop):
            for other in left:
                other.cancel()
            loop.run_until_complete(asyncio.gather(*left, return_exceptions=True))
        if getattr(loop, "_asyncgens", True):
            loop.run_until_complete(loop.shutdown_asyncgens())
