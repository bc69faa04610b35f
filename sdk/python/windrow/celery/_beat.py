"""Sends periodic tasks with the schedulers of Celery and django-celery-beat, where a schedule of the server cannot replace them."""

from __future__ import annotations

import datetime
import functools
import sys
import time
import uuid
from typing import Any

from celery import beat
from celery.utils.imports import symbol_by_name

from .._tasks._state import state
from . import _migration, _server

_PACKAGE = "django_celery_beat"
_SCHEDULER = f"{_PACKAGE}.schedulers:DatabaseScheduler"

_INTERVAL = 5  # seconds between two looks at the database, as in django-celery-beat
_OVERTIME = 60  # seconds for which an attempt can go on sending tasks that are due


def has_database_entries() -> bool:
    """Reports whether the project has django-celery-beat."""
    django: Any = sys.modules.get("django.apps")
    return bool(django and django.apps.ready and django.apps.is_installed(_PACKAGE))


@functools.cache
def database_scheduler(app: Any) -> Any:
    """Returns the scheduler class of django-celery-beat if the project uses it, or None. Many name it only on the command line."""
    if not has_database_entries():
        return None
    if app.conf.get("windrow_database_beat") is False or not _migration.of(app).moves_beat:
        return None
    named, usual = symbol_by_name(app.conf.beat_scheduler), symbol_by_name(_SCHEDULER)
    return named if issubclass(named, usual) else usual if named is beat.PersistentScheduler else None


def interval(app: Any) -> float:
    """Returns the seconds between two attempts of the database scheduler."""
    return float(app.conf.beat_max_loop_interval or _INTERVAL)


def run(app: Any, call: dict[str, Any]) -> None:
    """Sends the entry of beat_schedule that a call names, or else all tasks in the database that are due."""
    if name := (call.get("kwargs") or {}).get("entry"):
        (given,) = (entry for key, entry in app.conf.beat_schedule.items() if str(key) == name)
        scheduler = beat.Scheduler(app, lazy=True)
        _send_once(app, scheduler.Entry(**{**given, "name": name, "app": app}), call["id"], scheduler.apply_async)
    else:
        _run_database_scheduler(app, _server.task(app, call["id"])["version"])


def _send_once(app: Any, entry: Any, tick: str, send: Any) -> None:
    """Sends an entry, unless an attempt that was lost has done so. The id of the task follows from the description of the tick."""
    id = str(uuid.uuid5(uuid.NAMESPACE_OID, f"{entry.name!r} {entry.task!r} {tick}"))
    if "id" not in _server.task(app, id):
        options, entry.options = entry.options, {"task_id": id, **entry.options}
        try:
            send(entry, advance=False)
        finally:
            entry.options = options


def _run_database_scheduler(app: Any, version: int) -> None:
    """Runs beat's loop until the next attempt is due, or nothing is due before it."""
    end = time.monotonic() + interval(app)
    scheduler = scheduler_class(app)(app, lazy=True)
    if (
        state.get("version") != version
    ):  # beat writes beat_schedule to the database when it starts, and an upload is such a start
        scheduler.setup_schedule()
        state["version"] = version
        state.commit()
    try:
        while time.monotonic() < end + _OVERTIME:
            if (delay := scheduler.tick()) and delay > 0:
                if time.monotonic() + delay >= end:
                    break
                time.sleep(delay)
    finally:
        scheduler.close()
    if scheduler.failures:
        raise scheduler.failures[0]


@functools.cache
def scheduler_class(app: Any) -> Any:
    """Returns the project's database scheduler, changed so that it keeps nothing in its memory that a later attempt needs."""
    base = database_scheduler(app)

    class Entry(base.Entry):  # type: ignore[name-defined,misc]
        def __init__(self, model: Any, app: Any = None) -> None:
            if (
                not model.last_run_at and model.date_changed
            ):  # old versions count from now, so the task would never be due
                model.last_run_at = model.date_changed - datetime.timedelta(days=365 * 30 if model.start_time else 0)
            super().__init__(model, app)

    class Scheduler(base):  # type: ignore[valid-type,misc]
        def __init__(self, *args: Any, **options: Any) -> None:
            self.Entry, self.failures = Entry, list[Exception]()
            super().__init__(*args, **options)

        def apply_entry(self, entry: Any, producer: Any = None) -> None:
            """Sends a task, and then stores the time of its run. Until then, the row describes this tick."""
            row = (
                self.Model.objects.filter(pk=entry.model.pk)
                .values_list("pk", "total_run_count", "date_changed")
                .first()
            )
            try:
                if row:
                    _send_once(app, entry, " ".join(map(str, row)), self.apply_async)
            except Exception as e:  # as in beat, the tick counts, and the other entries go on
                self.failures.append(e)
            self.sync()

    return Scheduler
