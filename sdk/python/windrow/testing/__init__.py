"""Runs tasks and workflows in tests. Tasks need no node.

    from windrow import testing

    def test_price():
        assert testing.run(price, order).result == 21
        assert testing.run(price, {"lines": []}).error.type == "invalid_arguments"

It converts arguments and results to JSON and back. It records log, progress and checkpoints. If the task starts other
tasks, it runs them, too. You can also call a task like any other function.

``testing.run(nightly, limit=5)`` runs a workflow on a temporary node, so it needs the binary windrowd. The tasks of the
workflow still run in the test's process, one at a time, and nothing pauses.
"""

from __future__ import annotations

import contextlib
import copy
import datetime
import functools
import inspect
import io
import itertools
import json
import logging
import math
import re
import sys
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, NoReturn, TextIO, overload
from urllib.parse import parse_qsl
from zoneinfo import ZoneInfo

from .. import _duration
from .._guesses import Explained
from .._sandbox import _failure, _log, _run
from .._schema import _form, _json, _options, _records
from .._tasks import _host, _http, _inspect, _wait
from .._tasks._task import Task, find_task, tasks
from .._tasks._workflow import Workflow, workflows
from . import _clients, _eager, _workflow
from ._workflow import RunOutcome as RunOutcome
from ._workflow import StepOutcome as StepOutcome

TASK_ID = "01940000-0000-7000-8000-000000000000"

_MAX_WAITS = 20_000


class Error(Explained):
    """The error with which a task failed."""

    def __init__(self, failure: dict[str, Any]) -> None:
        self.type: str = failure["type"]
        self.message: str = failure["message"]
        self.traceback: str = failure.get("trace", "")
        self.retry: bool | None = failure.get("retry")
        """True if the task asked for another attempt, False if it refused one, None if the retry policy decides."""
        self.after: str | None = failure.get("after")
        self._advice = ""

    def __repr__(self) -> str:
        return f"{self.type}: {self.message}{self._advice}"


class Outcome(Explained):
    """What a task has done."""

    def __init__(self, checkpoint: Any) -> None:
        self.error: Error | None = None
        self.log = ""
        self.progress: list[Any] = []
        self.checkpoint = checkpoint
        self.runs: list[dict[str, Any]] = []
        """The canvases that the task has started."""
        self.signals: list[tuple[str, str, Any]] = []
        """The receiver, name and content of each signal that the task has sent. A test does not deliver them."""
        self.waits: list[float | None] = []
        """How often the task has waited, with the limits in seconds."""
        self.state: dict[str, Any] = {}
        """The key-value state after the task. ``shared_state`` has the keys that all tasks share."""
        self.shared_state: dict[str, Any] = {}
        self.events: dict[str, list[Any]] = {}
        """The data of the asset events that the task has caused, by asset."""
        self._result: Any = None

    def __repr__(self) -> str:
        return f"Outcome(error={self.error!r})" if self.error else f"Outcome(result={self._result!r})"

    @property
    def result(self) -> Any:
        """The result as a caller sees it: JSON values. If the task failed, it raises an AssertionError."""
        if self.error:
            raise AssertionError(f"the task failed: {self.error}\n{self.error.traceback}\n{self.log}")
        return self._result


