"""Lets a broker and Windrow work side by side, while an application moves from one to the other."""

from __future__ import annotations

import collections
import contextlib
import contextvars
import logging
import math
import threading
import time
from collections.abc import Iterator
from typing import Any

from celery import states
from celery.app.control import Control as BrokerControl
from celery.app.control import Inspect as BrokerInspect
from celery.exceptions import ImproperlyConfigured
from celery.exceptions import TimeoutError as ResultTimeout
from kombu.exceptions import OperationalError

from .._tasks._client import APIError
from . import _attempt, _migration, _names, _server
from ._backend import Backend
from ._control import Control, listed
from ._inspect import Inspect
from ._plan import Plan

PARTS = ("root_id", "parent_id", "group_id", "chord", "chain", "retries")
"""Options of the calls with which Celery's workers continue a canvas, or repeat a task."""

BROKER, MESSAGES = "broker", "messages"

_TURN = 1.0  # seconds for which a program waits for the broker's backend, before it asks Windrow again
_ENDED = (states.SUCCESS, states.FAILURE)  # workers also store REVOKED for tasks that they have never seen

way = contextvars.ContextVar("windrow_way", default="")
"""Where Celery's own code sends the calls of the current canvas: to the BROKER, or to Windrow as MESSAGES."""


_sent_to_broker: collections.deque[str] = collections.deque(maxlen=10_000)
"""The ids of the latest tasks that this process has sent to the broker. Reading or revoking one of them does not need Windrow."""


def on_way(chosen: str, send: Any, *args: Any, **options: Any) -> Any:
    """Lets Celery's own code send a call or canvas, all of whose parts take the same way."""
    token = way.set(chosen)
    try:
        return send(*args, **options)
    finally:
        way.reset(token)


def has_moved(app: Any, signature: Any, options: dict[str, Any]) -> bool:
    """Reports whether a task or canvas runs on Windrow. A canvas moves when all of its tasks have moved."""
    migration = _migration.freeze(app)
    if migration.lacks_list:
        raise ImproperlyConfigured(_migration.missing_list(app))
    if not migration.uses_broker or way.get() == MESSAGES:
        return True
    if way.get() == BROKER or _continues(signature, options):
        return False
    return not any(map(migration.stays, task_names(app, signature)))


def check_start(app: Any, signature: Any, options: dict[str, Any]) -> None:
    """Fails an attempt that starts a task that stays. Canvases and retries that have begun on Windrow end there."""
    attempt = _attempt.current
    if not attempt or not _migration.of(app).is_partial or way.get() or options.get("task_id") == attempt.id:
        return
    if attempt.in_function or not _continues(signature, options):
        _migration.check_start(app, task_names(app, signature))


def _continues(signature: Any, options: dict[str, Any]) -> bool:
    return any(options.get(name) or signature.options.get(name) for name in PARTS)


def task_names(app: Any, signature: Any) -> list[str]:
    """Returns the names of the tasks in a canvas, with their callbacks."""
    plan = Plan(app, inside=True)  # which asks no server, because only the names matter
    plan.part(signature)
    return plan.names


def broker_results(result: Any) -> Any:
    """Notes that a task or canvas was sent to the broker."""
    _sent_to_broker.extend(one.id for one in _parts(result))
    return result


def moved_results(app: Any, result: Any) -> Any:
    """Lets the results of a canvas that has moved use Windrow, also for steps that were not sent yet."""
    if attempt := _attempt.current:
        if _migration.of(app).has_workers:
            attempt.started.update(one.id for one in _parts(result))
    elif hasattr(app.backend, "windrow"):
        for one in _parts(result):
            if not hasattr(one, "results"):
                one.backend = app.backend.windrow
    return result


def _parts(*results: Any) -> Iterator[Any]:
    """Yields results, those of the steps before them, and the members of groups."""
    waiting, seen = list(results), set()
    while waiting:
        if (one := waiting.pop()) is not None and id(one) not in seen:
            seen.add(id(one))
            waiting += [one.parent, *getattr(one, "results", ())]
            yield one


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
        if meta["status"] in _ENDED or not self._has_moved(task_id):
            return meta
        moved = self.windrow.get_task_meta(task_id, cache)
        return meta if moved["status"] == states.PENDING else moved  # programs store states such as SENT

    def wait_for_pending(self, result: Any, timeout: float | None = None, **options: Any) -> Any:
        """Waits for a task in both systems. Windrow can be down now, or receive it later as a step of a chain."""
        if result.id in _sent_to_broker:
            return super().wait_for_pending(result, timeout=timeout, **options)  # type: ignore[misc]
        end = time.monotonic() + (timeout or math.inf)
        while not self._follow(result):
            try:
                return super().wait_for_pending(result, timeout=min(_TURN, _left(end)), **options)  # type: ignore[misc]
            except ResultTimeout:
                has_raised_it = any(getattr(one, "_cache", None) and one.failed() for one in _parts(result))
                if has_raised_it or time.monotonic() >= end:
                    raise
        return self.windrow.wait_for_pending(result, timeout=timeout and _left(end), **options)

    def _follow(self, result: Any) -> bool:
        """Lets a result that was made from an id use Windrow if its task has moved, and reports whether it has."""
        if result.backend is not self.windrow and result.id not in _sent_to_broker:
            state = super().get_task_meta(result.id)["status"]  # type: ignore[misc]
            if state not in _ENDED and self._has_moved(result.id):
                result.backend = self.windrow
        return result.backend is self.windrow

    def restore_group(self, group_id: str, cache: bool = True) -> Any:
        found = super().restore_group(group_id, cache)  # type: ignore[misc]
        if found is None and way.get() != BROKER:
            return self.windrow.restore_group(group_id, cache)
        return found

    def on_chord_part_return(self, *args: Any, **options: Any) -> Any:
        """Continues a chord of Celery's workers, which must not depend on Windrow."""
        return on_way(BROKER, super().on_chord_part_return, *args, **options)  # type: ignore[misc]

    def iter_native(self, result: Any, timeout: float | None = None, *args: Any, **options: Any) -> Any:
        """Yields the results of a set. If both systems have some, it reads them one by one."""
        places = {self._follow(one) for one in _parts(*result.results) if not hasattr(one, "results")}
        if places == {True}:
            yield from self.windrow.iter_native(result, timeout, *args, **options)
        elif places == {False}:
            yield from super().iter_native(result, timeout=timeout, **options)  # type: ignore[misc]
        else:
            for member in result.results:
                member.get(timeout=timeout, propagate=False)
                yield member.id, member.backend.get_task_meta(member.id)

    def forget(self, task_id: str) -> None:
        if self._has_moved(task_id):
            self.windrow.forget(task_id)
        super().forget(task_id)  # type: ignore[misc]

    def _has_moved(self, task_id: str) -> bool:
        return task_id not in _sent_to_broker and _server.exists(self.windrow.app, task_id)


