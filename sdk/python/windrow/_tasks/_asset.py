"""Assets: data that some workflows produce and others wait for."""

from __future__ import annotations

import json
from typing import Any

from .._schema import _json
from . import _host


def emit(asset: str, extra: Any = None) -> None:
    """Reports a change of an asset, which starts the workflows that wait for it::

        emit("sales", {"rows": 3})

    The event exists when this function returns, also if the task fails later. Nodes of workflows need it only if they
    want to choose the asset or ``extra``: their ``outlets`` change automatically.
    """
    _host.ask(_host.EMIT, _json.encode({"asset": asset, "extra": extra}))


def asset_events(asset: str) -> list[dict[str, Any]]:
    """Returns the newest 100 events of an asset, oldest first, as ``{"number", "at", "extra", "task_id"}``."""
    found: list[dict[str, Any]] = json.loads(_host.ask(_host.EVENTS, asset.encode()) or b"[]")
    return found
