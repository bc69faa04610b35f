"""Fails a task that would find other files if all attempts had one disk, as they often have in Airflow.

A run lacks the changes of other runs, of failed attempts, and of those that run beside each other. So the key-value state has the
last change of each file by folder: the run, the task (None if the change is lost), and the version (None if the file was deleted).
Older entries of a large folder move to further keys. The entry with the empty name has their number.
"""

from __future__ import annotations

import base64
import collections
import contextlib
import fnmatch
import functools
import itertools
import json
import os
import re
import sys
import zlib
from collections.abc import Iterator
from pathlib import PurePosixPath
from typing import Any, NoReturn

from .. import _traceback
from .._errors import Fatal, Retry
from .._sandbox import _shared_files
from .._standins import _missing_files, _refusal
from .._tasks._state import State, state
from . import _placeholder

_FOLDERS, _BYTES = 1000, 60_000  # that an attempt can change, and in a key
_BATCH = 150  # entries that fit into a key, even with the longest names
_EVENTS = frozenset(
    "open sqlite3.connect os.rename os.remove os.listdir os.scandir glob.glob pathlib.Path.glob".split()
)
_HELPERS = ("genericpath", "posixpath", "pathlib", "os", "windrow")

_ti: Any = None
_read: set[str] = set()
_replaced: set[str] = set()
_has_written = False


@contextlib.contextmanager
def watch(ti: Any) -> Iterator[None]:
    """Observes the running attempt."""
    global _ti
    if not _refusal.in_attempt:  # it runs outside a sandbox
        yield
        return
    if not _shared_files.at_start:
        _shared_files.at_start.update(_shared_files.versions())
    _ti, stat = ti, os.stat

    def checked(path: Any, **options: Any) -> Any:
        if not isinstance(path, int) and _is_users(_caller(_HELPERS)):
            _check(_absolute(path))
        return stat(path, **options)

    os.stat = checked
    sys.addaudithook(lambda event, args: _observe(event, *args) if event in _EVENTS and _ti else None)
    try:
        yield
    finally:
        _ti, os.stat = None, stat


@contextlib.contextmanager
def paused() -> Iterator[None]:
    """Encloses a wait, at which the task exchanges files with its run."""
    global _ti
    record(has_failed=False)
    ti, _ti = _ti, None
    try:
        yield
    finally:
        _ti = ti
        _entries.cache_clear()


def _absolute(path: Any) -> str:
    return os.path.abspath(os.fsdecode(path or "."))


def _caller(helpers: tuple[str, ...]) -> Any:
    frame: Any = sys._getframe(1)
    while frame.f_back and str(frame.f_globals.get("__name__")).partition(".")[0] in helpers:
        frame = frame.f_back
    return frame


def _is_users(frame: Any) -> bool:
    return _traceback.package(frame.f_code.co_filename) is None and not frame.f_code.co_filename.startswith("<")


def _observe(event: str, path: Any, *more: Any) -> None:
    global _has_written
    if isinstance(path, int) or (path := _absolute(path)).startswith(
        tuple(f"{folder}/" for folder in _shared_files.PRIVATE)
    ):
        return
    if event in ("os.rename", "os.remove") or (event == "open" and more[1] & (os.O_TRUNC | os.O_EXCL)):
        _has_written = True
        _replaced.update([path, *map(_absolute, more[: event == "os.rename"])])
    elif event in ("open", "sqlite3.connect"):
        _has_written |= event != "open" or bool(more[1] & (os.O_WRONLY | os.O_RDWR))
        if not path.endswith((".py", ".pyc")) and not str(_caller(_HELPERS).f_globals.get("__name__")).startswith(
            "logging"
        ):
            _check(path)
    elif event.endswith(".glob"):
        _check_matches(path if event == "glob.glob" else os.path.join(path, more[0]))
    elif _is_users(_caller(_HELPERS)):
        _check_matches(os.path.join(path, "*"))


def _key(folder: str) -> str:
    return f"airflow:files:{folder!a:.240}"


def _is_off() -> bool:
    return _ti is None or os.environ.get("WINDROW_SEPARATE_FILES", "").lower() in ("1", "true")


@functools.cache
def _entries(folder: str) -> Any:
    return {} if _is_off() else _with_older(folder, _load(_key(folder)))


def _with_older(folder: str, entries: dict[str, Any]) -> dict[str, Any]:
    pages = (_load(f"{_key(folder)[:240]}:{number}") for number in range(entries.get("", 0), 0, -1))
    return {
        name: entry
        for page in reversed([entries, *itertools.takewhile(bool, pages)])
        for name, entry in page.items()
        if name
    }


def _load(key: str) -> Any:
    text = state.shared.get(key, "")
    return json.loads(zlib.decompress(base64.b64decode(text))) if text else {}


def _pack(entries: dict[str, Any]) -> str:
    return base64.b64encode(zlib.compress(json.dumps(entries).encode())).decode()


def _store(folder: str, entries: dict[str, Any], changed: dict[str, Any]) -> None:
    if len(text := _pack(entries | changed)) > _BYTES:
        number = entries.get("", 0) + 1
        state.shared.set(f"{_key(folder)[:240]}:{number}", _pack(entries))
        text = _pack({"": number, **changed})
    state.shared.set(_key(folder), text)


