"""Loads the entry of an upload: a module with tasks or DAGs, a Celery application, or a folder with DAG files."""

from __future__ import annotations

import os
import sys
from typing import Any

from ._checks import _connects, _unimported
from ._errors import DefinitionError
from ._sandbox import _user_module
from ._standins import _missing_files


def is_application(entry: str) -> bool:
    """Reports whether an entry is a Celery application, such as proj.celery:app, or a Django project."""
    return ":" in entry or entry == "windrow.django.project"


def load_celery(entry: str) -> Any:
    """Imports a Celery application, and returns the module that runs its attempts."""
    _connects.watch()
    os.environ.setdefault("USE_FAST_LOCALS", "1")  # Celery then keeps the current task in a threading.local
    from .celery import _sandbox

    _sandbox.load(entry)
    return _sandbox


def load_dags(upload: str, layout: dict[str, Any], settings: dict[str, Any] | None = None) -> Any:
    """Imports DAG files, and returns the object that runs their attempts. ``layout`` is the type Airflow of the package runtime/source."""
    from .airflow import _folder, _home, _withheld

    for volume in layout.get("volumes", []):
        _missing_files.shared[volume] = f"tasks do not get the volume {volume}: keep its files in a database or in S3"
    _withheld.watch(layout.get("withheld", []))
    home = _home.move(upload, layout["homes"]) if layout.get("homes") else upload
    _missing_files.watch(*_home.places)
    folder = _folder.Folder(home, layout["folder"], layout.get("file", ""), settings)
    if layout.get("file"):
        folder.require_all()
    return folder


def load(entry: str, folder: str) -> None:
    """Imports the module with the tasks. The entry "windrow.airflow" means all DAG files of the folder, of which none may be broken."""
    from . import airflow  # makes Airflow's module names known

    if entry == airflow.__name__:
        load_dags(folder, {"folder": "."}).require_all()
        return
    folder = _user_module.folder_of(entry, folder)
    for module in (entry, *_unimported.beside(entry, folder)):
        _user_module.load(module, folder)
    if airflow.is_used():
        if sys.platform == "wasi":
            raise DefinitionError(
                "this module imports Airflow: upload its DAG file or the DAG folder with windrow push"
            )
        from .airflow import _compile, _graph

        _graph.drop_unregistered(list(sys.modules.values()))
        _compile.finish()
