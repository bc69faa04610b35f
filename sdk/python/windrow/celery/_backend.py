"""The result backend, which reads tasks from a server.

A task's own outcome is part of the task. Other states, such as one that a program stores for it, have a key in the shared state.
"""

from __future__ import annotations

import contextlib
import math
import re
import time
from collections.abc import Iterator
from typing import Any

from celery import states
from celery.backends.base import BaseBackend
from celery.exceptions import ChordError
from celery.result import result_from_tuple

from .._tasks import _client, _host
from . import _attempt, _failure, _message, _migration, _names, _place, _server, _store, _values
from ._chord import Chord

_POLL = 20.0  # seconds for which the server waits for a result

_TURN = 1.0  # the same for groups, in which another task may have failed

_FIRST_PAUSE = (
    0.005  # seconds before the second look at a task for which the server cannot wait. They double up to the interval
)

_LONG_PAUSE = 0.3  # seconds from which a task pauses without its slot

_REPORTS_WITHIN = 10  # seconds from the moment at which a task sends its callbacks until the server has its result

_DELETED_WITHIN = 3600  # seconds, because the server deletes runs in the background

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
    "deferred": states.STARTED,
    "skipped": states.IGNORED,
}
"""Celery's states. All others are PENDING."""


class Backend(BaseBackend):  # type: ignore[misc]
    """Reads the results of tasks."""

    persistent = True
    supports_native_join = True
    supports_autoexpire = True

    def _get_task_meta_for(self, task_id: str) -> Any:
        return self._read(task_id)[0]

    def _read(self, id: str, wait: float = 0) -> tuple[Any, bool]:
        """Returns the state of a task, and whether the server can wait for its end.

        It cannot for a step that was not sent yet, or after Ignore, which another task with the same id can follow.
        """
        task = _server.task(self.app, id, wait)
        if _is_reporting(task):
            task = _server.find(self.app, f"{_server.path(id)}?wait={_REPORTS_WITHIN}s") or task
        if not wait and _is_subtask(task) and _store.get(self.app, _store.key("forgotten", task["id"])):
            return self.meta_from_decoded(self._meta(id, {"state": "pending"})), False
        meta = self._meta(id, task)
        if "id" not in task and meta["status"] == states.PENDING:
            _migration.check_unknown(self.app, "reads task", id)
        if self.app.conf.result_extended and "id" in task:
            meta.update(self._extended(task))
        if task.get("ignore_result") and not wait and not self._stores(task, meta["status"]):
            meta.update(status=states.PENDING, result=None, traceback=None)
        return self.meta_from_decoded(meta), "id" in task and not task.get("finished_at")

    def outcome(self, task: dict[str, Any]) -> Any:
        """Returns the state of a task of the API that has ended, also if it ignores its result."""
        return self.meta_from_decoded(self._meta(id_of(task), task))

    def _stores(self, task: dict[str, Any], state: str) -> bool:
        """Reports whether Celery stores a state of a task that ignores its result."""
        if state in states.EXCEPTION_STATES:
            return state == states.REVOKED or bool(self._option(task, "store_errors_even_if_ignored"))
        return state not in (states.SUCCESS, states.STARTED)

    def _option(self, task: dict[str, Any], name: str) -> Any:
        """Returns an option of a task, or the setting for it if this program lacks the task."""
        own = self.app.tasks.get(name_of(task))
        return self.app.conf[f"task_{name}"] if own is None else getattr(own, name)

    def _extended(self, task: dict[str, Any]) -> dict[str, Any]:
        args, kwargs = arguments_of(self.app, task)
        return {
            "name": name_of(task),
            "args": args,
            "kwargs": kwargs,
            "worker": task.get("worker"),
            "queue": queue_of(self.app, task),
        }

    def _meta(self, id: str, task: dict[str, Any]) -> dict[str, Any]:
        """Returns a task as Celery's backends store it."""
        state = _STATES.get(task["state"], states.PENDING)
        if (
            task["state"] in ("pending", "received") and task.get("resumes") and not task.get("error")
        ):  # its wait is over
            state = states.STARTED
        attempt = max((task.get("attempt") or 1) - task.get("resumes", 0), 1)
        meta: dict[str, Any] = {
            "task_id": id,
            "status": state,
            "result": None,
            "traceback": None,
            "children": [],
            "date_done": task.get("finished_at"),
            "retries": attempt - 1,
        }
        progress, since = task.get("progress"), None  # a stored state counts if it is newer
        if state == states.SUCCESS:  # as in Celery, nothing replaces it
            return {**meta, "result": _values.unpack(task.get("result"), self.accept)}
        if state in states.EXCEPTION_STATES:
            error = task.get("error") or {"type": "WorkerLostError", "message": task["state"]}
            if cause := self._cause(task, error):
                return self._inherited(id, task, _server.task(self.app, cause))
            meta["result"], meta["traceback"], exact = _failure.restore(error, self.accept)
            if (arguments := self._arguments_for(task, error["type"])) is not None:
                meta["result"]["exc_message"] = arguments
            since = (
                ((task.get("attempts") or [{}])[-1].get("finished_at") or task.get("finished_at")) if exact else None
            )
        elif state != states.PENDING and isinstance(progress, dict) and "state" in progress and "meta" in progress:
            return {**meta, "status": progress["state"], "result": _values.unpack(progress["meta"], self.accept)}
        elif state == states.STARTED and self._option(task, "track_started"):
            meta["result"], since = {"pid": None, "hostname": task.get("worker")}, task.get("started_at")
        elif state != states.PENDING:
            meta["status"] = states.RETRY if attempt > 1 else states.PENDING
        stored = _store.get(self.app, _store.key("task-meta", id))
        if stored and (not since or stored.updated_at > _server.time_of(since)):
            meta.update(stored.value, result=_values.unpack(stored.value["result"], self.accept))
        return meta

    def _inherited(self, id: str, task: dict[str, Any], failed: dict[str, Any]) -> dict[str, Any]:
        """Returns the state of a task that has the failure of another one."""
        meta = {**self._meta(id_of(failed) if "id" in failed else id, failed), "task_id": id}
        if meta["status"] in states.PROPAGATE_STATES and (chord := _place.chord_between(failed, task["id"])):
            error = _place.chord_error(chord, failed, self.exception_to_python(meta["result"]))
            meta.update(status=states.FAILURE, result=self.prepare_exception(error))
        return meta

    def _arguments_for(self, task: dict[str, Any], error: str) -> list[Any] | None:
        """Returns the arguments that Celery's exception has if the server has ended a task."""
        if error == "timeout":
            limit = ((task.get("headers") or {}).get("timelimit") or [None])[0] or self._option(task, "time_limit")
            return [limit] if limit else None
        if error == "revoked":
            return ["terminated" if task.get("attempt", 0) > 0 and task.get("worker") else error]
        return {"expired": [error], "soft_timeout": []}.get(error)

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
        try:
            return super().wait_for_pending(result, timeout=timeout, interval=interval, **options)
        except ChordError:
            if on_interval := options.get("on_interval"):
                self._await_header(result.parent, on_interval)
            raise

    def _await_header(self, step: Any, on_interval: Any) -> None:
        """Lets ``get`` raise the exception of a chord's member. A worker stores it before the chord fails, an attempt only at its end."""
        if step is not None:
            self._await_header(step.parent, on_interval)
            with contextlib.suppress(self.TimeoutError):
                step.get(timeout=_POLL, propagate=False, disable_sync_subtasks=False)
            on_interval()

    def _follow(self, task_id: str, timeout: float | None, interval: float, on_message: Any) -> None:
        last = (states.PENDING, repr(None))  # exceptions are only equal to themselves
        waiting = _Waiting(timeout, interval)
        while True:
            meta, can_wait = self._read(task_id, waiting.time(interval))
            if (seen := (meta["status"], repr(meta["result"]))) != last:
                last = seen
                on_message(meta)
            if meta["status"] in states.READY_STATES:
                return
            waiting.next_turn(pause=not can_wait)

    def wait_for(
        self,
        task_id: str,
        timeout: float | None = None,
        interval: float = 0.5,
        no_ack: bool = True,
        on_interval: Any = None,
    ) -> Any:
        """Waits for the end of a task, without asking the server again and again."""
        waiting = _Waiting(timeout, interval, on_interval)
        while True:
            meta, can_wait = self._read(task_id, waiting.time(_POLL))
            if meta["status"] in states.READY_STATES:
                return meta
            waiting.next_turn(pause=not can_wait)

    def get_many(
        self,
        task_ids: Any,
        timeout: float | None = None,
        interval: float = 0.5,
        max_iterations: int | None = None,
        on_interval: Any = None,
        on_message: Any = None,
        **_: Any,
    ) -> Iterator[tuple[str, Any]]:
        """Yields results as tasks end. It reads the tasks of a graph together.

        Other tasks need a request each. So most turns end at the first unfinished one, and only some look for failures after it.
        """
        runs: dict[str, set[str]] = {}
        for id in task_ids:
            own = _TASK_OF_RUN.fullmatch(id)
            runs.setdefault(own[1] if own else id, set()).add(id)
        pages = {run: _Pages(self.app, run + "0" * 8) for run, ids in runs.items() if len(ids) > 1}
        waiting, turns, next_search = _Waiting(timeout, interval, on_interval), 0, 0.0
        while runs:
            has_waited, begun = False, time.monotonic()
            for run, ids in list(runs.items()):
                last = max(ids)
                meta, can_wait = self._read(last, 0 if max_iterations else 0.001 if has_waited else waiting.time(_TURN))
                found, has_waited = {last: meta}, has_waited or can_wait
                if run in pages:
                    found.update(
                        (id, self._finished(id, task)) for id, task in pages[run].read(ids, bool(max_iterations))
                    )
                for id, meta in found.items():
                    if id in ids and meta["status"] in states.READY_STATES:
                        ids.discard(id)
                        self._cache[id] = meta
                        if on_message:
                            on_message(meta)
                        yield id, meta
                if not ids:
                    del runs[run]
                elif begun < next_search and not max_iterations:
                    break
            if begun >= next_search:
                next_search = time.monotonic() + _TURN + 3 * (time.monotonic() - begun)
            turns += 1
            if turns == max_iterations:
                return
            if runs:
                waiting.next_turn(pause=not has_waited)

    def _finished(self, id: str, task: dict[str, Any]) -> Any:
        """Returns a finished task from a list. Lists lack arguments, large results, and some details of failures."""
        if task["state"] == "success" and "result" in task and not self.app.conf.result_extended:
            return self.meta_from_decoded(self._meta(id, task))
        return self._get_task_meta_for(id)

    def _store_result(
        self, task_id: str, result: Any, state: str, traceback: Any = None, request: Any = None, **options: Any
    ) -> Any:
        """Stores a state for a task, which need not exist. That of a task that runs in this process needs no server."""
        is_local = request is not None and (request.is_eager or (request.called_directly and not _attempt.current))
        if task_id and (not is_local or self.app.conf.task_store_eager_result):
            done = self.app.now().isoformat() if state in states.READY_STATES else None
            meta = {
                "status": state,
                "result": _values.pack(result, self.serializer),
                "traceback": traceback,
                "date_done": done,
            }
            _store.put(self.app, _store.key("task-meta", task_id), meta, self.expires)
        return result

    def _forget(self, task_id: str) -> None:
        """Deletes the result of a task."""
        _store.delete(self.app, _store.key("task-meta", task_id))
        task = _server.task(self.app, task_id)
        if "id" not in task:
            _migration.check_unknown(self.app, "forgets task", task_id)
        if not task.get("finished_at"):
            return
        path = _server.path(task["id"])
        if run := task.get("run_id"):  # a task that another one has started is a run of its own
            if len(_server.request(self.app, "GET", f"/v1/runs/{run}/tasks?limit=2")["items"]) == 1:
                path = f"/v1/runs/{run}"
                _store.put(self.app, _store.key("forgotten", task["id"]), True, _DELETED_WITHIN)
        try:
            _server.request(self.app, "DELETE", path)
        except _client.APIError as e:
            if e.status != 404:
                raise

    def _save_group(self, group_id: str, result: Any) -> Any:
        _store.put(self.app, _store.key("group", group_id), result.as_tuple(), self.expires)
        return result

    def _restore_group(self, group_id: str) -> Any:
        stored = _store.get(self.app, _store.key("group", group_id))
        if not stored:
            _migration.check_unknown(self.app, "restores group", group_id)
        return stored and {"result": result_from_tuple(stored.value, self.app)}

    def _delete_group(self, group_id: str) -> None:
        _store.delete(self.app, _store.key("group", group_id))

    def apply_chord(self, header_result_args: Any, body: Any, **options: Any) -> None:
        group_id, results, *_ = header_result_args
        if type(results) is list:  # a generator must not be read before its tasks are sent
            Chord(self, group_id).set_header(self.app.GroupResult(group_id, results))

    def set_chord_size(self, group_id: str, chord_size: int) -> None:
        Chord(self, group_id).set_size(chord_size)

    def add_to_chord(self, group_id: str, result: Any) -> None:
        Chord(self, group_id).add_member(result.id)

    def on_chord_part_return(self, request: Any, state: str, result: Any, **options: Any) -> None:
        if request.group and request.id:
            Chord(self, request.group).add_result(request, state, result)


