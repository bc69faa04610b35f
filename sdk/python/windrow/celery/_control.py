"""Remote control: revoke tasks and inspect workers, through any server."""

from __future__ import annotations

import json
from typing import Any, NoReturn
from urllib.parse import quote

from celery import states
from celery.app import control

from .._standins import _refusal
from .._tasks import _client
from . import _hooks, _message, _migration, _options, _server, _store
from ._backend import id_of
from ._inspect import Inspect
from ._plan import ENDED

_REMEMBERED_FOR = 3 * 3600  # seconds, as in Celery's workers


def remember_revoked(app: Any, id: str) -> None:
    """Lets later attempts with an id end without running, because the server cannot revoke them yet."""
    _store.put(app, _store.key("revoked", id), True, _REMEMBERED_FOR)


def is_revoked(app: Any, id: str) -> bool:
    return _store.get(app, _store.key("revoked", id)) is not None


class Control(control.Control):  # type: ignore[misc]
    """Sends commands to a server instead of all workers."""

    @property
    def inspect(self) -> Any:
        _migration.check_reach(
            self.app, "this task inspects workers, and would miss another task that runs in Celery's"
        )
        return self.app.subclass_with_self(Inspect, reverse="control.inspect")

    def revoke(
        self, task_id: Any, destination: Any = None, terminate: bool = False, signal: Any = None, **options: Any
    ) -> Any:
        """Revokes tasks. Those that have ended are left as they are."""
        ids = listed(task_id)
        for id in ids:
            self._revoke(id, terminate)
        return self._reply(f"tasks {set(ids)} flagged as revoked", **options)

    def _revoke(self, id: str, terminate: bool) -> None:
        app = self.app
        task = _server.task(app, id)
        if "id" not in task:
            _migration.check_unknown(app, "revokes task", id)
        if (
            "id" not in task or task["state"] == "skipped"
        ):  # it can be sent later, as a step of a chain or a replacement
            remember_revoked(app, id)
            if app.backend.get_state(id) == states.PENDING and not hasattr(app.backend, "windrow"):
                app.backend.mark_as_revoked(id, "revoked")
        if task.get("finished_at"):
            return
        try:
            _server.request(app, "POST", _server.path(id) + "/revoke", {"terminate": terminate})
        except _client.APIError as e:
            if e.code == "running":
                remember_revoked(app, id)  # for its retries
            elif e.status not in (404, 409):
                raise
            return
        if "id" in task and (_message.is_message(task) or _hooks.see_revocations(app)):
            error = {"type": "terminated" if terminate and task["state"] in ("received", "started") else "revoked"}
            call = {"task": f"{task['module']}.{ENDED}", "input": {"id": task["id"], "error": error}}
            _server.submit_task(app, json.dumps(call).encode())

    def purge(self, connection: Any = None) -> NoReturn:
        _refusal.refuse_part(
            "celery", NotImplementedError("control purge does not exist in Windrow: use `windrow queue purge`")
        )

    discard_all = purge

    def revoke_by_stamped_headers(
        self,
        headers: Any,
        destination: Any = None,
        terminate: bool = False,
        signal: Any = None,
        **options: Any,
    ) -> Any:
        """Revokes the tasks that have one of these stamps. Tasks that are submitted later are not affected."""
        _migration.check_reach(self.app, "this task revokes by stamps, which another task in Celery's workers may have")
        if isinstance(headers, list):
            headers = dict(header.split("=", 1) for header in headers)
        for name, stamps in headers.items():
            for stamp in listed(stamps):
                for label, value in _options.labels(
                    {name: [stamp, stamp]}
                ).items():  # as the first value, or a further one
                    self._revoke_labelled(label, value, terminate)
        return self._reply(
            f"headers {headers} " + ("revoked" if terminate else "flagged as revoked, but not terminated"), **options
        )

    def _revoke_labelled(self, label: str, value: str, terminate: bool) -> None:
        """Revokes tasks one by one, so that their hooks learn of it, and then the steps of graphs whose turn has not come."""
        path, cursor = (
            f"/v1/tasks?state=pending,received,started,retry&limit=1000&label={quote(f'{label}={value}', safe='')}",
            "",
        )
        while True:
            page = _server.request(self.app, "GET", path + cursor)
            for task in page["items"]:
                self._revoke(id_of({**task, **_server.task(self.app, task["id"])}), terminate)
            if not page.get("next_cursor"):
                break
            cursor = "&cursor=" + page["next_cursor"]
        _server.request(self.app, "POST", "/v1/tasks/revoke", {"labels": {label: value}, "terminate": terminate})

    def _reply(self, text: str, reply: bool = False, **options: Any) -> Any:
        """Returns the answer of each worker, if the caller asks for it."""
        return [{worker: {"ok": text}} for worker in Inspect(app=self.app).ping() or {}] if reply else None

    def ping(self, destination: Any = None, timeout: float = 1.0, **options: Any) -> list[dict[str, Any]]:
        workers = listed(destination) if destination else None
        return [{name: reply} for name, reply in (self.inspect(destination=workers).ping() or {}).items()]

    def broadcast(self, command: str, *args: Any, **options: Any) -> NoReturn:
        _refusal.refuse_part(
            "celery",
            NotImplementedError(f"control {command} does not exist in Windrow: see `windrow cluster worker --help`"),
        )


def listed(value: Any) -> list[Any]:
    return list(value) if isinstance(value, (list, tuple, set)) else [value]
