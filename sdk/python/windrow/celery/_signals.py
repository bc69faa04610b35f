"""The signals of a worker's life. The import sends those of its start, and the upload names receivers that nothing calls."""

from __future__ import annotations

import inspect
import types
import weakref
from collections.abc import Iterator
from typing import Any

from celery import signals

from .._traceback import package, position

HOSTNAME = "windrow"

_NEVER = {
    "celeryd_after_setup": "use worker_init",
    "worker_before_create_process": "use worker_process_init",
    "worker_ready": "use worker_init, or start a task when you deploy",
    "worker_shutting_down": "use task_postrun",
    "worker_shutdown": "use task_postrun",
    "worker_process_shutdown": "use task_postrun",
    "task_received": "use task_prerun",
    "task_rejected": "use task_postrun",
    "task_unknown": "callers get an error for unknown tasks",
    "heartbeat_sent": "use the metrics of your nodes",
    "beat_init": "use beat_schedule",
}
"""Signals that Windrow does not send, and what to do instead."""

_failures: list[str] = []
_steps: list[Any] = []  # signals refer to their receivers weakly


def start(app: Any) -> None:
    """Calls the project's receivers of celeryd_init and worker_init. Those of packages expect a real worker. It also creates
    the bootsteps that need not be started, some of which connect receivers.
    """
    worker = types.SimpleNamespace(app=app, hostname=HOSTNAME)
    for name, arguments in [
        ("celeryd_init", {"sender": HOSTNAME, "instance": worker, "conf": app.conf, "options": {}}),
        ("worker_init", {"sender": worker}),
    ]:
        for place, receiver in _receivers(name):
            try:
                receiver(signal=getattr(signals, name), **arguments)
            except Exception as e:  # as in Celery, the worker starts all the same
                _failures.append(f"{place}: the receiver of {name} has failed: {type(e).__name__}: {str(e)[:80]}")
    steps = [(kind, step) for kind in ("worker", "consumer") for step in app.steps[kind]]
    for kind, step in steps:
        name = f"{step.__module__}.{step.__name__}"
        if kind == "consumer" or hasattr(step, "start"):
            _failures.append(
                f"the bootstep {name} does not run, because there is no process of a worker: use worker_init or task_prerun"
            )
            continue
        try:
            _steps.append(step(worker))
            _steps[-1].include(worker)
        except Exception as e:
            _failures.append(f"the bootstep {name} has failed: {type(e).__name__}: {str(e)[:80]}")


def warnings() -> list[str]:
    return _failures + [
        f"{place}: Windrow does not send the signal {name}: {advice}"
        for name, advice in _NEVER.items()
        for place, _ in _receivers(name)
    ]


def _receivers(name: str) -> Iterator[tuple[str, Any]]:
    """Yields the receivers of a signal in the user's files, with their file and line. Those for named workers are left out."""
    for (_, sender), receiver in list(getattr(signals, name).receivers):
        if isinstance(receiver, weakref.ReferenceType):
            receiver = receiver()
        function = inspect.unwrap(getattr(receiver, "func", receiver))  # without partial and decorators
        code = getattr(function, "__code__", None) or getattr(type(function).__call__, "__code__", None)
        if code and package(code.co_filename) is None and (name in _NEVER or sender == id(None)):
            yield position(code.co_filename, code.co_firstlineno), receiver