class _Waiting:
    """The time of a call that waits for results. It calls ``on_interval`` at most once in each interval."""

    def __init__(self, timeout: float | None, interval: float, on_interval: Any = None) -> None:
        self._called = time.monotonic()
        self._end = math.inf if timeout is None else self._called + timeout
        self._interval, self._on_interval, self._pause = interval, on_interval, _FIRST_PAUSE

    def time(self, longest: float) -> float:
        """Returns the seconds for which the next request can wait."""
        return max(0.001, min(longest, self._end - time.monotonic()))

    def next_turn(self, pause: bool) -> None:
        """Ends a look that has found no result. It raises Celery's TimeoutError if the time is over."""
        now = time.monotonic()
        if self._on_interval and (now - self._called >= self._interval or now >= self._end):
            self._called = now
            self._on_interval()
        if now >= self._end:
            raise Backend.TimeoutError("The operation timed out.")
        if pause:
            if (seconds := self.time(min(self._pause, self._interval))) < _LONG_PAUSE or not _attempt.wait(seconds):
                time.sleep(seconds)
            self._pause = min(2 * self._pause, _POLL)


class _Pages:
    """Reads the tasks of a run. It does not read pages again whose tasks have all ended."""

    def __init__(self, app: Any, run: str) -> None:
        self.app, self.path, self.start = app, f"/v1/runs/{run}/tasks?limit=1000", ""

    def read(self, ids: set[str], whole: bool) -> Iterator[tuple[str, dict[str, Any]]]:
        """Yields the tasks with these ids that have ended. Without ``whole``, it stops at a page in which none has."""
        cursor, complete = self.start, True
        while True:
            if not (page := _server.find(self.app, self.path + cursor)):  # Celery reports unknown tasks as pending
                return
            ended = [task for task in page["items"] if task.get("finished_at")]
            complete = complete and len(ended) == len(page["items"])
            yield from ((task["task_id"], task) for task in ended if task["task_id"] in ids)
            if not (ended or whole) or "next_cursor" not in page:
                return
            cursor = "&cursor=" + page["next_cursor"]
            if complete:
                self.start = cursor


