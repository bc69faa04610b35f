"""Runs the tasks of a Celery application in the sandbox, with Celery's own tracer."""

from __future__ import annotations

import contextlib
import importlib
import logging
import sys
from typing import Any

from celery import signals
from celery._state import _set_task_join_will_block
from celery.app import trace
from celery.app.task import Context
from celery.utils.log import get_logger

from .._checks import _reachable, _warnings
from .._sandbox import _failure as _sdk_failure
from .._sandbox import _manifest as _sdk_manifest
from .._sandbox import _run
from .._schema import _json
from .._standins import _missing_files, _sentry
from .._tasks import _host
from .._tasks._task import tasks as sdk_tasks
from ..django import _databases, _setup
from . import (
    _application,
    _attempt,
    _background,
    _beat,
    _hooks,
    _leftovers,
    _manifest,
    _migration,
    _models,
    _patch,
    _shortcuts,
    _signals,
    _version,
)
from ._plan import BEAT, ENDED, ERRBACK
from ._worker import Worker, check_before_success

_app: Any = None
_worker: Worker

preloaded: list[str] = []
"""The modules that a worker would import only when its tasks run."""


def load(entry: str) -> None:
    """Imports an application, and prepares all that its attempts have in common."""
    global _app, _worker
    _attempt.current = _attempt.Attempt()
    _patch.install()
    _missing_files.watch()
    _leftovers.watch()
    _background.watch()
    _databases.install_drivers()
    app = _app = _application.find(entry.removesuffix(":"))
    app.set_default()
    app.set_current()
    with _setup.checks_of_worker():
        app.loader.import_default_modules()
    _signals.start(app)
    _sentry.prepare()
    _databases.prepare()
    # Without this, a task class that calls super().__call__ would work on a copy of its request.
    trace.setup_worker_optimizations(app, _signals.HOSTNAME)
    _migration.freeze(app)
    _models.install()
    _preload(app)
    _set_up_logging(app)
    logging.getLogger("celery.app.trace").setLevel(logging.WARNING)  # tools show which tasks have succeeded
    _shortcuts.install()
    _hooks.step_by_step = _hooks.find_step_by_step(app)
    for name in _hooks.CANVAS:
        setattr(Context, name, _hooks.CanvasAttribute(name))
    if _beat.database_scheduler(app):
        _beat.scheduler_class(app)
    _worker = Worker(app, [_manifest.queue(app, task) for task in _manifest.own(app)])
    for task in app.tasks.values():
        task.__trace__ = trace.build_tracer(task.name, task, app=app)  # which Sentry replaces
        check_before_success(task)
    _set_task_join_will_block(True)
    _warm()
    if _databases.hosts:
        _databases.warm()


def _preload(app: Any) -> None:
    """Imports what the tasks import when they run. Otherwise each attempt would do that again, which can take seconds."""
    importlib.import_module("celery.app.amqp")  # for tasks that send others
    before = set(sys.modules)
    _reachable.Graph(map(_manifest.function, _manifest.own(app)), load=True)
    preloaded[:] = [name for name in sys.modules if name not in before]


def _set_up_logging(app: Any) -> None:
    """Sends the signals with which a project configures the logging of its workers."""
    options = {"loglevel": logging.INFO, "logfile": None, "format": app.conf.worker_log_format, "colorize": False}
    if not signals.setup_logging.send(sender=None, **options):
        signals.after_setup_logger.send(sender=None, logger=logging.getLogger(), **options)
        signals.after_setup_task_logger.send(sender=None, logger=get_logger("celery.task"), **options)


def app() -> Any:
    """Returns the loaded application, or None."""
    return _app


def _nowhere(operation: int, data: bytes = b"") -> bytes:
    return b"404\n{}" if operation == _host.API else b""


def _warm() -> None:
    """Runs a task with each outcome, and sends it, so that attempts do not import and prepare the same again."""
    heard = [(signal, signal.receivers[:]) for signal in (
        signals.worker_process_init, signals.task_prerun, signals.task_postrun, signals.task_success, signals.task_failure,
        signals.before_task_publish, signals.after_task_publish, signals.task_sent,
    )]  # fmt: skip
    task = _app.tasks["celery.accumulate"]
    real, _host.call, task.backend = _host.call, _nowhere, _worker.backend
    level = logging.root.manager.disable
    logging.disable(logging.CRITICAL)
    try:
        for signal, _ in heard:
            signal.receivers.clear()
        for index in [0] * 100 + [5] * 10:
            run(b'{"task": "celery.accumulate", "id": "0", "attempt": 1, "args": [1], "kwargs": {"index": %d}}' % index)
        for _ in range(10):
            with contextlib.suppress(Exception):  # the project's routers can expect other tasks
                _app.send_task(task.name, [1], countdown=1, retries=1)
    finally:
        _host.envelope, _attempt.current = _host.NO_ENVELOPE, _attempt.Attempt()
        logging.disable(level)
        _host.call, task.backend = real, None
        for signal, receivers in heard:
            signal.receivers.extend(receivers)
            signal.sender_receivers_cache.clear()


def manifest() -> dict[str, Any]:
    """Returns the manifest of the module. It can also have tasks and workflows of this SDK."""
    found: dict[str, Any] = _sdk_manifest.manifest() if sdk_tasks else {"abi": 1, "sdk": _sdk_manifest.SDK, "tasks": []}
    found["tasks"] = [*found["tasks"], *_manifest.tasks(_app)]
    if schedules := _manifest.schedules(_app):
        found["schedules"] = [*found.get("schedules", []), *schedules]
    moved = [_manifest.function(task) for task in _manifest.own(_app) if not _migration.of(_app).stays(task.name)]
    own = [*_manifest.left_out(_app), *_databases.faults, *warnings(), *found.get("warnings", ())]
    found["warnings"] = _warnings.limited([*own, *_warnings.warnings(moved)])
    return {name: value for name, value in found.items() if value}


def warnings() -> list[str]:
    """Returns what behaves differently in the whole application."""
    return list(filter(None, [_version.check(), *_manifest.warnings(_app), *_signals.warnings(), *_setup.warnings]))


def run(envelope: bytes) -> int:
    """Runs one attempt at a task. It returns 0, or 1 after a failure."""
    call = _json.scan(envelope.decode(), 0)[0]
    if (name := call["task"]) in sdk_tasks:
        return _run.run(envelope)
    _host.envelope = call
    try:
        signals.worker_process_init.send(sender=None)
        if name == BEAT:
            _beat.run(_app, call)
        elif name == ERRBACK:
            _worker.call_errback(call)
        elif name == ENDED:
            _worker.report_end(call)
        else:
            return _worker.run(call, envelope)
        _background.finish()
        return 0
    except BaseException as e:  # also SystemExit
        return _sdk_failure.report(e)


__all__ = ["load", "manifest", "run"]
