"""Timetables: when a DAG runs, and for which data interval."""

from __future__ import annotations

import datetime
import re
from collections.abc import Callable
from typing import Any, NamedTuple

from .. import _duration
from .._errors import DefinitionError
from .._tasks._state import state
from . import _ids, _timezone


class DataInterval(NamedTuple):
    """The time whose data a run handles."""

    start: Any
    end: Any

    @classmethod
    def exact(cls, at: Any) -> DataInterval:
        return cls(at, at)


class TimeRestriction(NamedTuple):
    """The time in which a DAG runs."""

    earliest: Any
    latest: Any
    catchup: bool


class DagRunInfo(NamedTuple):
    """The next run of a DAG."""

    run_after: Any
    data_interval: DataInterval

    @classmethod
    def exact(cls, at: Any) -> DagRunInfo:
        return cls(at, DataInterval.exact(at))

    @classmethod
    def interval(cls, start: Any, end: Any) -> DagRunInfo:
        return cls(end, DataInterval(start, end))

    @property
    def logical_date(self) -> Any:
        return self.data_interval.start


class Timetable:
    """The base class of timetables. Your own ones implement ``next_dagrun_info``."""

    def infer_manual_data_interval(self, *, run_after: Any) -> DataInterval:
        return DataInterval.exact(run_after)

    def next_dagrun_info(self, *, last_automated_data_interval: Any, restriction: TimeRestriction) -> DagRunInfo | None:
        raise NotImplementedError(f"{type(self).__name__} has no method next_dagrun_info")


class NullTimetable(Timetable):
    """Starts no runs."""

    def next_dagrun_info(self, *, last_automated_data_interval: Any, restriction: TimeRestriction) -> None:
        return None


class OnceTimetable(Timetable):
    """Starts one run, for the start date."""

    def __init__(self, needs_start: bool) -> None:
        self._needs_start = needs_start

    def next_dagrun_info(self, *, last_automated_data_interval: Any, restriction: TimeRestriction) -> DagRunInfo | None:
        at = restriction.earliest or (None if self._needs_start else _timezone.utcnow())
        return (
            DagRunInfo.exact(at)
            if at and not last_automated_data_interval and at <= (restriction.latest or at)
            else None
        )


_PRESETS = {
    "@hourly": "0 * * * *", "@daily": "0 0 * * *", "@weekly": "0 0 * * 0", "@monthly": "0 0 1 * *", "@quarterly": "0 0 1 */3 *",
    "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *", "@midnight": "0 0 * * *",
}  # fmt: skip
_INSTANT = datetime.timedelta(microseconds=1)


class Ticks(Timetable):
    """A timetable with regular ticks."""

    def _get_next(self, current: Any) -> Any:
        raise NotImplementedError

    def _get_prev(self, current: Any) -> Any:
        raise NotImplementedError

    def _align_to_next(self, current: Any) -> Any:
        return current

    def _align_to_prev(self, current: Any) -> Any:
        return current

    def _rule(self) -> dict[str, Any] | None:
        """Returns the fields of Windrow's schedule with the same ticks, or None if there is none."""
        raise NotImplementedError

    def _tick(self, start: Any) -> Any:
        """Returns the tick of the run that a date of the DAG allows first or last."""
        return start

    def next_dagrun_info(self, *, last_automated_data_interval: Any, restriction: TimeRestriction) -> DagRunInfo | None:
        last, (earliest, latest, catchup) = last_automated_data_interval, restriction
        limits = [self._get_next(last.end)] if last else []
        if earliest is not None:
            limits.append(self._tick(self._align_to_next(earliest)))
        if not catchup or not limits:
            limits.append(self._align_to_prev(_timezone.convert_to_utc(_timezone.utcnow())))
        tick = max(limits)
        if latest is not None and tick > self._tick(self._align_to_prev(latest)):
            return None
        return DagRunInfo(tick, self.infer_manual_data_interval(run_after=tick))


