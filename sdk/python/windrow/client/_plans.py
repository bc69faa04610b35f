"""What the methods of the clients do, without input and output."""

from __future__ import annotations

import datetime
import json
from collections.abc import Iterable, Mapping
from typing import Any, Literal, cast
from urllib.parse import quote

from .. import api
from .._errors import RunError
from .._schema import _form, _json
from .._schema._form import CanvasForm
from ._cluster import Cluster, Item, Plan, Request, Stream, T
from ._errors import APIError, BatchError

_WAIT = 30  # seconds for which a server waits for a result
_MAX_BATCH = 10_000

FINAL = ("success", "failure", "revoked", "skipped", "upstream_failed", "removed", "failed", "cancelled")
"""The final states of tasks, then those of runs."""


class TaskUpdate(api.TaskUpdate, total=False):
    """A piece of a task's output: log text, its progress, or its final state."""

    type: Literal["log", "progress", "end"]


def request(cluster: Cluster, method: str, path: str, body: Any, query: Mapping[str, Any] | None) -> Plan[T]:
    content = _json.encode_call({} if body is None else body) if body is not None or method == "POST" else None
    return cluster.json(Request(method, path, dict(query or {}), content))


def post(cluster: Cluster, path: str, body: Any = None, **options: Any) -> Plan[T]:
    return cluster.json(Request("POST", path, body=_json.encode_call({} if body is None else body), **options))


def path(*parts: str) -> str:
    """Returns a path below /v1, with escaped names."""
    return "/v1/" + "/".join(quote(part, safe="") for part in parts)


def submit(cluster: Cluster, where: str, call: Any, key: str | None, wait: float = 0) -> Plan[T]:
    """Submits a call, a canvas or the start of a workflow."""
    form = _form.complete(call.form) if isinstance(call, CanvasForm) else call
    return post(cluster, where, form, key=key or form.get("idempotency_key"), wait=wait)


def submit_wait(cluster: Cluster, where: str, call: Any, key: str | None) -> Plan[T]:
    found: Any = yield from submit(cluster, where, call, key, _WAIT)
    if found["state"] in FINAL:
        return cast(T, found)
    return (yield from wait(cluster, path("tasks" if where == "/v1/tasks" else "runs", found["id"])))


def wait(cluster: Cluster, where: str) -> Plan[T]:
    while True:
        found: Any = yield from cluster.json(Request("GET", where, wait=_WAIT))
        if found["state"] in FINAL:
            return cast(T, found)


def run(cluster: Cluster, call: api.Call | CanvasForm, key: str | None) -> Plan[Any]:
    found: Any = yield from submit_wait(cluster, "/v1/tasks", call, key)
    value = result(found)
    return call.read(value) if isinstance(call, CanvasForm) else value


def result(ended: api.Task | api.Run) -> Any:
    """Returns the result of a task or run that has ended. Without success, it raises RunError."""
    if ended["state"] == "success":
        return ended.get("result")
    error = ended.get("error")
    text = f"{error['type']}: {error['message']}" if error else ended["state"]
    raise RunError(f"{ended['id']}: {text}", type=error["type"] if error else None)


def submit_batch(cluster: Cluster, calls: Iterable[api.Call | CanvasForm], key: str | None) -> Plan[list[str]]:
    lines = [_json.encode_call(_form.complete(call.form) if isinstance(call, CanvasForm) else call) for call in calls]
    ids: list[str] = []
    for start in range(0, len(lines), _MAX_BATCH):
        body = b"\n".join(lines[start : start + _MAX_BATCH])
        part = f"{key}-{start // _MAX_BATCH}" if key and start else key
        request = Request(
            "POST", "/v1/tasks/batch", body=body, content_type="application/x-ndjson", key=part, extra_time=_WAIT
        )
        try:
            found: Any = yield from cluster.json(request)
        except Exception as e:
            if isinstance(e, APIError) and e.line:
                e.line += len(ids)
            if not ids:
                raise
            raise BatchError(ids, e) from e
        ids += found["ids"]
    return ids


