"""Lets Sentry's SDK report errors from tasks. It sends its events from threads, which cannot work in the background here."""

from __future__ import annotations

import contextlib
import sys
from typing import Any
from urllib.parse import urlsplit

from . import _refusal

_LOOPS = (
    ("sentry_sdk.monitor", "_ensure_running"),
    ("sentry_sdk.sessions", "_ensure_running"),
    ("sentry_sdk.metrics", "_flush_loop"),
    ("sentry_sdk._batcher", "_flush_loop"),
    ("sentry_sdk._log_batcher", "_flush_loop"),
    ("sentry_sdk._metrics_batcher", "_flush_loop"),
    ("sentry_sdk._span_batcher", "_flush_loop"),
)
"""The methods that work periodically, or start a thread for that. Each version of the SDK has some of them."""


hosts: list[str] = []
"""The host that receives the events, to which all tasks can connect."""

_is_loaded = False
"""Whether the import of the user's module has ended. Before that, nothing can be sent."""


def prepare() -> None:
    """Replaces the threads if the user's module has started Sentry."""
    client = _client()
    if hosts or not client or not (dsn := client.options.get("dsn")):
        return
    worker: Any = sys.modules["sentry_sdk.worker"]
    worker.BackgroundWorker.submit = _submit
    worker.BackgroundWorker.flush = _nothing
    for module, method in _LOOPS:
        for value in list(vars(sys.modules.get(module, sys)).values()):
            if isinstance(value, type) and method in vars(value):
                setattr(value, method, _nothing)
    hosts.append(urlsplit(dsn).hostname or "")


def finish() -> None:
    """Ends the import. It drops what Sentry has collected, because each attempt would send it again."""
    global _is_loaded
    prepare()
    flush()
    _is_loaded = True


def _submit(worker: Any, send: Any) -> bool:
    """Sends an event. A failure must not change the result of the task."""
    if _is_loaded:
        with contextlib.suppress(Exception, _refusal.Stop):
            send()
    return _is_loaded


def _nothing(*_: Any, **__: Any) -> None:
    """Replaces work in the background."""


def flush() -> None:
    """Sends what Sentry has collected in the attempt, such as logs."""
    if hosts:
        with contextlib.suppress(Exception, _refusal.Stop):
            _client().flush()


def _client() -> Any:
    sdk: Any = sys.modules.get("sentry_sdk")
    if hasattr(sdk, "get_client"):
        return sdk.get_client()
    return sdk and sdk.Hub.current.client  # before version 2
