"""Replaces the methods with which Celery sends tasks and reads results."""

from __future__ import annotations

import sys
import types
from typing import Any, Protocol

from celery import canvas, signals
from celery.app.base import Celery
from celery.app.control import Control
from celery.app.task import Task
from celery.exceptions import Ignore, ImproperlyConfigured
from celery.result import AsyncResult
from kombu.transport import TRANSPORT_ALIASES

from .._tasks._context import context
from . import _beside, _callbacks, _children, _control, _options, _server
from ._backend import Backend
from ._plan import Plan, first_calls, has_publish_receivers, result_of, with_arguments, with_options


class Attempt(Protocol):
    """The running attempt, in a sandbox."""

    def is_retry(self, options: dict[str, Any]) -> bool:
        """Reports whether a call is that of self.retry."""

    def retry(self, app: Any, args: Any, kwargs: Any, options: dict[str, Any]) -> None:
        """Notes that the task asks for another attempt."""

    def submit(self, form: dict[str, Any]) -> str:
        """Starts a canvas now, as Celery does, and returns the id of its run."""

    def replace(self, form: dict[str, Any]) -> None:
        """Replaces the task by a canvas."""

    def backend(self, app: Any) -> Any:
        """Returns the result backend."""


attempt: Attempt | None = None
"""None in ordinary programs."""

_CALL = (
    "countdown", "eta", "expires", "queue", "exchange", "routing_key", "priority", "headers", "time_limit", "soft_time_limit",
    "ignore_result", "shadow", "replaced_task_nesting", "stamped_headers", *_options.PROPERTIES,
)  # fmt: skip
"""The options of a call that matter here. All others belong to brokers."""

_CANVAS = ("countdown", "eta", "expires", "queue", "priority", "headers")
"""Options of a canvas, for the tasks that run first."""


def submit(app: Any, signature: Any, add_to_parent: bool = True) -> Any:
    """Submits a canvas as a whole, and returns the result object that Celery would return."""
    plan = Plan(app, inside=attempt is not None)
    part = plan.part(signature)
    if attempt:
        _add_origin(part.form)
    if not plan.tasks:  # nothing to run
        return part.results("00000000-0000-0000-0000-000000000000")
    sent = [_publish(app, call) for call in first_calls(part.form)] if has_publish_receivers() else []
    if attempt:
        result = part.results(attempt.submit(part.form))
    elif "task" in part.form and not part.form.keys() & {"link", "link_error"}:
        id = _server.submit_task(app, part.form)
        result = result_of(app, part.form.get("id", id))
    else:
        result = part.results(_server.submit(app, part.form))
    for message in sent:
        message["headers"]["id"] = message["headers"]["id"] or result.id
        signals.after_task_publish.send(**message)
    parent = app.current_worker_task
    if parent and add_to_parent:
        parent.add_trail(result)
    return result


def _add_origin(form: dict[str, Any]) -> None:
    """Lets the tasks that run first know which task has started them, as Celery's messages do."""
    request = context.call
    id = request.get("client_id") or request["id"]
    root = (request.get("headers") or {}).get("root_id") or request.get("root") or id
    for call in first_calls(form):
        call["headers"] = {"root_id": root, "parent_id": id, **call.get("headers", {})}


_broker_send_task = Celery.send_task
_broker_get_backend = Celery._get_backend


def _publish(app: Any, call: dict[str, Any]) -> dict[str, Any]:
    """Sends Celery's signal about a call, whose receivers can add headers, for example for tracing. It returns the message."""
    name = call["task"].lstrip(".")
    headers = {**call.get("headers", {}), "task": name, "id": call.get("id")}
    message = {
        "sender": name,
        "body": (tuple(call["args"]), call["kwargs"], {}),
        "headers": headers,
        "exchange": "",
        "routing_key": call.get("queue") or app.conf.task_default_queue,
    }
    signals.before_task_publish.send(properties={}, declare=[], retry_policy=None, **message)
    if own := {key: value for key, value in headers.items() if key not in ("task", "id")}:
        call["headers"] = own
    return message


def _send_task(app: Any, name: str, args: Any = None, kwargs: Any = None, task_id: Any = None, **options: Any) -> Any:
    """Replaces Celery.send_task, through which all single tasks go."""
    if attempt and attempt.is_retry({**options, "task_id": task_id}):
        attempt.retry(app, args, kwargs, options)
        return app.AsyncResult(task_id)
    stamps = tuple(options.get("stamped_headers") or ())
    call_options = {key: options[key] for key in (*_CALL, *stamps, "link", "link_error") if options.get(key) is not None}
    if task_id:
        call_options["task_id"] = task_id
    call = canvas.Signature(name, tuple(args or ()), dict(kwargs or {}), call_options, app=app)
    if not attempt and not _beside.has_moved(app, call, options):
        return _broker_send_task(app, name, args, kwargs, task_id=task_id, **options)
    return _result(submit(app, call, options.get("add_to_parent", True)), options)


