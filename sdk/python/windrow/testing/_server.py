"""The node on which tests run workflows. It starts with the first such test, and ends with the process."""

from __future__ import annotations

import atexit
import functools
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import time

_START_TIME = 60  # seconds
_OPTIONS = {
    "http-addr": "127.0.0.1:0",
    "raft-addr": "127.0.0.1:0",
    "log-format": "json",
    "concurrency": "8",
    "min-free-disk": "512MiB",
    "prepare-languages": "false",
    "allow-weak-sandbox": "true",  # it runs only the relay
}


def binary() -> str | None:
    """Returns the path of windrowd, or None if it is not installed."""
    return shutil.which(os.environ.get("WINDROWD", "windrowd"))


@functools.cache
def url() -> str:
    """Returns the address of the node, and starts it if necessary."""
    program = binary()
    if program is None:
        raise RuntimeError(
            "the test of a workflow needs the binary windrowd: add its folder to PATH, or set WINDROWD to its path."
            " Tests of single tasks do not need it"
        )
    folder = pathlib.Path(tempfile.mkdtemp(prefix="windrow-test-"))
    log = folder / "log"
    with log.open("wb") as output:
        process = subprocess.Popen(
            [program, f"--data-dir={folder / 'data'}", *(f"--{name}={value}" for name, value in _OPTIONS.items())],
            env={name: value for name, value in os.environ.items() if not name.startswith(("WINDROW_", "OTEL_"))},
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
        )
    atexit.register(_stop, process, folder)
    deadline = time.monotonic() + _START_TIME
    while process.poll() is None and time.monotonic() < deadline:
        for line in log.read_text().splitlines(keepends=True):
            if '"msg":"ready"' in line and line.endswith("\n"):
                return str(json.loads(line)["http"])
        time.sleep(0.01)
    raise RuntimeError(f"{program} did not start:\n{log.read_text()}")


def _stop(process: subprocess.Popen[bytes], folder: pathlib.Path) -> None:
    process.kill()
    process.wait()
    shutil.rmtree(folder, ignore_errors=True)
