"""Turns self.retry into another attempt of the task, or into a call that replaces it."""

from __future__ import annotations

import datetime
import logging
import time
from typing import Any

from celery import canvas

from . import _options
from ._plan import Form, Plan

EARLIER = "windrow_retry"
"""The header of a call that continues the retries of another task. It describes that task."""

_MAX_REPLACEMENTS = 8  # servers limit how deeply tasks nest

_INHERITED = ("ignore_result", "shadow", "stamped_headers")


class Retry:
    """A call of self.retry."""

    def __init__(self, app: Any, args: Any, kwargs: Any, options: dict[str, Any]) -> None:
        self.app, self.task, self.options = app, app.current_worker_task, options
        self.request = self.task.request
        self.args, self.kwargs = list(args or ()), kwargs or {}
        eta = options.get("eta")
        self.after = max(self._seconds_until(eta or options.get("countdown") or 0), 0.001)
        self.until: float | None = None
        """When the next attempt expires, if the retry sets that. The server only knows when the task expires."""
        if options.get("expires") not in (None, self.request.expires):
            self.until = time.time() + self._seconds_until(options["expires"])

    def _seconds_until(self, when: Any) -> float:
        """Returns the seconds until a time, or those of a duration."""
        when = _options.time(self.app, when)
        if not isinstance(when, str):
            return float(when)
        return (datetime.datetime.fromisoformat(when) - datetime.datetime.now(datetime.timezone.utc)).total_seconds()

    def replacement(self, earlier: dict[str, Any]) -> Form | None:
        """Returns a call if the retry has other options than the task, which cannot change its own. Otherwise None."""
        request, options = self.request, dict(self.options)
        if options.get("priority") is not None:
            options["priority"] = _options.priority(options["priority"])
        hard, soft = request.timelimit or (None, None)
        queue, priority = request.delivery_info["routing_key"], request.delivery_info["priority"]
        now = {"queue": queue, "priority": priority, "time_limit": hard, "soft_time_limit": soft}
        if all(options.get(name) in (None, value) for name, value in now.items()):
            return None
        depth = earlier.get("depth", 0) + 1
        if depth > _MAX_REPLACEMENTS:
            logging.getLogger("windrow").warning(
                "the retries have changed their options too often: they stay as they are"
            )
            return None
        names = (*now, *_INHERITED, *(options.get("stamped_headers") or ()))
        call_options = {name: options[name] for name in names if options.get(name) is not None}
        task = {"id": request.id, "retries": options["retries"], "depth": depth, "until": self.until}
        origin = {"root_id": request.root_id, "parent_id": request.parent_id}
        call_options["headers"] = {**(options.get("headers") or {}), **origin, EARLIER: task}
        call = canvas.Signature(self.task.name, self.args, self.kwargs, call_options, app=self.app, countdown=self.after)
        return Plan(self.app, inside=True, replaces=True).part(call).form

    def changes(self, checkpoint: dict[str, Any], args: list[Any], kwargs: Any, headers: dict[str, Any]) -> dict[str, Any]:
        """Returns what the next attempt must know. The arguments and headers are those that this attempt has received."""
        found: dict[str, Any] = {}
        if "args" in checkpoint or (self.args, self.kwargs) != (args, kwargs):
            found.update(args=self.args, kwargs=self.kwargs)
        other = {
            name: value for name, value in (self.options.get("headers") or {}).items() if headers.get(name) != value
        }
        if other or "headers" in checkpoint:
            found["headers"] = other
        if self.until or "until" in checkpoint:
            found["until"] = self.until
        return found


def continued(call: dict[str, Any]) -> dict[str, Any]:
    """Returns the task whose retries a call continues, and gives the call its id. It is empty for other calls."""
    earlier: dict[str, Any] = (call.get("headers") or {}).pop(EARLIER, {})
    if earlier:
        call["client_id"], call["parent"] = earlier["id"], None
    return earlier


def has_expired(checkpoint: dict[str, Any]) -> bool:
    """Reports whether an attempt starts after the time that its retry has set."""
    return bool(checkpoint.get("until")) and time.time() > checkpoint["until"]
