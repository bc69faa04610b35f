"""Airflow's ``mask_secret``. The node does the masking, so it also covers ``print`` and tracebacks."""

from __future__ import annotations

import json
import os
from collections.abc import Iterable
from typing import Any

from .._tasks import _host


def mask_secret(secret: Any, name: str | None = None) -> None:
    """Hides a string in the log, or the strings in a collection. One with a name or a key is hidden only if that is sensitive."""
    if not secret:
        return
    value = json.dumps({name: secret} if name else secret, skipkeys=True, default=_items).encode()
    if _host.envelope is _host.NO_ENVELOPE:  # the module is being imported, and each attempt starts as a fork of that
        os.register_at_fork(after_in_child=lambda: _host.call(_host.MASK, value))
    else:
        _host.call(_host.MASK, value)


def _items(value: Any) -> list[Any]:
    return list(value) if isinstance(value, Iterable) and not isinstance(value, bytes) else []
