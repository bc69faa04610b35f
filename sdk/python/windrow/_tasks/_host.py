"""Calls of the host. In a sandbox, the module _windrow carries them out; in tests, package windrow.testing does."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from .._errors import SoftTimeout

# Operations; see docs/reference/abi.md.
OUTPUT, FAIL, LOG, PROGRESS, REMAINING, SPAWN, DEFER, REPLACE, KEEP, KEPT, HTTP = range(1, 12)
GET, CHANGE, COMMIT, DISCARD, DESCRIBE, EMIT, EVENTS, START, SECRET, VARIABLE, ENV, PRESIGN, API = range(20, 33)
RUNS, STEPS, RESULT, TRIGGER, SET_VARIABLE, SHARED, SHARE, WAIT, DEBUG, REFUSE, RESOLVE = range(33, 44)
OFFER = 45
CANCELLED = 44
MASK = 46

# Codes of errors.
UNKNOWN, POINTER, SIZE, SOFT, ARGUMENT, MOMENT, REFUSED = range(-1, -8, -1)
UNREACHABLE, CONFLICT = -9, -12

try:
    from _windrow import HostError as HostError  # type: ignore[import-not-found, unused-ignore]
except ImportError:

    class HostError(OSError):  # type: ignore[no-redef]
        """The host refused an operation. Its arguments are a code and a message."""


def _outside(operation: int, data: bytes = b"") -> bytes:
    """Stands in for the host if a program calls a task as an ordinary function."""
    if operation == REMAINING:
        return b"300000"
    if operation in (LOG, PROGRESS, KEEP, KEPT, GET, CHANGE, COMMIT, EMIT, EVENTS, MASK):
        return b""
    raise RuntimeError("this works only in a running task. In a test, call the task with windrow.testing.run")


call: Callable[[int, bytes], bytes] = _outside
"""Performs an operation with the host of the current attempt."""

NO_ENVELOPE: dict[str, Any] = {}
"""The envelope outside of a task. Because this name keeps it alive, an attempt need not free it."""

envelope = NO_ENVELOPE
"""The call of the current attempt, as the host has passed it."""

early_calls = 0
"""The number of operations that the host has refused because the module was being imported."""


def in_task() -> bool:
    """Reports whether a task runs, also in a test."""
    return call is not _outside


def ask(operation: int, data: bytes = b"") -> bytes:
    """Performs an operation, and raises SoftTimeout if the soft time limit has passed."""
    global early_calls
    try:
        return call(operation, data)
    except HostError as e:
        if e.args[0] == SOFT:
            raise SoftTimeout("the soft time limit has passed: finish now") from None
        if e.args[0] == MOMENT and "module" in e.args[-1]:  # the other reason is that the attempt has ended
            early_calls += 1
            raise RuntimeError(
                "this works only in a running task, not while its module is imported: move it into a function with @task"
            ) from None
        if e.args[0] == SIZE and operation in (KEEP, PROGRESS):
            what = "checkpoint" if operation == KEEP else "progress report"
            raise ValueError(f"a {what} can have up to 65536 bytes as JSON, but this one has {len(data)}") from None
        raise
