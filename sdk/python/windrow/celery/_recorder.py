"""The result backend in a sandbox."""

from __future__ import annotations

import contextlib
import json
from typing import Any

from celery import states

from .. import _errors
from .._sandbox import _soft_limit
from .._tasks import _host
from . import _attempt, _beside, _children, _migration, _server, _shortcuts, _values
from ._backend import Backend

_MAX_PROGRESS = 60_000  # bytes


class Recorder(Backend):
    """Keeps what the tracer stores about the running task, which the attempt reports at its end."""

    def store_result(
        self, task_id: str, result: Any, state: str, traceback: Any = None, request: Any = None, **options: Any
    ) -> Any:
        attempt = _attempt.current
        if not attempt or task_id != attempt.id:
            self._check_other(task_id, request)
            return super().store_result(task_id, result, state, traceback, request, **options)
        if state in states.READY_STATES:
            _soft_limit.stop()
        if state == states.SUCCESS:
            attempt.output = _shortcuts.encode(self.prepare_value(result), self.serializer)
        elif state not in states.EXCEPTION_STATES and not _is_tracked_start(state, result):
            attempt.progress = _progress(state, result, _values.pack(self.prepare_value(result), self.serializer))
            if len(text := json.dumps(attempt.progress)) > _MAX_PROGRESS:
                self.publish(task_id, result, state)
                text = json.dumps({name: value for name, value in attempt.progress.items() if name != "meta"})
            _attempt.ask(_host.PROGRESS, text.encode())
        attempt.last = (state, result, traceback)
        if state in states.READY_STATES and (children := getattr(request, "children", None)):
            with contextlib.suppress(_errors.SoftTimeout):  # the task has ended, and keeps its result
                _host.ask(_host.PROGRESS, _children.report(children, attempt.progress))
        return result

    def _check_other(self, id: str, request: Any) -> None:
        """Fails an attempt that stores a state for a task of Celery's workers, whose callers would never see it."""
        is_own = not id or getattr(request, "is_eager", False) or _beside.way.get()  # a hook marks what is being sent
        if not is_own and _migration.of(self.app).has_workers and not _server.exists(self.app, id):
            _migration.check_unknown(self.app, "stores a state for task", id)

    def publish(self, task_id: str, result: Any, state: str, traceback: Any = None) -> None:
        """Stores a state that the outcome of an attempt cannot hold."""
        super().store_result(task_id, result, state, traceback)

    def _read(self, id: str, wait: float = 0) -> tuple[Any, bool]:
        attempt = _attempt.current
        if not attempt or id != attempt.id or not attempt.last:
            return super()._read(id, wait)
        state, result, traceback = attempt.last
        return {"task_id": id, "status": state, "result": result, "traceback": traceback, "children": []}, False


def _is_tracked_start(state: str, meta: Any) -> bool:
    """Reports whether the tracer stores a state for ``track_started``. The server knows that one."""
    return state == states.STARTED and isinstance(meta, dict) and meta.keys() == {"pid", "hostname"}


def _progress(state: str, meta: Any, packed: Any) -> dict[str, Any]:
    """Returns a state of update_state as a progress report, which tools draw as a bar if it has the usual names."""
    report = {"state": state, "meta": packed}
    if not _values.is_wrapped(packed) and isinstance(meta, dict) and isinstance(meta.get("current"), (int, float)):
        report["done"] = meta["current"]
        if isinstance(meta.get("total"), (int, float)):
            report["total"] = meta["total"]
    return report