def _left(end: float) -> float:
    """Returns the seconds until a time. For Celery, a timeout of 0 means none."""
    return max(end - time.monotonic(), 0.001)


class BothInspect(BrokerInspect):  # type: ignore[misc]
    """Adds Windrow's workers to the answers about tasks."""

    def _request(self, command: str, **options: Any) -> Any:
        replies = super()._request(command, **options) or {}
        if command in ("active", "reserved", "scheduled", "revoked", "query_task"):
            moved = Inspect(
                self.destination, callback=self.callback, app=self.app, pattern=self.pattern, matcher=self.matcher
            )
            with contextlib.suppress(OperationalError):  # Celery also leaves out workers that do not answer
                replies.update(moved._request(command, **options) or {})
        return replies or None


class BothControl(BrokerControl):  # type: ignore[misc]
    """Sends commands to Celery's workers, and revokes in both systems. The broker is first, so that it never waits for Windrow."""

    @property
    def inspect(self) -> Any:
        return self.app.subclass_with_self(BothInspect, reverse="control.inspect")

    def revoke(self, task_id: Any, destination: Any = None, terminate: bool = False, *args: Any, **options: Any) -> Any:
        try:
            return super().revoke(task_id, destination, terminate, *args, **options)
        finally:
            others = [id for id in listed(task_id) if id not in _sent_to_broker]
            Control(app=self.app).revoke(others, terminate=terminate)

    def revoke_by_stamped_headers(
        self, headers: Any, destination: Any = None, terminate: bool = False, *args: Any, **options: Any
    ) -> Any:
        try:
            return super().revoke_by_stamped_headers(headers, destination, terminate, *args, **options)
        finally:
            Control(app=self.app).revoke_by_stamped_headers(headers, terminate=terminate)


def prepare_beat(sender: Any, **_: Any) -> None:
    """Keeps Celery's beat from repeating Windrow's schedules, and from waiting for Windrow while its other entries are due."""
    from celery.beat import Scheduler

    migration = _migration.of(sender.app)
    if migration.moves_beat:  # Celery would only log an Exception
        raise SystemExit(
            "windrow_beat is set, so Windrow runs the periodic tasks: do not start beat, or they run twice"
        )
    if problem := _uploaded_schedules(sender.app):
        raise SystemExit(problem)
    scheduler = sender.scheduler
    kind = type(scheduler)
    sends_as_usual = kind.apply_entry is Scheduler.apply_entry and kind.apply_async is Scheduler.apply_async
    if not sends_as_usual:
        return
    stateless = Scheduler(sender.app, lazy=True)  # the real one would write its store from the other thread

    def send_moved(entry: Any) -> None:
        if problem := _uploaded_schedules(sender.app):
            logging.getLogger("celery.beat").error("%s was not sent: %s", entry.name, problem)
        else:
            stateless.apply_entry(entry)

    def apply_entry(entry: Any, producer: Any = None) -> None:
        if migration.stays(entry.task):
            kind.apply_entry(scheduler, entry, producer)
        else:
            scheduler._tasks_since_sync += 1
            threading.Thread(target=send_moved, args=(entry,)).start()

    scheduler.apply_entry = apply_entry


def _uploaded_schedules(app: Any) -> str:
    """Returns a message if Windrow runs the application's periodic tasks, or "". The upload can have other settings than beat."""
    names = {_names.database_beat(app), *(_names.schedule(str(name)) for name in app.conf.beat_schedule or ())}
    with contextlib.suppress(APIError, OperationalError):  # beat must work while Windrow is down
        for task, found in _server.uploaded(app, max_age=1, retry_for=0).items():
            if task in app.tasks and names & found.schedules:
                return (
                    f"the module {found.module} was pushed with windrow_beat, so periodic tasks would run twice:"
                    " stop beat, or push again without that setting"
                )
    return ""