class _Cron(Ticks):
    def __init__(self, cron: str, timezone: Any) -> None:
        self._expression = _PRESETS.get(cron, cron)
        self._timezone = _timezone.parse_timezone(timezone) if isinstance(timezone, str) else timezone

    def _step(self, current: Any, direction: str) -> Any:
        """Returns a neighbour of a time. Fixed hours follow the local clock."""
        import croniter

        local = _timezone.coerce_datetime(current).in_timezone(self._timezone)
        clock = croniter.croniter(self._expression, _timezone.make_naive(local, local.tzinfo))
        found = getattr(clock, direction)(datetime.datetime)
        if clock.expanded[1] == ["*"]:
            return _timezone.convert_to_utc(current) + (found - _timezone.make_naive(local, local.tzinfo))
        return _timezone.convert_to_utc(_timezone.make_aware(found, self._timezone))

    def _get_next(self, current: Any) -> Any:
        return self._step(current, "get_next")

    def _get_prev(self, current: Any) -> Any:
        return self._step(current, "get_prev")

    def _align_to_next(self, current: Any) -> Any:
        tick = self._get_next(current)
        return current if self._get_prev(tick) == current else tick

    def _align_to_prev(self, current: Any) -> Any:
        tick = self._get_prev(current)
        return current if self._get_next(tick) == current else tick

    def _rule(self) -> dict[str, Any]:
        fields = self._expression.split()
        return {
            "cron": " ".join([*fields[5:], *fields[:5]]),
            "timezone": _zone(self._timezone),
        }  # Airflow has the second last


class _Delta(Ticks):
    def __init__(self, delta: Any) -> None:
        self._delta = delta

    def _get_next(self, current: Any) -> Any:
        return _timezone.convert_to_utc(current) + self._delta

    def _get_prev(self, current: Any) -> Any:
        return _timezone.convert_to_utc(current) - self._delta

    def _rule(self) -> dict[str, Any] | None:
        return {"every": _duration.text(self._delta)} if isinstance(self._delta, datetime.timedelta) else None


class _ByInterval(Ticks):
    """A run is due at the end of the time between two ticks, and has its start as logical date."""

    def _tick(self, start: Any) -> Any:
        return self._get_next(start)

    def infer_manual_data_interval(self, *, run_after: Any) -> DataInterval:
        end = self._align_to_prev(run_after)
        return DataInterval(self._get_prev(end), end)


class _ByTrigger(Ticks):
    """The data interval of a run ends at its tick, and has a fixed length."""

    _interval: Any

    def infer_manual_data_interval(self, *, run_after: Any) -> DataInterval:
        return DataInterval(run_after - self._interval, run_after)


class CronDataIntervalTimetable(_Cron, _ByInterval):
    """A cron expression, as Airflow 2 understands it."""


class DeltaDataIntervalTimetable(_Delta, _ByInterval):
    """A fixed interval, as Airflow 2 understands it."""


class CronTriggerTimetable(_Cron, _ByTrigger):
    """A cron expression, as Airflow 3 understands it."""

    def __init__(
        self, cron: str, *, timezone: Any, interval: Any = datetime.timedelta(), run_immediately: Any = False
    ) -> None:
        _check_immediately(run_immediately)
        super().__init__(cron, timezone)
        self._interval = interval


class DeltaTriggerTimetable(_Delta, _ByTrigger):
    """A fixed interval, as Airflow 3 understands it."""

    def __init__(self, delta: Any, *, interval: Any = datetime.timedelta()) -> None:
        super().__init__(delta)
        self._interval = interval


class MultipleCronTriggerTimetable(Timetable):
    """Several cron expressions."""

    def __init__(
        self, *crons: str, timezone: Any, interval: Any = datetime.timedelta(), run_immediately: Any = False
    ) -> None:
        _check_immediately(run_immediately)
        self._parts = [CronTriggerTimetable(cron, timezone=timezone, interval=interval) for cron in crons]

    def infer_manual_data_interval(self, *, run_after: Any) -> DataInterval:
        return self._parts[0].infer_manual_data_interval(run_after=run_after)

    def next_dagrun_info(self, **given: Any) -> DagRunInfo | None:
        return min(filter(None, (part.next_dagrun_info(**given) for part in self._parts)), default=None)


