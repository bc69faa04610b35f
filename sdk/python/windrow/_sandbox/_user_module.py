"""Imports the user's module. Its file can have the name of a standard module, such as queue.py."""

from __future__ import annotations

import importlib
import importlib.util
import os
import sys
import types

from .. import _traceback


def load(entry: str, folder: str) -> None:
    """Imports a module from a folder. Other modules cannot import it if a standard module has the same name."""
    top = entry.partition(".")[0]
    if top not in sys.stdlib_module_names:
        importlib.import_module(entry)
        return
    file = os.path.join(folder, entry + ".py")
    if not os.path.isfile(file):
        raise ImportError(f"rename the folder {top}: Python has a standard module with the same name")
    name = f"_user_{entry}"
    spec = importlib.util.spec_from_file_location(name, file)
    assert spec and spec.loader
    sys.modules[name] = module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)


def advice(error: BaseException) -> str:
    """Returns advice if an import has found a standard module instead of the user's file, or ""."""
    name = ""
    if isinstance(error, ImportError):
        name = (error.name or "").partition(".")[0]
    elif isinstance(error, AttributeError) and isinstance(error.obj, types.ModuleType):
        name = error.obj.__name__
    if name not in sys.stdlib_module_names:
        return ""
    for folder in sys.path:
        for file in (name + ".py", name):
            path = os.path.join(folder, file)
            if _traceback.package(path) is None and os.path.exists(path):
                return f"rename {file}: Python has a standard module with the same name"
    return ""
