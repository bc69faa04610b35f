"""Replaces the public methods with which Celery sends tasks and reads results.

A call goes straight to the server, and a canvas as one graph, if that is certain to behave as with a broker. In all other cases,
Celery's own code builds the messages, and each task sends those that follow it.
"""

from __future__ import annotations

import contextlib
import sys
import types
from typing import Any

import kombu
from celery import canvas, signals
from celery.app import backends
from celery.app.base import Celery
from celery.app.control import Control
from celery.app.task import Task
from celery.exceptions import Ignore, ImproperlyConfigured
from celery.result import AsyncResult
from kombu.transport import TRANSPORT_ALIASES

from .._standins import _refusal
from .._tasks import _host
from . import (
    _attempt,
    _beside,
    _callbacks,
    _children,
    _control,
    _hooks,
    _message,
    _migration,
    _options,
    _server,
    _values,
)
from ._backend import Backend
from ._plan import BUILT_IN, Part, Plan, first_calls, result_of, with_arguments, with_options
from ._recorder import Recorder
from ._values import NeedsMessage

_FIRST = ("countdown", "eta", "expires", "queue", "priority", "headers")
"""Options of a chain or group, for the tasks that run first. A chord also gives most of them to its body."""

_OF_CHORDS = _options.OF_BROKERS | _options.OF_RESULTS | {"countdown", "eta"}
_OF_OTHERS = _OF_CHORDS | set(_FIRST)

_MAX_REPLACEMENT = 490  # tasks and joins in a graph that replaces a task

_POSITIONAL = ("countdown", "eta", "task_id", "producer", "connection", "router", "result_cls", "expires")
"""The first parameters of send_task after the arguments."""


def _plan(app: Any, signature: Any, is_canvas: bool, replaces: bool = False) -> tuple[Plan, Part]:
    """Translates a call or canvas, or raises NeedsMessage."""
    attempt = _attempt.current
    if _beside.way.get() or (attempt and attempt.continues_canvas) or _hooks.see_calls(app):
        raise NeedsMessage
    plan = Plan(app, inside=attempt is not None, replaces=replaces)
    part = plan.part(signature)
    if not plan.is_exact or ((is_canvas or plan.tasks > 1) and not _hooks.allow_graph(app, plan.names)):
        raise NeedsMessage
    is_step = replaces and attempt and attempt.in_graph
    for call in (
        call for call in plan.calls.values() if call.get("ignore_result")
    ):  # the server would not pass its result on
        if is_step:
            del call["ignore_result"], call["headers"]["ignore_result"]
        elif plan.passes_results:
            raise NeedsMessage
    if plan.tasks > 1 or "task" not in part.form or is_step:
        plan.mark_steps()
    return plan, part


def _submit(app: Any, signature: Any, is_canvas: bool, add_to_parent: bool) -> Any:
    """Submits a call or canvas as a whole, and returns the result object that Celery would return. It can raise NeedsMessage."""
    plan, part = _plan(app, signature, is_canvas)
    if not plan.tasks:  # nothing to run
        return part.results("00000000-0000-0000-0000-000000000000")
    parent = app.current_worker_task
    if parent:  # the first tasks learn which task has started them, as from a message
        for call in plan.calls.values():
            call["headers"] = {"root_id": parent.request.root_id or parent.request.id, **call.get("headers", {})}
        for call in first_calls(part.form):
            call["headers"].setdefault("parent_id", parent.request.id)
    if plan.tasks == 1 and "task" in part.form and not _attempt.current:
        id = _server.submit_task(app, _values.plain(part.form))
        result = result_of(app, part.form.get("id", id))
    else:
        result = part.results(_server.submit(app, part.form))
    if parent and add_to_parent:
        parent.add_trail(result)
    return result


def _send_task(original: Any) -> Any:
    """Returns a replacement for Celery.send_task, through which all single tasks go."""
    is_wrapped = hasattr(original, "__wrapped__")  # for example by Sentry

    def send_task(app: Any, name: str, args: Any = None, kwargs: Any = None, *more: Any, **options: Any) -> Any:
        options.update(zip(_POSITIONAL, more))
        attempt = _attempt.current
        is_valid = isinstance(args or (), (list, tuple)) and isinstance(kwargs or {}, dict)
        call = canvas.Signature(name, args if is_valid else (), kwargs if is_valid else {}, options, app=app)
        if not attempt and not _beside.has_moved(app, call, options):
            return _beside.broker_results(original(app, name, args, kwargs, **options))
        if attempt:
            _beside.check_start(app, call, options)
        is_own = attempt and options.get("task_id") == attempt.id
        if is_valid and not (is_wrapped or is_own or any(map(options.get, _beside.PARTS))):
            with contextlib.suppress(NeedsMessage):
                return _result(_submit(app, call, False, options.get("add_to_parent", True)), options)
        options.update(producer=_message.Producer(app, options), publisher=None, connection=None)
        return _beside.moved_results(
            app, _beside.on_way(_beside.MESSAGES, original, app, name, args, kwargs, **options)
        )

    return send_task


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
        if app.conf.task_always_eager or _beside.way.get():
            return original(self, args, kwargs, **options)
        if _attempt.current and _migration.of(app).is_partial:
            _beside.check_start(app, _whole(self, args, kwargs, options), options)
        if (
            not _attempt.current
            and _migration.freeze(app).uses_broker
            and not _beside.has_moved(app, _whole(self, args, kwargs, options), options)
        ):
            return _beside.broker_results(_beside.on_way(_beside.BROKER, original, self, args, kwargs, **options))
        with contextlib.suppress(NeedsMessage):
            if not (_hooks.see_calls(app) or (_attempt.current and _attempt.current.continues_canvas)):
                has_routes = bool(app.amqp.router.routes)
                known = _OF_CHORDS if isinstance(self, canvas._chord) else _OF_OTHERS
                _options.check({**options, "stamped_headers": None}, known if has_routes else known | {"route_name"})
                return _submit(app, _whole(self, args, kwargs, options), True, options.get("add_to_parent", True))
        return _beside.moved_results(app, _beside.on_way(_beside.MESSAGES, original, self, args, kwargs, **options))

    return apply_async


