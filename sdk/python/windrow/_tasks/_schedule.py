"""Schedules of workflows, tasks and canvases."""

from __future__ import annotations

import datetime
import sys
from collections.abc import Callable
from typing import Any

from .. import _duration
from .._errors import DefinitionError
from .._schema import _json, _options
from . import _canvas


def _time(value: Any) -> Any:
    return _json.plain(value) if isinstance(value, datetime.date) else value


OPTIONS: dict[str, Callable[[Any], Any]] = {
    "timezone": str,
    "start": _time,
    "end": _time,
    "catchup": _options.flag,
    "start_paused": _options.flag,
    "overlap": str,
    "misfire": str,
    "misfire_grace": _duration.text,
    "jitter": _duration.text,
    "days": str,
}
"""Options beside the time of a schedule."""


def definition(when: Any, options: dict[str, Any], of: str) -> dict[str, Any]:
    """Returns a schedule as in ``PUT /v1/schedules/{name}``, without what it runs."""
    zone = str(options.get("timezone") or "UTC")
    form = _form(_in_zone(when, zone))
    if (
        zone != "UTC"
        and "every" in form
        and not isinstance(when, dict)
        and _duration.seconds(form["every"]) % 86400 == 0
    ):
        raise DefinitionError(f'{of}: an interval ignores the time zone: use a cron expression such as "0 0 * * *"')
    return {**form, **_options.converted({name: _in_zone(value, zone) for name, value in options.items()}, OPTIONS, of)}


def _in_zone(value: Any, zone: str) -> Any:
    """Gives the zone of a schedule to times without one."""
    if isinstance(value, (list, tuple)):
        return [_in_zone(time, zone) for time in value]
    if zone == "UTC" or not isinstance(value, datetime.datetime) or value.tzinfo:
        return value
    import zoneinfo

    return value.replace(tzinfo=zoneinfo.ZoneInfo(zone))


def _form(when: Any) -> dict[str, Any]:
    if isinstance(when, dict):
        return when
    if isinstance(when, str) and (" " in when.strip() or when.startswith("@")):
        return {"cron": when}
    if isinstance(when, (datetime.date, list, tuple)):
        return {"at": [_time(time) for time in when] if isinstance(when, (list, tuple)) else _time(when)}
    try:
        return {"every": _duration.text(when)}
    except ValueError:
        raise DefinitionError(
            f'{when!r} is not a schedule: use a cron expression such as "0 3 * * *", an interval such as "15m", a datetime,'
            ' or a dict such as {"assets": ["sales"]}'
        ) from None


schedules: list[dict[str, Any]] = []
"""The schedules of this module, apart from those of its workflows."""


def schedule(name: str, when: Any, run: _canvas.Canvas, **options: Any) -> None:
    """Adds a schedule to the module, which runs a task or another canvas::

    schedule("nightly", "0 3 * * *", report.s(days=1), timezone="Europe/Berlin")
    """
    if not isinstance(run, _canvas.Canvas):
        raise DefinitionError(
            f"schedule {name}: {run!r} is not a canvas: use a signature such as report.s(days=1), or @workflow(schedule=…)"
        )
    target = run.form if "task" in run.form else {"canvas": run.form}
    new = {"name": name, **definition(when, options, f"schedule {name}"), **target}
    if sys.platform == "wasi" and any(
        other["name"] == name and other != new for other in schedules
    ):  # a test can import several modules
        raise DefinitionError(f"two schedules are called {name}: rename one of them")
    schedules[:] = [other for other in schedules if other["name"] != name]
    schedules.append(new)
