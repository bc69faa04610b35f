"""Runs the tasks of a Celery application in the sandbox, with Celery's own tracer."""

from __future__ import annotations

import contextlib
import importlib
import logging
import sys
from typing import Any

from billiard.exceptions import SoftTimeLimitExceeded
from celery import signals, states
from celery._state import _set_task_join_will_block
from celery.app import trace
from celery.app.task import Context
from celery.app.utils import find_app
from celery.backends.base import BaseBackend
from celery.exceptions import Reject, TaskRevokedError
from celery.utils.log import get_logger
from kombu.utils import json

from .. import _duration, _errors
from .._checks import _reachable, _warnings
from .._sandbox import _failure as _sdk_failure
from .._sandbox import _manifest as _sdk_manifest
from .._sandbox import _run, _soft_limit
from .._standins import _sentry
from .._tasks import _host
from .._tasks._state import state as state_keys
from .._tasks._task import tasks as sdk_tasks
from ..django import _databases, _files, _setup
from . import _beside, _children, _failure, _manifest, _models, _patch, _retry, _shortcuts, _signals, _version
from ._plan import ERRBACK, GROUP

_app: Any = None
_default_queue = ""  # of the application, whose settings are slow to read

preloaded: list[str] = []
"""The modules that a worker would import only when its tasks run."""


class Attempt:
    """What the running attempt has done."""

    def __init__(self, id: str = "") -> None:
        self.id = id
        self.result: bytes = b""
        self.traceback: str | None = None
        self.replaced = False
        self.last: tuple[str, Any] | None = None
        """The state and the result that the task has set itself. They stay if it raises Ignore."""
        self.next: _retry.Retry | None = None
        self.progress: dict[str, Any] = {}

    def is_retry(self, options: dict[str, Any]) -> bool:
        return bool(options.get("retries")) and options.get("task_id") == self.id

    def retry(self, app: Any, args: Any, kwargs: Any, options: dict[str, Any]) -> None:
        self.next = _retry.Retry(app, args, kwargs, options)

    def submit(self, form: dict[str, Any]) -> str:
        return _ask(_host.START, form).decode()

    def replace(self, form: dict[str, Any]) -> None:
        _ask(_host.REPLACE, form)
        self.replaced = True

    def backend(self, app: Any) -> Any:
        return Backend(app=app)


def _ask(operation: int, value: Any) -> bytes:
    try:
        return _host.ask(operation, json.dumps(value).encode())
    except _errors.SoftTimeout:
        _soft_limit.stop()
        raise SoftTimeLimitExceeded() from None


class Backend(BaseBackend):  # type: ignore[misc]
    """Keeps what the tracer stores about the running attempt."""

    persistent = False

    def store_result(
        self, task_id: str, result: Any, state: str, traceback: Any = None, request: Any = None, **options: Any
    ) -> Any:
        attempt = _attempt()
        if task_id != attempt.id:
            raise NotImplementedError("a task can only set its own state and result")
        attempt.last = (state, result)
        if state in states.READY_STATES:
            _soft_limit.stop()
        if state in states.EXCEPTION_STATES:
            attempt.traceback = traceback
        elif state == states.SUCCESS:
            attempt.result = _shortcuts.encode(self.prepare_value(result))
        elif state != states.STARTED:
            attempt.progress = _progress(state, result)
            _ask(_host.PROGRESS, attempt.progress)
        if state in states.READY_STATES and (children := getattr(request, "children", None)):
            with contextlib.suppress(_errors.SoftTimeout):  # the task has ended, and keeps its result
                _host.ask(_host.PROGRESS, _children.report(children, attempt.progress))
        return result

    def _save_group(self, group_id: str, result: Any) -> Any:
        state_keys.shared.set(GROUP + group_id, result.as_tuple(), ttl=self.expires or None)
        return result

    def _get_task_meta_for(self, *args: Any, **options: Any) -> Any:
        raise RuntimeError(
            "a task cannot read the result of another one: pass it on with a chain or a chord, or use self.replace"
        )

    wait_for = get_many = _get_task_meta_for


def _progress(state: str, meta: Any) -> dict[str, Any]:
    """Returns a state of update_state as a progress report, which tools draw as a bar if it has the usual names."""
    report = {"state": state, "meta": meta}
    if isinstance(meta, dict) and isinstance(meta.get("current"), (int, float)):
        report["done"] = meta["current"]
        if isinstance(meta.get("total"), (int, float)):
            report["total"] = meta["total"]
    return report


def _attempt() -> Attempt:
    assert isinstance(_patch.attempt, Attempt)
    return _patch.attempt


