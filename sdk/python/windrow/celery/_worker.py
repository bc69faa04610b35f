"""Does for one attempt what a worker of Celery does for a message: it builds the request, calls the tracer and acts on the outcome."""

from __future__ import annotations

import contextlib
import datetime
import inspect
import json
import logging
import sys
import time
from traceback import clear_frames
from typing import Any

from billiard.einfo import ExceptionInfo
from billiard.exceptions import SoftTimeLimitExceeded, WorkerLostError
from celery import signals, states
from celery.app import trace
from celery.app.task import Context
from celery.exceptions import Reject
from celery.result import ResultBase
from kombu.exceptions import EncodeError

from .. import _duration, _errors, _traceback
from .._sandbox import _soft_limit
from .._standins import _missing_files, _refusal
from .._tasks import _host, _inspect
from . import (
    _attempt,
    _background,
    _control,
    _failure,
    _hooks,
    _leftovers,
    _message,
    _names,
    _options,
    _place,
    _server,
    _shortcuts,
    _signals,
    _store,
    _values,
)
from ._attempt import Attempt
from ._backend import Backend, arguments_of, id_of
from ._place import GRAPH, SENT_ON
from ._plan import Form
from ._recorder import Recorder

_DEPTH = "windrow_depth"
"""The header that counts how often the retries of a task have replaced it."""

_MAX_REPLACEMENTS = 8  # servers limit how deeply tasks nest
_MAX_CHECKPOINT = 60_000  # bytes
_LONGEST_REPLACEMENT = 7 * 24 * 3600  # seconds

_UNSET = {"timelimit": [None, None], "stamps": {}}
"""Headers that each message of Celery has."""


