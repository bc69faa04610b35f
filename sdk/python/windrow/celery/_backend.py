"""The result backend, which reads tasks from a server."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator
from typing import Any

from celery import states
from celery.backends.base import BaseBackend
from celery.result import result_from_tuple
from kombu.utils import json

from .._tasks import _client
from . import _failure, _server
from ._plan import GROUP

_POLL = 20.0  # seconds for which the server waits for a result

_TURN = 1.0  # the same for groups, in which another task may have failed

_PAUSE = 0.5  # seconds between two looks at tasks that will never have a result

_REPLACED = ("replacement_failed", "replacement_failed_unexplained", "replacement_cancelled")

_TASK_OF_RUN = re.compile(r"([0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{4})[0-9a-f]{8}")
"""An id that the server has chosen. All tasks of a run have the same first part."""

_STATES = {
    "success": states.SUCCESS,
    "failure": states.FAILURE,
    "upstream_failed": states.FAILURE,
    "revoked": states.REVOKED,
    "retry": states.RETRY,
    "received": states.RECEIVED,
    "started": states.STARTED,
    "skipped": states.IGNORED,
}
"""Celery's states. All others are PENDING."""


class Backend(BaseBackend):  # type: ignore[misc]
    """Reads the results of tasks."""

    persistent = True
    supports_native_join = True

    def _get_task_meta_for(self, task_id: str, wait: float = 0) -> Any:
        task = _server.task(self.app, task_id, wait)
        meta = self._meta(task_id, task)
        if self.app.conf.result_extended:
            names = {"name": "task", "args": "args", "kwargs": "kwargs", "worker": "worker", "queue": "queue"}
            meta.update((name, decoded(task.get(field))) for name, field in names.items())
        if task.get("ignore_result") and meta["status"] == states.SUCCESS and not wait:
            meta["status"] = states.PENDING  # Celery does not store it, either
        return self.meta_from_decoded(meta)

    def _meta(self, id: str, task: dict[str, Any]) -> dict[str, Any]:
        """Returns a task as Celery's backends store it."""
        state = _STATES.get(task["state"], states.PENDING)
        attempt = task.get("attempt") or 1
        meta: dict[str, Any] = {
            "task_id": id,
            "status": state,
            "result": decoded(task.get("result")),
            "traceback": None,
            "children": [],
            "date_done": task.get("finished_at"),
            "retries": attempt - 1,
        }
        if state in (states.RECEIVED, states.STARTED, states.IGNORED):  # Ignore keeps the state from update_state
            progress = task.get("progress")
            if isinstance(progress, dict) and "meta" in progress and "state" in progress:
                meta.update(status=progress["state"], result=decoded(progress["meta"]))
            elif state != states.IGNORED and not self.app.conf.task_track_started:
                meta["status"] = states.RETRY if attempt > 1 else states.PENDING
        elif state in states.EXCEPTION_STATES:
            error = task.get("error") or {"type": "WorkerLostError", "message": task["state"]}
            if cause := self._cause(task, error):
                return {**self._meta(id, _server.task(self.app, cause)), "task_id": id}
            meta.update(_failure.restore(error))
        return meta

    def _cause(self, task: dict[str, Any], error: dict[str, Any]) -> Any:
        """Returns the id of the task whose failure is that of this one, or None. Celery reports its exception."""
        if error.get("reason") in _REPLACED:
            return _server.request(self.app, "GET", "/v1/runs/" + error["details"]["run"]).get("cause")
        return task.get("cause")

    def wait_for_pending(
        self, result: Any, timeout: float | None = None, interval: float = 0.5, on_message: Any = None, **options: Any
    ) -> Any:
        """Waits for a result. ``on_message`` receives the states that the task has at each interval, and its last one."""
        if on_message:
            self._ensure_not_eager()
            self._follow(result.id, timeout, interval, on_message)
        return super().wait_for_pending(result, timeout=timeout, interval=interval, **options)

    def _follow(self, task_id: str, timeout: float | None, interval: float, on_message: Any) -> None:
        end = None if timeout is None else time.monotonic() + timeout
        last = (states.PENDING, repr(None))  # exceptions are only equal to themselves
        while True:
            meta = self._get_task_meta_for(
                task_id, max(0.001, interval if end is None else min(interval, end - time.monotonic()))
            )
            if (seen := (meta["status"], repr(meta["result"]))) != last:
                last = seen
                on_message(meta)
            if meta["status"] in states.READY_STATES:
                return
            if end is not None and time.monotonic() >= end:
                raise self.TimeoutError("The operation timed out.")
            if meta["date_done"]:  # ignored, see wait_for
                time.sleep(interval)

    def wait_for(
        self,
        task_id: str,
        timeout: float | None = None,
        interval: float = 0.5,
        no_ack: bool = True,
        on_interval: Any = None,
    ) -> Any:
        """Waits for the end of a task, without asking the server again and again."""
        end = None if timeout is None else time.monotonic() + timeout
        while True:
            left = _POLL if end is None else max(0.001, min(_POLL, end - time.monotonic()))
            meta = self._get_task_meta_for(task_id, left)
            if meta["status"] in states.READY_STATES:
                return meta
            if on_interval:
                on_interval()
            if end is not None and time.monotonic() >= end:
                raise self.TimeoutError("The operation timed out.")
            if meta["date_done"]:  # it was ignored, so there will be no result, but Celery waits as well
                time.sleep(interval)

    def get_many(
        self,
        task_ids: Any,
        timeout: float | None = None,
        max_iterations: int | None = None,
        on_interval: Any = None,
        on_message: Any = None,
        **_: Any,
    ) -> Iterator[tuple[str, Any]]:
        """Yields results as tasks end. It reads the tasks of a canvas together."""
        end = None if timeout is None else time.monotonic() + timeout
        waiting: dict[str, set[str]] = {}
        for id in task_ids:
            own = _TASK_OF_RUN.fullmatch(id)
            waiting.setdefault(own[1] if own else id, set()).add(id)
        pages = {run: _Pages(self.app, run + "0" * 8) for run, ids in waiting.items() if len(ids) > 1}
        extended = self.app.conf.result_extended
        turns = 0
        while waiting:
            for run, ids in list(waiting.items()):
                wait = 0 if max_iterations else _TURN if end is None else max(0.001, min(_TURN, end - time.monotonic()))
                last = max(ids)
                found = {last: self._get_task_meta_for(last, wait)}
                if run in pages:
                    found.update(
                        (id, self._finished(id, task, extended))
                        for id, task in pages[run].read(ids, bool(max_iterations))
                    )
                for id, meta in found.items():
                    if id in ids and meta["status"] in states.READY_STATES:
                        ids.discard(id)
                        self._cache[id] = meta
                        if on_message:
                            on_message(meta)
                        yield id, meta
                if not ids:
                    del waiting[run]
            turns += 1
            if turns == max_iterations:
                return
            if on_interval:
                on_interval()
            if waiting and end is not None and time.monotonic() >= end:
                raise self.TimeoutError("The operation timed out.")
            if waiting and found[last]["date_done"] and last in ids:  # ignored, see wait_for
                time.sleep(_PAUSE)

    def _finished(self, id: str, task: dict[str, Any], extended: bool) -> Any:
        """Returns a finished task from a list. Lists lack arguments, large results, and some details of failures."""
        if task["state"] == "success" and "result" in task and not extended:
            return self.meta_from_decoded(self._meta(id, task))
        return self._get_task_meta_for(id)

    def _forget(self, task_id: str) -> None:
        _server.request(self.app, "DELETE", _server.path(task_id))

    def _save_group(self, group_id: str, result: Any) -> Any:
        """Stores the ids of a group's tasks in the state that all tasks share."""
        change: dict[str, Any] = {"key": GROUP + group_id, "value": result.as_tuple()}
        if self.expires:
            change["ttl"] = f"{self.expires}s"
        _server.request(self.app, "POST", "/v1/state", {"changes": [change]})
        return result

    def _restore_group(self, group_id: str) -> Any:
        try:
            found = _server.request(self.app, "GET", f"/v1/state/{GROUP}{group_id}")
        except _client.APIError as e:
            if e.status == 404:
                return None
            raise
        return {"result": result_from_tuple(found["value"], self.app)}

    def _delete_group(self, group_id: str) -> None:
        _server.request(self.app, "DELETE", f"/v1/state/{GROUP}{group_id}")

    def store_result(
        self, task_id: str, result: Any, state: str, traceback: Any = None, request: Any = None, **options: Any
    ) -> Any:
        """Ignores the state of a task that runs in this process, such as in a test with task_always_eager."""
        if request is not None and (request.is_eager or request.called_directly):
            return result
        raise NotImplementedError("only the task itself can set its state and result")


class _Pages:
    """Reads the tasks of a run. It does not read pages again whose tasks have all ended."""

    def __init__(self, app: Any, run: str) -> None:
        self.app, self.path, self.start = app, f"/v1/runs/{run}/tasks?limit=1000", ""

    def read(self, ids: set[str], whole: bool) -> Iterator[tuple[str, dict[str, Any]]]:
        """Yields the tasks with these ids that have ended. Without ``whole``, it stops at a page in which none has."""
        cursor, complete = self.start, True
        while True:
            try:
                page = _server.request(self.app, "GET", self.path + cursor)
            except _client.APIError as e:
                if e.status == 404:  # Celery reports unknown tasks as pending
                    return
                raise
            ended = [task for task in page["items"] if task.get("finished_at")]
            complete = complete and len(ended) == len(page["items"])
            yield from ((task["task_id"], task) for task in ended if task["task_id"] in ids)
            if not (ended or whole) or "next_cursor" not in page:
                return
            cursor = "&cursor=" + page["next_cursor"]
            if complete:
                self.start = cursor


def decoded(value: Any) -> Any:
    """Returns a value with the types that Celery marks in JSON, such as datetime."""
    return json.loads(json.dumps(value)) if isinstance(value, (dict, list)) else value
