"""Fails an attempt that needs something that the sandbox lacks, even if its code catches the error.

The host enforces this (REFUSE in docs/reference/abi.md). This module reports the refusals that only Python can see, and stops the task's code
early, so that it does not go on to act on a false outage.
"""

from __future__ import annotations

import contextlib
import functools
import json
import os
import shutil
import signal
import sys
import threading
import traceback
import types
from collections.abc import Callable
from typing import Any, NoReturn

from .. import _traceback
from .._errors import Fatal, type_of
from .._tasks import _host

in_attempt = False

failure: Fatal | None = None
"""The attempt's first refusal, as far as Python knows. ``current`` also asks the host."""

final_checks: list[Callable[[], None]] = []
"""Functions that can record a refusal at the end of an attempt."""

optional: dict[str, list[str]] = {"host": [], "program": [], "package": [], "path": []}
"""What the project can do without, by kind. Using one of these raises an ordinary error."""

warnings: list[str] = []
"""The refusals that the project's code has met during the upload."""

_ERROR_TYPES = {
    "host": "no_connection",
    "program": "command_not_found",
    "package": "unavailable_package",
    "path": "local_file",
}

_PROBES = (
    "ctypes.util",  # ldconfig and gcc
    "cpuinfo",  # lscpu and sysctl
    "distro",  # lsb_release
    "django.utils.version",  # git, for a development version
    "google.auth._cloud_sdk",  # gcloud
    "matplotlib.font_manager",  # fc-list
    "numpy.testing",  # lscpu
    "platform",  # uname and file
    "sentry_sdk.utils",  # git, for the release
    "tarfile",  # a symbolic link, instead of which it copies the file
    "uuid",  # ifconfig and ip
)
"""Modules that only try whether a program or a process is available, and work without it."""


class Stop(BaseException):
    """Passes ``except Exception``. Otherwise a task would continue, and for example mail an invoice without its PDF."""


def record(error: Fatal) -> None:
    """Makes the attempt fail with an error, unless it has had a refusal before. The code continues."""
    global failure
    if current():
        return
    failure = _with_stack(error)
    if in_attempt:
        described = {"type": type_of(error), "message": str(error)[:650]}  # JSON needs up to six bytes for a character
        _host.call(_host.REFUSE, json.dumps(described, ensure_ascii=False).encode(errors="replace"))


def current() -> Fatal | None:
    """Returns the attempt's first refusal. Only the host knows of those that compiled drivers have met."""
    global failure
    if in_attempt and not failure and (answer := _host.call(_host.REFUSE, b"")):
        described = json.loads(answer)
        failure = _with_stack(Fatal(described["message"], type=described["type"]))
    return failure


def _with_stack(error: Fatal) -> Fatal:
    trace = None
    for frame, line in traceback.walk_stack(sys._getframe(1)):
        trace = types.TracebackType(trace, frame, frame.f_lasti, line)
    return error.with_traceback(trace)


def stop(error: Fatal) -> NoReturn:
    """Records a refusal, and stops the task's code."""
    record(error)
    if not in_attempt:
        raise error
    if sys.platform == "wasi" and threading.current_thread() is not threading.main_thread():
        import _windrow

        # The main thread may be waiting for this one. Only a timer's signal interrupts that wait.
        _windrow.set_timer(signal.ITIMER_REAL, signal.SIGSYS, 1e-6, 0)
    raise Stop(str(error))


def stop_if_refused(*_: object) -> None:
    """Stops the task's code if the attempt has had a refusal."""
    if in_attempt and (error := current()):
        stop(error)


def report(kind: str, name: str, message: str) -> None:
    """Stops a task that needs a missing host, program, path or part of a package.

    It returns if the code can do without it, and during the upload. The caller then raises an ordinary error.
    """
    if is_optional(kind, name) or _is_probe():
        return
    if in_attempt:
        stop(error_for(kind, name, message))
    if place := _place():
        warnings.append(
            f"{place}: {message}. The import has continued without it. If that is intended, {_setting(kind, name)}"
        )


def error_for(kind: str, name: str, message: str) -> Fatal:
    """Returns the refusal of the project's current line."""
    text = f"{_place()}: {message}".removeprefix(": ")
    if kind in ("host", "path"):
        text += f". If the task can do without it, {_setting(kind, name)}"
    elif name != "multiprocessing":  # a pool has no fallback, so the setting would only change its error
        text += f". If your code has a fallback for this, {_setting(kind, name)}"
    return Fatal(text, type=_ERROR_TYPES[kind])


def _place() -> str:
    return _traceback.place(_with_stack(Fatal("")).__traceback__)


def _setting(kind: str, name: str) -> str:
    return f'add "{name}" to optional-{kind}s in [tool.windrow]'


def refuse_part(package: str, error: Exception) -> NoReturn:
    """Stops a task that uses a part of a package that Windrow lacks. Other programs get the error."""
    if in_attempt:
        report("package", package, str(error))
    raise error


def is_in(path: str, *folders: str) -> bool:
    """Reports whether an absolute path is one of the folders, or below one."""
    return any(f"{path}/".startswith(f"{folder.rstrip('/')}/") for folder in folders)


def is_optional(kind: str, name: str) -> bool:
    """Reports whether the project can do without something. Its relative paths start at its own folder."""
    if kind == "path":
        return is_in(name, *(os.path.normpath(os.path.join(_traceback.root, path)) for path in optional[kind]))
    return any(name.endswith(entry[1:]) if entry.startswith("*") else name == entry for entry in optional[kind])


def _is_probe() -> bool:
    """Reports whether a known probe is running, without the project's own code between it and the refusal."""
    for frame, _ in traceback.walk_stack(sys._getframe()):
        if _traceback.package(frame.f_code.co_filename) is None:
            break
        module = f"{frame.f_globals.get('__name__')}."
        if any(module.startswith(f"{probe}.") for probe in _PROBES):
            return True
    return False


def _needs_program(caller: types.FrameType) -> bool:
    """Reports whether code looks for a program in order to run it. While they are imported, packages only list what exists."""
    if _traceback.package(caller.f_code.co_filename) is None:
        return True
    if caller.f_globals.get("__name__", "").startswith("airflow.providers.standard."):
        return False  # Windrow replaces the shell and the interpreters that its operators look for
    files = (frame.f_code.co_filename for frame, _ in traceback.walk_stack(caller))
    return in_attempt and not any(file.startswith("<frozen importlib") for file in files)


def install() -> None:
    """Lets the runtime's standard library report its refusals."""
    system: Any = sys.modules["_windrow_system"]
    system.on_refusal = report
    signal.signal(signal.SIGSYS, stop_if_refused)
    which = shutil.which

    @functools.wraps(which)
    def checked_which(cmd: Any, *args: Any, **options: Any) -> Any:
        found = which(cmd, *args, **options)
        if not found and _needs_program(sys._getframe(1)):
            with contextlib.suppress(OSError):  # the answer for an optional program is None
                system.refuse_program([cmd])
        return found

    shutil.which = checked_which