class Worker:
    """Runs the tasks of one application. Its methods return the result of the entry point: 0, or 1 after a failure."""

    def __init__(self, app: Any, queues: list[str]) -> None:
        """``queues`` has those that the tasks use unless a call names another one."""
        self.app = app
        self.tasks = {_names.task(name): task for name, task in app.tasks.items()}
        """The tasks by their names on the server."""
        self.backend = Recorder(app=app)
        self._default_queue, self._accept = (
            app.conf.task_default_queue,
            app.conf.accept_content,
        )  # settings are slow to read
        self._has_time_limit = bool(app.conf.task_time_limit)
        self._queues = {
            _names.queue(name, self._default_queue): name for name in (*queues, *app.amqp.queues, self._default_queue)
        }

    def run(self, call: Form, envelope: bytes) -> int:
        """Runs an attempt. ``envelope`` is the JSON of the call, which stays as it is if the task changes its arguments."""
        if call["task"] not in self.tasks:
            raise _errors.InvalidArguments(f"this module has no task {call['task']}", type="unknown_task")
        if "resume" in call and call["resume"].get("state"):
            return self._await_replacement(**call["resume"]["state"])
        task, is_first = self.tasks[call["task"]], call.get("attempt", 1) == 1
        checkpoint = {} if is_first else json.loads(_host.call(_host.KEPT, b"") or b"{}")
        in_graph = GRAPH in (call.get("headers") or ())
        if checkpoint:
            call = {**call, **checkpoint}
        request = self._request(task.name, call, _shortcuts.has_marks(envelope))
        attempt = _attempt.current = Attempt(request["id"])
        attempt.in_graph = in_graph
        attempt.has_time_limit = (
            "soft_deadline" in call or self._has_time_limit or bool(task.time_limit) or any(request["timelimit"] or ())
        )
        if _message.is_message(call):
            attempt.continues_canvas = any(map(request.get, _hooks.CANVAS))
            if request.get("expires") and _options.seconds_until(request["expires"]) < 0:
                return self._discard(task, request, "expired")
        if (not is_first or "client_id" in call) and _control.is_revoked(self.app, attempt.id):
            return self._discard(task, request, "revoked")
        state, value, traceback = self._trace(task, request, "soft_deadline" in call)
        _background.finish()
        if attempt.next:
            return self._continue({**json.loads(envelope), **checkpoint}, checkpoint, request, attempt.next, value)
        if state == states.REJECTED:
            return self._reject(task, request, checkpoint, value)
        if attempt.is_replaced_by_messages and "client_id" not in call:
            return self._await_replacement(attempt.id, time.time() + _LONGEST_REPLACEMENT)
        if attempt.replacement:
            _host.ask(_host.REPLACE, attempt.replacement)
            return 0
        if state == states.IGNORED:
            return self._ignore(attempt, value)
        if state != states.SUCCESS:
            return self._fail(value, traceback)
        if (ignores := request.get("ignore_result")) is False or not (
            ignores or (task.ignore_result and not in_graph)
        ):  # a step can follow
            _host.call(_host.OUTPUT, attempt.output or self._output(value))
        if key := _message.stored_key(call):
            _store.delete(self.app, key)
        return 0

    def _request(self, name: str, call: Form, has_marks: bool = True) -> dict[str, Any]:
        """Returns the attributes of self.request."""
        if _message.is_message(call):
            args, kwargs, headers = _message.read(self.app, call)
        else:
            args, kwargs, headers = self._content(call, has_marks)
        id = headers.get("id") or call.get("client_id") or call["id"]
        properties = headers.get("properties") or {}
        queue = call.get("queue", _names.DEFAULT_QUEUE)
        return {
            **_UNSET,
            "retries": 0 if "rejected" in call else call.get("retries", 0),
            "root_id": call.get("root") or id,
            "parent_id": call.get("parent"),
            **headers,
            "id": id,
            "correlation_id": properties.get("correlation_id", id),
            "reply_to": properties.get("reply_to"),
            "task": name,
            "args": args,
            "kwargs": kwargs,
            "hostname": _signals.HOSTNAME,
            "is_eager": False,
            "delivery_info": {
                **(headers.get("delivery_info") or {"exchange": "", "routing_key": self._queues.get(queue, queue)}),
                "priority": _options.priority(self.app, call.get("priority", 5)),  # missing for the default
                "redelivered": bool(call.get("redelivered") or call.get("rejected")),
            },
        }

    def _content(self, call: Form, has_marks: bool) -> tuple[list[Any], dict[str, Any], dict[str, Any]]:
        """Returns the arguments and headers of a call that was no message. An input other than an object is the first argument."""
        args, kwargs, headers = call.get("args") or [], call.get("kwargs") or {}, dict(call.get("headers") or ())
        if "input" in call:
            if isinstance(call["input"], dict) and not _values.is_wrapped(call["input"]):
                kwargs = {**call["input"], **kwargs}
            else:
                args = [call["input"], *args]
        if has_marks:
            args, kwargs, headers = _values.unpack([args, kwargs, headers], self._accept)
        headers.pop(GRAPH, None)
        headers.pop(SENT_ON, None)
        if isinstance(headers.get("expires"), (int, float)):  # tasks see a time, as with a broker
            headers["expires"] = (self.app.now() + datetime.timedelta(seconds=headers["expires"])).isoformat()
        return args, kwargs, headers

    def _trace(self, task: Any, request: dict[str, Any], has_soft_limit: bool) -> tuple[str, Any, str | None]:
        """Calls Celery's tracer. It returns the state, the result or exception, and the traceback."""
        if has_soft_limit:
            _soft_limit.start(SoftTimeLimitExceeded)
        try:
            traced = trace.trace_task(task, request["id"], request["args"], request["kwargs"], request, app=self.app)
        except Reject as e:
            return states.REJECTED, e, None
        except _errors.Cancelled:
            _report_revocation(task, Context(request), "revoked")
            raise
        except MemoryError:  # the host reports it
            raise
        except BaseException as e:  # the tracer has told nobody
            _soft_limit.stop()
            reason = f"exitcode {e.code or 0}" if isinstance(e, SystemExit) else repr(e)
            error = _refusal.failure or (
                e if isinstance(e, Exception) else WorkerLostError(f"Worker exited prematurely: {reason}.")
            )
            _report_failure(task, Context(request, called_directly=False), error, call_handlers=False)
            return states.FAILURE, error, _traceback.text(e)
        finally:
            _soft_limit.stop()
            for stream in (sys.stdout, sys.stderr):
                stream.flush()
        if not traced.info:
            return states.SUCCESS, traced.retval, None
        return traced.info.state, traced.info.retval, getattr(traced.retval, "traceback", None)

    def _output(self, value: Any) -> bytes:
        """Returns the result for the server. Another backend has stored it, and may know more types."""
        try:
            return _shortcuts.encode(self.backend.prepare_value(value), self.backend.serializer)
        except EncodeError:
            return json.dumps(repr(value)).encode()

    def _continue(self, call: Form, checkpoint: Form, request: dict[str, Any], next: Form, reason: Any) -> int:
        """Runs the call that a task has sent with its own id: as its next attempt, or else as its replacement."""
        hard, soft = request["timelimit"] or (None, None)
        now = {
            "queue": call.get("queue", _names.DEFAULT_QUEUE),
            "priority": call.get("priority", 5),
            **_options.limits(hard, soft),
        }
        is_retry = next["task"].lstrip(".") == call["task"] and next["headers"].get("retries", 0) > request["retries"]
        has_changes = any(
            next.get(name) not in (None, now.get(name)) for name in ("queue", "priority", "timeout", "soft_timeout")
        )
        depth = (call.get("headers") or {}).get(_DEPTH, 0)
        if is_retry and has_changes and depth >= _MAX_REPLACEMENTS:
            logging.getLogger("windrow").warning(
                "the retries have changed their options too often: they stay as they are"
            )
            has_changes = False
        next["headers"][_DEPTH] = depth + has_changes
        if not is_retry or has_changes:
            next["headers"].update((mark, True) for mark in (GRAPH, SENT_ON) if _has_header(mark))
            replacement = {name: value for name, value in next.items() if name not in ("id", "expires")}
            _host.ask(_host.REPLACE, json.dumps(_message.shrunk(self.app, replacement, _server.MAX_CALL)).encode())
            return 0
        changes = {"headers": next["headers"]}
        if "args" in checkpoint or "input" in call or _arguments(next) != _arguments(call):
            changes = _message.shrunk(
                self.app, {name: next.get(name) for name in ("headers", "args", "kwargs", "eta")}, _MAX_CHECKPOINT
            )
        _host.ask(_host.KEEP, json.dumps(changes).encode())
        if "args" in changes and "args" in checkpoint and (key := _message.stored_key(checkpoint)):
            _store.delete(self.app, key)
        after = max(_options.seconds_until(next.get("eta") or 0), 0.001)
        return self._fail(
            getattr(reason, "exc", None) or reason or RuntimeError("the task has asked for another attempt"),
            None,
            after,
        )

    def _reject(self, task: Any, request: dict[str, Any], checkpoint: Form, reason: Any) -> int:
        """Ends the attempt, and puts the task back into its queue if the exception asks for that."""
        if reason.requeue:
            _host.ask(_host.KEEP, json.dumps({**checkpoint, "rejected": True}).encode())
            return self._fail(reason, None, after=0.001)
        _report_failure(task, Context(request), reason, call_handlers=False)
        return self._fail(reason, None)

    def _ignore(self, attempt: Attempt, reason: Any) -> int:
        """Ends a task that has raised Ignore. Callers see the state that it has stored last."""
        clear_frames(getattr(reason, "__traceback__", None))
        state, result, traceback = attempt.last or (states.PENDING, None, None)
        if state == states.SUCCESS and not attempt.in_graph:  # the server would go on with the canvas
            _host.call(_host.OUTPUT, attempt.output)
            return 0
        if state == states.FAILURE and not attempt.in_graph:
            return self._fail(result, traceback)
        if (
            state in (states.SUCCESS, *states.EXCEPTION_STATES)
            or len(json.dumps(attempt.progress)) > _attempt.MAX_KEPT_PROGRESS
        ):
            self.backend.publish(attempt.id, result, state, traceback)
            with contextlib.suppress(_errors.SoftTimeout):
                _host.ask(_host.PROGRESS, json.dumps({"state": state}).encode())
        _host.call(
            _host.FAIL, json.dumps({"type": "skipped", "message": str(reason)[:300] or "raised Ignore"}).encode()
        )
        return 1

    def _discard(self, task: Any, request: dict[str, Any], reason: str) -> int:
        """Ends a task that was revoked or has expired, without running it."""
        assert _attempt.current
        _report_revocation(task, Context(request), reason)
        return self._ignore(_attempt.current, reason)

    def _fail(self, error: Any, traceback: str | None, after: float | None = None) -> int:
        """Ends the attempt with an exception. After ``after`` seconds, another one follows."""
        attempt, backend = _attempt.current, self.backend
        assert attempt
        state = states.FAILURE if after is None else states.RETRY
        _, stored, traceback = attempt.last if attempt.last and attempt.last[0] == state else (state, error, traceback)
        failure, fits = _failure.describe(
            error, _values.pack(backend.encode_result(stored, state), backend.serializer), traceback
        )
        if not fits:
            with contextlib.suppress(_host.HostError):  # it contains a secret, so callers receive the masked message
                backend.publish(attempt.id, stored, state, traceback)
        failure.update(retry=after is not None, restart=True)
        if after is not None:
            failure["after"] = _duration.text(after)
        _inspect.fail(json.dumps(failure, ensure_ascii=False).encode("utf-8", "replace"), error)
        clear_frames(getattr(error, "__traceback__", None))
        return 1

    def _await_replacement(self, id: str, until: float) -> int:
        """Gives a task the outcome of the messages that have replaced it. Their last one has its id in Celery, but the server
        and its other clients know only this task.
        """
        _attempt.current = Attempt()
        for backend in (Backend(app=self.app), self.app.backend):
            meta = backend.get_task_meta(id, cache=False)
            if meta["status"] == states.SUCCESS:
                _host.call(_host.OUTPUT, self._output(meta["result"]))
                return 0
            if meta["status"] in states.READY_STATES:
                return self._fail(meta["result"], meta["traceback"])
        if time.time() > until:
            return self._fail(TimeoutError("the replacement has not stored a result within a week"), None)
        _host.ask(_host.DEFER, json.dumps({"state": {"id": id, "until": until}, "after": "200ms"}).encode())
        return 0

    def call_errback(self, call: Form) -> None:
        """Calls an errback of a graph as Celery does: with the request, the exception and the traceback, or only with the id."""
        failed, errback, id = call["args"]
        ended = self._details(failed["id"]) or {
            "id": failed["id"],
            "client_id": id,
            "state": "failure",
            "error": failed["error"],
        }
        chord = _place.chord_between(ended, call["id"])
        if ended["state"] == "revoked" and not chord:  # Celery calls errbacks only for failures
            return
        meta = self.backend.outcome(ended)
        error, traceback = meta["result"], meta["traceback"]
        if chord:  # Celery makes up a request for the body
            error, traceback = _place.chord_error(chord, ended, error), None
            body = _place.id_of(chord.body, ended["id"])
            request: Form = {"id": id or body or id_of(ended), "task": "unknown", "delivery_info": {}}
            if body and (found := self._details(body)):
                args, kwargs = arguments_of(self.app, found)
                request.update(args=args if chord.is_immutable else args[1:], kwargs=kwargs, task=found.get("task"))
        else:
            ended.update(
                (name, failed[name]) for name in ("args", "kwargs") if failed.get(name) is not None
            )  # these are not redacted
            request = self._request(
                failed["task"], {**ended, "root": call.get("root"), "retries": max(ended.get("attempt", 1) - 1, 0)}
            )
        errbacks = _values.unpack([errback], self._accept)
        self.backend.mark_as_failure(
            request["id"], error, traceback, Context(request, errbacks=errbacks), store_result=False
        )

    def _details(self, id: str) -> Form | None:
        """Returns a task, unless its arguments are too large to read it. Its errbacks must run all the same."""
        try:
            return _server.find(self.app, _server.path(id))
        except _host.HostError as e:
            logging.getLogger("windrow").warning(
                "the errback's request and exception lack the details of task %s: %s", id, e.args[-1]
            )
            return None

    def report_end(self, call: Form) -> None:
        """Does what Celery's worker does after it has killed or discarded a task: it stores that, and fails the task's canvas."""
        given = call["input"]
        ended = _server.task(self.app, given["id"])
        if "id" not in ended:
            return
        task = self.tasks[
            ended["task"].removeprefix(ended["module"] + ".") if ended["task"] not in self.tasks else ended["task"]
        ]
        ended.update(
            (name, given[name]) for name in ("args", "kwargs") if given.get(name) is not None
        )  # these are not redacted
        request = Context(self._request(task.name, ended), called_directly=False)
        assert _attempt.current
        _attempt.current.continues_canvas = True
        if (kind := given["error"]["type"]) in ("revoked", "terminated"):
            _report_revocation(task, request, kind)
        else:
            _report_failure(
                task, request, self.backend.wait_for(given["id"])["result"], call_handlers=kind == "timeout"
            )


