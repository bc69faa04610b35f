"""Windrow runs Python functions as tasks, and combines them to workflows.

    from windrow import task

    @task(retry=3)
    def greet(name: str) -> str:
        return f"Hello, {name}!"

``windrow push job.py`` uploads this file, and ``windrow task run job.greet --arg Ada`` runs the task.
"""

from typing import TYPE_CHECKING

from . import _guesses
from ._errors import (
    Cancelled,
    DefinitionError,
    Fatal,
    InvalidArguments,
    InvalidResult,
    Retry,
    RunError,
    Skip,
    SoftTimeout,
    TaskError,
)
from ._schema._field import Field
from ._tasks._asset import asset_events, emit
from ._tasks._canvas import Canvas, chain, chord, group
from ._tasks._children import Signal, defer, replace, send_signal, sleep, wait_any, wait_for
from ._tasks._connection import Connection, connection
from ._tasks._connection_info import ConnectionInfo, connection_info
from ._tasks._context import Context, context, load_checkpoint, progress, save_checkpoint
from ._tasks._host import HostError
from ._tasks._http import HTTPError, Response, http
from ._tasks._result import Result
from ._tasks._schedule import schedule
from ._tasks._setting import secret, variable
from ._tasks._state import State, state
from ._tasks._task import Task, external, task
from ._tasks._workflow import Workflow, workflow

for _error in (
    Cancelled,
    DefinitionError,
    Fatal,
    HTTPError,
    InvalidArguments,
    InvalidResult,
    Retry,
    RunError,
    Skip,
    SoftTimeout,
    TaskError,
):
    _error.__module__ = "windrow"  # as tracebacks show it

if TYPE_CHECKING:
    from ._tasks._client import APIError
    from .client import AsyncClient, Client


def __getattr__(name: str) -> object:
    """Loads the client only in programs that use it."""
    if name in ("APIError", "AsyncClient", "Client"):
        from ._tasks import _client

        return getattr(_client, name)
    if name in _guesses.NAMES:  # an import would hide the message of an AttributeError
        raise ImportError(f"windrow has no {name}: use {_guesses.NAMES[name]}")
    raise AttributeError(f"module windrow has no attribute {name}")


__all__ = [
    "APIError", "AsyncClient", "Cancelled", "Canvas", "Client", "Connection", "ConnectionInfo", "Context", "DefinitionError", "Fatal",
    "Field", "HTTPError", "HostError", "InvalidArguments", "InvalidResult", "Response", "Result", "Retry", "RunError",
    "Signal", "Skip", "SoftTimeout", "State", "Task", "TaskError", "Workflow", "asset_events", "chain", "chord", "connection",
    "connection_info", "context", "defer", "emit", "external", "group", "http", "load_checkpoint", "progress", "replace",
    "save_checkpoint", "schedule", "secret", "send_signal", "sleep", "state", "task", "variable", "wait_any", "wait_for", "workflow",
]  # fmt: skip