class EventsTimetable(Timetable):
    """A list of times."""

    def __init__(
        self, event_dates: Any, restrict_to_events: bool = False, presorted: bool = False, description: Any = None
    ) -> None:
        self.event_dates, self.restrict_to_events = (
            sorted(map(_timezone.convert_to_utc, event_dates)),
            restrict_to_events,
        )

    def infer_manual_data_interval(self, *, run_after: Any) -> DataInterval:
        if not self.restrict_to_events or not self.event_dates:
            return DataInterval.exact(run_after)
        return DataInterval.exact(max((at for at in self.event_dates if at <= run_after), default=self.event_dates[0]))

    def next_dagrun_info(self, *, last_automated_data_interval: Any, restriction: TimeRestriction) -> DagRunInfo | None:
        last, (earliest, latest, catchup) = last_automated_data_interval, restriction
        limits = [earliest, last and last.end + _INSTANT, None if catchup else _timezone.utcnow()]
        allowed = (
            at
            for at in self.event_dates
            if all(at >= limit for limit in limits if limit) and (not latest or at <= latest)
        )
        return next(map(DagRunInfo.exact, allowed), None)


def _check_immediately(run_immediately: Any) -> None:
    if run_immediately:
        raise DefinitionError(
            "a new schedule waits for its next tick: remove run_immediately, and start the first run by hand"
        )


def _zone(timezone: Any) -> str:
    """Returns the name of a time zone, from a class of pendulum, zoneinfo, pytz or datetime."""
    names = (getattr(timezone, attribute, None) for attribute in ("name", "key", "zone"))
    name = next((name for name in names if isinstance(name, str)), str(timezone))
    if name.removeprefix("UTC") == "+00:00":
        return "UTC"
    if re.match(r"(UTC)?[+-]\d", name):
        raise DefinitionError(f"a schedule cannot use the time zone {name}: use a name, such as Europe/Berlin")
    return name


def is_computed(timetable: Any) -> bool:
    """Reports whether a task must compute the ticks, because no schedule of Windrow has them."""
    if type(timetable) is NullTimetable:
        return False
    return type(timetable).__module__ != __name__ or not isinstance(timetable, Ticks) or timetable._rule() is None


def task_name(dag: Any) -> str:
    return _ids.task(dag.dag_id, _ids.helper("schedule", "next"))


def schedule(dag: Any) -> dict[str, Any]:
    """Returns the fields of the schedule for a DAG's timetable."""
    timetable = dag.timetable
    if is_computed(timetable):
        return {"next": {"task": f".{task_name(dag)}"}}
    if not isinstance(timetable, Ticks):
        return {}
    fields = {**(timetable._rule() or {}), **({"catchup": True} if dag.catchup and dag.start_date else {})}
    if not dag.catchup and (dag.start_date or isinstance(timetable, CronDataIntervalTimetable)):
        fields |= {"catchup": True, "misfire": "once"}
    if dag.start_date:
        fields["start"] = timetable._tick(timetable._align_to_next(dag.start_date)).isoformat()
    if dag.end_date:
        fields["end"] = timetable._tick(timetable._align_to_prev(dag.end_date)).isoformat()
    return fields


_TTL = "90d"  # of data intervals, for runs that are cleared later


def next_run(dag: Any) -> Callable[..., Any]:
    """Returns the function of the task that says when a DAG runs next."""

    def next_run(schedule: str, last_tick: str | None, now: str) -> Any:
        """Returns the time of the next run."""
        last = state.get("interval")
        found = dag.timetable.next_dagrun_info(
            last_automated_data_interval=last and DataInterval(*map(_timezone.parse, last)),
            restriction=TimeRestriction(dag.start_date, dag.end_date, dag.catchup),
        )
        if found is None:
            return None
        interval = [time.isoformat() for time in found.data_interval]
        state["interval"] = interval
        state.shared.set(_key(dag, found.run_after), interval, ttl=_TTL)
        return found.run_after

    return next_run


def _key(dag: Any, run_after: Any) -> str:
    return f"airflow:{_ids.workflow(dag.dag_id)}:interval:{int(run_after.timestamp())}"


def interval(dag: Any, tick: Any) -> DataInterval:
    """Returns the data interval of a scheduled run."""
    stored = state.shared.get(_key(dag, tick)) if is_computed(dag.timetable) else None
    found = map(_timezone.parse, stored) if stored else dag.timetable.infer_manual_data_interval(run_after=tick)
    return DataInterval(*map(_timezone.convert_to_utc, found))