def check_before_success(task: Any) -> None:
    """Lets a task raise the failure that the sandbox has found. The tracer would otherwise store a success, and send the next step.

    Celery has no hook between a task's return and these. A tracer of the project's own stays as it is.
    """
    tracer = inspect.unwrap(task.__trace__)
    if not inspect.isfunction(tracer) or not (
        cell := dict(zip(tracer.__code__.co_freevars, tracer.__closure__ or ())).get("fun")
    ):
        return
    function = cell.cell_contents

    def checked(*args: Any, **kwargs: Any) -> Any:
        attempt = _attempt.current
        assert attempt
        attempt.in_function = task.name != "celery.chord_unlock"  # it reads steps that were not sent yet
        try:
            result = function(*args, **kwargs)
        except Exception:
            _refusal.stop_if_refused()  # a compiled driver has reported it as an outage
            raise
        finally:
            attempt.in_function = False
        if _refusal.in_attempt:
            for check in (*_refusal.final_checks, _missing_files.check_end, _leftovers.check):
                check()
            if refusal := _refusal.current():
                raise refusal
        if isinstance(result, ResultBase) and _has_header(SENT_ON):
            _values.pack(result, "json")  # raises EncodeError: only a backend converts it
        return result

    cell.cell_contents = checked


def _has_header(name: str) -> bool:
    return name in (_host.envelope.get("headers") or ())


