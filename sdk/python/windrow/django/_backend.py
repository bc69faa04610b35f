"""The backend for django.tasks."""

from __future__ import annotations

import dataclasses
import urllib.parse
from typing import Any

from django.tasks import base
from django.tasks.backends.base import BaseTaskBackend
from django.tasks.exceptions import TaskResultDoesNotExist
from django.tasks.signals import task_enqueued
from django.utils import timezone
from django.utils.json import normalize_json
from django.utils.module_loading import import_string

from .._schema import _form
from .._standins import _refusal
from .._tasks import _canvas, _children, _client, _host, _task
from .._tasks._canvas import Canvas
from . import _result


@dataclasses.dataclass(frozen=True, slots=True, kw_only=True)
class Task(base.Task):  # type: ignore[misc]
    """A task of Django with options of Windrow."""

    options: dict[str, Any] = dataclasses.field(default_factory=dict, hash=False)
    """Options such as ``retry`` and ``timeout``, as for ``windrow.task``."""

    def s(self, *args: Any, **kwargs: Any) -> Canvas:
        """Returns a signature: a call for a canvas or a schedule."""
        call = _canvas.signature(self._full_name(), normalize_json(args), normalize_json(kwargs), lambda value: value)
        chosen: dict[str, Any] = {"queue": self.queue_name}
        if self.priority:
            chosen["priority"] = priority(self.priority)
        if self.run_after:
            chosen["eta"] = self.run_after
        return call.set(**chosen)

    def _full_name(self) -> str:
        module = self.get_backend().options.get("module")
        if module and not _host.in_task():
            return f"{module}.{self.module_path}"
        return _form.LocalName(self.module_path, self.func)


class Backend(BaseTaskBackend):  # type: ignore[misc]
    """Runs tasks on Windrow. Its OPTIONS are ``module``, the name of the uploaded project, and ``connections``."""

    supports_defer = True
    supports_async_task = True
    supports_get_result = True
    supports_priority = True

    defined: list[Task] = []  # noqa: RUF012 all tasks that this program has defined

    def task_class(self, **fields: Any) -> Task:
        """Creates a task. Arguments of the decorator that Django does not know are options of Windrow."""
        known = {field.name for field in dataclasses.fields(base.Task)}
        options = {name: fields.pop(name) for name in fields.keys() - known}
        _task.Task(fields["func"], options)  # checks them
        task = Task(**fields, options=options)
        self.defined.append(task)
        return task

    def enqueue(self, task: Task, args: Any, kwargs: Any) -> base.TaskResult:
        """Submits a task. It starts at once, also if a task enqueues it and fails later."""
        self.validate_task(task)
        run = _children.start(task.s(*args, **kwargs), _host.START)
        result = _result.new(task, run.id, args, kwargs, enqueued_at=timezone.now())
        task_enqueued.send(type(self), task_result=result)
        return result

    def get_result(self, result_id: str) -> base.TaskResult:
        """Returns the state of a task, and its result if it has ended."""
        if _host.in_task():
            _refusal.refuse_part(
                "django",
                RuntimeError("a running task cannot read the results of others: use windrow.chain to pass them on"),
            )
        try:
            found = _find(urllib.parse.quote(result_id, safe=""))
            task = import_string(found["task"].partition(".")[2])
        except (LookupError, ImportError) as e:
            raise TaskResultDoesNotExist(result_id) from e
        if not isinstance(task, base.Task):
            raise TaskResultDoesNotExist(result_id)
        return _result.read(task, {**found, "id": result_id})


def _find(id: str) -> dict[str, Any]:
    """Returns a task. A running task starts others as runs, and knows only the id of the run."""
    try:
        return _client.request("GET", f"/v1/tasks/{id}")
    except _client.APIError as e:
        if e.status != 404:
            raise
    try:
        run = _client.request("GET", f"/v1/runs/{id}")
    except _client.APIError as e:
        if e.status != 404:
            raise
        raise LookupError(id) from None
    if run.get("kind") != "task":
        raise LookupError(id)
    return _client.request("GET", f"/v1/tasks/{run['tasks']['task']['task_id']}")


def priority(value: int) -> int:
    """Converts a priority of Django, from -100 to 100, to one from 0 to 9. The default, 0, is 5 here."""
    return 5 + (value * 4 + 99) // 100 if value > 0 else 5 + value * 5 // 100
