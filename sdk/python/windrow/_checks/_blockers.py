"""Finds all that stops the import of an application. After each missing variable or package, it imports again with a placeholder."""

from __future__ import annotations

import importlib.machinery
import importlib.util
import os
import sys
import time
from collections.abc import Callable

from .. import _traceback
from .._errors import DefinitionError
from .._standins import _unavailable
from . import _connects, _environment, _missing, _settings

_SECONDS = 40
"""The processor time after which no further import starts. The host ends one that takes too long, without its findings."""


class Search:
    """The blockers of an import."""

    def __init__(self) -> None:
        self._started = time.process_time()
        self._before = set(sys.modules)
        self.variables: dict[str, str] = {}
        """The missing environment variables with their places."""
        self.error: BaseException | None = None
        """What has ended the last import, and has no placeholder."""

    def run(self, load: Callable[[], object]) -> None:
        """Imports until that succeeds, or fails in a way that no placeholder helps."""
        while True:
            try:
                with _unavailable.replacing_failed_imports():
                    load()
                return
            except BaseException as e:  # also SystemExit
                if not self._replace(e) or time.process_time() - self._started > _SECONDS:
                    self.error = _unavailable_apps() or e
                    return
            _missing.install()
            self._forget_modules()

    def has_placeholders(self) -> bool:
        """Reports whether a variable or a package is missing."""
        return bool(self.variables or _missing.packages)

    def faults(self) -> list[str]:
        """Returns the blockers with their places, except the missing packages."""
        found = []
        if self.variables:
            lines = [f'{name} = ""' + (f"  # {place}" if place else "") for name, place in self.variables.items()]
            intro = "the project needs environment variables. Tasks have neither those of your machine nor those in .env, so set them in pyproject.toml:"
            found.append("\n".join([intro, "[tool.windrow.env]", *lines]))
        if self.error:
            text = describe(self.error)
            is_certain = isinstance(self.error, DefinitionError) or not self.has_placeholders()
            found.append(
                text if is_certain else f"with placeholders for what is missing, the import has ended at {text}"
            )
        return found

    def _replace(self, error: BaseException) -> bool:
        """Adds placeholders for the cause of an error, and reports whether there are new ones."""
        for cause in _traceback.causes(error):
            place = _traceback.place(cause.__traceback__) or _traceback.place(error.__traceback__)
            if names := [
                name for name in _settings.missing(cause) or _environment.blamed(cause) if name not in self.variables
            ]:
                for name in names:
                    self.variables[name], os.environ[name] = (
                        _environment.place(name) or place,
                        _environment.placeholder(name),
                    )
                return True
            top = (cause.name or "").partition(".")[0] if isinstance(cause, ModuleNotFoundError) else ""
            if (
                top
                and top not in sys.modules
                and top not in _missing.packages
                and not _unavailable.find(top)
                and not importlib.util.find_spec(top)
            ):
                _missing.packages[top] = place
                return True
        return False

    def _forget_modules(self) -> None:
        """Lets the next import run the user's files again. Django cannot be set up twice, so after its settings it starts anew, with its apps."""
        conf = sys.modules.get("django.conf")
        files = {
            name: str(vars(module).get("__file__") or "")
            for name, module in sys.modules.items()
            if name not in self._before and module
        }
        suffixes = tuple(importlib.machinery.EXTENSION_SUFFIXES)  # compiled code cannot be loaded twice
        kept = {"windrow", "celery", "kombu", "billiard", *sys.stdlib_module_names}
        kept |= {name.partition(".")[0] for name, file in files.items() if file.endswith(suffixes)}
        everything = conf is not None and conf.settings.configured
        for name, file in files.items():
            if (file and _traceback.package(file) is None) or (everything and name.partition(".")[0] not in kept):
                del sys.modules[name]


def _unavailable_apps() -> DefinitionError | None:
    """Returns an error that lists the apps of Django that cannot work."""
    conf = sys.modules.get("django.conf")
    apps = conf.settings.INSTALLED_APPS if conf and conf.settings.configured else ()
    faults = [f"INSTALLED_APPS has {app}, but {package}" for app in apps if (package := _unavailable.find(app))]
    return DefinitionError("\n".join(faults)) if faults else None


def describe(error: BaseException) -> str:
    """Returns an exception that has ended an import, with its place."""
    error = _settings.explain(error) or error
    if isinstance(error, DefinitionError):
        return str(error)
    advice = _connects.advice(error) or _environment.advice(error)
    text = ": ".join(filter(None, [_traceback.place(error.__traceback__), type(error).__name__, str(error), advice]))
    text = text if len(text) < 1000 else text[:1000] + " …"
    cause = _traceback.origin(error)
    return text if cause in text or not error.__traceback__ else f"{text}\nThe cause is at {cause}"