def _arguments(call: Form) -> str:
    """Returns the arguments of a call as text, in which 1, 1.0 and True differ."""
    return json.dumps([call.get("args") or [], call.get("kwargs") or {}])


def _stores_errors(task: Any, request: Any) -> bool:
    ignores = request.__dict__.get("ignore_result")
    return not (task.ignore_result if ignores is None else ignores) or bool(task.store_errors_even_if_ignored)


def _report_revocation(task: Any, request: Any, reason: str) -> None:
    """Follows Request._announce_revoked of Celery."""
    task.backend.mark_as_revoked(request.id, reason, request=request, store_result=_stores_errors(task, request))
    terminated = reason == "terminated"
    signals.task_revoked.send(
        task, request=request, terminated=terminated, signum=15 if terminated else None, expired=reason == "expired"
    )


def _report_failure(task: Any, request: Any, error: BaseException, call_handlers: bool) -> None:
    """Follows Request.on_timeout and Request.on_failure of Celery."""
    try:
        raise error
    except BaseException:
        info = ExceptionInfo()
    task.backend.mark_as_failure(request.id, error, request=request, store_result=_stores_errors(task, request))
    if call_handlers:
        task.on_failure(error, request.id, request.args, request.kwargs, info)
        task.after_return(states.FAILURE, error, request.id, request.args, request.kwargs, None)
    signals.task_failure.send(
        task,
        task_id=request.id,
        exception=error,
        args=request.args,
        kwargs=request.kwargs,
        traceback=error.__traceback__,
        einfo=info,
    )
