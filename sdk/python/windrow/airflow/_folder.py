"""Imports the DAG files of a folder: those that Airflow would import."""

from __future__ import annotations

import importlib.util
import os
import re
import sys
import types
from collections.abc import Callable

from .._errors import DefinitionError
from . import _graph, _ignore

_SYNTAX = "AIRFLOW__CORE__DAG_IGNORE_FILE_SYNTAX"
_USES_SDK = re.compile(rb"^\s*(?:from|import)\s+windrow\b", re.MULTILINE)


def load(folder: str, failed: Callable[[BaseException], None] | None = None) -> None:
    """Imports the files with DAGs, and those with tasks of this SDK. With ``failed``, an exception does not prevent the import of the
    other files.
    """
    folder = os.path.abspath(folder)
    if folder not in sys.path:
        sys.path.insert(0, folder)
    if os.path.isdir(packages := os.path.join(folder, "src")):
        sys.path.insert(sys.path.index(folder) + 1, packages)
    modules = []
    for path in _dag_files(folder):
        try:
            modules.append(_import(folder, path))
        except Exception as e:
            if failed is None:
                raise
            failed(e)
    _graph.drop_unregistered(modules)


def _dag_files(folder: str) -> list[str]:
    """Returns the files to import. The default syntax of .airflowignore has changed in Airflow 3, so both must agree unless one is set."""

    def find(syntax: str) -> list[str]:
        return [path for path in _ignore.files(folder, syntax) if _can_have_dags(os.path.join(folder, path))]

    if syntax := os.environ.get(_SYNTAX):
        if syntax not in ("glob", "regexp"):
            raise DefinitionError(f'{_SYNTAX} is "{syntax}": set it to "glob" or "regexp"')
        return find(syntax)
    found = find("glob")
    if unclear := sorted(set(found) ^ set(find("regexp or glob"))):
        raise DefinitionError(
            f".airflowignore excludes {', '.join(unclear[:5])} in only one of its two syntaxes. In pyproject.toml, under"
            f' [tool.windrow.env], set {_SYNTAX} to "regexp" (the default of Airflow 2) or "glob" (that of Airflow 3)'
        )
    return found


def _can_have_dags(file: str) -> bool:
    """Applies the test of Airflow's safe mode, and also accepts files that use this SDK."""
    if file.endswith(".zip"):
        import zipfile

        if not zipfile.is_zipfile(file):
            return False
        with zipfile.ZipFile(file) as archive:
            return any(_mentions_dags(archive.read(name)) for name in archive.namelist() if name.endswith(".py") and "/" not in name)
    if not file.endswith(".py"):
        return False
    with open(file, "rb") as source:
        text = source.read()
    is_safe_mode = os.environ.get("AIRFLOW__CORE__DAG_DISCOVERY_SAFE_MODE", "true").lower() in ("1", "t", "true")
    return not is_safe_mode or _mentions_dags(text) or _USES_SDK.search(text) is not None


def _mentions_dags(text: bytes) -> bool:
    text = text.lower()
    return b"airflow" in text and (b"dag" in text or b"asset" in text)


def _import(folder: str, path: str) -> types.ModuleType:
    """Imports a file unless another one has done so. Its name can be anything, also that of a standard module."""
    if path.endswith(".zip"):
        raise DefinitionError(f"{path}: Windrow cannot load DAGs from a zip file: unpack it, or list it in .airflowignore")
    file = os.path.join(folder, path)
    name = path.removesuffix(".py").removesuffix("/__init__").replace("/", ".")
    for known in (name, name.removeprefix("src.")):
        if os.path.abspath(getattr(sys.modules.get(known), "__file__", None) or "") == file:
            return sys.modules[known]
    if name in sys.modules or name.partition(".")[0] in sys.stdlib_module_names:
        name = f"_user_{name}"
    spec = importlib.util.spec_from_file_location(name, file)
    assert spec and spec.loader
    sys.modules[name] = module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module
