"""Loads the entry of an upload: a module with tasks or DAGs, a Celery application, or a folder with DAG files."""

from __future__ import annotations

import os
import sys
from typing import Any

from ._checks import _blockers
from ._sandbox import _user_module


def is_application(entry: str) -> bool:
    """Reports whether an entry is a Celery application, such as proj.celery:app, or a Django project."""
    return ":" in entry or entry == "windrow.django.project"


def load_celery(entry: str) -> Any:
    """Imports a Celery application, and returns the module that runs its attempts."""
    _blockers.check_versions()
    os.environ.setdefault("USE_FAST_LOCALS", "1")  # Celery then keeps the current task in a threading.local
    from .celery import _sandbox

    _sandbox.load(entry)
    return _sandbox


def load(entry: str, folder: str) -> None:
    """Imports the module with the tasks, and what belongs to it. The entry of a folder with DAG files is "windrow.airflow"."""
    from . import airflow  # makes Airflow's module names known

    if entry == airflow.__name__:
        from .airflow import _folder

        _folder.load(folder)
    else:
        _user_module.load(entry, folder)
    if airflow.is_used():
        from .airflow import _compile, _graph

        _graph.drop_unregistered(list(sys.modules.values()))
        _compile.finish()
