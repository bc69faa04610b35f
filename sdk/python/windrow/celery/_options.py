"""Converts the options of Celery's calls to those of the HTTP API."""

from __future__ import annotations

import datetime
from typing import Any

from celery.canvas import maybe_signature
from celery.utils.time import maybe_iso8601

from . import _migration, _names
from ._values import NeedsMessage

PROPERTIES = ("app_id", "message_id", "user_id")
"""Properties of AMQP messages that a call can set. Tasks find them in ``self.request.properties``."""

_MESSAGE = ("eta", "expires", "ignore_result", "replaced_task_nesting", "shadow", "stamped_headers")
"""Options that tasks find in ``self.request``. They travel as headers, as in Celery."""

OF_BROKERS = frozenset((
    "compression", "confirm_timeout", "connection", "delivery_mode", "immediate", "mandatory", "producer", "publisher", "reply_to",
    "retry", "retry_policy", "timeout",
))  # fmt: skip
"""Options that only concern the way to a broker."""

OF_RESULTS = frozenset(("add_to_parent", "link", "link_error", "result_cls", "task_id", "task_type"))
"""Options that any part of a canvas can have, and that Plan or its caller reads."""

FROZEN = frozenset(("chord", "chord_size", "group_id", "group_index", "parent_id", "root_id", "replaced_task_nesting"))
"""Options with which ``freeze`` describes the place of a task in its canvas. A graph has its own description."""

_KNOWN = OF_BROKERS | OF_RESULTS | FROZEN | {
    *_MESSAGE, *PROPERTIES, "countdown", "headers", "priority", "queue", "serializer", "soft_time_limit", "time_limit",
}  # fmt: skip

_MAX_HEADERS = 8000  # characters


def seconds(value: Any) -> Any:
    return value.total_seconds() if isinstance(value, datetime.timedelta) else value


def time(value: Any) -> Any:
    """Returns a time as text. One without a time zone is in UTC, as in Celery."""
    if isinstance(value, str):
        value = maybe_iso8601(value)
    if not isinstance(value, datetime.datetime):
        return seconds(value)
    if value.tzinfo is None:
        value = value.replace(tzinfo=datetime.timezone.utc)
    return value.isoformat()


def seconds_until(when: Any) -> float:
    """Returns the seconds until a time, or those of a duration."""
    when = time(when)
    if not isinstance(when, str):
        return float(when)
    return (datetime.datetime.fromisoformat(when) - datetime.datetime.now(datetime.timezone.utc)).total_seconds()


def check(options: dict[str, Any], known: frozenset[str]) -> None:
    """Raises NeedsMessage if there are other options than the known ones and stamps."""
    stamps = ("stamped_headers", *(options.get("stamped_headers") or ()))
    if any(options[name] is not None and name not in stamps for name in options.keys() - known):
        raise NeedsMessage


def of(app: Any, signature: Any) -> dict[str, Any]:
    """Returns the options of a call. They include those of the task, if this application contains it.

    It raises NeedsMessage for each option that it cannot translate exactly.
    """
    task = app._tasks.get(signature["task"])
    options = {**task._get_exec_options(), "ignore_result": task.ignore_result or None} if task else {}
    options = {name: value for name, value in {**options, **signature.options}.items() if value is not None}
    found: dict[str, Any] = {}
    if queue := route(app, signature, options, task):
        if (name := _names.queue(queue, app.conf.task_default_queue)) not in (queue, _names.DEFAULT_QUEUE):
            raise NeedsMessage  # only a message tells the task its name in Celery
        found["queue"] = name
    check(options, _KNOWN)
    if options.get("serializer", "json") != "json" or len(repr(options.get("headers"))) > _MAX_HEADERS:
        raise NeedsMessage
    if isinstance(expires := seconds(options.get("expires")), (int, float)) and expires <= 0:
        raise NeedsMessage
    if (countdown := seconds(options.get("countdown"))) and countdown > 0:
        found["countdown"] = countdown
        options.pop("eta", None)  # Celery prefers the countdown, too
    for name in ("eta", "expires"):
        if name in options:
            found[name] = options[name] = time(options[name])
    if "countdown" in found:  # tasks see a time, as with a broker
        start = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=found["countdown"])
        options["eta"] = start.isoformat()
    found.update(limits(options.get("time_limit"), options.get("soft_time_limit")))
    found.update(priority_option(app, options.get("priority")))
    if options.get("ignore_result"):
        found["ignore_result"] = True
    if options.get("shadow"):
        found["display_name"] = display_name(options["shadow"])
    if headers := _headers(options, task):
        found["headers"] = headers
    if stamped := options.get("stamped_headers"):
        found["labels"] = labels({name: options.get(name) for name in stamped})
    return found


def priority_option(app: Any, value: Any) -> dict[str, int]:
    """Returns the option for a priority or None. Brokers count a missing priority as 0, but Windrow as 5."""
    migration = _migration.of(app)
    if value is None and not (migration.has_broker or migration.zero_is_first):
        return {}
    return {"priority": priority(app, value or 0)}


def priority(app: Any, value: Any) -> int:
    """Converts a priority from the order of the project's broker to Windrow's, in which 9 is first, or back."""
    level = max(min(int(value), 9), 0)
    return 9 - level if _migration.of(app).zero_is_first else level


def display_name(text: str) -> str:
    return text.encode("utf-8", "replace")[:256].decode(errors="ignore")


def labels(stamps: dict[str, Any]) -> dict[str, str]:
    """Returns the labels for stamps, by which tasks can be revoked. Each further value of a stamp has a label of its own."""
    found = {}
    for name, values in stamps.items():
        for n, value in enumerate(values if isinstance(values, (list, tuple, set)) else [values]):
            text, digest = str(value), _names.digest(value)
            found[f"{name}--{digest[:12]}" if n else name] = text if display_name(text) == text else digest
    return found


def limits(hard: Any, soft: Any) -> dict[str, Any]:
    """Returns the time limits. A soft limit after the hard one has no effect, and the server refuses it."""
    hard, soft = seconds(hard), seconds(soft)
    found = {"timeout": hard} if hard else {}
    if soft and not (hard and hard != "max" and soft >= hard):
        found["soft_timeout"] = soft
    return found


def route(app: Any, signature: Any, options: dict[str, Any], task: Any) -> str:
    """Adds what the application's routes choose to the options. It returns the queue, or "" if nothing has chosen one."""
    router = app.amqp.router
    name, named = options.pop("route_name", signature["task"]), "queue" in options
    if not named and not router.routes:  # reading Celery's settings would take as long as the rest of a call
        return ""
    options.update(router.route(dict(options), name, signature.args, signature.kwargs, task))
    queue = options["queue"]
    if queue.exchange is not None and queue.exchange.type != "direct":
        raise NeedsMessage
    return str(queue.name) if named or queue.name != app.conf.task_default_queue else ""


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
