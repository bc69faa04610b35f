"""Loads the entry of an upload: a module with tasks or DAGs, or a folder with DAG files."""

from __future__ import annotations

import sys

from ._sandbox import _user_module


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
