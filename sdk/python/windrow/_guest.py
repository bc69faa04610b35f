"""The entry points of a language runtime: windrow_load, windrow_describe and windrow_run call them."""

from __future__ import annotations

import dataclasses
import gc
import io
import json
import logging
import os
import sys
from typing import Any, NoReturn

import _windrow

from . import _entry, _preload
from ._checks import _blockers, _connects, _environment, _missing, _settings, _unimported
from ._errors import DefinitionError, Fatal
from ._sandbox import (
    _failure,
    _log,
    _manifest,
    _packages,
    _process,
    _renew,
    _run,
    _shared_files,
    _user_module,
)
from ._schema import _json
from ._standins import (
    _botocore,
    _compiled,
    _datagrams,
    _missing_files,
    _refusal,
    _sentry,
    _site,
    _sockets,
    _unavailable,
)
from ._tasks import _host, _interrupt, _wait
from ._tasks._task import Task, tasks

_SOURCE = "/app/windrow.json"
_PROFILE_REQUEST = "/tmp/windrow-profile.request"  # a file of the call, from `windrow task run --profile`
_IMPORT_THRESHOLD = 1_000_001  # of the garbage collector, because an import keeps most of its objects

_host.call = _windrow.call

_runner: Any = _run
"""Runs the attempts: this SDK, the module for Celery applications, or a DAG folder."""

_for_all_tasks: list[str] = []
"""The capabilities that the project asks for in pyproject.toml."""

_adds_report = False
"""Whether the manifest also has the advice that ``windrow import`` prints."""


def load() -> int:
    """Prepares an image of the memory: first that of the runtime, then that with the user's module."""
    global _runner, _adds_report
    if not os.path.exists(_SOURCE):
        return _load_runtime()
    with open(_SOURCE) as file:
        source = json.load(file)
    if "packages" in source:
        _packages.compile_all(source["packages"])
        return 0
    filled = json.loads(_host.call(_host.ENV, b"") or b"{}")
    settings, is_cold = filled.pop("=import", None), filled.pop("=cold", False)
    _environment.load(source.get("env", {}), filled)
    _for_all_tasks[:] = [f"connection:{name}" for name in source.get("connections", ())]
    _packages.use()
    _refusal.optional = {kind: source.get(f"optional_{kind}s", []) for kind in _refusal.optional}
    _unavailable.install(os.path.dirname(_SOURCE), source.get("entry", ""), _refusal.optional["package"])
    if "airflow" not in source:
        _user_module.add_src(os.path.dirname(_SOURCE))
    _adds_report = source.get("report", False)
    if _adds_report:
        _environment.replace_references()
    _renew.watch()
    usual = gc.get_threshold()
    gc.set_threshold(_IMPORT_THRESHOLD)
    try:
        _site.run(_packages.FOLDER)
        _environment.watch()
        _connects.watch()
        if "airflow" in source:
            _runner = _entry.load_dags(os.path.dirname(_SOURCE), source["airflow"], settings)
        else:
            _load(source["entry"])
        if any(task.is_async for task in tasks.values()):
            _prepare_loop()  # before the warm-up, because locks belong to the loop that first waits for them
        if source.get("warm_up"):
            _preload.call_warm_up(source["warm_up"])
        _sentry.finish()
        _for_all_tasks.extend(
            f"optional-host:{name}" for name in _sentry.hosts
        )  # a lost report must not hide the error
        for task in tasks.values():
            task.capabilities += [f"connection:{name}" for name in _sentry.hosts]
            task.signature  # noqa: B018 prepares the conversion of its arguments
        if not is_cold and not _preload.run():
            return 1
    except BaseException as e:
        return _failure.report(_settings.explain(e) or e)
    finally:
        if gc.get_threshold()[0] == _IMPORT_THRESHOLD:  # or the module has chosen its own
            gc.set_threshold(*usual)
        _packages.end_import()
        _process.end_import()
        _missing_files.end_import()
        _refusal.failure = None  # that of a warm-up
        _renew.find()
        _environment.stop_watching()
    _freeze_objects()
    return 0


def _load(entry: str) -> None:
    """Imports a module with tasks. The error of an application lists all that it lacks."""
    if not _entry.is_application(entry):
        _load_once(entry)
        _site.warnings.extend(_unimported.warnings(entry, os.path.dirname(_SOURCE)))
        return
    search = _blockers.Search()
    search.run(lambda: _load_once(entry))
    if search.has_placeholders():
        missing = [f"{place}: No module named {name!r}".removeprefix(": ") for name, place in _missing.packages.items()]
        raise _settings.SettingsError("\n".join([*missing, *search.faults()]))
    if search.error:
        raise search.error


def _load_once(entry: str) -> None:
    global _runner
    if ":" in entry:
        _runner = _entry.load_celery(entry)
    else:
        _entry.load(entry, os.path.dirname(_SOURCE))


