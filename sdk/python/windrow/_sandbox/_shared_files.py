"""The files that the steps of a workflow run share. docs/abi.md describes the format."""

from __future__ import annotations

import io
import itertools
import json
import os
from typing import Any

from .._tasks import _host

_PRIVATE = frozenset({"/app/site-packages", "/dev", "/etc", "/lib", "/sdk"})
"""Folders of the runtime."""

_PIECE = 192 << 10

Versions = dict[str, "tuple[int, int, int] | None"]
"""All paths. A file has numbers that differ after each change, and a folder has None."""

received: set[str] = set()
"""The paths that earlier attempts have changed."""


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


def load() -> Versions:
    """Creates the files that earlier attempts of the run have left. The result is for ``save``."""
    layers = io.BufferedReader(_Cluster())
    for line in layers:
        change = json.loads(line)
        path = change["path"]
        received.add(path)
        if change.get("folder"):
            _create_folder(path)
            continue
        _remove(path)
        if not change.get("deleted"):
            _create_folder(os.path.dirname(path))
            with open(path, "wb") as file:
                file.truncate(size := change.get("size", 0))  # a file that grows needs twice the memory
                for done in range(0, size, _PIECE):
                    file.write(layers.read(min(_PIECE, size - done)))
            os.utime(path, ns=(change.get("modified", 0),) * 2)
    return _versions()


def save(before: Versions) -> None:
    """Passes on what the attempt has changed. It raises HostError if that is too much."""
    now = _versions()
    with io.BufferedWriter(_Cluster(), _PIECE) as layer:

        def write(**change: Any) -> None:
            layer.write(json.dumps(change).encode() + b"\n")

        for path in sorted(before.keys() - now.keys()):
            write(path=path, deleted=True)
        for path, version in sorted(now.items() - before.items()):
            if version is None:
                write(path=path, folder=True)
                continue
            write(path=path, size=version[0], modified=version[1])
            with open(path, "rb") as file:
                while piece := file.read(_PIECE):
                    layer.write(piece)


def _versions() -> Versions:
    found: Versions = {}
    folders = ["/"]
    while folders:
        for entry in os.scandir(folders.pop()):
            if not entry.is_dir():
                status = entry.stat()
                found[entry.path] = (status.st_size, status.st_mtime_ns, status.st_ino)
            elif entry.path not in _PRIVATE and entry.name != "__pycache__":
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
