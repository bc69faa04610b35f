"""Tasks that run tasks, and wait for them without a worker slot."""

from __future__ import annotations

import hashlib
import time
from collections.abc import Callable, Iterable
from typing import Any, NoReturn

from . import _canvas, _duration, _host, _json, _values
from ._canvas import Canvas
from ._errors import DefinitionError, RunError
from ._journal import Suspension, journal

_ENDED = ("success", "failed", "cancelled", "unknown")


class Run:
    """A run that a task has started."""

    def __init__(self, id: str, read: Callable[[Any], Any] | None = None) -> None:
        self.id = id
        self._read = read

    def __repr__(self) -> str:
        return f"<run {self.id}>"

    @property
    def state(self) -> str:
        """The state when this attempt started: ``queued``, ``running``, ``success``, ``failed``, ``cancelled``, or ``unknown``
        for a run that is no longer stored.
        """
        return str(journal().runs.get(self.id, {}).get("state", "queued"))

    def get(self, timeout: _duration.Duration | None = None) -> Any:
        """Returns the result of the run, and waits for it without a worker slot.

        If the result is not known yet, the attempt ends here. Later the function starts again from its first line, does not
        start its runs again, and comes here with the result. It waits for all runs that it still refers to, so that
        ``[run.get() for run in runs]`` waits once.

        It raises RunError if the run failed, and TimeoutError if it took too long.
        """
        if timeout is not None:
            self._wait_until(_duration.seconds(timeout))
        elif self.state not in _ENDED:
            held = sorted(run.id for run in journal().held)
            raise journal().suspend(list(dict.fromkeys([*journal().runs, *held, self.id])))
        run = journal().runs[self.id]
        if run["state"] == "success":
            return self._read(run["result"]) if self._read else run["result"]
        error = run.get("error") or {"type": "dependency", "message": run["state"]}
        raise RunError(f"run {self.id}: {error['message']}", type=error["type"])

    def _wait_until(self, timeout: float) -> None:
        """Waits for this run with a limit. The journal has the end of the wait, and then its outcome."""
        now = time.time()
        key = f"limit {self.id}"
        entry = journal().next(key) or journal().add(key, now + timeout)
        if entry[1] == "over" or (self.state not in _ENDED and now >= entry[1]):
            entry[1] = "over"
            raise TimeoutError(f"run {self.id} has not ended within {timeout:g}s")
        if self.state not in _ENDED:
            ended = [id for id, run in journal().runs.items() if run["state"] in _ENDED]
            raise journal().suspend([*ended, self.id], _duration.text(max(entry[1] - now, 0.001)))


def start(canvas: Canvas, operation: int = _host.SPAWN, *, name: str | None = None) -> Run:
    """Starts a run, or finds it in the journal. An ordinary program submits it to a server. With the operation START, the run
    does not wait for the success of the attempt.

    The journal recognizes the run by a digest of the canvas. A caller whose canvas can differ after a wait gives the run a name instead.
    """
    if _values.builder is not None:
        raise DefinitionError(f"the function of a workflow starts nothing: {_canvas.as_step(canvas)}")
    if not _host.in_task():
        from . import _client

        return _client.submit(canvas)
    request = _json.encode_call(canvas.form)
    key = f"{_names(canvas.form)} {name or hashlib.sha256(request).hexdigest()[:12]}"
    entry = journal().next(key) or journal().add(key, _host.ask(operation, request).decode())
    run = Run(entry[1], canvas.read)
    journal().held.add(run)
    return run


def _names(form: Any) -> str:
    """Returns the tasks of a canvas, for messages about the journal."""
    if isinstance(form, list):
        return ",".join(dict.fromkeys(map(_names, form)))[:80]
    (kind,) = form.keys() & {"task", "chain", "group", "chord", "map", "starmap", "chunks"}
    part = form[kind]
    if kind == "task":
        return str(part)
    return f"{kind}({_names(part) if kind in ('chain', 'group') else _names(part.get('body') or part['task'])})"[:80]


def sleep(duration: _duration.Duration) -> None:
    """Waits without a worker slot.

    The attempt ends here. Later the function starts again from its first line, and this call returns at once.
    """
    if not journal().next("sleep"):
        journal().add("sleep")
        raise journal().suspend([], _duration.text(duration))


def defer(state: Any = None, *, after: _duration.Duration | None = None, runs: Iterable[Run] = ()) -> NoReturn:
    """Ends the attempt, and calls the function again when all the runs have ended or the time is over.

    Use it to check something now and then. ``context.state`` has the state in the next call, and ``context.runs`` the runs::

        if not is_ready(url):
            defer(after="1m")
    """
    data: dict[str, Any] = {"state": {"state": state}}
    if ids := [run.id for run in runs]:
        data["wait"] = ids
    if after is not None:
        data["after"] = _duration.text(after)
    raise Suspension(_host.DEFER, data)


def replace(canvas: Canvas) -> NoReturn:
    """Ends the attempt, and makes the result or failure of a canvas that of the task."""
    raise Suspension(_host.REPLACE, canvas.form)
