"""The client for programs with threads."""

from __future__ import annotations

import datetime
import os
import ssl
from collections.abc import Iterable, Iterator, Mapping
from types import TracebackType
from typing import Any

from .. import api
from .._schema._form import CanvasForm
from . import _plans, _sync
from ._cluster import Cluster, Request
from ._plans import path, post


def tls_context(tls: ssl.SSLContext | str | None) -> ssl.SSLContext | None:
    """Returns the settings for TLS. A text is a file with the certificate authorities to trust."""
    tls = tls or os.environ.get("WINDROW_TLS_CA")
    return ssl.create_default_context(cafile=tls) if isinstance(tls, str) else tls


class Client:
    """Sends requests to one cluster. Threads can share it.

    The variables of the command line apply to what is not set: ``WINDROW_SERVER``, ``WINDROW_NAMESPACE``, ``WINDROW_TOKEN``
    and ``WINDROW_TLS_CA``.
    """

    def __init__(
        self,
        servers: str | list[str] | None = None,
        *,
        namespace: str | None = None,
        token: str | None = None,
        tls: ssl.SSLContext | str | None = None,
        retry_for: float = 15,
    ) -> None:
        """The servers are nodes of the same cluster. The client uses one of them until it fails, and then the next.

        ``tls`` is a file with the certificate authorities to trust, or an SSLContext. A failed request is repeated for
        ``retry_for`` seconds. With 0, each server is tried once.
        """
        context = tls_context(tls)
        self._cluster = Cluster(servers, namespace, token, context is not None, retry_for)
        self._transport = _sync.Transport(context)

    def __enter__(self) -> Client:
        return self

    def __exit__(self, _: type[BaseException] | None, e: BaseException | None, trace: TracebackType | None) -> None:
        self.close()

    def close(self) -> None:
        """Closes idle connections."""
        self._transport.close()

    def request(self, method: str, path: str, body: Any = None, *, query: Mapping[str, Any] | None = None) -> Any:
        """Sends a request to any endpoint of the HTTP API, and returns the JSON in the response.

        An example is ``client.request("PUT", "/v1/queues/mail", {"rate_limit": "10/s"})``.
        """
        return self._transport.run(_plans.request(self._cluster, method, path, body, query))

    def submit(self, call: api.Call | CanvasForm, *, idempotency_key: str | None = None) -> api.Submitted:
        """Submits a call, or a signature such as ``greet.s("Ada")``. It returns once the task is stored durably."""
        return self._transport.run(_plans.submit(self._cluster, "/v1/tasks", call, idempotency_key))

    def submit_wait(self, call: api.Call | CanvasForm, *, idempotency_key: str | None = None) -> api.Task:
        """Submits a call and waits for the task to end, with success or not."""
        return self._transport.run(_plans.submit_wait(self._cluster, "/v1/tasks", call, idempotency_key))

    def run(self, call: api.Call | CanvasForm, *, idempotency_key: str | None = None) -> Any:
        """Submits a call and returns the result of the task. Without success, it raises RunError."""
        return self._transport.run(_plans.run(self._cluster, call, idempotency_key))

    def submit_batch(self, calls: Iterable[api.Call | CanvasForm], *, idempotency_key: str | None = None) -> list[str]:
        """Submits many calls and returns the ids of their tasks, in the same order.

        Up to 10,000 calls are accepted as a whole or not at all. If a later batch of a longer list fails, it raises
        BatchError with the ids of those before.
        """
        return self._transport.run(_plans.submit_batch(self._cluster, calls, idempotency_key))

    def canvas(self, canvas: api.Canvas | CanvasForm, *, idempotency_key: str | None = None) -> api.Started:
        """Submits a canvas. It returns once the canvas is stored durably, without waiting for its tasks."""
        return self._transport.run(_plans.submit(self._cluster, "/v1/canvas", canvas, idempotency_key))

    def canvas_wait(self, canvas: api.Canvas | CanvasForm, *, idempotency_key: str | None = None) -> api.Run:
        """Submits a canvas and waits for its run to end, with success or not."""
        return self._transport.run(_plans.submit_wait(self._cluster, "/v1/canvas", canvas, idempotency_key))

    def start_workflow(
        self, name: str, start: api.WorkflowStart | None = None, *, idempotency_key: str | None = None
    ) -> api.Started:
        """Starts a run of a workflow. It returns once the run is stored durably."""
        where = path("workflows", name, "runs")
        return self._transport.run(_plans.submit(self._cluster, where, start or {}, idempotency_key))

    def task(self, id: str) -> api.Task:
        """Returns the current state of a task."""
        return self._transport.run(self._cluster.json(Request("GET", path("tasks", id))))

    def wait(self, id: str) -> api.Task:
        """Waits for a task to end, with success or not. It survives a change of leader and the restart of a node."""
        return self._transport.run(_plans.wait(self._cluster, path("tasks", id)))

    def get_run(self, id: str) -> api.Run:
        """Returns the current state of a run."""
        return self._transport.run(self._cluster.json(Request("GET", path("runs", id))))

    def wait_run(self, id: str) -> api.Run:
        """Waits for a run to end, with success or not. It survives a change of leader and the restart of a node."""
        return self._transport.run(_plans.wait(self._cluster, path("runs", id)))

    def results(self, ids: Iterable[str]) -> Iterator[api.Task]:
        """Yields tasks as they end, with success or not.

        It follows the events of the cluster instead of asking for each task again and again, so it also suits thousands of
        tasks.
        """
        return self._transport.each(_plans.results(self._cluster, ids))

    def tasks(
        self,
        *,
        states: Iterable[str] | None = None,
        task: str | None = None,
        queue: str | None = None,
        worker: str | None = None,
        labels: Mapping[str, str] | None = None,
        since: datetime.datetime | str | None = None,
        until: datetime.datetime | str | None = None,
    ) -> Iterator[api.Task]:
        """Lists tasks, newest first, but steps with their run. ``task`` is ``MODULE.TASK``, or ``MODULE.`` for all tasks of a module."""
        found = _plans.tasks(self._cluster, states, task, queue, worker, labels, since, until)
        return self._transport.each(found)

    def runs(
        self,
        *,
        states: Iterable[str] | None = None,
        workflow: str | None = None,
        kind: str | None = None,
        since: datetime.datetime | str | None = None,
        until: datetime.datetime | str | None = None,
    ) -> Iterator[api.Run]:
        """Lists runs, newest first."""
        return self._transport.each(_plans.runs(self._cluster, states, workflow, kind, since, until))

    def run_tasks(self, id: str) -> Iterator[api.RunTask]:
        """Lists the tasks of a run, in the order of its canvas."""
        return self._transport.each(_plans.listed(self._cluster, path("runs", id, "tasks")))

    def revoke(self, id: str, *, terminate: bool = False) -> api.Submitted:
        """Revokes a waiting task. With ``terminate``, it also stops a running one."""
        return self._transport.run(post(self._cluster, path("tasks", id, "revoke"), {"terminate": terminate}))

    def signal_task(self, id: str, name: str, value: Any = None) -> api.Submitted:
        """Sends a signal with any JSON value to a task. Without one, it receives True."""
        return self._transport.run(
            post(self._cluster, path("tasks", id, "signals", name), True if value is None else value)
        )

    def revoke_all(self, which: api.RevokeMany) -> int:
        """Revokes all tasks that match, and returns their number. With a limit it sends one request, else as many as needed."""
        return self._transport.run(_plans.revoke_all(self._cluster, which))

    def retry_task(
        self, id: str, version: int | None = None, *, resume: bool = False, from_start: bool = False
    ) -> api.TaskRetry:
        """Runs a failed task or a dead letter again, as a new task. The step of a workflow run is cleared instead.

        It runs the current version of the task's module, unless ``version`` names another.
        A durable function that has waited or committed needs ``resume`` or ``from_start``.
        """
        options = {"version": version, "resume": resume, "from_start": from_start}
        body = {name: value for name, value in options.items() if value} or None
        return self._transport.run(post(self._cluster, path("tasks", id, "retry"), body))

    def retry_tasks(self, which: api.RetryMany) -> api.RetriedMany:
        """Retries the failed tasks that match, up to a limit. If ``more`` is true in the response, repeat the request."""
        return self._transport.run(post(self._cluster, "/v1/tasks/retry", which))

    def dismiss(self, which: api.Dismiss) -> api.Dismissed:
        """Closes failures by their ``ids`` or their ``cause``, without running them again. If ``more`` is true in the response, repeat the request."""
        return self._transport.run(post(self._cluster, "/v1/tasks/dismiss", which))

    def replay_dead(self, queue: str, replay: api.Replay | None = None) -> api.Replayed:
        """Lets dead-lettered tasks of a queue run again, as new tasks."""
        return self._transport.run(post(self._cluster, path("queues", queue, "dead", "replay"), replay))

    def cancel_run(self, id: str) -> api.Started:
        """Cancels a run: waiting tasks are revoked, running ones are stopped."""
        return self._transport.run(post(self._cluster, path("runs", id, "cancel")))

    def pause_run(self, id: str) -> api.Started:
        """Starts no more tasks of a run. Running ones continue."""
        return self._transport.run(post(self._cluster, path("runs", id, "pause")))

    def resume_run(self, id: str) -> api.Started:
        """Undoes pause_run."""
        return self._transport.run(post(self._cluster, path("runs", id, "resume")))

    def clear_run(self, id: str, which: api.Clear | None = None) -> api.Cleared:
        """Clears all steps of a workflow's run, or only the failed ones, so that they run again."""
        return self._transport.run(post(self._cluster, path("runs", id, "clear"), which))

    def clear_node(self, id: str, node: str, which: api.Clear | None = None) -> api.Cleared:
        """Clears a step of a run and everything downstream, so that they run again."""
        return self._transport.run(post(self._cluster, path("runs", id, "tasks", node, "clear"), which))

    def signal_run(self, id: str, name: str, value: Any = None) -> api.Started:
        """Sends a signal with any JSON value to a run."""
        return self._transport.run(post(self._cluster, path("runs", id, "signals", name), value))

    def answer_node(self, id: str, node: str, user: str, answer: Any) -> api.Started:
        """Answers the approval that a step waits for. If it has assignees, ``user`` must be one of them."""
        return self._transport.run(post(self._cluster, path("runs", id, "tasks", node, "answer"), answer, user=user))

    def approve_node(self, id: str, node: str, user: str = "", fields: dict[str, Any] | None = None) -> api.Started:
        """Approves the approval that a step waits for. ``fields`` has the other fields of its form. ``user`` is as in answer_node."""
        where = path("runs", id, "tasks", node, "answer")
        return self._transport.run(post(self._cluster, where, fields, user=user, query={"approved": "true"}))

    def reject_node(self, id: str, node: str, user: str = "", fields: dict[str, Any] | None = None) -> api.Started:
        """Rejects an approval, like approve_node. If its form has no field ``approved``, this skips the step."""
        where = path("runs", id, "tasks", node, "answer")
        return self._transport.run(post(self._cluster, where, fields, user=user, query={"approved": "false"}))

    def logs(self, id: str, *, attempt: int | None = None) -> str:
        """Returns the log of a task, or of one attempt."""
        return self._transport.run(_plans.logs(self._cluster, id, attempt))

    def follow(self, id: str, *, attempt: int | None = None) -> Iterator[_plans.TaskUpdate]:
        """Streams the log and progress of a task from the beginning, until the task has ended.

        The last update has the type ``end``. The stream survives the loss of a server.
        """
        return self._transport.each(_plans.follow(self._cluster, id, attempt))

    def events(
        self,
        *,
        task: str | None = None,
        run: str | None = None,
        queue: str | None = None,
        types: Iterable[str] | None = None,
        after: str | None = None,
    ) -> Iterator[api.Event]:
        """Streams what the cluster commits: from now on, or after the event with the id ``after``.

        A type such as ``task.`` selects all types that start with it. After a broken connection, the stream continues with the
        next event, if necessary from another server. An event of the type ``reset`` marks a gap: the servers no longer have the
        events after the last one.
        """
        return self._transport.each(_plans.events(self._cluster, after, task, run, queue, types))

    def cluster(self) -> api.Cluster:
        """Returns the members of the cluster and its leader."""
        return self._transport.run(self._cluster.json(Request("GET", "/v1/cluster")))
