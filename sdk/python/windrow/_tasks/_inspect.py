"""Shows a copy of a function, for ``windrow task show --stack`` and ``windrow task replay``. The host discards the copy."""

from __future__ import annotations

import io
import json
import linecache
import os
import reprlib
import sys
import time
import traceback
from types import FrameType
from typing import Any

from .. import _traceback
from . import _host

_FRAMES, _VARIABLES, _CHARACTERS = (
    50,
    500,
    600,
)  # at most; the server masks secrets, and then shortens the texts further
_REPR_SECONDS = 0.2


def user_frames() -> list[FrameType]:
    """Returns the frames of the user's code, outermost first."""
    frames = [frame for frame, _ in traceback.walk_stack(sys._getframe())]
    return [frame for frame in reversed(frames) if _traceback.package(frame.f_code.co_filename) is None]


def _text(value: object, seconds: float) -> str:
    """Returns the repr of a value, or its type if that fails or takes long."""
    short, end = reprlib.Repr(), time.monotonic() + seconds
    short.maxstring = short.maxother = short.maxlong = 2 * _CHARACTERS + 3  # it leaves out the middle
    short.maxlevel, short.maxdict = 3, 10

    def watch(frame: FrameType, *_: object) -> Any:
        if frame.f_globals is vars(reprlib):
            return None
        if time.monotonic() > end:
            raise KeyboardInterrupt  # few programs catch it
        return watch

    sys.settrace(watch)
    try:
        return short.repr(value)[:_CHARACTERS]
    except BaseException:
        return f"<{type(value).__name__} instance>"
    finally:
        sys.settrace(None)


def show_stack() -> None:
    """Ends the copy of a durable function, with its stack as the result."""
    frames = user_frames()[::-1] or [
        frame for frame, _ in traceback.walk_stack(sys._getframe(2))
    ]  # an operator has no code of the user
    stack, left, end = [], _VARIABLES, time.monotonic() + 15 * _REPR_SECONDS
    for frame in frames[:_FRAMES]:
        variables = list(frame.f_locals.items())[:left]
        left -= len(variables)
        stack.append(
            {
                "file": frame.f_code.co_filename.removeprefix(_traceback.root),
                "line": frame.f_lineno,
                "function": frame.f_code.co_name,
                "code": linecache.getline(frame.f_code.co_filename, frame.f_lineno).strip()[:_CHARACTERS],
                "locals": {
                    str(name): _text(value, min(_REPR_SECONDS, end - time.monotonic())) for name, value in variables
                },
            }
        )
    _host.call(_host.OUTPUT, json.dumps(stack[::-1], ensure_ascii=False).encode("utf-8", "replace"))


class _Terminal(io.StringIO):
    """Collects output until the debugger asks for a line."""

    def readline(self, size: int = -1, /) -> str:  # type: ignore[override]
        text = self.getvalue()[-40_000:]
        self.seek(self.truncate(0))
        try:
            return _host.call(_host.DEBUG, text.encode("utf-8", "replace")).decode("utf-8", "replace")
        except _host.HostError:  # there is no terminal
            return ""


def fail(failure: bytes, error: Any) -> None:
    """Reports a failure to the host. In a replay, it opens the debugger where the exception was raised."""
    if _host.call(_host.FAIL, failure) and (trace := getattr(error, "__traceback__", None)):
        sys.stdin = sys.stdout = sys.stderr = terminal = _Terminal()
        try:
            debug(trace, stdin=terminal, stdout=terminal, nosigint=True, readrc=False)
        finally:
            os.write(1, terminal.getvalue().encode("utf-8", "replace"))


def debug(trace: Any, **options: Any) -> None:
    """Opens pdb at the last line of the user's code in a traceback."""
    import pdb

    class Debugger(pdb.Pdb):
        def get_stack(self, f: Any, t: Any) -> Any:
            stack, last = super().get_stack(f, t)
            return stack, max(
                (i for i, (frame, _) in enumerate(stack) if _traceback.package(frame.f_code.co_filename) is None),
                default=last,
            )

    debugger = Debugger(**options)
    debugger.reset()
    debugger.interaction(None, trace)
