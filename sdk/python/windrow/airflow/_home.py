"""Puts the user's files where Airflow has them: in AIRFLOW_HOME, with the DAG folder and the plugins on Python's path."""

from __future__ import annotations

import os
import shutil
import sys

from .. import _traceback

_NOT_THE_USERS = ("site-packages", "windrow.json", ".windrow")

places: list[str] = []
"""The folders that contain the user's files."""


def move(upload: str, homes: list[str]) -> str:
    """Moves the user's files from the folder of the upload to the first home, and returns that. The others get copies."""
    home = os.environ.get("AIRFLOW_HOME", homes[0]).rstrip("/")
    os.makedirs(home, exist_ok=True)
    for name in os.listdir(upload):
        if name not in _NOT_THE_USERS:
            os.rename(os.path.join(upload, name), os.path.join(home, name))
    if not os.path.exists(data := os.path.join(home, "data")):  # usually a volume
        os.mkdir(data)
    for other in homes:
        if not f"{home}/".startswith(f"{other}/"):
            shutil.copytree(home, other, dirs_exist_ok=True)
    places[:] = dict.fromkeys([home, *homes])
    return home


def enter(home: str, folder: str) -> None:
    """Prepares the process as Airflow's settings.prepare_syspath does. As in most images of Airflow, the home itself is on the path, too."""
    plugins, config = (os.path.join(os.path.dirname(folder), name) for name in ("plugins", "config"))
    os.chdir(home)
    _traceback.root = home + "/"
    os.environ["AIRFLOW_HOME"] = home
    os.environ.setdefault("AIRFLOW__CORE__DAGS_FOLDER", folder)
    plugins = os.environ.setdefault("AIRFLOW__CORE__PLUGINS_FOLDER", plugins)
    sys.path[:0] = [os.path.abspath(path) for path in os.environ.get("PYTHONPATH", "").split(":") if _is_new(path)]
    for path in (folder, config, plugins, home, f"{folder}/src", f"{home}/src"):
        if _is_new(path):
            sys.path.append(os.path.abspath(path))


def _is_new(path: str) -> bool:
    return os.path.isdir(path) and os.path.abspath(path) not in sys.path
