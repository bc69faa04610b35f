"""Assets, and the schedules of DAGs."""

from __future__ import annotations

import datetime
import re
from typing import Any

from .._errors import DefinitionError
from . import _timetables
from ._settings import conf


class _Rule:
    def __or__(self, other: Any) -> AssetAny:
        return AssetAny(self, other)

    def __and__(self, other: Any) -> AssetAll:
        return AssetAll(self, other)


class Asset(_Rule):
    """A table, a file or anything else that one DAG produces and another one needs."""

    def __init__(self, name: str | None = None, uri: str | None = None, *, extra: Any = None, **others: Any) -> None:
        self.name, self.uri = name or uri or "", uri or name or ""
        self.extra, self.group = extra or {}, others.get("group", "asset")

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Asset) and self.uri == other.uri

    def __hash__(self) -> int:
        return hash(self.uri)

    def __repr__(self) -> str:
        return f"Asset({self.uri!r})"

    @staticmethod
    def ref(name: str | None = None, uri: str | None = None) -> Asset:
        return Asset(name, uri)


class AssetAlias(Asset):
    """The name of assets that are known only during the run."""

    def __init__(self, name: str, group: str = "asset") -> None:
        super().__init__(name, f"alias:{name}")


class AssetAny(_Rule):
    """Any of several assets."""

    word = "any"

    def __init__(self, *parts: Any) -> None:
        self.parts = parts


class AssetAll(AssetAny):
    """All of several assets."""

    word = "all"


def asset_name(asset: Any) -> str:
    """Returns the name of an asset in Windrow: s3:bucket-file.csv for s3://bucket/file.csv."""
    uri = asset if isinstance(asset, str) else asset.uri
    return re.sub(r"[^A-Za-z0-9_.:-]+", "-", uri.replace("://", ":"))[:128]


def rule(part: Any) -> Any:
    if isinstance(part, AssetAny):
        return {part.word: [rule(inner) for inner in part.parts]}
    return asset_name(part)


class CronTriggerTimetable:
    """A cron expression with a time zone."""

    def __init__(self, cron: str, timezone: Any = "UTC", **options: Any) -> None:
        self.cron, self.timezone = cron, timezone


class CronDataIntervalTimetable(CronTriggerTimetable):
    """A cron expression whose runs have the start of their data interval as logical date."""


class DeltaTriggerTimetable:
    """A fixed interval."""

    def __init__(self, delta: datetime.timedelta, **options: Any) -> None:
        self.delta = delta


class DeltaDataIntervalTimetable(DeltaTriggerTimetable):
    """A fixed interval whose runs have the start of their data interval as logical date."""


def is_dated_by_start(when: Any) -> bool:
    """Reports whether the logical date of a run is the start of its data interval.

    In Airflow 3, this depends on the timetable, and for plain expressions on a setting. In Airflow 2, it was always so.
    """
    if isinstance(when, str):
        return conf.getboolean("scheduler", "create_cron_data_intervals")
    if isinstance(when, datetime.timedelta):
        return conf.getboolean("scheduler", "create_delta_data_intervals")
    return isinstance(when, (CronDataIntervalTimetable, DeltaDataIntervalTimetable))


class AssetOrTimeSchedule:
    """Starts runs at certain times, and after changes of assets."""

    def __init__(self, *, timetable: Any, assets: Any) -> None:
        self.timetable, self.assets = timetable, assets


def assets_in(when: Any) -> list[Any]:
    """Returns the assets of a schedule."""
    if isinstance(when, AssetOrTimeSchedule):
        return assets_in(when.assets)
    if isinstance(when, AssetAny):
        when = when.parts
    if isinstance(when, (list, tuple, set)):
        return [asset for part in when for asset in assets_in(part)]
    return [when] if isinstance(when, Asset) else []


def _zone(timezone: Any) -> str:
    """Returns the name of a time zone, from a class of pendulum, zoneinfo, pytz or datetime."""
    names = (getattr(timezone, attribute, None) for attribute in ("name", "key", "zone"))
    name = next((name for name in names if isinstance(name, str)), str(timezone))
    if re.match(r"(UTC)?[+-]\d", name):
        raise DefinitionError(f"a schedule cannot use the time zone {name}: use a name, such as Europe/Berlin")
    return name


def schedule(when: Any, dag_id: str = "", timezone: Any = None) -> dict[str, Any] | None:
    """Returns the schedule of a workflow. ``timezone`` is that of the DAG, for cron expressions without their own."""
    if when is None or when == "@once" or when == "@none":
        return None
    if isinstance(when, AssetOrTimeSchedule):
        return {**(schedule(when.timetable) or {}), **(schedule(when.assets) or {})}
    if isinstance(when, (_Rule, list, tuple, set)):
        return {"assets": [rule(part) for part in when] if isinstance(when, (list, tuple, set)) else rule(when)}
    if isinstance(when, CronTriggerTimetable):
        return {"cron": when.cron, "timezone": _zone(when.timezone)}
    if isinstance(when, DeltaTriggerTimetable):
        when = when.delta
    if isinstance(when, datetime.timedelta):
        return {"every": f"{when.total_seconds():g}s"}
    if isinstance(when, _timetables.Timetable):
        return {"next": {"task": f".{dag_id}.next_run"}}
    if isinstance(when, str) and when != "@continuous":
        return {"cron": when, **({"timezone": _zone(timezone)} if timezone else {})}
    name = when if isinstance(when, str) else type(when).__name__
    raise DefinitionError(f"Windrow has no schedule {name}: use a cron expression, a timedelta or assets")
