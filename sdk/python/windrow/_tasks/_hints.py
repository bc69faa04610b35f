"""The options of tasks and calls for type checkers. _schema/_options.py converts them."""

from __future__ import annotations

from collections.abc import Iterable

from .._duration import Duration
from ._option_hints import CallOnly, Errors, TaskDefaults


class _Options(TaskDefaults, total=False):
    """Adds the parts of the retry policy that can be written beside it."""

    backoff: Duration | None
    max_backoff: Duration | None
    retry_on: Errors | None
    no_retry_on: Errors | None


class TaskOptions(_Options, total=False):
    """The options of ``@task``."""

    name: str | None
    description: str | None
    connections: Iterable[str] | None
    secrets: Iterable[str] | None
    network: Iterable[str] | None
    capabilities: Iterable[str] | None
    log_level: int | str | None


class CallOptions(_Options, CallOnly, total=False):
    """The options of one call."""
