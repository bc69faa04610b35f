"""Runs the code with which installed packages take part in the start of Python: their .pth files, and sitecustomize."""

from __future__ import annotations

import importlib.machinery
import os
import site

from .._traceback import root

warnings: list[str] = []
"""The files that have failed. Python only prints that, but here the sandbox can be the cause."""


def run(folder: str) -> None:
    """Does for a folder with packages what Python does for those that it has at its start."""
    if not os.path.isdir(folder):
        return
    for name in sorted(name for name in os.listdir(folder) if name.endswith(".pth") and not name.startswith(".")):
        printed: list[str] = []
        # The file's own code must see the real stderr.
        vars(site)["print"] = lambda text, into=printed, **_: into.append(text)
        try:
            site.addpackage(folder, name, None)
        finally:
            del vars(site)["print"]
        if printed:  # a title, the traceback, and a last line
            _warn(os.path.join(folder, name), printed[-2].strip())
    if spec := importlib.machinery.PathFinder.find_spec("sitecustomize", [folder]):
        try:
            importlib.import_module(spec.name)
        except Exception as e:
            _warn(str(spec.origin), f"{type(e).__name__}: {e}")


def _warn(file: str, error: str) -> None:
    warnings.append(
        f"{file.removeprefix(root)} has failed at the start of Python, so tasks run without what it does: {error}"
    )
