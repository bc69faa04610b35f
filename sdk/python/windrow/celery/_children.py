"""The children of a result, which ``collect`` and ``graph`` follow.

A task lists those that it has started in its last progress report. The server starts callbacks and the next step of a chain,
so the result objects of a canvas remember these.
"""

from __future__ import annotations

import base64
import json
import zlib
from typing import Any

from celery import states
from celery.result import ResultSet

from .._standins import _refusal
from . import _server

_STORED = 4096
"""The size of the largest progress report that servers store, in bytes."""

_KEY = "celery_children"


def follow(result: Any, following: Any) -> None:
    """Notes that the server starts a canvas after the task of a result."""
    result.__dict__.setdefault("windrow_following", []).append(_steps(following)[0])


def with_following(result: Any, original: Any) -> Any:
    """Returns a result that replaces another one of the same task."""
    result.windrow_following = original.__dict__.get("windrow_following", [])
    return result


def _steps(result: Any) -> list[Any]:
    """Returns the results of a chain, from the first one up to this one."""
    steps = [result]
    while steps[-1].parent is not None:
        steps.append(steps[-1].parent)
    return steps[::-1]


def report(children: list[Any], progress: dict[str, Any]) -> bytes:
    """Returns a progress report with the ids of the children. They are null if they do not fit, even compressed."""
    shown = {name: progress[name] for name in ("done", "total") if name in progress} | {"note": "started other tasks"}
    ids = [_ids(child) for child in children]
    if len(text := _encode({**shown, _KEY: ids})) <= _STORED:
        return text
    if len(text := _encode({**shown, _KEY: base64.b64encode(zlib.compress(_encode(ids))).decode()})) <= _STORED:
        return text
    return _encode({**shown, _KEY: None})


def _ids(result: Any) -> list[Any]:
    """Returns the id of each step, and for a group also its members. Celery's as_tuple recurses for each step."""
    return [
        [step.id, [_ids(member) for member in step.results]] if isinstance(step, ResultSet) else step.id
        for step in _steps(result)
    ]


def _encode(value: Any) -> bytes:
    return json.dumps(value, separators=(",", ":")).encode()


def read(result: Any) -> list[Any]:
    """Returns the results of the tasks that have started because of a task."""
    state = result.state
    if state not in states.READY_STATES:
        return []
    progress = _server.task(result.app, result.id).get("progress")
    ids = progress.get(_KEY, []) if isinstance(progress, dict) else []
    if ids is None:
        _refusal.refuse_part(
            "celery",
            NotImplementedError(f"task {result.id} has started too many tasks to list them: let it return their ids"),
        )
    if isinstance(ids, str):
        ids = json.loads(zlib.decompress(base64.b64decode(ids)))
    started = [_restore(child, result)[0] for child in ids]
    return started + (result.__dict__.get("windrow_following", []) if state == states.SUCCESS else [])


def _restore(ids: list[Any], origin: Any) -> list[Any]:
    """Returns the results of the steps that _ids has listed. They use the backend of ``origin``."""
    steps: list[Any] = []
    for step in ids:
        if isinstance(step, str):
            result = origin.app.AsyncResult(step, backend=origin.backend)
        else:
            result = origin.app.GroupResult(step[0], [_restore(member, origin)[-1] for member in step[1]])
        if steps:
            follow(steps[-1], result)
            result.parent = steps[-1]
        steps.append(result)
    return steps