def _result(result: Any, options: dict[str, Any]) -> Any:
    """Returns the result object that the options of a call ask for."""
    if result_class := options.get("result_cls"):
        result = _children.with_following(result_class(result.id), result)
    result.ignored = options.get("ignore_result")
    return result


def _apply_async(original: Any) -> Any:
    """Returns a replacement for the apply_async of a kind of canvas."""

    def apply_async(self: Any, args: Any = None, kwargs: Any = None, **options: Any) -> Any:
        app = self.app
        if app.conf.task_always_eager:
            return original(self, args, kwargs, **options)
        signature = with_arguments(self, args, kwargs)
        if first := {name: options[name] for name in _CANVAS if options.get(name) is not None}:
            signature = with_options(signature, first)
        if task_id := options.get("task_id"):  # that of the last task
            signature = _callbacks.copy(signature)
            signature.freeze(task_id)
        if options.get("link") or options.get("link_error"):
            signature = _callbacks.linked(signature, options, app)
        if not attempt and not _beside.has_moved(app, signature, options):
            with _beside.broker():
                return original(self, args, kwargs, **options)
        return submit(app, signature, options.get("add_to_parent", True))

    return apply_async


def _on_replace(original: Any) -> Any:
    """Returns a replacement for Task.on_replace, which self.replace calls."""

    def on_replace(self: Any, signature: Any) -> Any:
        if self.request.is_eager or not attempt:
            return original(self, signature)
        attempt.replace(Plan(self.app, inside=True, replaces=True).part(signature).form)
        raise Ignore("Replaced by new task")

    return on_replace


def _with_children(original: Any) -> property:
    """Returns a replacement for AsyncResult.children, which reads them only if a program asks."""

    def children(self: Any) -> Any:
        has_moved = hasattr(self.backend, "windrow") and _server.exists(self.app, self.id)
        return _children.read(self) if has_moved or isinstance(self.backend, Backend) else original.fget(self)

    return property(children)


def _get_backend(self: Any) -> Any:
    if attempt:
        return attempt.backend(self)
    return _beside.backend(self, _broker_get_backend(self)) if _beside.is_used(self) else Backend(app=self)


def _get_control(self: Any) -> Any:
    if not _beside.is_used(self):
        return _control.Control(app=self)
    if "windrow_control" not in self.__dict__:  # a worker keeps state in it
        self.windrow_control = _beside.BothControl(app=self)
    return self.windrow_control


_CANVASES = (canvas._chain, canvas.group, canvas._chord)


def install() -> None:
    """Replaces the methods, for all applications of this process."""
    _refuse_late()
    for scheme in ("windrow", "windrows"):  # Celery asks for a connection even if it runs tasks in the same process
        TRANSPORT_ALIASES.setdefault(scheme, "kombu.transport.memory:Transport")
    Celery.send_task = _send_task
    Celery._get_backend = _get_backend
    Celery.control = property(_get_control)
    Task.on_replace = _on_replace(Task.on_replace)
    AsyncResult.children = _with_children(AsyncResult.children)
    for kind in _CANVASES:
        kind.apply_async = _apply_async(kind.apply_async)
    if not attempt:
        _free_beat()


def _free_beat() -> None:
    """Lets `celery beat` run without a broker, unless some tasks still use one."""
    from celery.beat import Scheduler

    connect = Scheduler._ensure_connected
    Scheduler._ensure_connected = lambda self: connect(self) if _beside.is_used(self.app) else self.connection


def _refuse_late() -> None:
    """Fails if a call that install would replace is running. It would continue with the broker, and its task would be lost."""
    replaced = [Celery.send_task, Celery._get_backend, Control.__init__, *(kind.apply_async for kind in _CANVASES)]
    codes = {getattr(method, "__code__", None) for method in replaced}
    frame: types.FrameType | None = sys._getframe()
    while frame:
        if frame.f_code in codes:
            raise ImproperlyConfigured(
                "CELERY_LOADER takes effect too late for this call. Install the package windrow with pip, "
                "or add `import windrow.celery` at the top of the file with your Celery application"
            )
        frame = frame.f_back
