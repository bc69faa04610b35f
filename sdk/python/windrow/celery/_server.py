"""Sends requests of a Celery application to a Windrow server: over HTTP, or in a sandbox through its host."""

from __future__ import annotations

import contextlib
import datetime
import json
import os
import time
from typing import Any, NamedTuple
from urllib.parse import SplitResult, quote, urlsplit

from celery.exceptions import ImproperlyConfigured
from kombu.exceptions import OperationalError

from .._tasks import _client, _host
from . import _attempt, _names, _values

NOTES = "x-windrow-celery"
"""The member of a task's schema in which the upload notes its name in Celery, and whether it must run step by step."""

MAX_CALL = 180_000
"""The bytes of a call or canvas that a task can send."""

_MOMENT = 0.01  # seconds for which a task waits in its slot

_LIST_AGE = 30.0  # seconds after which a program sees a new upload


def request(app: Any, method: str, path: str, body: Any = None, **options: Any) -> dict[str, Any]:
    """Sends a request, whose body is JSON values or bytes. Without a server, it raises kombu's OperationalError, as a broker would."""
    data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
    if _attempt.current:
        status, _, text = _attempt.ask(_host.API, f"{method} {path}\n".encode() + (data or b"")).partition(b"\n")
        found: dict[str, Any] = json.loads(text or b"{}")
        if int(status) >= 400:
            raise _client.APIError(int(status), found)
        return found
    url = _url(app)
    scheme = "https" if url.scheme == "windrows" else "http"
    try:
        return _client.request(
            method, path, data, servers=f"{scheme}://{url.netloc}" if url.netloc else None, **options
        )
    except ConnectionError as e:
        raise OperationalError(str(e)) from e


def find(app: Any, path: str, **options: Any) -> dict[str, Any] | None:
    """Returns an object, or None if it does not exist."""
    try:
        return request(app, "GET", path, **options)
    except _client.APIError as e:
        if e.status == 404:
            return None
        raise


def _url(app: Any) -> SplitResult:
    """Returns the broker URL if it names a Windrow server. As Celery does, it reads the setting only once."""
    found: SplitResult | None = app.__dict__.get("windrow_url")
    if found is None:
        broker = app.conf.broker_url
        url = urlsplit(broker if isinstance(broker, str) else "")
        found = app.windrow_url = url if url.scheme in ("windrow", "windrows") else urlsplit("")
    return found


class Uploaded(NamedTuple):
    """A task of an uploaded Celery application."""

    module: str
    step_by_step: bool
    schedules: frozenset[str] = frozenset()
    """The names of the module's schedules."""


def uploaded(app: Any, max_age: float = _LIST_AGE, **options: Any) -> dict[str, Uploaded]:
    """Returns the tasks of all Celery applications in the namespace, by their names in Celery. The list can be max_age seconds old."""
    found: dict[str, Uploaded]
    read_at, found = app.__dict__.get("windrow_uploaded", (None, {}))
    if read_at is None or time.monotonic() - read_at >= max_age:
        found = {}
        for module in request(app, "GET", "/v1/modules?limit=1000", **options)["items"]:
            schedules = frozenset(schedule["name"] for schedule in module.get("schedules", ()))
            for task in module["tasks"]:
                notes = (task.get("params") or {}).get(NOTES, {})
                if task.get("full_name"):
                    found[notes.get("name", task["name"])] = Uploaded(
                        module["name"], notes.get("step_by_step", False), schedules
                    )
        app.windrow_uploaded = (time.monotonic(), found)
    return found


def module(app: Any, task: str) -> str:
    """Returns the module with a task of the application. Only tasks that are part of Celery, such as celery.starmap, need
    it. The upload can have another name than the application, as with Flask.
    """
    name = os.environ.get("WINDROW_MODULE") or _url(app).path.strip("/")
    if name:
        return name
    # No server may answer, and the token may be unable to list modules.
    with contextlib.suppress(_client.APIError, OperationalError):
        if found := uploaded(app, retry_for=0).get(task) or uploaded(app, max_age=0, retry_for=0).get(task):
            return found.module
    name = (app.main or "").partition(".")[0]
    if not name or name == "__main__":
        raise ImproperlyConfigured(
            f"no Windrow module has the task {task}: upload your application with `windrow push`, or set WINDROW_MODULE"
        )
    return name


def submit(app: Any, form: dict[str, Any]) -> str:
    """Submits a canvas with the program's own values, and returns the id of its run. It can raise NeedsMessage."""
    if _attempt.current:
        return _attempt.ask(_host.START, encoded(form)).decode()
    return str(request(app, "POST", "/v1/canvas?reuse_ids=true", _values.plain(form))["id"])


def encoded(form: dict[str, Any]) -> bytes:
    """Returns a canvas as a task can send it, or raises NeedsMessage."""
    if len(data := _values.plain(form)) > MAX_CALL:
        raise _values.NeedsMessage
    return data


def submit_task(app: Any, call: bytes) -> str:
    """Submits a task without callbacks, and returns the id that the server has given to it."""
    if _attempt.current:
        return _attempt.ask(_host.START, call).decode()[:-1] + "1"  # the first task of the run
    return str(request(app, "POST", "/v1/tasks?reuse_ids=true", call)["id"])


def path(id: str) -> str:
    """Returns the path of a task. Clients can choose its id."""
    return "/v1/tasks/" + quote(_names.id(id), safe="")


def task(app: Any, id: str, wait: float = 0) -> dict[str, Any]:
    """Returns a task, and waits for its end. Celery reports unknown tasks as pending. They have no ``id``."""
    if _attempt.current and wait > _MOMENT:
        found = task(app, id)
        if "id" not in found or found.get("finished_at"):
            return found
        age = time.time() - time_of(found["created_at"]).timestamp()  # the task can end before its run
        if _attempt.wait(min(wait, max(age / 4, 0.2)), found.get("run_id")):
            return task(app, id, _MOMENT / 10)
        wait = min(wait, 1)  # the soft time limit cannot interrupt a call of the host
    return find(app, path(id) + (f"?wait={wait:.3f}s" if wait else "")) or {"state": "pending"}


def exists(app: Any, id: str) -> bool:
    """Reports whether a server has a task. It is false if no server answers, so that a broker can work without one."""
    try:
        return find(app, path(id), retry_for=0) is not None
    except (_client.APIError, OperationalError):
        return False


def time_of(text: str) -> datetime.datetime:
    """Reads a time of the API. Python 3.10 accepts neither Z nor nanoseconds."""
    seconds, _, fraction = text.removesuffix("Z").partition(".")
    return datetime.datetime.fromisoformat(f"{seconds}.{fraction[:6]:0<6}+00:00")
