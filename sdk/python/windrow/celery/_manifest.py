"""Describes a Celery application for the upload: its tasks with their options, and the schedule of beat."""

from __future__ import annotations

import contextlib
import fnmatch
import functools
import inspect
import json
import os
import re
from collections.abc import Iterator
from typing import Any

import celery
from celery.app import trace
from celery.schedules import crontab, schedule, solar
from celery.utils.time import rate
from kombu import serialization

from .._checks import _services
from .._errors import DefinitionError
from .._schema import _signature
from .._standins import _sentry
from .._tasks._task import capabilities
from .._traceback import position
from ..django import _databases
from . import _beat, _failure, _hooks, _migration, _names, _options, _server, _values
from ._plan import BEAT, BUILT_IN, ENDED, Plan

_HOST = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.:-]{0,127}")
_DAY = 24 * 3600
_FOREVER = 100 * 365 * _DAY
_API = "api:tasks"  # the capability for AsyncResult and app.control

_OF_CELERY = (*BUILT_IN, "celery.chain", "celery.chord", "celery.chunks", "celery.group")


def tasks(app: Any) -> list[dict[str, Any]]:
    """Returns the tasks of an application that can run. If there are none, the error says why."""
    found = [_describe(app, task) for task in own(app) if not fault(app, task)]
    if not found:
        raise DefinitionError("\n".join(left_out(app)) or no_tasks(app))
    used = sorted({name for task in found for name in task.get("capabilities", ())})  # they call the other tasks
    built_in = {"description": "part of Celery", "defaults": _retry(), "capabilities": used}
    return found + [{"name": name, **built_in} for name in BUILT_IN]


def no_tasks(app: Any) -> str:
    """Returns what to do about an application without tasks."""
    return f"the Celery application {app.main or ''} has no tasks: import the modules with your tasks there, or name them in the setting `imports`"


def left_out(app: Any) -> list[str]:
    """Returns why tasks and entries of beat_schedule are not uploaded."""
    faults = [
        f"{where(task)}: {problem}"
        for task in own(app)
        if (problem := fault(app, task)) and not _migration.of(app).stays(task.name)
    ]
    faults += filter(None, (entry_fault(app, name, given) for name, given in _entries(app)))
    return [f"left out: {text}" for text in faults]


def own(app: Any) -> list[Any]:
    """Returns the tasks of an application that are not part of Celery."""
    return [app.tasks[name] for name in sorted(app.tasks) if name not in _OF_CELERY]


def fault(app: Any, task: Any) -> str:
    """Returns why a task cannot run, or ""."""
    for serializer in (task.serializer or app.conf.task_serializer, app.conf.result_serializer):
        if serializer not in serialization.registry.name_to_type:
            return f"task {task.name} needs the serializer {serializer}: register it when the application is imported"
    if inspect.iscoroutinefunction(function(task)) and not _can_await(task):
        return f"task {task.name} is an async def, which only a custom pool runs: call it with asyncio.run in an ordinary task"
    if (
        task.acks_late
        and False in (getattr(task, "acks_on_timeout", None), task.acks_on_failure_or_timeout)
        and task.time_limit
    ):
        return f"task {task.name} would run again after its time limit: remove acks_on_failure_or_timeout, and retry at a soft_time_limit"
    if getattr(task, "retry_on_worker_lost", None) and not task.acks_late:
        return (
            f"task {task.name} has retry_on_worker_lost: set acks_late=True, which runs it again if its worker is lost"
        )
    return ""


def _can_await(task: Any) -> bool:
    """Reports whether the project has replaced the code that calls a task. Celery's own would only create a coroutine."""
    callers = map(inspect.unwrap, (type(task).__call__, trace.build_tracer))  # Sentry only wraps them
    return not all(caller.__code__.co_filename.startswith(celery.__path__[0] + os.sep) for caller in callers)


