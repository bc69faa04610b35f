"""Shows a copy of a function, for ``windrow task stack`` and ``windrow task replay``. The host discards the copy."""

from __future__ import annotations

import io
import json
import linecache
import reprlib
import sys
import traceback
from types import FrameType
from typing import Any

from .. import _traceback
from . import _host

_FRAMES, _VARIABLES, _CHARACTERS = 50, 100, 200  # at most


def user_frames() -> list[FrameType]:
    """Returns the frames of the user's code, outermost first."""
    frames = [frame for frame, _ in traceback.walk_stack(sys._getframe())]
    return [frame for frame in reversed(frames) if _traceback.package(frame.f_code.co_filename) is None]


def show_stack() -> None:
    """Ends the copy of a waiting function, with its stack as the result."""
    short = reprlib.Repr()
    short.maxstring = short.maxother = short.maxlong = _CHARACTERS
    short.maxlevel, short.maxdict = 2, 10
    stack = [
        {
            "file": frame.f_code.co_filename.removeprefix(_traceback.root),
            "line": frame.f_lineno,
            "function": frame.f_code.co_name,
            "code": linecache.getline(frame.f_code.co_filename, frame.f_lineno).strip(),
            "locals": {name: short.repr(value) for name, value in list(frame.f_locals.items())[:_VARIABLES]},
        }
        for frame in user_frames()[-_FRAMES:]
    ]
    _host.call(_host.OUTPUT, json.dumps(stack).encode())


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
        import pdb

        sys.stdout = terminal = _Terminal()
        debugger = pdb.Pdb(stdin=terminal, stdout=terminal, nosigint=True, readrc=False)
        debugger.reset()
        debugger.interaction(None, trace)
