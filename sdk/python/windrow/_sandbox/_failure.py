"""Reports a failed attempt to the host."""

from __future__ import annotations

import builtins
import contextlib
import errno
import json
import re
import sys
import traceback
from typing import Any

from .. import _duration, _traceback
from .._checks import _connects, _environment, _settings
from .._errors import Cancelled, Fatal, InvalidArguments, InvalidResult, Retry, Skip, SoftTimeout, type_of
from .._tasks import _host, _inspect, _wait
from .._tasks._task import Task
from . import _user_module

_LIMIT = 4096  # of an encoded failure, in bytes


def _advice(error: BaseException) -> str:
    """Returns what to do about a common error, or ""."""
    if isinstance(error, TypeError) and re.search("can't be (awaited|used in 'await')", str(error)):
        return "remove await. Functions such as windrow.sleep and get() pause the task by themselves"
    if isinstance(error, TypeError) and _is_from_gather(error):
        return "to run tasks concurrently, write await asyncio.gather(a.delay(), b.delay()), without get()"
    if sys.platform != "wasi":
        return ""
    is_in_run = "parent" in _host.envelope and not _host.envelope.get("share_files")
    if isinstance(error, FileNotFoundError) and is_in_run:
        return "each task has its own files. To read those of an earlier step, use @workflow(share_files=True), or pass the data as a result"
    if isinstance(error, OSError) and error.errno == errno.EDEADLK:
        return "nothing can end this wait, because no other thread or coroutine can continue. To wait for another task, use get"
    if isinstance(error, ImportError):
        return "add the package to requirements.txt, pyproject.toml or the block at the top of the file, and push again"
    return ""


def _is_from_gather(error: BaseException) -> bool:
    """Reports whether asyncio.gather has rejected its arguments."""
    codes = (frame.f_code for frame, _ in traceback.walk_tb(error.__traceback__))
    return any(code.co_name == "gather" and _traceback.package(code.co_filename) == "asyncio" for code in codes)


def describe(error: BaseException, task: Task[Any, Any] | None = None) -> dict[str, Any]:
    """Returns an exception in the form that the host reads."""
    try:
        message = str(error.args[-1] if isinstance(error, _host.HostError) else _settings.explain(error) or error)
    except Exception as e:
        message = f"no message, because __str__ failed: {type(e).__name__}"
    failure: dict[str, Any] = {"type": type_of(error)[:64], "message": message or type_of(error)}
    if isinstance(error, Retry):
        failure["retry"] = True
        if error.after is not None:
            failure["after"] = _duration.text(error.after)
    elif isinstance(error, (Cancelled, Fatal, Skip, InvalidArguments, InvalidResult)):
        failure["retry"] = False
    elif task is not None and (decision := task.retries(error)) is not None:
        failure["retry"] = decision
    is_explicit = isinstance(error, Retry) and failure["type"] != "state_conflict"  # the SDK raises that one
    if is_explicit or _wait.function.restarts:
        failure["restart"] = True
    return failure


def _is_cancellation(error: BaseException) -> bool:
    """Tells whether an exception only passes Cancelled on. A TaskGroup wraps it in a group."""
    if sys.version_info >= (3, 11) and isinstance(error, builtins.BaseExceptionGroup):
        return all(map(_is_cancellation, error.exceptions))
    return isinstance(error, Cancelled)


def report(error: BaseException, task: Task[Any, Any] | None = None) -> int:
    """Ends the attempt with an exception. It returns the result of the entry point."""
    if isinstance(error, SystemExit) and not error.code:
        return 0
    if _is_cancellation(error) and _wait.function.is_cancelled:
        return 0  # so that its changes of the state count. The cluster knows why it was cancelled
    failure = describe(error, task)
    if advice := _user_module.advice(error) or (
        _advice(error) if task else _connects.advice(error) or _environment.advice(error)
    ):  # during an upload, the command line knows more
        failure["message"] += f": {advice}"
        if sys.version_info >= (3, 11):
            error.add_note(advice)
    if not isinstance(error, (Cancelled, Skip, InvalidArguments, _settings.SettingsError)):
        failure["trace"] = _traceback.text(error)
        with contextlib.suppress(ValueError):  # the task has closed it
            print(failure["trace"], file=sys.stderr)
    for stream in (sys.stdout, sys.stderr):
        with contextlib.suppress(ValueError, AttributeError):  # the task has closed or replaced it
            stream.flush()
    if isinstance(error, SoftTimeout):
        _host.call(_host.REMAINING, b"")  # tells the host that the task knows its limit, so that it records the type
        return 1
    if isinstance(error, MemoryError):
        if sys.platform == "wasi":
            with contextlib.suppress(MemoryError):
                _ = [
                    bytearray(1 << 30) for _ in range(3)
                ]  # more than any limit, so that the host records the type out_of_memory
        return 1
    _inspect.fail(_fitting(failure), error)
    return 1


def _fitting(failure: dict[str, Any]) -> bytes:
    """Encodes a failure within the limit. It removes the middle of the trace, and then of the message."""
    while True:
        text = json.dumps(failure, ensure_ascii=False).encode("utf-8", "replace")
        over = len(text) - _LIMIT
        if over <= 0:
            return text
        longest = "trace" if failure.get("trace") else "message"
        value = failure[longest]
        length = max(0, len(value) - max(over // 4, 1) - 8)  # a character has up to four bytes
        failure[longest] = value[: length // 2] + " … " + value[len(value) - length // 2 :] if length else ""
