"""Lets a broker and Windrow work side by side, while an application moves from one to the other.

The setting ``windrow_tasks`` lists the names of the tasks that have moved. They can have wildcards, as in ``task_routes``. All
other tasks still use the broker. Without the setting, all tasks use Windrow.
"""

from __future__ import annotations

import contextvars
import fnmatch
from typing import Any

from celery import states
from celery.app.control import Control as BrokerControl

from . import _server
from ._backend import Backend
from ._control import Control
from ._plan import Plan

PARTS = ("root_id", "parent_id", "group_id", "chord", "chain", "retries")
"""Options of the calls with which Celery's workers continue a canvas, or repeat a task."""

BROKER, MESSAGES = "broker", "messages"

way = contextvars.ContextVar("windrow_way", default="")
"""Where Celery's own code sends the calls of the current canvas: to the BROKER, or to Windrow as MESSAGES."""


def is_used(app: Any) -> bool:
    """Reports whether some tasks still use the broker."""
    return _patterns(app) is not None


def _patterns(app: Any) -> Any:
    """Returns the setting. It is read only once, because each call needs it."""
    if "windrow_tasks" not in app.__dict__:
        app.windrow_tasks = app.conf.get("windrow_tasks")
    return app.windrow_tasks


def has_moved(app: Any, signature: Any, options: dict[str, Any]) -> bool:
    """Reports whether a task or canvas runs on Windrow. A canvas moves when all of its tasks have moved."""
    if not is_used(app) or way.get() == MESSAGES:
        return True
    if way.get() == BROKER or any(options.get(name) or signature.options.get(name) for name in PARTS):
        return False
    plan = Plan(app, inside=True)  # which asks no server, because only the names matter
    plan.part(signature)
    return not any(stays(app, name) for name in plan.names)


def stays(app: Any, task: str) -> bool:
    """Reports whether a task still uses the broker."""
    patterns = _patterns(app)
    return patterns is not None and not any(fnmatch.fnmatchcase(task, pattern) for pattern in patterns)


def moved_results(app: Any, result: Any) -> Any:
    """Lets the results of a canvas that has moved use Windrow, also for steps that were not sent yet."""
    waiting = [result] if hasattr(app.backend, "windrow") else []
    while waiting:
        if (one := waiting.pop()) is not None:
            waiting += [one.parent, *getattr(one, "results", ())]
            if not hasattr(one, "results"):
                one.backend = app.backend.windrow
    return result


def backend(app: Any, broker_backend: Any) -> Any:
    """Returns the result backend of the broker, which also finds the results of tasks that have moved."""
    kind = type(broker_backend)
    broker_backend.__class__ = type(kind.__name__, (_Results, kind), {})
    broker_backend.windrow = Backend(app=app)
    return broker_backend


class _Results:
    """The part of a result backend that callers use. Tasks that the broker does not know may have moved."""

    windrow: Any

    def _of_canvas(self) -> Any:
        return self.windrow if way.get() == MESSAGES else super()

    def on_task_call(self, producer: Any, task_id: str) -> Any:
        return self._of_canvas().on_task_call(producer, task_id)

    def apply_chord(self, *args: Any, **options: Any) -> Any:
        return self._of_canvas().apply_chord(*args, **options)

    def set_chord_size(self, group_id: str, chord_size: int) -> Any:
        return self._of_canvas().set_chord_size(group_id, chord_size)

    def get_task_meta(self, task_id: str, cache: bool = True) -> Any:
        meta = super().get_task_meta(task_id, cache)  # type: ignore[misc]
        if meta["status"] == states.PENDING and self._has_moved(task_id):
            return self.windrow.get_task_meta(task_id, cache)
        return meta

    def wait_for_pending(self, result: Any, *args: Any, **options: Any) -> Any:
        pending = super().get_task_meta(result.id)["status"] == states.PENDING  # type: ignore[misc]
        if pending and self._has_moved(result.id):
            result.backend = self.windrow
            return self.windrow.wait_for_pending(result, *args, **options)
        return super().wait_for_pending(result, *args, **options)  # type: ignore[misc]

    def iter_native(self, result: Any, timeout: float | None = None, *args: Any, **options: Any) -> Any:
        """Yields the results of a group. Those of other sets are read one by one, because both systems can have some."""
        places = {getattr(member, "backend", None) is self.windrow for member in result.results}
        if places == {True}:
            yield from self.windrow.iter_native(result, timeout, *args, **options)
        elif places == {False}:
            yield from super().iter_native(result, timeout=timeout, **options)  # type: ignore[misc]
        else:
            for member in result.results:
                member.get(timeout=timeout, propagate=False)
                yield member.id, member.backend.get_task_meta(member.id)

    def _has_moved(self, task_id: str) -> bool:
        return _server.exists(self.windrow.app, task_id)


class BothControl(BrokerControl):  # type: ignore[misc]
    """Sends commands to Celery's workers. It also revokes tasks that have moved."""

    def revoke(self, task_id: Any, *args: Any, **options: Any) -> Any:
        Control(app=self.app).revoke(task_id, terminate=options.get("terminate", False))
        return super().revoke(task_id, *args, **options)

    def revoke_by_stamped_headers(self, headers: dict[str, Any], *args: Any, **options: Any) -> Any:
        Control(app=self.app).revoke_by_stamped_headers(headers, terminate=options.get("terminate", False))
        return super().revoke_by_stamped_headers(headers, *args, **options)
