"""The files of a call, its outputs, and the files that the steps of a run share. docs/reference/abi.md describes the format."""

from __future__ import annotations

import _thread
import contextlib
import io
import itertools
import json
import os
import sys
from collections.abc import Callable, Iterator
from typing import Any

from .._tasks import _host

PRIVATE = frozenset({"/app/site-packages", "/dev", "/etc", "/lib", "/sdk"})
"""Folders of the runtime."""

_WORKING_DIRECTORY = "/app"

_PIECE = 192 << 10

Versions = dict[str, "tuple[int, int, int] | None"]
"""All paths. A file has numbers that differ after each change, and a folder has None."""

FOLDER = "folder"

received: list[tuple[str, str | None]] = []
"""The changes of earlier attempts, as the items of ``changes``."""

at_start: Versions = {}

copies: set[str] = set()
"""Unchanged files to pass on for the shell, which lacks those of the module. Python ignores them, so they undo no other change."""

current: set[str] = set()
"""The paths at which the shell finds the same as this attempt did at its start."""

_applied: list[bytes] = []
"""The first lines of the changes that the function has loaded before its last wait."""

_blank: set[str] = set()
"""Files that contain zeros during a wait, so that the record of the function needs no copy of them."""

_inputs: set[str] = set()
"""The files of the call. They are loaded once, so that a wait does not undo what the function has done with them."""

_module_files: Versions = {}
"""The working directory as the module has it, before the attempt or an earlier step has changed anything."""


class _Cluster(io.RawIOBase):
    """Reads the changes of earlier attempts, and writes those of this one."""

    def __init__(self) -> None:
        self._numbers = itertools.count()
        self._unread = memoryview(b"")

    def readable(self) -> bool:
        return True

    def writable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        self._unread = self._unread or memoryview(_host.call(_host.SHARED, b"%d" % next(self._numbers)))
        piece, self._unread = self._unread[: len(buffer)], self._unread[len(buffer) :]
        buffer[: len(piece)] = piece
        return len(piece)

    def write(self, data: Any) -> int:
        piece = bytes(data[:_PIECE])
        _host.call(_host.SHARE, piece)
        return len(piece)


def load() -> None:
    """Creates the files that earlier attempts of the run have left, and those of the call."""
    _apply()
    at_start.clear()
    at_start.update(versions())
    copies.clear()


def _apply() -> None:
    layers = io.BufferedReader(_Cluster())
    changed = {path for path, _ in received}
    for number, line in enumerate(layers):
        change = json.loads(line)
        path = change["path"]
        if change.get("input"):  # these come last
            if path in _inputs:
                break
            _create_input(change, layers.read)
            continue
        if _applied[number : number + 1] == [line]:
            if path in _blank and "size" in change and not change.get("copy"):
                _write(change, layers.read, "r+b")
                continue
            for done in range(0, size := change.get("size", 0), _PIECE):
                layers.read(min(_PIECE, size - done))
            continue
        _applied[number:] = [line]
        current.add(path)
        if change.get("copy"):
            layers.read(change["size"])
            current.difference_update(changed & {path})
            continue
        changed.add(path)
        received.append(
            (
                path,
                None
                if change.get("deleted")
                else _text(None if change.get("folder") else (change.get("size", 0), change.get("modified", 0))),
            )
        )
        if change.get("folder"):
            _create_folder(path)
            continue
        if change.get("deleted") or os.path.isdir(
            path
        ):  # a file stays the same one, because it can be open during a wait
            _remove(path)
        if not change.get("deleted"):
            _create_folder(os.path.dirname(path))
            _write(change, layers.read, "wb")
    _blank.clear()


def _create_input(change: dict[str, Any], read: Callable[[int], bytes]) -> None:
    path = change["path"]
    for folder in sys.path:
        if f"{path}/".startswith(f"{os.path.abspath(folder)}/"):
            raise PermissionError(f"the file {path} could hide code, because {folder!r} is in sys.path: rename it")
    _inputs.add(path)
    _remove(path)
    _create_folder(os.path.dirname(path))
    _write(change, read, "wb")


