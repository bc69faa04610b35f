"""The options of tasks and calls for type checkers. _schema/_options.py converts them."""

from __future__ import annotations

import datetime
from collections.abc import Iterable, Mapping
from typing import Any, Literal, TypedDict

from .._duration import Duration
from .._schema._form import CanvasForm

Errors = str | type[BaseException] | Iterable[str | type[BaseException]]
"""Exception classes, or the names of error types."""


class _Options(TypedDict, total=False):
    queue: str | None
    priority: int | None
    retry: int | dict[str, Any] | None
    backoff: Duration | None
    max_backoff: Duration | None
    retry_on: Errors | None
    no_retry_on: Errors | None
    timeout: Duration | None
    soft_timeout: Duration | None
    cpu_timeout: Duration | None
    expires: Duration | datetime.date | None
    memory: int | str | None
    rate_limit: str | None
    concurrency_key: str | dict[str, Any] | None
    fairness_key: str | None
    pool: str | None
    pool_slots: int | None
    ack: Literal["early", "late"] | None
    max_deliveries: int | None
    ignore_result: bool | None
    result_ttl: Duration | None
    labels: Mapping[str, object] | None
    redact: Iterable[str] | None
    expected_errors: Errors | None


class TaskOptions(_Options, total=False):
    """The options of ``@task``."""

    name: str | None
    description: str | None
    connections: Iterable[str] | None
    secrets: Iterable[str] | None
    network: Iterable[str] | None
    capabilities: Iterable[str] | None
    log_level: int | str | None


class CallOptions(_Options, total=False):
    """The options of one call."""

    countdown: Duration | None
    eta: datetime.date | str | None
    id: str | None
    idempotency_key: str | None
    unique_key: str | None
    debounce: dict[str, Any] | None
    throttle: dict[str, Any] | None
    version: int | None
    headers: Mapping[str, object] | None
    display_name: str | None
    link: CanvasForm | Iterable[CanvasForm] | None
    link_error: CanvasForm | Iterable[CanvasForm] | None