class Node(Explained):
    """Runs tasks with settings of the test::

        node = testing.Node(attempt=2, checkpoint={"row": 500}, http={"shop": lambda request: {"number": 4711}})
        outcome = node.run(order, "tea")

    ``http`` has a function for each connection or public host, which answers ``http()``, requests and httpx. It receives a Request,
    and returns a Response, or the JSON of one with status 200. ``connections`` has the fields of other connections.
    ``tasks`` has a function for each child task or step to replace, by the name of its task.
    ``events`` has the data of earlier asset events, by asset. ``secrets`` and
    ``variables`` have the values of the namespace. ``echo`` is a file that also receives the log, such as sys.stdout.

    For workflows, ``steps`` has the results of the steps that should not run, by name. Approvals, signals, workflows of other modules
    and sensors without a task need one. ``logical_date`` is the present time by default. ``data_interval`` has a start and an end.
    Times without a zone are in UTC, and dates in the zone of the schedule.

    Waits take no real time. ``signals`` has the time since the start, the name and the content of each signal to the task, such as
    ``[("80h", "paid", True)]``. ``revoke_after`` is the time at which it is revoked.

    With ``debug``, the task keeps the standard streams, and pdb starts where it fails.
    """

    def __init__(
        self,
        *,
        attempt: int = 1,
        checkpoint: Any = None,
        state: Mapping[str, Any] | None = None,
        shared_state: Mapping[str, Any] | None = None,
        timeout: _duration.Duration = 300,
        task_id: str = TASK_ID,
        http: Mapping[str, Callable[[Request], Any]] | None = None,
        connections: Mapping[str, Mapping[str, Any]] | None = None,
        tasks: Mapping[str, Callable[..., Any]] | None = None,
        events: Mapping[str, list[Any]] | None = None,
        secrets: Mapping[str, str] | None = None,
        variables: Mapping[str, Any] | None = None,
        echo: TextIO | None = None,
        steps: Mapping[str, Any] | None = None,
        logical_date: datetime.date | None = None,
        data_interval: tuple[datetime.date, datetime.date] | None = None,
        signals: Sequence[tuple[_duration.Duration, str, Any]] = (),
        revoke_after: _duration.Duration | None = None,
        debug: bool = False,
        **unknown: NoReturn,
    ) -> None:
        if unknown:
            raise _options.unknown(min(unknown), inspect.getfullargspec(Node.__init__).kwonlyargs, "testing.Node")
        for option, fakes in (("http", http or {}), ("tasks", tasks or {})):
            if not isinstance(fakes, Mapping) or not all(
                isinstance(k, str) and not {"/", ":"} & set(k) and callable(v) for k, v in fakes.items()
            ):
                raise TypeError(
                    f'{option} needs a function for each name, without a scheme or port, such as {{"name": lambda given: …}}'
                )
        if any(callable(result) or isinstance(result, BaseException) for result in (steps or {}).values()):
            raise TypeError("steps needs results: to compute one or to fail, pass a function in tasks")
        if not all(isinstance(signal, (tuple, list)) and len(signal) == 3 for signal in signals):
            raise TypeError('signals needs a time, a name and a content for each, such as [("80h", "paid", True)]')
        self.signals, self.revoke_after = signals, revoke_after
        self.steps, self.logical_date, self.data_interval, self.debug = steps or {}, logical_date, data_interval, debug
        self._states: dict[str, dict[str, Any]] = {}  # of the tasks that other tasks and workflows have started
        self.attempt, self.checkpoint, self.timeout, self.task_id = (
            attempt,
            checkpoint,
            _duration.seconds(timeout),
            task_id,
        )
        self.http, self.tasks, self.echo = http or {}, tasks or {}, echo
        self.connections, self.events = connections or {}, events or {}
        self.secrets, self.variables = secrets or {}, variables or {}
        self.state, self.shared_state = dict(state or {}), dict(shared_state or {})

    def __enter__(self) -> Node:
        return self

    def __exit__(self, *error: object) -> None:
        """Does nothing, because no process runs."""

    @overload
    def run(self, task: Workflow, /, *args: Any, **kwargs: Any) -> RunOutcome: ...
    @overload
    def run(self, task: Task[Any, Any] | str, /, *args: Any, **kwargs: Any) -> Outcome: ...
    def run(self, task: Any, /, *args: Any, **kwargs: Any) -> Any:
        """Runs one attempt at a task, and continues it after each wait. A failed attempt is not retried.

        A workflow runs on a temporary node, which also retries its steps.
        """
        for name in self.tasks:
            if "." not in name and name not in tasks:
                raise LookupError(
                    f"there is no task {name}: import its module first."
                    ' For an external or built-in task, use its full name, such as "windrow.mail"'
                )
        function = (task if isinstance(task, Workflow) else _find(task)).function
        own = inspect.signature(function).parameters if function else kwargs
        for name in kwargs.keys() & inspect.getfullargspec(Node.__init__).kwonlyargs - own.keys():
            if not any(p.kind is p.VAR_KEYWORD for p in own.values()):
                raise TypeError(f"{task!r} has no parameter {name}: use testing.Node({name}=…).run(…)")
        if not isinstance(task, Workflow):
            _find(task).signature.check(args, kwargs)
            return self._run(_find(task), {"args": args, "kwargs": kwargs})
        date = _with_zone(self.logical_date or datetime.datetime.now(datetime.timezone.utc), task.timezone)
        interval = self.data_interval and (
            _with_zone(self.data_interval[0], task.timezone),
            _with_zone(self.data_interval[1], task.timezone),
        )
        call = functools.partial(self._call, getattr(task.function, "__module__", ""))
        settings = _workflow.Settings(call, self.steps, self.variables, date, interval, self.timeout)
        return _workflow.run(task, _json.decoded(task._named(args, kwargs)), settings)

    def run_input(self, task: Task[Any, Any] | str, value: Any) -> Outcome:
        """Runs a task with an input, as ``windrow task run --input`` does."""
        return self._run(_find(task), {"input": value})

    def _run(self, task: Task[Any, Any], arguments: dict[str, Any]) -> Outcome:
        host = _Host(self, task)
        call = {"task": task.name, "id": self.task_id, "attempt": self.attempt, "memory": 128 << 20, **arguments}
        call |= {
            name: task.defaults[name]
            for name in ("queue", "priority", "labels")
            if name in task.defaults and name not in call
        }
        if "labels" in arguments:
            call["labels"] = {**task.defaults.get("labels", {}), **arguments["labels"]}
        call["deadline"] = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=self.timeout)
        while True:
            with _records.unknown_fields_refused(True), _captured(host), _clients.answered(self.http, host.answer):
                code = _run.run(_json.encode_call(call), task)
            if host.mistake:
                raise host.mistake
            if code and not host.outcome.error:
                host.outcome.error = host.unexplained()
            if host.outcome.error and not self.echo:
                host.outcome.error._advice = self._advice(task, host.outcome.error)
            continues = host.finish()
            if host.is_revoked and not host.outcome.error:
                host.outcome.error = Error({"type": "revoked", "message": "the task was revoked", "retry": False})
            if host.is_revoked or not continues:
                return host.outcome
            call["resume"] = host.resume()
            call["attempt"] = self.attempt + len(host.outcome.waits)

    def _advice(self, task: Task[Any, Any], error: Error) -> str:
        """Says how to replace a connection that an error names as its host."""
        for kind, _, name in (capability.partition(":") for capability in task.capabilities):
            if kind == "connection" and name not in self.http and f"'{name}'" in error.message.replace('"', "'"):
                variable = "WINDROW_CONNECTION_" + re.sub(r"\W", "_", name).upper()
                return f' (for HTTP in tests, pass testing.Node(http={{"{name}": …}}); for a database, set {variable} and use windrow.connection())'
        return ""

    def _answer(self, host: str, method: str, path: str, headers: dict[str, str], body: bytes) -> _http.Response:
        answer = self.http[host](
            Request(method, path, {name.title(): value for name, value in headers.items()}, body, host)
        )
        if isinstance(answer, tuple):
            raise TypeError(
                f"the function for {host} has returned a tuple: use testing.response(status, body), or a list"
            )
        return (
            answer
            if isinstance(answer, _http.Response)
            else response(200, answer if isinstance(answer, bytes) else _json.encode(answer))
        )

    def _call(self, module: str, name: str, arguments: dict[str, Any]) -> Any:
        """Runs a child task or a step that a Python module has started."""
        if name.startswith("."):
            node = copy.copy(self)
            node.attempt, node.checkpoint, node.state = 1, None, self._states.setdefault(name, {})
            node.signals, node.revoke_after = (), None
            task = _find(find_task(name[1:], module) or name)
            if self.tasks and (
                fake := self.tasks.get(task.name) or self.tasks.get(_form.complete({"task": task.full_name})["task"])
            ):
                task = copy.copy(task)
                task.signature, task.function, task.is_async = task.signature, fake, inspect.iscoroutinefunction(fake)
            outcome = node._run(task, arguments)
            if not outcome.error:
                return None if arguments.get("ignore_result", task.defaults.get("ignore_result")) else outcome._result
            error = {"type": outcome.error.type, "message": outcome.error.message + outcome.error._advice}
            retry = outcome.error.retry
        elif name in self.tasks:
            args = arguments.get("args") or ([arguments["input"]] if "input" in arguments else [])
            try:
                return _json.decoded(self.tasks[name](*args, **arguments.get("kwargs", {})))
            except Exception as e:
                failure = _failure.describe(e)
                error, retry = {"type": failure["type"], "message": failure["message"]}, failure.get("retry")
        else:
            raise LookupError(
                f'there is no task {name} in this test: pass a function for it, such as testing.Node(tasks={{"{name}": …}})'
            )
        raise _eager.Failed({"id": self.task_id, "task": name, "error": error, **arguments}, retry)


