"""Sends requests of a Celery application to a Windrow server."""

from __future__ import annotations

import contextlib
import os
from typing import Any
from urllib.parse import SplitResult, quote, urlsplit

from celery.exceptions import ImproperlyConfigured
from kombu.exceptions import OperationalError
from kombu.utils import json

from .._tasks import _client


def request(app: Any, method: str, path: str, body: Any = None, **options: Any) -> dict[str, Any]:
    """Sends a request. Without a server, it raises kombu's OperationalError, as a broker would."""
    data = None if body is None else json.dumps(body).encode()
    url = _url(app)
    scheme = "https" if url.scheme == "windrows" else "http"
    try:
        return _client.request(
            method, path, data, servers=f"{scheme}://{url.netloc}" if url.netloc else None, **options
        )
    except ConnectionError as e:
        raise OperationalError(str(e)) from e


def _url(app: Any) -> SplitResult:
    """Returns the broker URL if it names a Windrow server. As Celery does, it reads the setting only once."""
    found: SplitResult | None = app.__dict__.get("windrow_url")
    if found is None:
        broker = app.conf.broker_url
        url = urlsplit(broker if isinstance(broker, str) else "")
        found = app.windrow_url = url if url.scheme in ("windrow", "windrows") else urlsplit("")
    return found


def module(app: Any, task: str) -> str:
    """Returns the module with a task of the application. Only tasks that are part of Celery, such as celery.starmap, need
    it. The upload can have another name than the application, as with Flask.
    """
    name = os.environ.get("WINDROW_MODULE") or _url(app).path.strip("/")
    if name:
        return name
    known: dict[str, str] = app.__dict__.setdefault("windrow_modules", {})
    if task not in known:
        # No server may answer, and the token may be unable to list modules.
        with contextlib.suppress(_client.APIError, OperationalError):
            known.update(modules(app, retry_for=0))
    name = known.get(task) or (app.main or "").partition(".")[0]
    if not name or name == "__main__":
        raise ImproperlyConfigured(
            f"no Windrow module has the task {task}: upload your application with `windrow push`, or set WINDROW_MODULE"
        )
    return name


def modules(app: Any, **options: Any) -> dict[str, str]:
    """Returns the module of each task that has its name from Celery."""
    listed = request(app, "GET", "/v1/modules?limit=1000", **options)["items"]
    return {task["name"]: module["name"] for module in listed for task in module["tasks"] if task.get("full_name")}


def submit(app: Any, form: dict[str, Any]) -> str:
    """Submits a canvas and returns the id of its run."""
    return str(request(app, "POST", "/v1/canvas?reuse_ids=true", form)["id"])


def submit_task(app: Any, form: dict[str, Any]) -> str:
    """Submits a task without callbacks and returns its id."""
    return str(request(app, "POST", "/v1/tasks?reuse_ids=true", form)["id"])


def path(id: str) -> str:
    """Returns the path of a task. Clients can choose its id."""
    return "/v1/tasks/" + quote(id, safe="")


def task(app: Any, id: str, wait: float = 0) -> dict[str, Any]:
    """Returns a task, and waits for its end. Celery reports unknown tasks as pending."""
    try:
        return request(app, "GET", path(id) + (f"?wait={wait:.3f}s" if wait else ""))
    except _client.APIError as e:
        if e.status == 404:
            return {"state": "pending"}
        raise


def exists(app: Any, id: str) -> bool:
    """Reports whether a server has a task. It is false if no server answers, so that a broker can work without one."""
    try:
        request(app, "GET", path(id), retry_for=0)
    except (_client.APIError, OperationalError):
        return False
    return True