def load(entry: str) -> None:
    """Imports an application, and prepares all that its attempts have in common."""
    global _app, _default_queue
    _patch.attempt = Attempt()
    _patch.install()
    _databases.install_drivers()
    app = _app = find_app(entry, imp=importlib.import_module)
    app.set_default()
    app.set_current()
    with _setup.checks_of_worker():
        app.loader.import_default_modules()
    _signals.start(app)
    _sentry.prepare()
    _databases.prepare()
    app.task(name=ERRBACK)(_call_errback)
    app.finalize(auto=True)
    _models.install()
    _default_queue = app.conf.task_default_queue
    _preload(app)
    _set_up_logging(app)
    logging.getLogger("celery.app.trace").setLevel(logging.WARNING)  # tools show which tasks have succeeded
    _shortcuts.install()
    for task in app.tasks.values():
        task.__trace__ = trace.build_tracer(task.name, task, app=app)  # which Sentry replaces
    _set_task_join_will_block(True)
    _warm()
    if _databases.hosts:
        _databases.warm()


def _preload(app: Any) -> None:
    """Imports what the tasks import when they run. Otherwise each attempt would do that again, which can take seconds."""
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
    return b""


def _warm() -> None:
    """Runs a task with each outcome, so that attempts do not import and prepare the same again."""
    heard = [(signal, signal.receivers[:]) for signal in (
        signals.worker_process_init, signals.task_prerun, signals.task_postrun, signals.task_success, signals.task_failure,
    )]  # fmt: skip
    real, _host.call = _host.call, _nowhere
    level = logging.root.manager.disable
    logging.disable(logging.CRITICAL)
    try:
        for signal, _ in heard:
            signal.receivers.clear()
        for index in [0] * 100 + [5] * 10:
            run(b'{"task": "celery.accumulate", "id": "0", "attempt": 1, "args": [1], "kwargs": {"index": %d}}' % index)
    finally:
        _host.envelope = _host.NO_ENVELOPE
        logging.disable(level)
        _host.call = real
        for signal, receivers in heard:
            signal.receivers.extend(receivers)


def manifest() -> dict[str, Any]:
    """Returns the manifest of the module. It can also have tasks and workflows of this SDK."""
    found: dict[str, Any] = _sdk_manifest.manifest() if sdk_tasks else {"abi": 1, "sdk": _sdk_manifest.SDK, "tasks": []}
    found["tasks"] = [*found["tasks"], *_manifest.tasks(_app)]
    if schedules := _manifest.schedules(_app):
        found["schedules"] = [*found.get("schedules", []), *schedules]
    moved = [_manifest.function(task) for task in _manifest.own(_app) if not _beside.stays(_app, task.name)]
    own = [*_manifest.left_out(_app), *_databases.faults, *warnings(), *found.get("warnings", ())]
    found["warnings"] = _warnings.limited([*own, *_warnings.warnings(moved, _files.faults)])
    return {name: value for name, value in found.items() if value}


def warnings() -> list[str]:
    """Returns what behaves differently in the whole application."""
    return list(filter(None, [_version.check(), *_manifest.warnings(_app), *_signals.warnings(), *_setup.warnings]))


def run(envelope: bytes) -> int:
    """Runs one attempt at a task. It returns 0, or 1 after a failure."""
    call = _shortcuts.decode(envelope)
    if call["task"] in sdk_tasks:
        return _run.run(envelope)
    _host.envelope = call
    try:
        if call["task"] not in _app.tasks:
            raise _errors.InvalidArguments(f"this module has no task {call['task']}", type="unknown_task")
        signals.worker_process_init.send(sender=None)
        return _trace(call)
    except BaseException as e:  # also SystemExit
        return _sdk_failure.report(e)


def _trace(call: dict[str, Any]) -> int:
    checkpoint = json.loads(_host.call(_host.KEPT, b"") or b"{}") if call.get("attempt", 1) > 1 else {}
    earlier = _retry.continued(call)
    if _retry.has_expired(checkpoint if call.get("attempt", 1) > 1 else earlier):
        return _fail(TaskRevokedError("expired"), None, retry=False)
    args, kwargs = _arguments(call, checkpoint)
    request = _request(call, checkpoint, args, kwargs)
    request["retries"] += earlier.get("retries", 0)
    attempt = _patch.attempt = Attempt(request["id"])
    if "soft_deadline" in call:
        _soft_limit.start(SoftTimeLimitExceeded)
    try:
        traced = trace.trace_task(_app.tasks[call["task"]], request["id"], args, kwargs, request, app=_app)
    except Reject as e:
        return _reject(checkpoint, e)
    finally:
        _soft_limit.stop()
        for stream in (sys.stdout, sys.stderr):
            stream.flush()
    state, reason = (traced.info.state, traced.info.retval) if traced.info else (states.SUCCESS, None)
    if attempt.next:
        if form := attempt.next.replacement(earlier):
            _host.ask(_host.REPLACE, json.dumps(form).encode())
            return 0
        return _repeat(attempt.next, attempt.next.changes(checkpoint, args, kwargs, call.get("headers") or {}), checkpoint, reason)
    if state == states.REJECTED:
        return _reject(checkpoint, reason)
    if state == states.IGNORED and not attempt.replaced:
        if attempt.last is None or attempt.last[0] not in states.READY_STATES:
            return _ignore(reason)
        state, reason = attempt.last
    if state in (states.SUCCESS, states.IGNORED):
        if attempt.result and not attempt.replaced and not _ignores_result(call):
            _host.call(_host.OUTPUT, attempt.result)
        return 0
    return _fail(reason, attempt.traceback, retry=False)