def where(task: Any) -> str:
    """Returns the file and line of a task."""
    code = getattr(inspect.unwrap(getattr(task.run, "__func__", task.run)), "__code__", None)
    return position(code.co_filename, code.co_firstlineno) if code else type(task).__module__


def function(task: Any) -> Any:
    """Returns the user's function of a task, without the wrapper for autoretry_for."""
    return getattr(task, "_orig_run", task.run)


def _retry() -> dict[str, Any]:
    """Returns the retry policy: only attempts that ask for it are repeated, because Celery counts and decides."""
    return {"retry": {"max": 100_000, "backoff": "1ms", "factor": 1, "jitter": "none", "on": ["celery.retry"]}}


def queue(app: Any, task: Any) -> str:
    """Returns the queue for the calls of a task that do not come from Celery, or ""."""
    options = {"queue": task.queue} if getattr(task, "queue", None) else {}
    with contextlib.suppress(Exception):  # a router can need the arguments of a call
        return str(app.amqp.router.route(options, task.name, (), {}, task)["queue"].name)
    return ""


def _rate(limit: Any) -> str | None:
    """Returns a rate limit, which can have a fraction in Celery."""
    if isinstance(limit, str) and re.fullmatch(r"[1-9][0-9]{0,8}/[smh]", limit):
        return limit
    if (per_second := rate(limit)) <= 0:
        return None
    for unit, seconds in (("s", 1), ("m", 60), ("h", 3600)):
        if 1 <= (count := round(per_second * seconds, 9)) < 1e9 and count == int(count):
            return f"{count:.0f}/{unit}"
    count = min(max(round(per_second * 3600), 1), 999_999_999)
    return f"{count}/{min(max(count / per_second, 1), 365 * _DAY):.6f}s"


def _describe(app: Any, task: Any) -> dict[str, Any]:
    defaults = {
        **_retry(),
        "ack": "late" if task.acks_late else "early",
        **_options.limits(
            task.time_limit or app.conf.task_time_limit or "max", task.soft_time_limit or app.conf.task_soft_time_limit
        ),
    }
    if (name := queue(app, task)) not in ("", app.conf.task_default_queue):
        defaults["queue"] = _names.queue(name, app.conf.task_default_queue)
    defaults.update(_options.priority_option(app, task.priority))
    if not app.conf.worker_disable_rate_limits and (limit := _rate(task.rate_limit)):
        defaults["rate_limit"] = limit
    if task.throws:
        defaults["expected_errors"] = [_failure.type_of(error) for error in _listed(task.throws)]
    if (ttl := _options.seconds(app.conf.result_expires) or _FOREVER) != _DAY and not _hooks.keeps_backend(app):
        defaults["result_ttl"] = min(max(ttl, 1), _FOREVER)
    found: dict[str, Any] = {
        "name": _names.task(task.name),
        "full_name": True,
        "defaults": defaults,
        "on_failure": f".{ENDED}",
    }
    if text := getattr(task.run, "__doc__", None):
        found["description"] = inspect.cleandoc(text)
    params, secrets = _params(task)
    notes = {"name": task.name != found["name"] and task.name, "step_by_step": task.name in _hooks.step_by_step}
    if notes := {key: value for key, value in notes.items() if value}:
        params = {**(params or {"x-windrow-check": False}), _server.NOTES: notes}
    if params:
        found["params"] = params
    if secrets:  # other serializers than JSON put all arguments into one
        defaults["redact"] = [*secrets, f"kwargs.{_values.KEY}"]
    found["capabilities"] = [
        _API,
        *capabilities("connection", connections(app, task)),
        *capabilities("secret", _declared(app, task, "secrets")),
        *capabilities("network", _declared(app, task, "network")),
    ]
    return found


def _declared(app: Any, task: Any, option: str) -> Any:
    """Returns an option of Windrow in the task's decorator, or otherwise in the application's settings."""
    return getattr(task, option, None) or app.conf.get(f"windrow_{option}")