def _write(change: dict[str, Any], read: Callable[[int], bytes], mode: str) -> None:
    with open(change["path"], mode) as file:
        file.truncate(size := change.get("size", 0))  # a file that grows needs twice the memory
        for done in range(0, size, _PIECE):
            file.write(read(min(_PIECE, size - done)))
    os.utime(change["path"], ns=(change.get("modified", 0),) * 2)


@contextlib.contextmanager
def exchanged() -> Iterator[None]:
    """Passes on the changes before a wait, and loads those of other tasks after it."""
    try:
        save()
        loaded = dict(received).keys() - _inputs
        for path, version in versions().items() & at_start.items():
            if version and version[0] > _PIECE and path in loaded and not _thread._count():
                _blank.add(path)
                _write({"path": path, "size": version[0]}, bytes, "r+b")
        yield
    except BaseException:  # the function has not waited
        _apply()  # also drops what it has saved
        raise
    load()


def _text(version: tuple[int, ...] | None) -> str:
    return f"{version[0]}:{version[1]}" if version else FOLDER


def changes() -> dict[str, str | None]:
    """Returns the paths that the attempt has changed: with a text for the version of a file, with FOLDER, or with None if they are deleted."""
    now = versions()
    return {
        **dict.fromkeys(at_start.keys() - now.keys()),
        **{path: _text(version) for path, version in now.items() - at_start.items()},
    }


def save() -> None:
    """Passes on what the attempt has changed. It raises HostError if that is too much."""
    if _blank:
        raise RuntimeError("an exception has interrupted the loading of the shared files after a wait")
    now = versions()
    with io.BufferedWriter(_Cluster(), _PIECE) as layer:

        def write(**change: Any) -> None:
            layer.write(json.dumps(change).encode() + b"\n")

        for path in sorted(at_start.keys() - now.keys()):
            write(path=path, deleted=True)
        for path, version in sorted(
            now.items() - at_start.items() | {(path, now[path]) for path in copies & now.keys()}
        ):
            if version is None:
                write(path=path, folder=True)
                continue
            write(
                path=path,
                size=version[0],
                modified=version[1],
                **({"copy": True} if version == at_start.get(path) else {}),
            )
            with open(path, "rb") as file:
                while piece := file.read(_PIECE):
                    layer.write(piece)


def note_module_files() -> None:
    """Remembers which files belong to the module, so that ``offer_outputs`` can tell them from new ones."""
    _module_files.update(versions(_WORKING_DIRECTORY))


def offer_outputs() -> None:
    """Sends the files that the call keeps. They are in /tmp, or were written with a relative path."""
    sources = {path: path for path, version in versions("/tmp", skip_caches=False).items() if version}
    for path, version in versions(_WORKING_DIRECTORY).items() - _module_files.items():
        name = "/tmp" + path.removeprefix(_WORKING_DIRECTORY)
        if version and (name not in sources or _is_newer(path, name)):
            sources[name] = path
    for name, path in sorted(sources.items()):
        if _host.call(_host.OFFER, json.dumps({"path": name, "size": os.path.getsize(path)}).encode()) == b"true":
            with open(path, "rb") as file:
                while piece := file.read(_PIECE):
                    _host.call(_host.SHARE, piece)


def _is_newer(path: str, other: str) -> bool:
    return os.stat(path).st_mtime_ns > os.stat(other).st_mtime_ns


def versions(root: str = "/", *, skip_caches: bool = True) -> Versions:
    found: Versions = {}
    folders = [root]
    while folders:
        for entry in os.scandir(folders.pop()):
            if not entry.is_dir():
                status = entry.stat()
                found[entry.path] = (status.st_size, status.st_mtime_ns, status.st_ino)
            elif entry.path not in PRIVATE and not (skip_caches and entry.name == "__pycache__"):
                found[entry.path] = None
                folders.append(entry.path)
    return found


def _create_folder(path: str) -> None:
    if not os.path.isdir(path):
        _create_folder(os.path.dirname(path))
        _remove(path)
        os.mkdir(path)


def _remove(path: str) -> None:
    if os.path.isdir(path):
        for name in os.listdir(path):
            _remove(f"{path}/{name}")
        os.rmdir(path)
    elif os.path.exists(path):
        os.remove(path)
