"""Timetables of your own."""

from __future__ import annotations

import datetime
from collections.abc import Callable
from typing import Any, NamedTuple

from .._tasks._state import state
from . import _dates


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
    """The base class of your own timetables, which implement ``next_dagrun_info``."""

    def infer_manual_data_interval(self, *, run_after: Any) -> DataInterval:
        return DataInterval.exact(run_after)

    def next_dagrun_info(self, *, last_automated_data_interval: Any, restriction: TimeRestriction) -> DagRunInfo | None:
        raise NotImplementedError(f"{type(self).__name__} has no method next_dagrun_info")


class AirflowPlugin:
    """Registers classes in Airflow. Here, DAG files import them."""


class PriorityWeightStrategy:
    """Computes priorities in Airflow. It has no effect here."""


_TTL = "90d"  # of data intervals, for runs that are cleared later


def next_run(dag: Any) -> Callable[..., Any]:
    """Returns the function of the task that says when a DAG runs next."""

    def next_run(schedule: str, last_tick: str | None, now: str) -> Any:
        """Returns the time of the next run."""
        last = state.get("interval")
        restriction = TimeRestriction(
            _time(dag.start_date), _time(dag.end_date), bool(dag.options.get("catchup", False))
        )
        found = dag.schedule.next_dagrun_info(
            last_automated_data_interval=last and DataInterval(*map(_dates.parse, last)), restriction=restriction
        )
        if found is None:
            return None
        interval = [time.isoformat() for time in found.data_interval]
        state["interval"] = interval
        state.shared.set(_key(dag, found.run_after), interval, ttl=_TTL)
        return found.run_after

    return next_run


def _time(given: datetime.datetime | None) -> Any:
    return _dates.parse(given.isoformat()) if given else None


def _key(dag: Any, run_after: Any) -> str:
    return f"airflow:{dag.dag_id}:interval:{int(run_after.timestamp())}"


def interval(dag: Any, day: Any) -> DataInterval:
    """Returns the data interval of a run."""
    stored = state.shared.get(_key(dag, day))
    if stored:
        return DataInterval(*map(_dates.parse, stored))
    inferred: DataInterval = dag.schedule.infer_manual_data_interval(run_after=day)
    return inferred
