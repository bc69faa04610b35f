"""Converts the options of Celery's calls to those of the HTTP API."""

from __future__ import annotations

import datetime
from typing import Any

from celery.canvas import maybe_signature

DEFAULT_QUEUE = "default"
"""The name that the application's ``task_default_queue`` has on the server."""

PROPERTIES = ("app_id", "message_id", "user_id")
"""Properties of AMQP messages that a call can set. Tasks find them in ``self.request.properties``."""

_MESSAGE = ("eta", "expires", "ignore_result", "replaced_task_nesting", "stamped_headers")
"""Options that tasks find in ``self.request``. They travel as headers, as in Celery."""


def seconds(value: Any) -> Any:
    return value.total_seconds() if isinstance(value, datetime.timedelta) else value


def time(app: Any, value: Any) -> Any:
    """Returns a time as text. One without a time zone is in that of the application."""
    if not isinstance(value, datetime.datetime):
        return seconds(value)
    if value.tzinfo is None:
        value = value.replace(tzinfo=datetime.timezone.utc if app.conf.enable_utc else app.timezone)
    return value.isoformat()


def of(app: Any, signature: Any) -> dict[str, Any]:
    """Returns the options of a call. They include those of the task, if this application contains it."""
    task = app._tasks.get(signature["task"])
    options = {name: value for name, value in (task._get_exec_options() if task else {}).items() if value is not None}
    if task and task.ignore_result:
        options["ignore_result"] = True
    options.update({name: value for name, value in signature.options.items() if value is not None})
    found: dict[str, Any] = {}
    if queue := _queue(app, signature, options, task):
        found["queue"] = queue
    if (countdown := seconds(options.get("countdown"))) and countdown > 0:
        found["countdown"] = countdown
        options.pop("eta", None)  # Celery prefers the countdown, too
    for name in ("eta", "expires"):
        if name in options:
            found[name] = options[name] = time(app, options[name])
    if "countdown" in found:  # tasks see a time, as with a broker
        start = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=found["countdown"])
        options["eta"] = start.isoformat()
    found.update(limits(options.get("time_limit"), options.get("soft_time_limit")))
    if "priority" in options:
        found["priority"] = priority(options["priority"])
    if options.get("ignore_result"):
        found["ignore_result"] = True
    if options.get("shadow"):
        found["display_name"] = options["shadow"]
    if headers := _headers(options, task):
        found["headers"] = headers
    if labels := {name: label(options.get(name)) for name in options.get("stamped_headers") or ()}:
        found["labels"] = labels
    return found


def priority(value: Any) -> int:
    return min(int(value), 9)


def label(stamp: Any) -> str:
    """Returns the label for a stamp, by which tasks can be revoked. Of several values, it has the first."""
    if isinstance(stamp, (list, tuple, set)):
        stamp = next(iter(stamp), "")
    return str(stamp)


def limits(hard: Any, soft: Any) -> dict[str, Any]:
    """Returns the time limits. A soft limit after the hard one has no effect, and the server refuses it."""
    hard, soft = seconds(hard), seconds(soft)
    found = {"timeout": hard} if hard else {}
    if soft and not (hard and hard != "max" and soft >= hard):
        found["soft_timeout"] = soft
    return found


def _queue(app: Any, signature: Any, options: dict[str, Any], task: Any) -> str:
    """Returns the queue that the application's routes choose, or "" if nothing has chosen one."""
    places = {name: options[name] for name in ("queue", "exchange", "routing_key") if name in options}
    router = app.amqp.router
    if not places and not router.routes:  # reading Celery's settings would take as long as the rest of a call
        return ""
    route = router.route(places, signature["task"], signature.args, signature.kwargs, task)
    queue = route.get("queue")
    name = str(getattr(queue, "name", queue) or "")
    if name == app.conf.task_default_queue:
        return DEFAULT_QUEUE if places else ""  # a call that names it overrides the task's route
    return name


def _headers(options: dict[str, Any], task: Any) -> dict[str, Any]:
    """Returns what Celery's messages have beside the arguments."""
    headers = {name: options[name] for name in _MESSAGE if options.get(name)}
    if options.get("ignore_result") is False and (task is None or task.ignore_result):
        headers["ignore_result"] = False  # otherwise the task's own option would count
    if options.get("time_limit") or options.get("soft_time_limit"):
        headers["timelimit"] = [seconds(options.get("time_limit")), seconds(options.get("soft_time_limit"))]
    if properties := {name: options[name] for name in PROPERTIES if options.get(name) is not None}:
        headers["properties"] = properties
    if stamped := options.get("stamped_headers"):
        headers["stamped_headers"] = sorted(stamped)
        headers["stamps"] = {name: options.get(name) for name in headers["stamped_headers"]}
    return {**headers, **(options.get("headers") or {})}


def signatures(value: Any, app: Any) -> list[Any]:
    """Returns the signatures in an option such as link, which has one or several."""
    return [
        maybe_signature(one, app) for one in (value if isinstance(value, (list, tuple)) else [value] if value else [])
    ]
