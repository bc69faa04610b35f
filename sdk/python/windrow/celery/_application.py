"""Finds a Celery application by its name."""

from __future__ import annotations

import importlib
import types
from typing import Any

from celery import Celery
from celery.app.utils import find_app

from .._errors import DefinitionError


def find(name: str) -> Any:
    """Returns the application that ``celery -A`` finds for a name such as proj, proj.celery or proj.celery:app."""
    failures: list[Exception] = []  # find_app takes these errors of the project's code for a wrong guess of its own

    def load(module: str, package: str | None = None) -> types.ModuleType:
        try:
            return importlib.import_module(module, package)
        except (AttributeError, ImportError, ValueError) as e:
            if not (isinstance(e, ModuleNotFoundError) and e.name == module):
                failures.append(e)
            raise

    try:
        app = find_app(name, imp=load)
    except (AttributeError, ImportError, ValueError):
        app = None
    if isinstance(app, Celery):
        return app
    if failures:
        raise failures[0]
    raise DefinitionError(
        f"{name} does not name a Celery application: write its module and its variable, as in proj.celery:app"
    )
