"""Dates as DAG files expect them."""

from __future__ import annotations

import datetime
from typing import Any


def parse(text: str | None) -> Any:
    """Returns a time as pendulum's class, if the module has that package."""
    if not text:
        return None
    found = datetime.datetime.fromisoformat(text.replace("Z", "+00:00"))
    try:
        import pendulum
    except ImportError:
        return found
    return pendulum.instance(found)


def ds(day: datetime.datetime) -> str:
    return day.strftime("%Y-%m-%d")


def ds_nodash(day: datetime.datetime) -> str:
    return day.strftime("%Y%m%d")