def _load_runtime() -> int:
    # The runtime collects lines itself, so that an attempt need not flush what Python has collected. Both streams write to
    # stdout, so that the log has everything in order.
    sys.stdout, sys.stderr = (
        io.TextIOWrapper(io.FileIO(1, "w", closefd=False), "utf-8", "backslashreplace", write_through=True)
        for _ in range(2)
    )
    _log.install()
    os._exit = _exit
    sys.breakpointhook = _breakpoint
    _compiled.install()
    _botocore.install()
    _process.install()
    if sys.platform == "wasi":
        _refusal.install()
        _sockets.install()
        _datagrams.install()
    _interrupt.install()
    _warm()
    _renew.find()
    _freeze_objects()
    return 0


def _exit(status: int) -> NoReturn:
    """Replaces os._exit, with which an unfinished task would count as successful."""
    raise SystemExit(f"os._exit({status}) cannot end a task: return from its function, or raise an exception")


def _breakpoint(*args: Any, **kwargs: Any) -> None:
    """Replaces the debugger, which has no terminal here."""
    if os.environ.get("PYTHONBREAKPOINT") != "0":
        task = _host.envelope.get("id", "ID")
        raise Fatal(
            f"breakpoint() has no terminal on a node. Run the task on your machine: windrow task replay {task} --live"
        )


def _freeze_objects() -> None:
    """Removes garbage from the image. Objects that are in it are never garbage, so the collector can skip them, and nobody
    needs to count their references.
    """
    gc.collect()
    gc.freeze()
    _windrow.make_immortal()


@dataclasses.dataclass
class _Part:
    name: str
    numbers: list[int]


def _warm() -> None:
    """Runs tasks until the interpreter has adapted the code of this SDK. Otherwise each attempt would do that again, which
    takes time and changes memory.
    """

    def example(part: _Part, count: int = 1, ratio: float = 1.5, note: str | None = None) -> dict[str, Any]:
        if not part.numbers:
            logging.getLogger("windrow").warning("warm")
            raise ValueError("warm")
        return {"part": part, "count": count}

    def nowhere(operation: int, data: bytes = b"") -> bytes:
        return b""

    task = Task(example, {})
    good, bad = {"name": "a", "numbers": [1, 2]}, {"name": "a", "numbers": []}
    real, _host.call = _host.call, nowhere
    stderr, sys.stderr = sys.stderr, io.StringIO()
    try:
        for part in [good] * 100 + [bad] * 10:
            for arguments in ({"args": [part, 2]}, {"kwargs": {"part": part}}):
                _renew.renew()
                _run.run(_json.encode({"task": "example", "id": "0", "attempt": 1, **arguments}), task)
    finally:
        _host.call, sys.stderr = real, stderr
        _host.envelope = _host.NO_ENVELOPE


def _prepare_loop() -> None:
    import asyncio

    _run.loop = asyncio.new_event_loop()
    _run.wait(asyncio.sleep(0))


def describe() -> int:
    """Passes the manifest to the host."""
    try:
        manifest = (_manifest if _runner is _run else _runner).manifest()
        for task in manifest.get("tasks", ()) if _for_all_tasks else ():
            task["capabilities"] = list(dict.fromkeys([*task.get("capabilities", ()), *_for_all_tasks]))
        if _adds_report:
            from .celery import _report

            manifest |= _report.describe()
        _host.call(_host.OUTPUT, _json.encode(manifest))
        return 0
    except DefinitionError as e:  # it names the user's line, so a traceback adds nothing
        _host.call(_host.FAIL, _json.encode({"type": "invalid_task", "message": str(e)[:1000]}))
        return 1
    except BaseException as e:
        return _failure.report(e)


def run() -> int:
    """Runs one attempt."""
    envelope = _windrow.read()
    _renew.renew()
    _process.begin_attempt()
    _refusal.in_attempt = True
    shares = envelope.endswith(b',"share_files":true}')  # the runner decodes the envelope later
    has_files = envelope.endswith((b',"files":true}', b',"files":true,"share_files":true}'))
    try:
        if has_files:
            _shared_files.note_module_files()
        if shares or has_files:
            _shared_files.load()
        if shares:
            _wait.around.append(_shared_files.exchanged)
        if has_files and os.path.exists(_PROFILE_REQUEST):
            from ._sandbox import _profile

            status = int(_profile.run(lambda: _runner.run(envelope)))
        else:
            status = int(_runner.run(envelope))
        if status == 0:
            _process.end_attempt()
            _missing_files.check_end()
        for check in _refusal.final_checks:  # also before a retry, which can succeed
            check()
        if status == 0 and shares:
            _shared_files.save()
        if status == 0 and has_files:
            _shared_files.offer_outputs()
    except (OSError, MemoryError, _refusal.Stop) as e:
        status = _failure.report(e)
    if _refusal.failure:
        status = _failure.report(_refusal.failure)
    _sentry.flush()
    return status
