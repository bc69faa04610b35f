"""Tasks that run tasks, and wait for them without a worker slot."""

from __future__ import annotations

import datetime
import time
from collections.abc import Iterable
from typing import Any, NamedTuple, NoReturn, TypeVar, overload

from .. import _duration
from .._errors import DefinitionError
from .._schema import _json
from .._schema._form import CanvasForm, as_step
from .._schema._scalars import Invalid
from . import _host, _result, _values, _wait
from ._context import convert
from ._result import Result

T = TypeVar("T")
D = TypeVar("D")

_RAISE: Any = object()


def start(canvas: CanvasForm, operation: int = _host.SPAWN) -> Result:
    """Starts a run. An ordinary program submits it to a server. With the operation START, the run does not wait for the end of
    the attempt.
    """
    if _values.builder is not None:
        raise DefinitionError(f"the function of a workflow starts nothing: {as_step(canvas)}")
    if not _host.in_task():
        from . import _client  # tasks do not need the client

        return _result.of_server(_client.submit(canvas), canvas.read)
    _wait.check_running()
    return Result(_host.ask(operation, _json.encode_call(canvas.form)).decode(), canvas.read)


def start_workflow(name: str, params: dict[str, Any]) -> Result:
    """Starts a workflow as a child of the running task. An ordinary program submits it to a server."""
    if not _host.in_task():
        from . import _client

        return _result.of_server(_client.start_workflow(name, params))
    _wait.check_running()
    return Result(_host.ask(_host.SPAWN, _json.encode_call({"workflow": name, "params": params})).decode())


_USE_A_CHILD = "call it while no others run, or move it into a child task and await that"


def sleep(duration: _duration.Duration | datetime.datetime) -> None:
    """Waits without a worker slot, for a duration or until a time, up to a year. It raises Cancelled if the task is revoked."""
    if isinstance(duration, datetime.date):
        if not isinstance(duration, datetime.datetime) or duration.utcoffset() is None:
            raise ValueError(f"{duration} has no time zone: pass a datetime with tzinfo")
        duration = duration.timestamp() - time.time()
    seconds = _duration.seconds(duration)
    if seconds > 0:
        _wait.check_alone("sleep", _USE_A_CHILD)
    _wait.wait(seconds)


def send_signal(run_id: str, name: str, content: Any = None) -> None:
    """Sends a signal to the run or the task with this id. Its ``workflow.signal(name)`` or ``wait_for(name)`` returns the content.

    A task can signal only other tasks. There, the call counts as a wait, and raises RunError if the receiver has ended.
    """
    Result(run_id).signal(name, content)


class Signal(NamedTuple):
    """A signal that ``wait_any`` has received, with its content as JSON values."""

    name: str
    value: Any


@overload
def wait_for(name: str, *, timeout: _duration.Duration | None = None, default: Any = ...) -> Any: ...
@overload
def wait_for(name: str, type: type[T], *, timeout: _duration.Duration | None = None) -> T: ...
@overload
def wait_for(name: str, type: type[T], *, timeout: _duration.Duration, default: D) -> T | D: ...
def wait_for(name: str, type: Any = Any, *, timeout: _duration.Duration | None = None, default: Any = _RAISE) -> Any:
    """Waits for a signal to this task without a worker slot, and returns its content, converted to the type.

    A signal without content gives True. Signals that were sent earlier count, and each is received once, in order.
    One that does not fit the type is skipped, with a line in the log.
    After the timeout it returns the default, or raises TimeoutError. It raises Cancelled if the task is revoked.
    """
    if not isinstance(name, str):
        raise TypeError(f"wait_for needs the name of a signal, not {name!r}: for a run, use its get()")
    end = None if timeout is None else time.monotonic() + _duration.seconds(timeout)
    while True:
        try:
            signal = wait_any(name, timeout=timeout)
        except TimeoutError:
            if default is _RAISE:
                raise
            return default
        try:
            return convert(signal.value, type)
        except (Invalid, ValueError) as e:
            _host.call(_host.LOG, f"[windrow: skipped a signal {name} that does not fit its type: {e}]\n".encode())
        timeout = None if end is None else max(0, end - time.monotonic())


@overload
def wait_any(first: str, /, *others: str, timeout: _duration.Duration | None = None) -> Signal: ...
@overload
def wait_any(first: Result[T], /, *others: Result[T], timeout: _duration.Duration | None = None) -> Result[T]: ...
@overload
def wait_any(*events: Result[T] | str, timeout: _duration.Duration | None = None) -> Result[T] | Signal: ...
def wait_any(*events: Any, timeout: _duration.Duration | None = None) -> Any:
    """Waits for the first of several runs and names of signals, without a worker slot::

        first = wait_any(delivery, "cancel", timeout="7d")
        if first is delivery: ...

    It returns the Signal, or a run that has ended, with success or not. The other runs continue.
    It raises TimeoutError after the timeout, and Cancelled if the task is revoked.
    """
    runs, names = [e for e in events if isinstance(e, Result)], [e for e in events if isinstance(e, str)]
    if not events or len(runs) + len(names) < len(events):
        raise TypeError(
            'wait_any needs runs or names of signals, such as wait_any(*runs) or wait_any(job.delay(), "stop")'
        )
    while not any(map(_result.has_ended, runs)):
        _wait.check_alone("this wait", _USE_A_CHILD)
        if signal := _result.wait(timeout, runs, names):
            return Signal(signal["name"], True if signal.get("value") is None else signal["value"])
        if timeout is not None and not any(map(_result.has_ended, runs)):
            raise TimeoutError(
                f"the task has waited {_duration.seconds(timeout):g}s for {', '.join(map(repr, events[:5]))}"
            )
    return next(filter(_result.has_ended, runs))


def defer(state: Any = None, *, after: _duration.Duration | None = None, runs: Iterable[Result] = ()) -> NoReturn:
    """Ends the attempt, and calls the function again from its first line when all the runs have ended or the time is over.

    Use it to check something now and then. ``context.state`` has the state in the next call, and ``context.runs`` the runs::

        if not is_ready(url):
            defer(after="1m")
    """
    data: dict[str, Any] = {"state": {"state": state}}
    if ids := [run.id for run in runs]:
        data["wait"] = ids
    if after is not None:
        data["after"] = _duration.text(after)
    raise _wait.Deferral(_host.DEFER, data)


def replace(canvas: CanvasForm) -> NoReturn:
    """Ends the attempt, and makes the result or failure of a canvas that of the task."""
    raise _wait.Deferral(_host.REPLACE, canvas.form)
