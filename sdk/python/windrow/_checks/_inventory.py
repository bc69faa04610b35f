"""Lists what a loaded Celery application has, for ``windrow import celery --compare``.

The command also runs this file in the user's own Python, so it imports nothing of Windrow. The arguments are then the application, the
file for the result, and modules that tasks import when they run.
"""

from __future__ import annotations

import contextlib
import glob
import importlib
import json
import os
import sys
import time
import weakref
from collections.abc import Iterator
from typing import Any


def take(app: Any) -> dict[str, list[str]]:
    """Returns the items of each kind."""
    conf = sys.modules.get("django.conf")
    settings = conf.settings if conf and conf.settings.configured else None
    entries = (app.conf.beat_schedule or {}).items()
    found = {
        "tasks": [name for name in app.tasks if not name.startswith("celery.") and not _is_built_in(app.tasks[name])],
        "signal receivers": list(_receivers(settings)),
        "translations": list(_translations(settings)) if settings else [],
        "time zones": [
            f"Celery: {app.timezone}",
            f"local time: {time.strftime('%z')}",
            *([f"Django: {settings.TIME_ZONE}"] if settings else []),
        ],
        "periodic tasks": [
            f"{name}: {entry.get('task')} at {entry.get('schedule')!r}".partition(" object at 0x")[0]
            for name, entry in entries
        ],
    }
    return {kind: sorted(set(items)) for kind, items in found.items()}


def _is_built_in(value: Any) -> bool:
    return str(getattr(value, "__module__", "")).partition(".")[0] in ("celery", "windrow")


def _receivers(settings: Any) -> Iterator[str]:
    """Yields the receivers of the signals of Django and Celery, except those that belong to a worker."""
    kinds = tuple(
        sys.modules[name].Signal for name in ("django.dispatch", "celery.utils.dispatch") if name in sys.modules
    )
    names: dict[Any, str] = {}
    for module in list(sys.modules.values()):
        for name, value in list(getattr(module, "__dict__", {}).items()):
            if issubclass(type(value), kinds):
                names[value] = min(name, names.get(value, name))
    models = (
        sys.modules["django.apps"].apps.get_models(include_auto_created=True)
        if settings and "django.apps" in sys.modules
        else []
    )
    senders = {id(model): f" from {model._meta.label}" for model in models}
    for signal, name in names.items():
        for (_, sender), receiver, *_ in (
            list(signal.receivers) if name != "setting_changed" else []
        ):  # only tests send that one
            if isinstance(receiver, weakref.ReferenceType):
                receiver = receiver()
            receiver = getattr(receiver, "func", receiver)
            if receiver is not None and not _is_built_in(receiver):
                yield f"{name}{senders.get(sender, '')}: {receiver.__module__}.{getattr(receiver, '__qualname__', type(receiver).__name__)}"


def _translations(settings: Any) -> Iterator[str]:
    """Yields the folders with translations, each with its languages."""
    from django.apps import apps

    yield f"default language: {settings.LANGUAGE_CODE if settings.USE_I18N else None}"
    folders = {f"LOCALE_PATHS[{index}]": str(folder) for index, folder in enumerate(settings.LOCALE_PATHS)}
    folders.update({config.name: os.path.join(config.path, "locale") for config in apps.get_app_configs()})
    for name, folder in folders.items():
        if files := glob.glob(os.path.join(glob.escape(folder), "*", "LC_MESSAGES", "django.mo")):
            yield f"{name}: {' '.join(sorted(file.split(os.sep)[-3] for file in files))}"


def _main(entry: str, output: str, *modules: str) -> None:
    """Creates a real worker, but does not start it."""
    from celery.app.utils import find_app

    if os.path.isdir("src") and not os.path.exists(os.path.join("src", "__init__.py")):
        sys.path.append(os.path.abspath("src"))
    app = find_app(entry.removesuffix(":"))
    app.set_current()
    worker = app.Worker(quiet=True, concurrency=1, redirect_stdouts=False)  # noqa: F841 its receivers end with it
    for name in modules:
        with contextlib.suppress(Exception):
            importlib.import_module(name)
    with open(output, "w", encoding="utf-8") as file:
        json.dump(take(app), file)
    os._exit(0)  # the project can have started threads


if __name__ == "__main__":
    _main(*sys.argv[1:])