@overload
def run(task: Workflow, /, *args: Any, **kwargs: Any) -> RunOutcome: ...
@overload
def run(task: Task[Any, Any] | str, /, *args: Any, **kwargs: Any) -> Outcome: ...
def run(task: Any, /, *args: Any, **kwargs: Any) -> Any:
    """Runs a task or a workflow with the usual settings."""
    return Node().run(task, *args, **kwargs)


def _with_zone(time: datetime.date, zone: str) -> datetime.datetime:
    if not isinstance(time, datetime.date):
        raise TypeError(f"{time!r} is not a time: use a datetime.date or a datetime.datetime")
    if not isinstance(time, datetime.datetime):
        time = datetime.datetime.combine(time, datetime.time(), None if zone == "UTC" else ZoneInfo(zone))
    return time.astimezone(datetime.timezone.utc) if time.tzinfo else time.replace(tzinfo=datetime.timezone.utc)


def _find(task: Task[Any, Any] | str) -> Task[Any, Any]:
    if not isinstance(task, (str, Task)):
        raise TypeError(f"{task!r} is not a task: write @task above the function")
    if isinstance(task, Task):
        return task
    if task not in tasks:
        raise LookupError(f"there is no task {task}: import its module first")
    return tasks[task]


class Request(Explained):
    """An HTTP request that a task has sent. Its query is in url and params, which has the last value of each name."""

    def __init__(self, method: str, path: str, headers: dict[str, str], body: bytes, host: str = "") -> None:
        self.url = f"https://{host}{path}"
        self._target = path
        path, _, query = path.partition("?")
        self.params = dict(parse_qsl(query, keep_blank_values=True))
        self.method, self.path, self.headers, self.body = method, path, _http.Headers(headers), body

    def json(self) -> Any:
        return json.loads(self.body)


