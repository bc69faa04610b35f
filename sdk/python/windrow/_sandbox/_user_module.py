"""Imports the user's module. Its file can have the name of a standard module, such as queue.py."""

from __future__ import annotations

import importlib
import importlib.util
import os
import sys
import types

from .. import _traceback


def add_src(upload: str) -> None:
    """Lets imports find the modules in the project's folder src, unless that is a package itself."""
    src = os.path.join(upload, "src")
    if os.path.isdir(src) and not os.path.exists(os.path.join(src, "__init__.py")):
        sys.path.insert(sys.path.index(upload), src)


def folder_of(entry: str, upload: str) -> str:
    """Returns the folder from which a module is imported: that of the upload, or its src."""
    src = os.path.join(upload, "src")
    top = os.path.join(src, entry.partition(".")[0])
    return src if src in sys.path and (os.path.isdir(top) or os.path.isfile(f"{top}.py")) else upload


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
