"""Finds the files of a DAG folder that Airflow would import."""

from __future__ import annotations

import os
import pathlib
import re
import zipfile

from .._errors import DefinitionError
from . import _ignore

_SYNTAX = "AIRFLOW__CORE__DAG_IGNORE_FILE_SYNTAX"
_USES_SDK = re.compile(rb"^\s*(?:from|import)\s+windrow\b", re.MULTILINE)


def dag_files(folder: str) -> list[str]:
    """Returns the paths of the files to import, in order. It replaces each zip file with DAGs by a folder with its content."""
    found = []
    for name in _listed(folder):
        path = os.path.join(folder, name)
        found += _unpack(path) if name.endswith(".zip") else [path]
    return found


def plugin_files(folder: str) -> list[str]:
    """Returns the paths of the plugins that can have macros or listeners. The other parts of plugins extend Airflow's own processes."""
    paths = (
        [os.path.join(folder, name) for name in _ignore.files(folder, "glob") if name.endswith(".py")]
        if os.path.isdir(folder)
        else []
    )
    part = re.compile(rb"\bmacros\b[^=\n]*=|\blisteners *=(?! *\[\])")
    return [
        path for path in paths if b"AirflowPlugin" in (text := pathlib.Path(path).read_bytes()) and part.search(text)
    ]


def _listed(folder: str) -> list[str]:
    """Applies .airflowignore. Its default syntax has changed in Airflow 3, so both must agree if the version is unknown."""

    def find(syntax: str) -> list[str]:
        return [name for name in _ignore.files(folder, syntax) if _can_have_dags(os.path.join(folder, name))]

    version = os.environ.get("AIRFLOW_VERSION", "").partition(".")[0]
    if syntax := os.environ.get(_SYNTAX) or (version and ("regexp" if version in ("1", "2") else "glob")):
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
    if file.endswith(".zip") and zipfile.is_zipfile(file):
        with zipfile.ZipFile(file) as archive:
            return any(
                _passes_safe_mode(archive.read(name))
                for name in archive.namelist()
                if name.endswith(".py") and "/" not in name
            )
    if not file.endswith(".py"):
        return False
    with open(file, "rb") as source:
        return _passes_safe_mode(source.read())


def _passes_safe_mode(text: bytes) -> bool:
    """Applies the test of Airflow's might_contain_dag, and also accepts files that use this SDK."""
    if os.environ.get("AIRFLOW__CORE__DAG_DISCOVERY_SAFE_MODE", "true").lower() not in ("1", "t", "true"):
        return True
    lower = text.lower()
    return (b"airflow" in lower and (b"dag" in lower or b"asset" in lower)) or _USES_SDK.search(text) is not None


def _unpack(path: str) -> list[str]:
    """Returns the DAG files of a zip file. As in Airflow, only those at its top count."""
    with zipfile.ZipFile(path) as archive:
        os.remove(path)
        archive.extractall(path)
    files = [os.path.join(path, name) for name in sorted(os.listdir(path)) if name.endswith(".py")]
    return list(filter(_can_have_dags, files))