def response(
    status: int = 200, body: Any = b"", headers: Mapping[str, str] | None = None, *, json: Any = None
) -> _http.Response:
    """Returns a response of an external system. A body that is not bytes or a text is sent as JSON."""
    if not isinstance(status, int):
        raise TypeError("the status comes first, as in testing.response(200, body)")
    body = _json.encode(json) if json is not None else body.encode() if isinstance(body, str) else body
    return _http.Response(status, headers or {}, body if isinstance(body, bytes) else _json.encode(body))


class _Host:
    """The host of a task."""

    def __init__(self, node: Node, task: Task[Any, Any]) -> None:
        self.node, self.task = node, task
        self.outcome = Outcome(node.checkpoint)
        self.end = time.monotonic() + node.timeout
        self.knows = False  # the task knows that its soft time limit has passed
        self.ids = (f"01940000-0000-7000-8000-{n:012d}" for n in itertools.count(1))
        self.started: dict[str, dict[str, Any]] = {}  # canvases whose run has not begun
        self.ended: dict[str, dict[str, Any]] = {}
        self.waits: dict[str, Any] | None = None
        self.is_revoked = False
        self.now = 0.0  # seconds that the task has waited
        self.signals = sorted(
            ((_duration.seconds(at), name, value) for at, name, value in node.signals), key=lambda signal: signal[0]
        )
        self.mistake: Exception | None = None  # of the test itself
        self.outcome.state, self.outcome.shared_state = node.state, node.shared_state
        self.changes: dict[tuple[bool, str], bytes | None] = {}  # None if the key is deleted, otherwise its JSON

    def call(self, operation: int, data: bytes = b"") -> bytes:
        outcome = self.outcome
        if operation == _host.OUTPUT:
            outcome._result = json.loads(data)
        elif operation == _host.FAIL:
            outcome.error = Error(json.loads(data))
            if self.node.debug and outcome.error.traceback:
                _inspect.debug(sys.exc_info()[2])
        elif operation == _host.LOG:
            outcome.log += data.decode()
            if self.node.echo:
                self.node.echo.write(data.decode())
        elif operation == _host.REMAINING:
            left = max(0, math.ceil((self.end - time.monotonic()) * 1000))
            self.knows = self.knows or left == 0
            return b"%d" % left
        elif operation == _host.KEEP:
            if len(data) > 64 << 10:
                raise _host.HostError(_host.SIZE, "KEEP accepts at most 65536 bytes")
            outcome.checkpoint = json.loads(data) if data else None
        elif operation == _host.KEPT:
            return b"" if outcome.checkpoint is None else _json.encode(outcome.checkpoint)
        elif operation == _host.DESCRIBE:
            return self._describe(data.decode())
        elif operation == _host.SECRET:
            return self._secret(data.decode())
        elif operation == _host.VARIABLE:
            return _json.encode(self.node.variables[data.decode()]) if data.decode() in self.node.variables else b""
        elif operation == _host.HTTP:
            return self._http(data)
        elif operation == _host.GET:
            return self._stored(json.loads(data)) or b""
        elif operation == _host.COMMIT:
            self.commit()
        elif operation == _host.EMIT:
            event = json.loads(data)
            outcome.events.setdefault(event["asset"], []).append(event["extra"])
        elif operation == _host.EVENTS:
            known = [*self.node.events.get(data.decode(), ()), *outcome.events.get(data.decode(), ())]
            return _json.encode([{"number": n, "extra": extra} for n, extra in enumerate(known, 1)])
        elif operation == _host.CANCELLED:
            pass  # only waits raise it here
        elif operation == _host.MASK:
            pass  # the log of a test shows secrets, too
        elif operation == _host.DISCARD:
            self.changes = {}
        else:
            return self._other(operation, data)
        return b""

    def _other(self, operation: int, data: bytes) -> bytes:
        """Performs the operations that the soft time limit interrupts."""
        if time.monotonic() >= self.end and (operation == _host.PROGRESS or not self.knows):
            self.knows = True
            raise _host.HostError(_host.SOFT, "the soft time limit has passed")
        given = json.loads(data)
        if operation == _host.PROGRESS:
            self.outcome.progress.append(given)
        elif operation == _host.CHANGE:
            self._change(given)
        elif operation in (_host.SPAWN, _host.START, _host.REPLACE):
            id = next(self.ids)
            self.started[id] = given
            self.outcome.runs.append(given)
            if operation == _host.REPLACE:
                self.waits = {"wait": [id], "replaced": True}
            return id.encode()
        elif operation == _host.WAIT:
            try:
                return self._wait(given)
            except Exception as e:  # the task must not handle it
                self.mistake = self.mistake or e
                raise SystemExit(1) from None
        elif operation == _host.DEFER:
            self.waits = given
            self.outcome.waits.append(_duration.seconds(given["after"]) if "after" in given else None)
        else:
            raise _host.HostError(_host.UNKNOWN, f"there is no operation {operation}")
        return b""

    def _wait(self, request: dict[str, Any]) -> bytes:
        """Runs the children, and lets the time pass until the first event."""
        limit = _duration.seconds(request["after"]) if "after" in request else None
        self.outcome.waits.append(limit)
        if self.started.pop(request.get("cancel", ""), None):
            self.ended[request["cancel"]] = {"id": request["cancel"], "state": "cancelled"}
        if sent := request.get("send"):
            self.outcome.signals.append((sent["to"], sent["name"], sent["value"]))
        self.finish()
        resume: dict[str, Any] = {
            "runs": [self.ended.get(id, {"id": id, "state": "unknown"}) for id in request["runs"]]
        }
        signal = next((signal for signal in self.signals if signal[1] in request["signals"]), (math.inf, "", None))
        revoke = (
            math.inf
            if self.node.revoke_after is None or request["cancelled"]
            else _duration.seconds(self.node.revoke_after)
        )
        if not request["runs"]:
            self.now = max(self.now, min(signal[0], revoke, math.inf if limit is None else self.now + limit))
        if self.now == math.inf or len(self.outcome.waits) > _MAX_WAITS:
            raise LookupError(
                f'task {self.task.name} would wait for ever: pass testing.Node(signals=[("1h", NAME, CONTENT)]) or revoke_after'
            )
        if revoke <= self.now:
            resume["cancelled"] = self.is_revoked = True
        elif signal[0] <= self.now:
            self.signals.remove(signal)
            resume["signal"] = {"name": signal[1], "value": signal[2]}
        self.end, self.knows = time.monotonic() + self.node.timeout, False
        deadline = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=self.node.timeout)
        return _json.encode(
            {"attempt": self.node.attempt + len(self.outcome.waits), "deadline": deadline, "resume": resume}
        )

    def _describe(self, name: str) -> bytes:
        if name in self.node.connections:
            return _json.encode(dict(self.node.connections[name]))
        if name in self.node.http:
            return b'{"type":"http"}'
        raise _host.HostError(_host.REFUSED, f"no connection {name} in this test")

    def _secret(self, name: str) -> bytes:
        if f"secret:{name}" not in self.task.capabilities:
            raise _host.HostError(
                _host.REFUSED, f'the task does not name secret "{name}": add secrets=["{name}"] to it'
            )
        if name not in self.node.secrets:
            where = (
                "on this machine" if self.node.debug else f'in this test: pass testing.Node(secrets={{"{name}": …}})'
            )
            raise _host.HostError(_host.REFUSED, f"no secret {name} {where}")
        return self.node.secrets[name].encode()

    def _stored(self, name: dict[str, Any]) -> bytes | None:
        """Returns the value of a state key as the task sees it."""
        if (name["shared"], name["key"]) in self.changes:
            return self.changes[name["shared"], name["key"]]
        stored = self.node.shared_state if name["shared"] else self.node.state
        return _json.encode(stored[name["key"]]) if name["key"] in stored else None

    def _change(self, change: dict[str, Any]) -> None:
        value = _json.encode(change["value"]) if "value" in change else None
        if "add" in change:
            before = json.loads(self._stored(change) or b"0")
            if not isinstance(before, int):
                raise _host.HostError(_host.ARGUMENT, f"state key {change['key']} has no whole number to add to")
            value = b"%d" % (before + change["add"])
        self.changes[change["shared"], change["key"]] = value

    def commit(self) -> None:
        """Makes the changes of the key-value state take effect."""
        for (shared, key), value in self.changes.items():
            stored = self.node.shared_state if shared else self.node.state
            stored.pop(key, None)
            if value is not None:
                stored[key] = json.loads(value)
        self.changes = {}

    def answer(self, host: str, *request: Any) -> _http.Response:
        """Calls the function of the test. A name with a dot can be the real host of any connection."""
        is_real = "." in host or host == "localhost"
        if not is_real and not {f"connection:{host}", f"http:{host}", "connection:*"} & set(self.task.capabilities):
            raise ConnectionError(f'the task does not name connection "{host}": add connections=["{host}"] to it')
        return self.node._answer(host, *request)

    def _http(self, data: bytes) -> bytes:
        line, _, body = data.partition(b"\n")
        head = json.loads(line)
        if head["connection"] not in self.node.http:
            where = (
                "on this machine" if self.node.echo else "in this test: pass testing.Node(http=…)"
            )  # the command line has its own advice
            raise _host.HostError(_host.REFUSED, f"no connection {head['connection']} {where}")
        answer = self.answer(head["connection"], head["method"], head["path"], head["headers"], body)
        return _json.encode({"status": answer.status_code, "headers": answer.headers}) + b"\n" + answer.content

    def unexplained(self) -> Error:
        """Returns the error of an attempt that failed without a reason, as a node does."""
        if self.knows:
            limit = f"the task stopped after its soft time limit of {self.node.timeout:g}s"
            return Error({"type": "soft_timeout", "message": limit})
        return Error({"type": "out_of_memory", "message": "the task needed more memory than it has"})

    def finish(self) -> bool:
        """Runs the canvases that an attempt has started. It reports whether the task continues after that."""
        if not self.outcome.error:
            self.commit()
        for id, canvas in self.started.items():
            try:
                self.ended[id] = {"id": id, "state": "success", "result": self._run_child(canvas)}
            except _eager.Failed as e:
                self.ended[id] = {"id": id, "state": "failed", "error": e.args[0]["error"]}
        self.started = {}
        if self.outcome.error:
            return False
        if self.waits and self.waits.get("replaced"):
            run = self.ended[self.waits["wait"][0]]
            self.outcome._result = run.get("result")
            if run["state"] == "failed":
                self.outcome.error = Error(
                    {"type": "dependency", "message": "{type}: {message}".format(**run["error"])}
                )
            return False
        return self.waits is not None

    def _run_child(self, form: dict[str, Any]) -> Any:
        call = functools.partial(self.node._call, self.task.function.__module__)
        if "workflow" not in form:
            return _eager.run(form, call)
        if form["workflow"] not in workflows:
            raise LookupError(f"there is no workflow {form['workflow']} in this test: import its module first")
        run = self.node.run(workflows[form["workflow"]], **form["params"])
        try:
            return run.result
        except AssertionError as e:
            raise _eager.Failed({"error": {"type": "dependency", "message": str(e)}}) from None

    def resume(self) -> dict[str, Any]:
        """Returns the part of the next envelope that has the results."""
        waits, self.waits = self.waits or {}, None
        unknown = {"state": "unknown"}
        return {
            "state": waits.get("state"),
            "runs": [self.ended.get(id, {"id": id, **unknown}) for id in waits.get("wait", ())],
        }


