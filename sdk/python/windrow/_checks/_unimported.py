"""Finds files whose tasks and workflows are missing in a module, because nothing imports them."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Iterator

_IMPORTS = rb"(?m)^(from|import) windrow\b"
_DEFINES = rb"(?m)^(@(\w+\.)?(task|workflow)\b|(\w+\.)?schedule\()"


def _defines(path: str) -> bool:
    with open(path, "rb") as file:
        text = file.read()
    return bool(re.search(_IMPORTS, text) and re.search(_DEFINES, text))


def beside(entry: str, folder: str) -> Iterator[str]:
    """Yields the modules that are imported together with a tasks.py."""
    *package, last = entry.split(".")
    for name in ("flows", "workflows") if last == "tasks" else ():
        path = os.path.join(folder, *package, name + ".py")
        if os.path.isfile(path) and _defines(path):
            yield ".".join([*package, name])


def warnings(entry: str, folder: str) -> Iterator[str]:
    """Yields a line for each such file of an upload, whose entry is already imported."""
    for parent, folders, files in os.walk(folder):
        folders[:] = sorted(filter(str.isidentifier, folders))  # without site-packages
        for name in sorted(files):
            path = os.path.relpath(os.path.join(parent, name), folder)
            module = path.removesuffix(".py").replace(os.sep, ".").removesuffix(".__init__")
            if os.path.join(folder, "src") in sys.path and module not in sys.modules:
                module = module.removeprefix("src.")
            if not name.endswith(".py") or module == entry or module in sys.modules:
                continue
            if _defines(os.path.join(parent, name)):
                yield f'the tasks, workflows and schedules in {path} are left out: add "import {module}" at the end of {entry}'
