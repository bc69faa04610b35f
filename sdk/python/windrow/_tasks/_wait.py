"""Stops a function until something happens. The host stores it in between, and a new attempt continues it."""

from __future__ import annotations

import contextlib
import json
import sys
from collections.abc import Callable, Sequence
from typing import Any

from .. import _duration, _traceback
from .._errors import Cancelled, Fatal, RunError
from .._schema import _json
from . import _host, _inspect
from ._state import State

around: list[Callable[[], contextlib.AbstractContextManager[None]]] = []
"""What must happen before and after each wait. Later items enclose earlier ones."""

_OF_ATTEMPT = ("attempt", "deadline", "soft_deadline", "retries", "delivery", "redelivered")


class CannotWait(Fatal):
    """The host has refused a wait, for example inside a transaction."""

    error_type = "invalid_wait"


class Deferral(BaseException):
    """Ends a function for ``defer`` or ``replace``, also if the function catches it."""

    def __init__(self, operation: int, data: dict[str, Any]) -> None:
        super().__init__("the task has called defer or replace: do not catch this")
        self.operation, self.data, self.refusal = operation, data, ""
        function.deferral = function.deferral or self

    def report(self) -> None:
        """Reports to the host what comes next."""
        if self.refusal:
            raise CannotWait(self.refusal)
        _host.call(_host.REMAINING, b"")  # the soft time limit cannot interrupt a task that has returned
        _host.call(self.operation, _json.encode_call(self.data))


class Function:
    """What has happened to the running function since its first line."""

    waits = 0
    is_cancelled = False
    interrupted_by: tuple[bytes, ...] = ()
    """The answers of CANCELLED that raise Cancelled in running code now."""
    deferral: Deferral | None = None
    restarts = False
    """Whether the retry policy also applies after a wait or a commit, as in Airflow."""


function = Function()


def check_running() -> None:
    """Refuses a start or a wait after ``defer`` or ``replace``. That fails the task, which would otherwise skip a clean-up without notice."""
    if function.deferral:
        function.deferral.refusal = function.deferral.refusal or _at_line(
            "defer or replace has ended the function: call it outside of try and with"
        )
        raise function.deferral


def _at_line(message: str) -> str:
    places = [_traceback.position(frame.f_code.co_filename, frame.f_lineno) for frame in _inspect.user_frames()]
    return ": ".join([*places[-1:], message])


def check_alone(call: str, fix: str) -> None:
    """Refuses a blocking wait beside other asyncio tasks. They would silently run one after the other."""
    asyncio = sys.modules.get("asyncio")
    if asyncio and asyncio._get_running_loop() and len(asyncio.all_tasks()) > 1:
        raise CannotWait(_at_line(f"{call} would block the other asyncio tasks: {fix}"))


def wait(
    timeout: _duration.Duration | None, runs: Sequence[str] = (), signals: Sequence[str] = (), **actions: Any
) -> dict[str, Any]:
    """Waits for the first of the runs or signals, and returns the member ``resume`` of the envelope.

    The actions ``cancel`` and ``send`` take effect together with the wait, and so exactly once.
    """
    check_running()
    request: dict[str, Any] = {
        "runs": runs,
        "any": len(runs) > 1,
        "signals": signals,
        "cancelled": function.is_cancelled,
        **actions,
    }
    if function.restarts:
        request["restartable"] = True
    if timeout is not None:
        request["after"] = _duration.text(max(_duration.seconds(timeout), 1e-6))
    with contextlib.ExitStack() as stack:
        for manager in reversed(around):
            stack.enter_context(manager())
        envelope = _ask(request)
        function.waits += 1
        State.has_changes = False
        for name in _OF_ATTEMPT:
            _host.envelope.pop(name, None)
        _host.envelope.update((name, envelope[name]) for name in _OF_ATTEMPT if name in envelope)
    resume: dict[str, Any] = envelope["resume"]
    if resume.get("cancelled") and not function.is_cancelled:
        function.is_cancelled = True
        raise Cancelled("the task was revoked")
    if error := resume.get("refused"):
        raise RunError(error["message"], type=error["type"])
    return resume


def _ask(request: dict[str, Any]) -> Any:
    try:
        envelope = json.loads(_host.ask(_host.WAIT, _json.encode(request)))
    except _host.HostError as e:
        raise CannotWait(_at_line(e.args[-1])) from None
    if "inspect" in envelope:
        _inspect.show_stack()
    return envelope