class _Log(io.RawIOBase):
    """Writes to the log of the current attempt."""

    def writable(self) -> bool:
        return True

    def write(self, data: Any) -> int:
        _host.call(_host.LOG, bytes(data))
        return len(data)


def _stream() -> io.TextIOWrapper:
    """Returns a text file that passes each line to the log as soon as it is complete."""
    return io.TextIOWrapper(io.BufferedWriter(_Log()), encoding="utf-8", errors="backslashreplace", line_buffering=True)


@contextlib.contextmanager
def _captured(host: _Host) -> Iterator[None]:
    """Connects the SDK to the host of a test, and the standard streams to its log."""
    root = logging.getLogger()
    before = _host.call, sys.stdout, sys.stderr, root.level
    parent = _host.envelope, _wait.function, _run.loop  # a child runs inside its parent's wait
    _host.call, _wait.function, _run.loop = host.call, _wait.Function(), None
    is_nested, asyncio = _log.handler in root.handlers, sys.modules.get("asyncio")
    if loop := asyncio and asyncio._get_running_loop():
        sys.modules["asyncio"]._set_running_loop(None)
    if not host.node.debug:
        sys.stdout, sys.stderr = _stream(), _stream()
    root.addHandler(_log.handler)
    root.setLevel(min(root.level, logging.INFO))
    try:
        yield
    finally:
        for stream in (sys.stdout, sys.stderr):
            with contextlib.suppress(ValueError):  # the task has closed it
                stream.flush()
        _host.call, sys.stdout, sys.stderr, level = before
        _host.envelope, _wait.function, _run.loop = parent
        if loop:
            sys.modules["asyncio"]._set_running_loop(loop)
        if not is_nested:
            root.removeHandler(_log.handler)
        root.setLevel(level)
