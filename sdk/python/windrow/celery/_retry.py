"""Turns self.retry into another attempt of the task, or into a call that replaces it."""

from __future__ import annotations

import datetime
from typing import Any

from celery import canvas

from . import _options
from ._plan import Form, Plan

EARLIER = "windrow_retry"
"""The header of a call that continues the retries of another task. It has the id of that task and the number of retries."""


def delay(app: Any, options: dict[str, Any]) -> float:
    """Returns the seconds until the next attempt."""
    after = _options.seconds(options.get("countdown")) or 0
    if eta := options.get("eta"):
        eta = datetime.datetime.fromisoformat(_options.time(app, eta) if isinstance(eta, datetime.datetime) else eta)
        after = (eta - datetime.datetime.now(datetime.timezone.utc)).total_seconds()
    return max(float(after), 0.001)


def replacement(app: Any, task: Any, args: Any, kwargs: Any, options: dict[str, Any]) -> Form | None:
    """Returns a call if the retry has other options than the task, which cannot change its own. Otherwise None."""
    request = task.request
    hard, soft = request.timelimit or (None, None)
    delivery = request.delivery_info
    now = {
        "queue": delivery["routing_key"],
        "priority": delivery["priority"],
        "time_limit": hard,
        "soft_time_limit": soft,
    }
    now["expires"] = request.expires
    if all(options.get(name) in (None, value) for name, value in now.items()):
        return None
    kept = {name: options[name] for name in (*now, "ignore_result", "shadow") if options.get(name) is not None}
    kept["headers"] = {
        **(options.get("headers") or {}),
        "root_id": request.root_id,
        "parent_id": request.parent_id,
        EARLIER: {"id": request.id, "retries": options["retries"]},
    }
    call = canvas.Signature(task.name, args, kwargs, kept, app=app, countdown=delay(app, options))
    return Plan(app, inside=True, replaces=True).part(call).form


def continued(call: dict[str, Any]) -> int:
    """Gives a replacement the id of the task that it continues, and returns the retries of that task."""
    earlier = (call.get("headers") or {}).pop(EARLIER, None)
    if not earlier:
        return 0
    call["client_id"], call["parent"] = earlier["id"], None
    return int(earlier["retries"])