def _ignores_result(call: dict[str, Any]) -> Any:
    """Reports whether the result is not stored, by the options of the call or else of the task."""
    ignores = (call.get("headers") or {}).get("ignore_result")
    return _app.tasks[call["task"]].ignore_result if ignores is None else ignores


def _arguments(call: dict[str, Any], checkpoint: dict[str, Any]) -> tuple[list[Any], dict[str, Any]]:
    """Returns the arguments of the call, or those of self.retry. An input other than an object is the first argument."""
    if "args" in checkpoint:
        return checkpoint["args"], checkpoint["kwargs"]
    args, kwargs = call.get("args") or [], call.get("kwargs") or {}
    if "input" in call:
        if isinstance(call["input"], dict):
            return args, {**call["input"], **kwargs}
        return [call["input"], *args], kwargs
    return args, kwargs


def _request(call: dict[str, Any], checkpoint: dict[str, Any], args: list[Any], kwargs: dict[str, Any]) -> dict[str, Any]:
    """Returns the attributes of self.request."""
    id = call.get("client_id") or call["id"]
    headers = call.get("headers") or {}
    if checkpoint.get("headers"):
        headers = {**headers, **checkpoint["headers"]}
    return {
        "timelimit": [None, None],
        **headers,
        "id": id,
        "correlation_id": id,
        "task": call["task"],
        "args": args,
        "kwargs": kwargs,
        "root_id": headers.get("root_id") or call.get("root") or id,
        "parent_id": call.get("parent") or headers.get("parent_id"),
        "retries": max(call.get("retries", call.get("attempt", 1) - 1) - checkpoint.get("rejected", 0), 0),
        "hostname": _signals.HOSTNAME,
        "is_eager": False,
        "delivery_info": {
            "exchange": "",
            "routing_key": call.get("queue") or _default_queue,
            "priority": call.get("priority", 5),  # missing for the default
            "redelivered": bool(call.get("redelivered") or checkpoint.get("redelivered")),
        },
    }


def _repeat(retry: _retry.Retry, changes: dict[str, Any], checkpoint: dict[str, Any], reason: Any) -> int:
    """Ends the attempt, and asks for another one with the changes that self.retry has chosen."""
    if checkpoint or changes:
        _host.ask(_host.KEEP, json.dumps({**checkpoint, **changes, "redelivered": False}).encode())
    error: Any = getattr(reason, "exc", None) or reason or RuntimeError("the task has asked for another attempt")
    return _fail(error, None, retry=True, after=retry.after)


def _reject(checkpoint: dict[str, Any], reason: Any) -> int:
    """Ends the attempt, and puts the task back into its queue if the exception asks for that."""
    if reason.requeue:
        checkpoint = {**checkpoint, "redelivered": True, "rejected": checkpoint.get("rejected", 0) + 1}
        _host.ask(_host.KEEP, json.dumps(checkpoint).encode())
    return _fail(reason, None, retry=bool(reason.requeue), after=0.001)


def _ignore(reason: Any) -> int:
    """Ends the task as skipped. Callers see the state that it has reported last."""
    _host.call(_host.FAIL, _sdk_failure._fitting({"type": "skipped", "message": str(reason) or "raised Ignore"}))
    return 1


def _fail(error: Any, traceback: str | None, retry: bool, after: float | None = None) -> int:
    failure = {**_failure.describe(error, traceback), "retry": retry}
    if retry:
        failure["after"] = _duration.text(after or 0.001)
    _host.call(_host.FAIL, _sdk_failure._fitting(failure))
    return 1


def _call_errback(failed: dict[str, Any], errback: dict[str, Any], id: str | None = None) -> None:
    """Calls an errback as Celery does: with the request, the exception and the traceback, or only with the id of the task."""
    found = _failure.restore(_failure.original(failed["error"]))
    id = id or failed.get("client_id") or failed["id"]
    request = Context(
        {
            "id": id,
            "root_id": id,
            "task": failed["task"],
            "args": failed.get("args"),
            "kwargs": failed.get("kwargs"),
            "errbacks": [errback],
            "delivery_info": {},
        }
    )
    _app.backend._call_task_errbacks(request, _app.backend.exception_to_python(found["result"]), found["traceback"])


__all__ = ["load", "manifest", "run"]
