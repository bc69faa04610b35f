"""Remote control: revoke tasks and inspect workers, through any server."""

from __future__ import annotations

from typing import Any, NoReturn

from celery.app import control

from .._tasks import _client
from . import _options, _server
from ._inspect import Inspect


class Control(control.Control):  # type: ignore[misc]
    """Sends commands to a server instead of all workers."""

    @property
    def inspect(self) -> Any:
        return self.app.subclass_with_self(Inspect, reverse="control.inspect")

    def revoke(
        self, task_id: Any, destination: Any = None, terminate: bool = False, signal: Any = None, **options: Any
    ) -> Any:
        """Revokes tasks. Those that have ended, and unknown ones, are left as they are."""
        ids = _listed(task_id)
        for id in ids:
            try:
                _server.request(self.app, "POST", _server.path(id) + "/revoke", {"terminate": terminate})
            except _client.APIError as e:
                if e.status not in (404, 409):
                    raise
        return self._reply(f"tasks {set(ids)} flagged as revoked", **options)

    def revoke_by_stamped_headers(
        self,
        headers: Any,
        destination: Any = None,
        terminate: bool = False,
        signal: Any = None,
        **options: Any,
    ) -> Any:
        """Revokes the tasks that have one of these stamps. Tasks that are submitted later are not affected."""
        if isinstance(headers, list):
            headers = dict(header.split("=", 1) for header in headers)
        for name, stamps in headers.items():
            for stamp in _listed(stamps):
                labels = {name: _options.label(stamp)}
                _server.request(self.app, "POST", "/v1/tasks/revoke", {"labels": labels, "terminate": terminate})
        return self._reply(
            f"headers {headers} " + ("revoked" if terminate else "flagged as revoked, but not terminated"), **options
        )

    def _reply(self, text: str, reply: bool = False, **options: Any) -> Any:
        """Returns the answer of each worker, if the caller asks for it."""
        return [{worker: {"ok": text}} for worker in self.inspect().ping() or {}] if reply else None

    def ping(self, destination: Any = None, timeout: float = 1.0, **options: Any) -> list[dict[str, Any]]:
        workers = _listed(destination) if destination else None
        return [{name: reply} for name, reply in (self.inspect(destination=workers).ping() or {}).items()]

    def broadcast(self, command: str, *args: Any, **options: Any) -> NoReturn:
        raise NotImplementedError(f"control {command} does not exist in Windrow: see `windrow worker --help`")


def _listed(value: Any) -> list[Any]:
    return list(value) if isinstance(value, (list, tuple, set)) else [value]
