"""Loads a Django project in the sandbox. The entry of a folder with manage.py is ``windrow.django.project``."""

from __future__ import annotations

import importlib
import importlib.util
import logging
import os
import re
from typing import Any

from .._errors import DefinitionError
from .._sandbox import _user_module
from .._standins import _missing_files
from .._tasks import _task
from . import _databases, _setup

_SETTINGS = re.compile(r"""DJANGO_SETTINGS_MODULE["']\s*,\s*["']([\w.]+)["']""")


def load(folder: str) -> None:
    """Sets up Django, imports the modules with tasks, and prepares what the first query of each attempt needs."""
    if "DJANGO_SETTINGS_MODULE" not in os.environ:
        os.environ["DJANGO_SETTINGS_MODULE"] = _settings(
            os.path.join(_user_module.folder_of("manage", folder), "manage.py")
        )
    _missing_files.watch()
    _databases.install_drivers()
    import django

    django.setup()
    _setup.run_checks()
    _quiet()
    from django.apps import apps

    for app in apps.get_app_configs():
        if importlib.util.find_spec(f"{app.name}.tasks"):
            importlib.import_module(f"{app.name}.tasks")
    _databases.prepare()
    if django.VERSION >= (6,):
        _add_tasks()
    for task in _task.tasks.values():
        task.capabilities += [f"connection:{name}" for name in _databases.hosts]
    if not _task.tasks:
        raise DefinitionError(
            "this project has no tasks: put functions with @task into tasks.py of an app in INSTALLED_APPS. For"
            ' django.tasks, the settings need TASKS = {"default": {"BACKEND": "windrow.django.Backend"}}. For Celery, push the'
            " application, such as shop.celery:app"
        )
    _databases.warm()


def _quiet() -> None:
    """Removes what the log of a task would have twice: Django prints its records itself if DEBUG is set, and reports the state
    of each task.
    """
    django = logging.getLogger("django")
    if logging.getLogger().handlers:
        django.handlers[:] = [handler for handler in django.handlers if type(handler) is not logging.StreamHandler]
    logging.getLogger("django.tasks").disabled = True


def _settings(file: str) -> str:
    """Returns the name of the settings that manage.py uses."""
    with open(file, encoding="utf-8") as text:
        found = _SETTINGS.search(text.read())
    if not found:
        raise DefinitionError(
            "manage.py does not set DJANGO_SETTINGS_MODULE: name your settings in pyproject.toml:\n"
            '[tool.windrow.env]\nDJANGO_SETTINGS_MODULE = "shop.settings"'
        )
    return found[1]


def _add_tasks() -> None:
    """Makes the tasks of django.tasks those of the module."""
    from . import _attempt
    from ._backend import Backend, priority

    for task in Backend.defined:
        options: dict[str, Any] = {"name": task.module_path, "queue": task.queue_name, **task.options}
        if task.priority:
            options["priority"] = priority(task.priority)
        _task.task(**options)(_attempt.function(task))