def _params(task: Any) -> tuple[dict[str, Any] | None, list[str]]:
    """Returns a JSON Schema of the parameters, for people and forms, and the places of secrets.

    Celery does not check types, so the server does not, either.
    """
    secrets: list[str] = []
    try:
        signature = _signature.of(task.run, task.name)
        found, secrets = signature.schema(), signature.secrets()
    except Exception:  # annotations can be anything
        try:
            given = inspect.signature(task.run).parameters.values()
        except (
            Exception
        ):  # a decorator has removed the parameter for the task, or an annotation names what only type checkers import
            return None, secrets
        if any(p.kind is p.VAR_POSITIONAL for p in given):
            return None, secrets
        named = [p for p in given if p.kind is not p.VAR_KEYWORD]
        found = {
            "type": "object",
            "properties": {p.name: {} for p in named},
            "required": [p.name for p in named if p.default is p.empty],
            "x-windrow-args": [p.name for p in named if p.kind is not p.KEYWORD_ONLY],
        }
    return found and {**found, "x-windrow-check": False}, secrets


def connections(app: Any, task: Any) -> list[str]:
    """Returns the names and hosts to which a task can connect. If the project lists none, these are the hosts in its code."""
    listed = _declared(app, task, "connections")
    hosts = _hosts(app) if listed is None else ()
    return list(dict.fromkeys([*_listed(listed or ()), *_databases.hosts, *_sentry.hosts, *hosts]))


@functools.cache
def _hosts(app: Any) -> list[str]:
    return [service.host for service in services(app) if _HOST.fullmatch(service.host)]


def services(app: Any) -> list[Any]:
    """Returns the databases and other systems in the code. Windrow replaces the broker, and usually the result backend."""
    replaced = [app.conf.broker_url] if _hooks.keeps_backend(app) else [app.conf.broker_url, app.conf.result_backend]
    return _services.find(frozenset(map(str, replaced)))


def _listed(value: Any) -> Any:
    return value if isinstance(value, (list, tuple, set)) else [value]


def schedules(app: Any) -> list[dict[str, Any]]:
    """Returns the entries of beat_schedule. Celery's beat sends them until the project sets windrow_beat."""
    return [
        entry(app, name, given) for name, given in _entries(app) if not entry_fault(app, name, given)
    ] + _own_schedules(app)


def _entries(app: Any) -> list[tuple[str, Any]]:
    if not _migration.of(app).moves_beat or _beat.database_scheduler(app):  # the latter writes them to the database
        return []
    return [(str(name), given) for name, given in (app.conf.beat_schedule or {}).items()]


def entry_fault(app: Any, name: str, given: dict[str, Any]) -> str:
    """Returns why an entry of beat_schedule cannot run, or ""."""
    try:
        entry(app, name, given)
    except DefinitionError as e:
        return str(e)
    except Exception as e:  # of its options or arguments
        return f"beat_schedule: {name}: {type(e).__name__}: {e}"
    return f"beat_schedule: {name}: its task {given['task']} cannot run" if fault(app, app.tasks[given["task"]]) else ""


def _own_schedules(app: Any) -> list[dict[str, Any]]:
    """Returns the schedule that runs django-celery-beat, or the entry that beat adds for a backend whose results do not expire."""
    if _beat.database_scheduler(app):
        call = {"task": f".{BEAT}", "priority": 9, "result_ttl": "10m"}
        return [{"name": _names.database_beat(app), "every": _beat.interval(app), "overlap": "buffer", **call}]
    expires = app.conf.result_expires and _migration.of(app).moves_beat
    if expires and not app.backend.supports_autoexpire and "celery.backend_cleanup" not in app.conf.beat_schedule:
        name = _names.schedule(f"celery.backend_cleanup.{app.main}")
        return [{"name": name, "cron": "0 4 * * *", "timezone": str(app.timezone), "task": ".celery.backend_cleanup"}]
    return []