def _check(path: str, is_listed: bool = False, known: int | None = None) -> None:
    """Checks a file that is read after ``known`` changes have arrived, or all."""
    if path in _replaced:
        return
    _read.add(path)
    _missing_files.check_shared(path)
    if not (entry := _entries(os.path.dirname(path)).get(os.path.basename(path))):
        return
    run, task, version = entry
    if version == _shared_files.FOLDER and (not is_listed or _missing_files.exists(path)):
        return
    if run == _ti.dag_run.id and task is None:
        _refuse(path, "a failed attempt or a task of a loop")
    if run == _ti.dag_run.id and "loop" in _ti.call:
        _refuse(path, "a task outside the loop")
    if run != _ti.dag_run.id and version and all(path != other for other, _ in _shared_files.received[:known]):
        _refuse(path, "another run")


def _split(pattern: str) -> tuple[str, str]:
    """Returns the folder that a pattern lists first, and the part of the pattern that applies there."""
    return os.path.split(re.sub(r"([*?[][^/]*)/.*", r"\1", pattern))


def _matches(pattern: str) -> list[str]:
    """Returns the changed files that match the first part of a pattern with a wildcard."""
    folder, name = _split(pattern)
    return [os.path.join(folder, found) for found in fnmatch.filter(_entries(folder), name)]


def _check_matches(pattern: str) -> None:
    for path in _matches(pattern):
        _check(path, is_listed=True)


def own_changes() -> dict[str, str | None]:
    """Returns what the attempt has changed so far."""
    return _shared_files.changes() if _has_written else {}


def record_script(accesses: list[dict[str, str]], known: int, own: dict[str, str | None]) -> None:
    """Checks the files that the shell has reported, and records the changes that have arrived while it ran.

    The script started after ``known`` changes had arrived, and after the attempt had made its ``own``.
    """
    changes = [(path, version) for path, version in _shared_files.received[known:] if own.get(path, "") != version]
    writers = collections.Counter(path for path, _ in changes)
    replaced: set[str] = set()
    for access in () if _is_off() else accesses:
        kind, path = access["kind"], access["path"]
        if kind == "replace":
            replaced.add(path)
        if kind == "append" and writers[path] > 1:
            _refuse(path, "a task beside this one")
        for found in _matches(path) if kind == "list" else [path]:
            if replaced.isdisjoint([found, *map(str, PurePosixPath(found).parents)]):
                _check(found, is_listed=kind == "list", known=known)
    _check_missing(accesses)
    _read.clear()
    _record(dict(changes), has_failed=False)


def _check_missing(accesses: list[dict[str, str]]) -> None:
    """Applies the check for missing files to a script that has ended."""
    if not _refusal.in_attempt:
        return
    written = (access["path"] for access in accesses if access["kind"] in ("replace", "append"))
    _missing_files.deleted.update(path for path in written if not _missing_files.exists(path))
    for access in accesses:
        if access["kind"] == "list":
            _missing_files.check_command(_split(access["path"])[0], _missing_files.Use.LIST)
        else:
            _missing_files.check_command(access["path"], _missing_files.Use.OPEN)


def record(has_failed: bool) -> None:
    """Records what the attempt has changed."""
    if _has_written:
        changes = _shared_files.changes()
        if not has_failed:
            _placeholder.check_files(
                path for path, version in changes.items() if version not in (None, _shared_files.FOLDER)
            )
        _record(changes, has_failed)


def _record(changes: dict[str, str | None], has_failed: bool) -> None:
    if _is_off():
        return
    folders: dict[str, dict[str, str | None]] = {}
    for path, version in sorted(changes.items()):
        folders.setdefault(os.path.dirname(path), {})[path] = version
    if len(folders) > _FOLDERS:
        _stop(
            f"the task has changed more than {_FOLDERS} folders, so Windrow cannot check whether other runs miss their files"
        )
    for folder, paths in folders.items():
        for start in range(0, len(paths), _BATCH):
            while True:
                with contextlib.suppress(Retry):  # another attempt was faster
                    _update(folder, dict(itertools.islice(paths.items(), start, start + _BATCH)), has_failed)
                    break


def _update(folder: str, changes: dict[str, str | None], has_failed: bool) -> None:
    entries, changed, has_users_changes = _load(_key(folder)), {}, State.has_changes
    known = entries if _read.isdisjoint(changes) else _with_older(folder, entries)
    for path, version in changes.items():
        run, task, last = known.get(os.path.basename(path), (None,) * 3)
        is_unseen = run == _ti.dag_run.id and task != _ti.id and (path, last) not in _shared_files.received
        if is_unseen and path in _read and version != _shared_files.FOLDER and not has_failed:
            _refuse(path, "a task beside this one")
        changed[os.path.basename(path)] = [
            _ti.dag_run.id,
            None if has_failed or "loop" in _ti.call else _ti.id,
            version,
        ]
    _store(folder, entries, changed)
    if not has_users_changes:  # otherwise, all take effect with the result
        state.commit()


def _refuse(path: str, writer: str) -> NoReturn:
    _stop(f"{writer} has changed {path}, and this task cannot see that: keep the data in a database or in S3")


def _stop(problem: str) -> NoReturn:
    _refusal.stop(
        Fatal(
            f"{problem}. If your tasks do not need such changes, set WINDROW_SEPARATE_FILES = true in [tool.windrow.env]",
            type="shared_files",
        )
    )
