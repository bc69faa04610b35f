"""Starts tasks with ``delay`` in ordinary programs, such as a web application."""

from __future__ import annotations

import functools
import os
import time
import urllib.parse
from typing import Any

from .. import _duration
from .._errors import RunError
from .._schema import _form, _json
from ..client import APIError as APIError
from ..client import AsyncClient as AsyncClient
from ..client import Client
from ..client._cluster import Request
from ..client._plans import FINAL

_RETRY_FOR = 30.0  # seconds for which a request is repeated
_FIRST_RETRY_FOR = 5.0  # the same before any server has answered: then the address is probably wrong
_POLL = 30  # seconds for which the server waits for a result


class Remote:
    """A task or run on a server. It does the work of a Result outside of tasks."""

    def __init__(self, id: str, path: str = "/v1/tasks/") -> None:
        self.id = id
        self._path = path + id

    @property
    def state(self) -> str:
        """The current state, such as ``pending``, ``success`` or ``failure``."""
        return str(request("GET", self._path)["state"])

    def get(self, timeout: _duration.Duration | None = None) -> Any:
        """Waits for the result, as JSON values. It raises RunError if the task failed, and TimeoutError if it takes too long."""
        end = None if timeout is None else time.monotonic() + _duration.seconds(timeout)
        while True:
            left = _POLL if end is None else max(0.0, min(_POLL, end - time.monotonic()))
            found = request("GET", f"{self._path}?wait={left:.3f}s", retry_for=min(_RETRY_FOR, left))
            if found["state"] in FINAL:
                break
            if end is not None and time.monotonic() >= end:
                raise TimeoutError(f"{self.id} has not ended within {timeout}")
        if found["state"] == "success":
            return found.get("result")
        error = found.get("error") or {}
        text = ": ".join(filter(None, (error.get("type"), error.get("message")))) or found["state"]
        raise RunError(f"{self.id}: {text}", type=error.get("type"))

    def signal(self, name: str, content: Any = None) -> None:
        """Sends a signal to the task or run."""
        send_signal(self.id, name, content)

    def revoke(self, terminate: bool = False) -> None:
        """Revokes the task if it has not started. ``terminate=True`` also stops a running one."""
        if "/tasks/" in self._path:
            request("POST", self._path + "/revoke", {"terminate": terminate})
        else:
            request("POST", self._path + "/cancel")


def submit(canvas: _form.CanvasForm) -> Remote:
    """Submits a canvas. It returns when a majority of the servers has stored it."""
    form = _form.complete(canvas.form)
    if "task" in form and not form.keys() & {"link", "link_error"}:
        return Remote(request("POST", "/v1/tasks", form)["id"])
    return Remote(request("POST", "/v1/canvas", form)["id"], "/v1/runs/")


def start_workflow(name: str, params: dict[str, Any]) -> Remote:
    """Starts a run of a workflow."""
    started = request("POST", f"/v1/workflows/{urllib.parse.quote(name, '')}/runs", {"params": params})
    return Remote(started["id"], "/v1/runs/")


def send_signal(run_id: str, name: str, content: Any = None) -> None:
    """Sends a signal to a run, or else to a task."""
    path = f"/v1/runs/{urllib.parse.quote(run_id, '')}/signals/{urllib.parse.quote(name, '')}"
    try:
        request("POST", path, content)
    except APIError as e:
        if e.status != 404:
            raise
        client().signal_task(run_id, name, content)


@functools.cache
def _shared(*variables: str | None) -> Client:
    servers, namespace, token, authorities = variables
    return Client(servers, namespace=namespace, token=token, tls=authorities, retry_for=_RETRY_FOR)


def client(servers: str | None = None) -> Client:
    """Returns the client for the environment variables, which all parts of a program share."""
    names = ("WINDROW_SERVER", "WINDROW_NAMESPACE", "WINDROW_TOKEN", "WINDROW_TLS_CA")
    first, *others = (os.environ.get(name) for name in names)
    return _shared(servers or first, *others)


def request(
    method: str, path: str, body: Any = None, retry_for: float = _RETRY_FOR, servers: str | None = None
) -> dict[str, Any]:
    """Sends a request to the first server that answers, and returns the response. A body of type bytes is JSON already.

    If no server can process it, for example during a restart, it repeats the request for ``retry_for`` seconds.
    """
    path, _, text = path.partition("?")
    query = dict(urllib.parse.parse_qsl(text))
    wait = _duration.seconds(query.pop("wait", "0s"))
    data = None
    if method == "POST":
        data = body if isinstance(body, bytes) else _json.encode_call({} if body is None else body)
    shared = client(servers)
    if not shared._cluster.index:
        retry_for = min(retry_for, _FIRST_RETRY_FOR)
    found: Any = shared._transport.run(shared._cluster.json(Request(method, path, query, data, wait=wait), retry_for))
    return found or {}
