"""Configures logging. Records go to sys.stderr, which is the task's log."""

from __future__ import annotations

import logging
import sys
import time
from typing import Any


class _Handler(logging.StreamHandler):  # type: ignore[type-arg]
    """Writes to the current sys.stderr, so that tests can replace it."""

    def __init__(self) -> None:
        logging.Handler.__init__(self)
        formatter = logging.Formatter("%(asctime)s %(levelname)s %(name)s: %(message)s")
        formatter.converter = time.gmtime
        formatter.default_time_format, formatter.default_msec_format = "%Y-%m-%dT%H:%M:%S", "%s.%03dZ"
        self.setFormatter(formatter)

    @property
    def stream(self) -> Any:
        return sys.stderr


handler = _Handler()
_basic_config = logging.basicConfig


def install() -> None:
    """Configures the root logger. A configuration of the user's module replaces it."""
    root = logging.getLogger()
    root.addHandler(handler)
    root.setLevel(logging.INFO)
    logging.basicConfig = _replaced


def _replaced(**options: Any) -> None:
    logging.getLogger().removeHandler(handler)
    _basic_config(**options)
