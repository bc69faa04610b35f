"""Tasks that run tasks, and wait for them without a worker slot."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable
from typing import Any, NoReturn

from .. import _duration
from .._errors import DefinitionError
from .._schema import _json
from .._schema._form import CanvasForm, as_step
from . import _host, _values
from ._journal import Suspension, journal
from ._result import Run


def start(canvas: CanvasForm, operation: int = _host.SPAWN, *, name: str | None = None) -> Run:
    """Starts a run, or finds it in the journal. An ordinary program submits it to a server. With the operation START, the run
    does not wait for the success of the attempt.

    The journal recognizes the run by a digest of the canvas. A caller whose canvas can differ after a wait gives the run a name instead.
    """
    if _values.builder is not None:
        raise DefinitionError(f"the function of a workflow starts nothing: {as_step(canvas)}")
    if not _host.in_task():
        from . import _client  # tasks do not need the client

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


def replace(canvas: CanvasForm) -> NoReturn:
    """Ends the attempt, and makes the result or failure of a canvas that of the task."""
    raise Suspension(_host.REPLACE, canvas.form)
