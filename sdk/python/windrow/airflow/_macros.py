"""``macros`` in templates, and the module ``airflow.macros``."""

from __future__ import annotations

import importlib
import json as json
import time as time
import uuid as uuid
from datetime import datetime, timedelta
from random import random as random
from typing import Any


def ds_add(ds: str, days: int) -> str:
    return (datetime.strptime(str(ds), "%Y-%m-%d") + timedelta(days=days)).strftime("%Y-%m-%d") if days else str(ds)


def ds_format(ds: str, input_format: str, output_format: str) -> str:
    return datetime.strptime(str(ds), input_format).strftime(output_format)


def datetime_diff_for_humans(dt: Any, since: Any = None) -> Any:
    import pendulum

    return pendulum.instance(dt).diff_for_humans(since)


def __getattr__(name: str) -> Any:
    """Imports the packages, and finds the macros of plugins."""
    if name == "dateutil":
        for part in ("parser", "relativedelta", "rrule", "tz"):
            importlib.import_module(f"dateutil.{part}")
    if name in ("dateutil", "yaml"):
        return importlib.import_module(name)
    if name in of_plugins:
        return of_plugins[name]
    raise AttributeError(f"there is no macro {name}")


of_plugins: dict[str, Any] = {}
