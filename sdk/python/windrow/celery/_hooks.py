"""Finds out whether a project's own code takes part in sending its tasks.

If it does, Celery's own code sends each step, in the process and at the moment in which it would with a broker. Otherwise nobody
can tell the difference, and a canvas goes to the server as one graph.
"""

from __future__ import annotations

import dis
import sys
import types
import weakref
from collections.abc import Iterable, Iterator
from typing import Any

from celery import Celery, Task, signals
from celery.app.routes import MapRoute
from celery.app.task import Context
from celery.exceptions import ImproperlyConfigured

from .._checks import _reachable
from .._standins import _refusal
from . import _attempt, _server, _values

CANVAS = ("callbacks", "errbacks", "chain", "chord", "group", "group_index")
"""The attributes of ``self.request`` that describe the task's canvas."""

_OF_MESSAGES = (signals.before_task_publish, signals.after_task_publish, signals.task_sent, signals.task_revoked)

_OF_TASKS = (signals.task_prerun, signals.task_postrun, signals.task_success, signals.task_failure, signals.task_retry)

_REPLACED_BACKENDS = ("celery.backends.", "windrow.")

_AMQP = Celery.amqp_cls

step_by_step: set[str] = set()
"""In a sandbox, the tasks of the application that cannot be steps of a graph."""


def keeps_backend(app: Any) -> bool:
    """Reports whether the project's result backend stays in use: that of django-celery-results, or a class of its own."""
    name = app.conf.result_backend
    if app.conf.get("windrow_keep_result_backend") or isinstance(name, type):
        return True
    if not isinstance(name, str):
        return False
    if "://" in name:  # the scheme names the class, as in db+postgresql://
        scheme = name.partition("://")[0].partition("+")[0]
        name = app.loader.override_backends.get(scheme, scheme)
    return (
        not isinstance(name, str)
        or name in ("django-db", "django-cache")
        or (("." in name or ":" in name) and not name.startswith(_REPLACED_BACKENDS))
    )


def see_calls(app: Any) -> bool:
    """Reports whether even a single call needs a message."""
    if "windrow_sees_calls" not in app.__dict__:  # reading the settings would take as long as the rest of a call
        conf = app.conf
        app.windrow_sees_calls = bool(
            conf.get("windrow_step_by_step")
            or conf.task_inherit_parent_priority
            or conf.task_serializer != "json"
            or app.amqp_cls != _AMQP
            or keeps_backend(app)
        )
    return app.windrow_sees_calls or any(signal.receivers for signal in _OF_MESSAGES) or not _values.is_usual("json")


def see_revocations(app: Any) -> bool:
    """Reports whether the project's code or result backend must learn that a task was revoked or has expired."""
    return bool(signals.task_revoked.receivers) or keeps_backend(app)


def allow_graph(app: Any, names: Iterable[str]) -> bool:
    """Reports whether a canvas with these tasks can be one graph. The uploaded code can have hooks that this program lacks."""
    names = set(names)
    own = {name for name in names if name in app.tasks}
    if _see_steps(app) or any(_sends_itself(app.tasks[name]) for name in own):
        return False
    if _attempt.current:
        if names & step_by_step:
            return False
        names -= own
    uploaded = _server.uploaded(app) if names else {}
    return not any(uploaded[name].step_by_step for name in names if name in uploaded)


def _see_steps(app: Any) -> bool:
    """Reports whether the application has hooks for the steps of canvases. A router sees the result of the step before."""
    has_router = not all(isinstance(router, MapRoute) for router in app.amqp.router.routes)
    return (
        see_calls(app)
        or has_router
        or app.__class__.send_task is not Celery.send_task
        or app.conf.result_serializer != "json"
    )


def _sends_itself(task: Any) -> bool:
    """Reports whether a task has a backend of its own, or other methods than Celery's for its calls."""
    methods = [getattr(getattr(task, name), "__func__", None) for name in ("apply_async", "shadow_name")]
    return type(task.backend) is not type(task.app.backend) or not all(
        type(method) is types.FunctionType and method.__code__.co_filename == Task.push_request.__code__.co_filename
        for method in methods
    )


def find_step_by_step(app: Any) -> set[str]:
    """Returns the tasks of a loaded application that cannot be steps of a graph."""
    tasks = list(app.tasks.values())
    # A receiver of worker_process_init can add hooks in each attempt, as OpenTelemetry's does.
    if _see_steps(app) or any(_receivers(signals.worker_process_init)):
        return {task.name for task in tasks}
    roots = [(function, [task]) for task in tasks for function in _functions(task)]
    roots += [(function, tasks) for signal in _OF_TASKS for function in _receivers(signal)]
    graph = _reachable.Graph(function for function, _ in roots)  # it leaves out the functions of packages
    using = graph.tasks(filter(_uses_canvas, graph.functions())) | {
        n for n, (function, _) in enumerate(roots) if _uses_canvas(function)
    }
    return {task.name for n in using for task in roots[n][1]} | {task.name for task in tasks if _sends_itself(task)}


def _receivers(signal: Any) -> Iterator[Any]:
    """Yields the functions that receive a signal, except those of Celery."""
    for _, receiver in signal.receivers:
        receiver = receiver() if isinstance(receiver, weakref.ReferenceType) else receiver
        if receiver is not None and not _is_celery(getattr(receiver, "__module__", "")):
            yield getattr(receiver, "__func__", receiver)


def _is_celery(module: str | None) -> bool:
    return (module or "").startswith(("celery.", "windrow."))


def _functions(task: Any) -> list[Any]:
    """Returns the function of a task, and the methods of its classes."""
    members = [
        member for kind in type(task).__mro__ if not _is_celery(kind.__module__) for member in vars(kind).values()
    ]
    return [
        getattr(member, "__func__", member) for member in members if type(member) in (types.FunctionType, staticmethod)
    ]


def _uses_canvas(function: Any) -> bool:
    """Reports whether a function seems to use the canvas in a request. If this misses one, CanvasAttribute fails its attempt."""
    for code in _reachable.codes(function.__code__) if type(function) is types.FunctionType else ():
        if "add_to_chord" in code.co_names:
            return True
        if "request" in (*code.co_names, *code.co_varnames, *code.co_freevars) and any(
            name in code.co_consts or (name in code.co_names and name in _attributes(code)) for name in CANVAS
        ):
            return True
    return False


def _attributes(code: types.CodeType) -> set[str]:
    return {step.argval for step in dis.get_instructions(code) if step.opname.endswith("_ATTR")}


class CanvasAttribute:
    """An attribute of ``self.request`` that a step of a graph does not have. A task that uses it there fails."""

    def __init__(self, name: str) -> None:
        self._name = name

    def __get__(self, request: Any, kind: Any = None) -> Any:
        if request is None:
            return None
        if _attempt.current and _attempt.current.in_graph:
            caller: Any = sys._getframe(1)
            if caller.f_code is Context.get.__code__:
                caller = caller.f_back
            if not _is_celery(caller.f_globals.get("__name__")):
                self._refuse(request)
        return request.__dict__.get(self._name)

    def __set__(self, request: Any, value: Any) -> None:
        self._refuse(request)
        request.__dict__[self._name] = value

    def _refuse(self, request: Any) -> None:
        if (attempt := _attempt.current) and attempt.in_graph and request.id == attempt.id:
            _refusal.refuse_part(
                "celery",
                ImproperlyConfigured(
                    f"request.{self._name} does not exist, because the canvas was submitted as a whole: set"
                    " app.conf.windrow_step_by_step = True, and push again"
                ),
            )
