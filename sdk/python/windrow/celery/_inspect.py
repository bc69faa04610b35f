"""Answers ``app.control.inspect()`` from the lists of any server."""

from __future__ import annotations

import types
from typing import Any

from celery.app import control

from .._standins import _refusal
from . import _names, _options, _server
from ._backend import arguments_of, id_of, name_of, queue_of

_MAX_TASKS = 1000  # tasks in an answer

_TIMER_PRIORITY = 6  # of all waiting tasks in the timer of a Celery worker

_QUERIED = {"started": "active", "received": "reserved"}


class Inspect(control.Inspect):  # type: ignore[misc]
    """Returns what workers do, as ``app.control.inspect()`` does with a broker."""

    def _request(self, command: str, **options: Any) -> Any:
        answer = getattr(self, f"_{command}", None)
        if answer is None:
            _refusal.refuse_part(
                "celery",
                NotImplementedError(
                    f"inspect {command} does not exist in Windrow: see `windrow cluster worker --help`"
                ),
            )
        only = [self.destination] if isinstance(self.destination, str) else self.destination
        workers = _server.request(self.app, "GET", "/v1/workers")["items"]
        self._first = min((worker["id"] for worker in workers), default="")
        replies = [{worker["id"]: answer(worker, **options)} for worker in workers if not only or worker["id"] in only]
        for reply in replies if self.callback else ():  # the command `celery` prints them
            self.callback(reply)
        return self._prepare(replies)

    def _ping(self, worker: dict[str, Any]) -> dict[str, str]:
        return {"ok": "pong"}

    def _active(self, worker: dict[str, Any], safe: Any = None) -> list[dict[str, Any]]:
        return [self._describe(task, safe) for task in self._tasks(f"state=started&worker={worker['id']}")]

    def _reserved(self, worker: dict[str, Any], safe: Any = None) -> list[dict[str, Any]]:
        return [self._describe(task, safe) for task in self._tasks(f"state=received&worker={worker['id']}")]

    def _scheduled(self, worker: dict[str, Any], safe: Any = None) -> list[dict[str, Any]]:
        """Returns the tasks that wait for their time. They have no worker yet, so the first one reports them."""
        if worker["id"] != self._first:
            return []
        waiting = [task for task in self._list("state=pending,retry") if task.get("waits_for") == "time"]
        return [
            {
                "eta": _server.time_of(task["ready_at"]).isoformat(),
                "priority": _TIMER_PRIORITY,
                "request": self._describe(task, safe),
            }
            for task in self._details(waiting)
        ]

    def _revoked(self, worker: dict[str, Any]) -> list[str]:
        return [id_of(task) for task in self._list("state=revoked")]

    def _query_task(self, worker: dict[str, Any], ids: Any) -> dict[str, Any]:
        tasks = {id: _server.task(self.app, id) for id in ids}
        return {
            id: [_QUERIED[task["state"]], self._describe(task)]
            for id, task in tasks.items()
            if task["state"] in _QUERIED and task.get("worker") == worker["id"]
        }

    def _list(self, query: str) -> Any:
        return _server.request(self.app, "GET", f"/v1/tasks?{query}&limit={_MAX_TASKS}")["items"]

    def _tasks(self, query: str) -> list[dict[str, Any]]:
        return self._details(self._list(query))

    def _details(self, listed: list[dict[str, Any]]) -> list[dict[str, Any]]:
        """Adds the arguments, which lists lack."""
        return [{**_server.task(self.app, task["id"]), **task} for task in listed]

    def _describe(self, task: dict[str, Any], safe: Any = None) -> dict[str, Any]:
        """Returns a task as the ``Request.info`` of Celery."""
        args, kwargs = arguments_of(self.app, task)
        started = task["state"] == "started"
        return {
            "id": id_of(task),
            "name": name_of(task),
            "args": repr(tuple(args)) if safe else args,
            "kwargs": repr(kwargs) if safe else kwargs,
            "type": name_of(task),
            "hostname": task.get("worker") or self._first,
            "time_start": _server.time_of(task["started_at"]).timestamp()
            if started and task.get("started_at")
            else None,
            "acknowledged": started,
            "delivery_info": {
                "exchange": "",
                "routing_key": queue_of(self.app, task),
                "priority": _options.priority(self.app, task["priority"]),
                "redelivered": bool(task.get("repeats")),
            },
            "worker_pid": None,
        }

    def _queue(self, name: str) -> Any:
        return self.app.conf.task_default_queue if name == _names.DEFAULT_QUEUE else name

    def _registered(self, worker: dict[str, Any], taskinfoitems: Any = ()) -> list[str]:
        """Returns the tasks of all uploaded applications. Their attributes are those in this program."""
        return [self._with_attributes(name, taskinfoitems) for name in sorted(_server.uploaded(self.app, max_age=0))]

    def _with_attributes(self, name: str, attributes: Any) -> str:
        task = self.app.tasks.get(name) or types.SimpleNamespace(name=name)
        found = [f"{key}={value}" for key in attributes if (value := getattr(task, key, None)) is not None]
        return f"{name} [{' '.join(found)}]" if found else name

    def _stats(self, worker: dict[str, Any]) -> dict[str, Any]:
        return {"pool": {"max-concurrency": worker["concurrency"]}, "prefetch_count": worker["prefetch"]}

    def _active_queues(self, worker: dict[str, Any]) -> list[dict[str, Any]]:
        """Returns the queues of a worker. One without a list of queues serves all."""
        queues = worker["queues"] or [
            queue["name"] for queue in _server.request(self.app, "GET", "/v1/queues")["items"]
        ]
        known = self.app.amqp.queues
        return [(known.get(name) or known.new_missing(name)).as_dict(recurse=True) for name in map(self._queue, queues)]