def warnings(app: Any) -> list[str]:
    """Returns what the upload has assumed about beat, the classes of workers and beat that have no effect, and what hooks miss."""
    found = list(_migration_warnings(app))
    scheduler, is_usual = _beat.database_scheduler(app), "celery.beat" in str(app.conf.beat_scheduler)
    if scheduler and is_usual and app.conf.get("windrow_database_beat") is None:
        found.append(
            f"django_celery_beat is installed, so the schedule {_names.database_beat(app)} runs the periodic tasks in Django's admin. If your beat"
            " does not use its scheduler, set app.conf.windrow_database_beat = False"
        )
    if _migration.of(app).moves_beat and not (scheduler or is_usual or app.conf.get("windrow_database_beat") is False):
        found.append(f"the scheduler {app.conf.beat_scheduler} is not used: only the entries of beat_schedule run")
    for name, usual in (("Request", "celery.worker.request:Request"), ("Strategy", "celery.worker.strategy:default")):
        if task := next(
            (task for task in own(app) if getattr(task, name) != usual and not _migration.of(app).stays(task.name)),
            None,
        ):
            found.append(
                f"{where(task)}: the class in {name} is not used: use the methods of the task, such as on_failure"
            )
    if any(task.name in _hooks.step_by_step and not _migration.of(app).stays(task.name) for task in own(app)):
        found.append(
            "the project has hooks, so its chords, signals and result backend miss a revoke by `windrow` or the web UI: use app.control.revoke"
        )
    return found


def _migration_warnings(app: Any) -> Iterator[str]:
    migration = _migration.of(app)
    if migration.lacks_list:
        yield _migration.missing_list(app)
    for pattern in migration.patterns or ():
        if not fnmatch.filter(app.tasks, pattern):
            yield f"{pattern!r} in windrow_tasks matches no task of this application: use full task names"
    if app.conf.task_always_eager:
        yield (
            "task_always_eager is set, so subtasks run inside their parent and ignore countdown and eta. If your workers"
            " have other settings, add their variables to [tool.windrow.env]"
        )
    if not migration.moves_beat and (app.conf.beat_schedule or _beat.has_database_entries()):
        setting = _migration.advice(app, "windrow_beat", "True")
        yield f"the periodic tasks stay with Celery's beat. To let Windrow run them, stop beat, set {setting} and push again"
    is_order_known = migration.broker or app.conf.get("windrow_priority_zero_first") is not None
    if not is_order_known and any(task.priority is not None for task in own(app)):
        setting = _migration.advice(app, "windrow_priority_zero_first", "True")
        yield f"the settings name no broker, so priority 9 runs first. If your priorities were written for Redis, set {setting}"
    if not migration.zero_is_first and (highest := _highest_priority(app)) > 9:
        yield f"the application has priorities up to {highest}, but those above 9 count as 9: use 0 to 9 to keep their order"


def _highest_priority(app: Any) -> int:
    """Returns the highest priority that a task has or a queue accepts."""
    found = [app.conf.task_queue_max_priority, *(task.priority for task in own(app))]
    for one in app.amqp.queues.values():
        found += [one.max_priority, (one.queue_arguments or {}).get("x-max-priority")]
    return max(int(priority or 0) for priority in found)


def entry(app: Any, name: str, given: dict[str, Any]) -> dict[str, Any]:
    """Returns an entry of beat_schedule as a schedule of the module."""
    if given["task"] not in app.tasks:
        raise DefinitionError(f"beat_schedule: {name}: there is no task {given['task']}")
    if given["task"] in _OF_CELERY and given["task"] not in BUILT_IN:
        raise DefinitionError(f"beat_schedule: {name}: a canvas cannot be an entry: schedule a task that starts it")
    try:
        target = _direct(app, given)
    except _values.NeedsMessage:  # a task sends it, as beat does
        target = {"task": f".{BEAT}", "kwargs": {"entry": name}, "display_name": f"send {name}"[:60]}
    return {"name": _names.schedule(name), **_time(app, name, given), **target}