def _whole(signature: Any, args: Any, kwargs: Any, options: dict[str, Any]) -> Any:
    """Returns a canvas that contains the arguments and options of apply_async."""
    app = signature.app
    signature = with_arguments(signature, args, kwargs)
    if first := {name: options[name] for name in _FIRST if options.get(name) is not None}:
        signature = with_options(signature, first)
    if task_id := options.get("task_id"):  # that of the last task
        signature = _callbacks.copy(signature)
        if isinstance(signature, canvas.group):  # or that of the group
            signature.set(task_id=task_id)
        else:
            signature.freeze(task_id)
    if options.get("link") or options.get("link_error"):
        signature = _callbacks.linked(signature, options, app)
    return signature


def _on_replace(original: Any) -> Any:
    """Returns a replacement for Task.on_replace, which self.replace calls."""

    def on_replace(self: Any, signature: Any) -> Any:
        attempt = _attempt.current
        if self.request.is_eager or not attempt:
            return original(self, signature)
        if _migration.of(self.app).is_partial:
            own = (name for name in _beside.task_names(self.app, signature) if name not in BUILT_IN)
            _migration.check_start(self.app, own)
        with contextlib.suppress(NeedsMessage):
            plan, part = _plan(self.app, signature, True, replaces=True)
            if plan.tasks + plan.groups > _MAX_REPLACEMENT:
                raise NeedsMessage
            attempt.replacement = _server.encoded(part.form)
            raise Ignore("Replaced by new task")
        if attempt.in_graph and _host.envelope.get(
            "client_id"
        ):  # the graph could not wait for the task that takes its id
            _refusal.refuse_part(
                "celery",
                ImproperlyConfigured(
                    "this replacement must be sent step by step: set app.conf.windrow_step_by_step = True"
                ),
            )
        try:
            return _beside.on_way(_beside.MESSAGES, original, self, signature)
        except Ignore:
            attempt.is_replaced_by_messages = True
            raise

    return on_replace


def _with_children(original: Any) -> property:
    """Returns a replacement for AsyncResult.children, which reads them only if a program asks."""

    def children(self: Any) -> Any:
        has_moved = hasattr(self.backend, "windrow") and _server.exists(self.app, self.id)
        return _children.read(self) if has_moved or isinstance(self.backend, Backend) else original.fget(self)

    return property(children)


def _connection_for_write(original: Any) -> Any:
    """Returns a replacement for Celery.connection_for_write. Celery asks for the broker even if it sends nothing there."""

    def connection_for_write(app: Any, url: str | None = None, **options: Any) -> Any:
        if url or (_migration.of(app).uses_broker and not _attempt.current):
            return original(app, url, **options)
        return kombu.Connection(transport=_message.Transport)

    return connection_for_write


def backend(app: Any, url: str | None = None) -> Any:
    """Returns the result backend of an application. Celery finds this function through ``Celery.backend_cls``."""
    is_kept = _hooks.keeps_backend(app)
    if not is_kept and _attempt.current:
        return Recorder(app=app)
    if not is_kept and not _migration.of(app).uses_broker:
        return Backend(app=app)
    kind, url = backends.by_url(app.conf.result_backend, app.loader)
    return kind(app=app, url=url) if is_kept else _beside.backend(app, kind(app=app, url=url))


def _get_control(self: Any) -> Any:
    if _attempt.current or not _migration.of(self).uses_broker:
        return _control.Control(app=self)
    if "windrow_control" not in self.__dict__:  # a worker keeps state in it
        self.windrow_control = _beside.BothControl(app=self)
    return self.windrow_control


_CANVASES = (canvas._chain, canvas.group, canvas._chord)


def install() -> None:
    """Replaces the methods, for all applications of this process."""
    if Celery.backend_cls == f"{__name__}:backend":
        return
    _refuse_late()
    for scheme in ("windrow", "windrows"):
        TRANSPORT_ALIASES.setdefault(scheme, f"{_message.__name__}:Transport")
    Celery.backend_cls = f"{__name__}:backend"
    Celery.send_task = _send_task(Celery.send_task)
    Celery.connection_for_write = _connection_for_write(Celery.connection_for_write)
    Celery.control = property(_get_control)
    Task.on_replace = _on_replace(Task.on_replace)
    AsyncResult.children = _with_children(AsyncResult.children)
    if sys.platform != "wasi":
        signals.beat_init.connect(_beside.prepare_beat)
    for kind in _CANVASES:
        kind.apply_async = _apply_async(kind.apply_async)


def _refuse_late() -> None:
    """Fails if a call that install would replace is running. It would continue with the broker, and its task would be lost."""
    replaced = [Celery.send_task, Celery.backend.fget, Control.__init__, *(kind.apply_async for kind in _CANVASES)]
    codes = {getattr(method, "__code__", None) for method in replaced}
    frame: types.FrameType | None = sys._getframe()
    while frame:
        if frame.f_code in codes:
            raise ImproperlyConfigured(
                "CELERY_LOADER takes effect too late for this call. Install the package windrow with pip, "
                "or add `import windrow.celery` at the top of the file with your Celery application"
            )
        frame = frame.f_back
