"""Translates Airflow's ids to Windrow's names. Different ids always have different names.

Usual ids stay readable. All others end with three hyphens and a digest, which no usual id can produce.
"""

from __future__ import annotations

import hashlib
import re

_LIMIT = 110  # leaves room for the ends of helpers within 128 bytes
_TASK = re.compile(r"\w+([.-]\w+)*", re.ASCII)
_DAG = re.compile(r"(?!.*---)\w[\w.-]*", re.ASCII)
_URI = re.compile(r"[a-z]\w*://[\w.-]+(/[\w.-]+)*|(?!.*---)\w[\w.-]*", re.ASCII)


def _name(text: str, usual: re.Pattern[str], readable: str) -> str:
    if usual.fullmatch(text) and "---" not in text and len(readable) <= _LIMIT:
        return readable
    start = re.sub(r"\W+", "_", text, flags=re.ASCII)[: _LIMIT - 23] or "_"
    return f"{start}---{hashlib.sha256(text.encode(errors='surrogatepass')).hexdigest()[:20]}"


def workflow(dag_id: str) -> str:
    """Returns the name of a DAG's workflow."""
    return _name(dag_id, _DAG, dag_id)


def step(task: str) -> str:
    """Returns the name of a task's step: ``load--eu`` for ``load.eu``, and ``_1st`` for ``1st``."""
    return re.sub(r"^(?=_*\d)", "_", _name(task, _TASK, task.replace(".", "--")))


def task_id(step: str) -> str | None:
    """Returns the id of a step's task. It is None for helpers and for unusual ids."""
    return None if "---" in step else re.sub(r"^_(?=_*\d)", "", step).replace("--", ".")


def helper(name: str, purpose: str) -> str:
    """Returns the name of a step or task that no task of the DAG has."""
    return f"{name}---{purpose}"


def task(dag_id: str, step: str) -> str:
    """Returns the name of the task in the module, which cannot start with a digit."""
    name = workflow(dag_id)
    return f"{name}.{step}" if name[0].isalpha() else f"_{name}.{step}"


def asset(uri: str) -> str:
    """Returns the name of an asset: ``s3::bucket:eu:sales.csv`` for ``s3://bucket/eu/sales.csv``."""
    return _name(uri, _URI, uri.replace("://", "::").replace("/", ":"))


def alias(name: str) -> str:
    """Returns the name of the asset that has the events of an alias."""
    return f"alias:{workflow(name)}"