def _direct(app: Any, given: dict[str, Any]) -> dict[str, Any]:
    """Returns the call or canvas of an entry. It raises NeedsMessage if the project's code must take part in each tick."""
    signature = app.signature(given["task"], args=given.get("args") or (), kwargs=given.get("kwargs") or {})
    signature.set(**(given.get("options") or {}))
    if not _hooks.allow_graph(app, [given["task"]]) or signature.options.keys() & {
        "countdown",
        "link",
        "link_error",
        "task_id",
    }:
        raise _values.NeedsMessage
    plan = Plan(app, inside=True, replaces=True)
    form = plan.part(signature).form
    if not plan.is_exact:
        raise _values.NeedsMessage
    return dict(json.loads(_values.plain(form)))


def _time(app: Any, name: str, given: dict[str, Any]) -> dict[str, Any]:
    """Returns when an entry is due."""
    when, relative = given["schedule"], given.get("relative")
    if isinstance(when, (crontab, solar, schedule)):
        _check_usual(app, name, when)
    if isinstance(when, crontab):
        fields = (
            (when.minute, 0, 60),
            (when.hour, 0, 24),
            (when.day_of_month, 1, 31),
            (when.month_of_year, 1, 12),
            (when.day_of_week, 0, 7),
        )
        found = {"cron": " ".join(_field(*field) for field in fields), "days": "both", "timezone": str(app.timezone)}
        deadline = app.conf.get("beat_cron_starting_deadline")
        return {**found, "misfire_grace": deadline} if deadline else found
    if isinstance(when, solar):
        return {"solar": {"event": when.event, "lat": when.lat, "lon": when.lon}}
    if isinstance(when, schedule):
        when, relative = when.run_every, when.relative
    seconds = _options.seconds(when)
    if isinstance(seconds, (int, float)) and seconds > 0:
        if relative and seconds >= 60:  # Celery does not round shorter intervals
            return {"cron": _rounded(name, seconds), "timezone": str(app.timezone)}
        return {"every": seconds}
    raise DefinitionError(
        f"beat_schedule: {name}: a schedule of the class {type(when).__name__} is not supported: use crontab or a number"
        " of seconds"
    )


def _check_usual(app: Any, name: str, when: Any) -> None:
    """Refuses a schedule whose own code decides when it is due."""
    for method in ("is_due", "remaining_estimate", "remaining_delta", "now", "tz"):
        owner = next((kind for kind in type(when).__mro__ if method in vars(kind)), schedule)
        if owner.__module__ != schedule.__module__:
            raise DefinitionError(
                f"beat_schedule: {name}: {owner.__name__} has its own {method}, which is not used: use crontab or a number of seconds"
            )
    if (
        when.nowfun
        and (isinstance(when, crontab) or getattr(when, "relative", False))
        and str(when.now().tzinfo) != str(app.timezone)
    ):
        raise DefinitionError(
            f"beat_schedule: {name}: its nowfun is not used: remove it, and give the times in the time zone {app.timezone}"
        )


def _rounded(name: str, seconds: float) -> str:
    """Returns a cron expression for an interval with ``relative=True``, which is due at full minutes, hours or days."""
    if seconds == _DAY:
        return "0 0 * * *"
    if seconds % 3600 == 0 and _DAY % seconds == 0:
        return f"0 */{seconds // 3600:.0f} * * *"
    if seconds % 60 == 0 and 3600 % seconds == 0:
        return f"*/{seconds // 60:.0f} * * * *"
    raise DefinitionError(
        f"beat_schedule: {name}: relative=True needs an interval that divides an hour or a day: use crontab"
    )


def _field(values: set[int], least: int, count: int) -> str:
    """Returns a field of a cron expression."""
    return "*" if len(values) == count else ",".join(map(str, sorted(values)))
