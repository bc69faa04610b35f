"""Describes a Celery application for the upload: its tasks with their options, and the schedule of beat."""

from __future__ import annotations

import functools
import inspect
import re
from typing import Any

from celery.schedules import crontab, schedule, solar

from .._errors import DefinitionError
from .._schema import _signature
from .._standins import _sentry
from .._tasks._task import capabilities
from .._traceback import position
from ..django import _databases
from . import _beside, _failure, _options
from ._plan import BUILT_IN, Plan

_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_.-]{0,254}")
_HOST = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.:-]{0,127}")
_SERIALIZERS = (None, "json")
_DAY = 24 * 3600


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
    faults = [f"{where(task)}: {problem}" for task in own(app) if (problem := fault(app, task)) and not _beside.stays(app, task.name)]
    faults += filter(None, (entry_fault(app, name, given) for name, given in _entries(app)))
    return [f"left out: {text}" for text in faults]


def own(app: Any) -> list[Any]:
    """Returns the tasks of an application that are not part of Celery."""
    return [app.tasks[name] for name in sorted(app.tasks) if not name.startswith("celery.") and name not in BUILT_IN]


def fault(app: Any, task: Any) -> str:
    """Returns why a task cannot run, or ""."""
    if not _NAME.fullmatch(task.name):
        return f"task {task.name!r}: the name must start with a letter or _, followed by A-Z, a-z, 0-9, _, . and -"
    serializer = task.serializer or app.conf.task_serializer
    if serializer not in _SERIALIZERS:
        return (
            f"task {task.name} has the serializer {serializer}: use json. Arguments and results must be JSON values,"
            " dates, UUIDs or Decimals"
        )
    if app.conf.result_serializer not in _SERIALIZERS:
        return f"the setting result_serializer is {app.conf.result_serializer}: use json"
    return ""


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


def _describe(app: Any, task: Any) -> dict[str, Any]:
    options = _options.of(app, app.signature(task.name))
    for name in ("headers", "ignore_result"):  # a call can ask for the result, so the sandbox decides
        options.pop(name, None)
    hard = task.time_limit or app.conf.task_time_limit or "max"
    defaults = {
        **_retry(),
        "ack": "late" if task.acks_late else "early",
        **options,
        **_options.limits(hard, task.soft_time_limit or app.conf.task_soft_time_limit),
    }
    if rate := task.rate_limit:
        defaults["rate_limit"] = rate if isinstance(rate, str) and "/" in rate else f"{rate}/s"
    if task.throws:
        defaults["expected_errors"] = [_failure.type_of(error) for error in _listed(task.throws)]
    if (ttl := _options.seconds(app.conf.result_expires)) and ttl != _DAY:
        defaults["result_ttl"] = ttl
    found: dict[str, Any] = {"name": task.name, "full_name": True, "defaults": defaults}
    if text := getattr(task.run, "__doc__", None):
        found["description"] = inspect.cleandoc(text)
    params, secrets = _params(task)
    if params:
        found["params"] = params
    if secrets:
        defaults["redact"] = secrets
    needs = [
        *capabilities("connection", connections(app, task)),
        *capabilities("secret", _declared(app, task, "secrets")),
        *capabilities("network", _declared(app, task, "network")),
    ]
    if needs:
        found["capabilities"] = needs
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
        except Exception:  # a decorator has removed the parameter for the task, or an annotation names what only type checkers import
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
    """Returns the databases and other systems in the code. Windrow replaces the broker and the result backend."""
    from .._checks import _services  # attempts do not need it

    return _services.find(frozenset(str(url) for url in (app.conf.broker_url, app.conf.result_backend)))


def _listed(value: Any) -> Any:
    return value if isinstance(value, (list, tuple, set)) else [value]


def schedules(app: Any) -> list[dict[str, Any]]:
    """Returns the entries of beat_schedule. Celery's beat sends them while some tasks still use the broker."""
    return [entry(app, name, given) for name, given in _entries(app) if not entry_fault(app, name, given)]


def _entries(app: Any) -> list[tuple[str, Any]]:
    return [] if _beside.is_used(app) else [(str(name), given) for name, given in (app.conf.beat_schedule or {}).items()]


def entry_fault(app: Any, name: str, given: dict[str, Any]) -> str:
    """Returns why an entry of beat_schedule cannot run, or ""."""
    try:
        entry(app, name, given)
    except DefinitionError as e:
        return str(e)
    except Exception as e:  # of its options or arguments
        return f"beat_schedule: {name}: {type(e).__name__}: {e}"
    return f"beat_schedule: {name}: its task {given['task']} cannot run" if fault(app, app.tasks[given["task"]]) else ""


def warnings(app: Any) -> list[str]:
    """Returns what stays empty or has no effect of packages that keep Celery's data in the project's database."""
    if _beside.is_used(app):
        return []
    found = []
    if "django_celery_beat" in str(app.conf.beat_scheduler):
        found.append(
            "the periodic tasks that you have created in Django's admin do not run here: add them to beat_schedule, or create them"
            " with `windrow schedule`"
        )
    if app.conf.result_backend == "django-db":
        found.append("results are stored in Windrow, so the model TaskResult of django-celery-results gets no new rows")
    return found


def entry(app: Any, name: str, given: dict[str, Any]) -> dict[str, Any]:
    """Returns an entry of beat_schedule as a schedule of the module."""
    signature = app.signature(given["task"], args=given.get("args") or (), kwargs=given.get("kwargs") or {})
    signature.set(**(given.get("options") or {}))
    if given["task"] not in app.tasks:
        raise DefinitionError(f"beat_schedule: {name}: there is no task {given['task']}")
    form = Plan(app, inside=True, replaces=True).part(signature).form
    target = {"canvas": form} if form.keys() & {"link", "link_error"} else form
    return {"name": re.sub(r"[^A-Za-z0-9_.-]+", "-", name).strip("-"), **_time(app, name, given), **target}


def _time(app: Any, name: str, given: dict[str, Any]) -> dict[str, Any]:
    """Returns when an entry is due."""
    when, relative = given["schedule"], given.get("relative")
    if isinstance(when, crontab):
        fields = (
            (when.minute, 0, 60),
            (when.hour, 0, 24),
            (when.day_of_month, 1, 31),
            (when.month_of_year, 1, 12),
            (when.day_of_week, 0, 7),
        )
        return {"cron": " ".join(_field(*field) for field in fields), "days": "both", "timezone": str(app.timezone)}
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
