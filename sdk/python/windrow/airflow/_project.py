"""What depends on the whole project, such as the version of Airflow for which it was written."""

from __future__ import annotations

import functools
import os
import re
from typing import NamedTuple

_SIGNS = {
    "3": re.compile(rb"^\s*(?:from|import)\s+airflow\.(?:sdk|providers\.standard)\b", re.MULTILINE),
    "history": re.compile(rb"prev_\w+_success"),
    "events": re.compile(rb"\boutlet_events\b|\bMetadata\("),
}


class Version(NamedTuple):
    """A major version of Airflow, and why it was chosen."""

    major: int
    reason: str


def release() -> tuple[int, ...]:
    """Returns the numbers of the version that the project names, such as (2, 9, 1) or (3,). It is empty if the project names none."""
    return tuple(map(int, re.findall(r"\d+", os.environ.get("AIRFLOW_VERSION", ""))))


def version(file: str) -> Version:
    """Returns the version whose rules apply to a DAG file."""
    if given := os.environ.get("AIRFLOW_VERSION"):
        return Version(3 if release() >= (3,) else 2, f"the project has Airflow {given}")
    if mentions(file, "3"):
        return Version(3, "the files import airflow.sdk or airflow.providers.standard")
    return Version(2, "no file imports airflow.sdk or airflow.providers.standard")


def mentions(file: str, sign: str) -> bool:
    """Reports whether the project of a DAG file has one of the signs in its code."""
    folders = (os.environ.get("AIRFLOW_HOME"), os.environ.get("AIRFLOW__CORE__DAGS_FOLDER"), os.getcwd(), "/app")
    file = os.path.abspath(file)
    return sign in _signs(next((one for one in folders if one and file.startswith(one + "/")), os.path.dirname(file)))


@functools.cache
def _signs(folder: str) -> frozenset[str]:
    found: set[str] = set()
    for inner, folders, files in os.walk(folder):
        folders[:] = [name for name in folders if name != "site-packages" and not name.startswith(".")]
        for name in files:
            if name.endswith((".py", ".sql", ".sh")):
                with open(os.path.join(inner, name), "rb") as file:
                    text = file.read()
                found.update(sign for sign, pattern in _SIGNS.items() if sign not in found and pattern.search(text))
    return frozenset(found)