def _is_subtask(task: dict[str, Any]) -> bool:
    """Reports whether a task has ended and is a run of its own, as are those that another task has started."""
    return bool(task.get("run_id") and task.get("finished_at")) and _place.GRAPH not in (task.get("headers") or ())


def _is_reporting(task: dict[str, Any]) -> bool:
    """Reports whether the running attempt follows a task whose result has not reached the server yet."""
    if not _attempt.current or task["state"] not in ("received", "started") or not _message.is_message(task):
        return False
    follows = (_host.envelope.get("headers") or {}).get(_message.FOLLOWS)
    return bool(follows) and follows in (id_of(task), task["headers"].get("group"))


def id_of(task: dict[str, Any]) -> str:
    """Returns the id that a task of the API has in Celery."""
    return str(task["headers"]["id"] if _message.is_message(task) else task.get("client_id") or task["id"])


def name_of(task: dict[str, Any]) -> str:
    """Returns the name that a task of the API has in Celery."""
    return str(task["headers"]["task"] if _message.is_message(task) else task.get("task"))


def queue_of(app: Any, task: dict[str, Any]) -> Any:
    """Returns the routing key that a task of the API has in Celery."""
    if delivery := _message.is_message(task) and task["headers"].get("delivery_info"):
        return delivery["routing_key"]
    return app.conf.task_default_queue if task["queue"] == _names.DEFAULT_QUEUE else task["queue"]


def arguments_of(app: Any, task: dict[str, Any]) -> tuple[list[Any], dict[str, Any]]:
    """Returns the positional and keyword arguments of a task of the API."""
    if _message.is_message(task) and not task.get("redact"):
        with contextlib.suppress(LookupError):  # very large ones are deleted when their task succeeds
            return _message.read(app, task)[:2]
    accept = app.conf.accept_content
    return _values.unpack(task.get("args") or [], accept), _values.unpack(task.get("kwargs") or {}, accept)
