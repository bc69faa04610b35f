"""Adds advice for ``windrow import`` to the manifest of a Celery application. All errors and warnings come from the upload itself."""

from __future__ import annotations

from typing import Any

from .._checks import _environment, _inventory, _services
from . import _manifest, _migration, _sandbox


def describe() -> dict[str, Any]:
    """Returns the systems to which the tasks connect, and what to compare with a real worker."""
    app = _sandbox.app()
    moved = [task for task in _manifest.own(app) if not _migration.of(app).stays(task.name)]
    services = _manifest.services(app)
    known = {service.host for service in services}
    named = {name for task in moved for name in _manifest.connections(app, task)}
    report = {
        "services": [service.describe() for service in services],
        "connections": sorted(name for name in named - known if not name.endswith(_environment.PLACEHOLDER_DOMAIN)),
        "hosts": sorted(_services.web_hosts(map(_manifest.function, moved)) - known - named),
    }
    return {"report": report, "inventory": {"items": _inventory.take(app), "modules": _sandbox.preloaded}}