def listed(cluster: Cluster, where: str, **query: Any) -> Plan[None]:
    """Gives the items of a list. A page can be empty although more follow."""
    while True:
        page: Any = yield from cluster.json(Request("GET", where, query))
        for item in page["items"]:
            yield Item(item)
        if not page.get("next_cursor"):
            return
        query["cursor"] = page["next_cursor"]


def results(cluster: Cluster, ids: Iterable[str]) -> Plan[None]:
    """Gives tasks as they end. It reads each one at the start, and again when an event says that it has ended."""
    if not cluster.index:
        yield from cluster.send(Request("GET", "/v1/cluster"))
    after = f"{cluster.index}-0"  # the following reads see what has happened until now
    types = ",".join(f"task.{state}" for state in FINAL[:6])
    stream = Stream(cluster, Request("GET", "/v1/events", {"type": types}), after)
    waiting: set[str] = set()  # ids of the cluster, also for tasks with a client's id
    try:
        while True:
            for id in ids:
                task: api.Task = yield from cluster.json(Request("GET", path("tasks", id)))
                if task["state"] in FINAL:
                    waiting.discard(task["id"])
                    yield Item(task)
                else:
                    waiting.add(task["id"])
            if not waiting:
                return
            _, type, data = yield from stream.next()
            ended = {json.loads(data)["task_id"]} if type != "reset" else waiting  # after a gap, all may have ended
            ids = ended & waiting
    finally:
        stream.close()


def tasks(
    cluster: Cluster,
    states: Iterable[str] | None,
    task: str | None,
    queue: str | None,
    worker: str | None,
    labels: Mapping[str, str] | None,
    since: datetime.datetime | str | None,
    until: datetime.datetime | str | None,
) -> Plan[None]:
    label = [f"{name}={value}" for name, value in (labels or {}).items()]
    query = {"state": ",".join(states or ()), "task": task, "queue": queue, "worker": worker, "label": label}
    return listed(cluster, "/v1/tasks", **query, since=_time(since), until=_time(until))


def runs(
    cluster: Cluster,
    states: Iterable[str] | None,
    workflow: str | None,
    kind: str | None,
    since: datetime.datetime | str | None,
    until: datetime.datetime | str | None,
) -> Plan[None]:
    query = {"state": ",".join(states or ()), "workflow": workflow, "kind": kind}
    return listed(cluster, "/v1/runs", **query, since=_time(since), until=_time(until))


def _time(value: datetime.datetime | str | None) -> str | None:
    return str(_json.plain(value)) if isinstance(value, datetime.datetime) else value


def events(
    cluster: Cluster,
    after: str | None,
    task: str | None,
    run: str | None,
    queue: str | None,
    types: Iterable[str] | None,
) -> Plan[None]:
    query = {"task": task, "run": run, "queue": queue, "type": ",".join(types or ())}
    stream = Stream(cluster, Request("GET", "/v1/events", query), after or "")
    try:
        while True:
            id, type, data = yield from stream.next()
            yield Item({"id": id, "type": type} if type == "reset" else json.loads(data))
    finally:
        stream.close()


def follow(cluster: Cluster, id: str, attempt: int | None) -> Plan[None]:
    request = Request("GET", path("tasks", id, "logs"), {"follow": "true", "attempt": attempt})
    stream = Stream(cluster, request)
    try:
        while True:
            _, type, data = yield from stream.next()
            if type in ("log", "progress", "end"):
                yield Item({"type": type, **json.loads(data or b"{}")})
            if type == "end":
                return
    finally:
        stream.close()


def logs(cluster: Cluster, id: str, attempt: int | None) -> Plan[str]:
    request = Request("GET", path("tasks", id, "logs"), {"attempt": attempt}, accept="text/plain")
    return (yield from cluster.send(request)).text.decode(errors="replace")


def revoke_all(cluster: Cluster, which: api.RevokeMany) -> Plan[int]:
    total = 0
    while True:
        part: api.RevokedMany = yield from post(cluster, "/v1/tasks/revoke", which)
        total += part["revoked"]
        if not part.get("more") or which.get("limit") or not part["revoked"]:
            return total
