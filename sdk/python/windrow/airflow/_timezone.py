"""The module ``airflow.utils.timezone``. A time without a zone is in the default one, which is usually UTC."""

from __future__ import annotations

import datetime as dt
from typing import Any

from ._settings import conf

utc = dt.timezone.utc


def parse_timezone(name: Any) -> Any:
    import pendulum

    return pendulum.fixed_timezone(name) if isinstance(name, int) else pendulum.timezone(name)


def default_zone() -> Any:
    name = conf.get("core", "default_timezone")
    return parse_timezone("UTC" if name in ("utc", "system") else name)


def utcnow() -> dt.datetime:
    return dt.datetime.now(utc)


def datetime(*args: Any, **kwargs: Any) -> dt.datetime:
    return dt.datetime(*args, **{"tzinfo": default_zone(), **kwargs})


def is_naive(value: dt.datetime) -> bool:
    return value.utcoffset() is None


def is_localized(value: dt.datetime) -> bool:
    return not is_naive(value)


def make_aware(value: Any, timezone: Any = None) -> Any:
    if value is not None and is_localized(value):
        raise ValueError(f"make_aware expects a naive datetime, got {value}")
    return coerce_datetime(value and value.replace(fold=1), timezone)


def make_naive(value: dt.datetime, timezone: Any = None) -> dt.datetime:
    if is_naive(value):
        raise ValueError("make_naive() cannot be applied to a naive datetime")
    local = value.astimezone(timezone or default_zone())
    return dt.datetime.combine(local.date(), dt.time(local.hour, local.minute, local.second, local.microsecond))


def coerce_datetime(v: Any, tz: Any = None) -> Any:
    """Returns a time as pendulum's class."""
    import pendulum

    if v is None:
        return None
    return pendulum.instance(v.replace(tzinfo=None), tz or default_zone()) if is_naive(v) else pendulum.instance(v)


def convert_to_utc(value: Any) -> Any:
    return value and coerce_datetime(value).in_timezone("UTC")


def parse(string: str, timezone: Any = None, *, strict: bool = False) -> Any:
    import pendulum

    return pendulum.parse(string, tz=timezone or default_zone(), strict=strict)


def from_timestamp(timestamp: float, tz: Any = "UTC") -> Any:
    import pendulum

    return pendulum.from_timestamp(timestamp, "UTC" if tz == "local" else tz)
