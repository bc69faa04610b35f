"""Runs workflows in tests. A real node decides about their steps, and the tasks run in the test's process."""

from __future__ import annotations

import dataclasses
import datetime
import itertools
import time
import urllib.error
import urllib.request
from collections.abc import Mapping
from typing import Any

from .. import _duration
from .._errors import DefinitionError
from .._guesses import Explained
from .._schema import _json, _records, _signature
from .._tasks._workflow import Workflow
from ..client import APIError, Client
from ..client._plans import FINAL, path
from . import _eager, _relay, _server, _upload

_namespaces = (f"test-{n}" for n in itertools.count(1))
_OF_NODE = ("task", "deadline", "soft_deadline", "memory", "share_files", "files")
"""The members of an envelope that describe the relay, and not the task."""


@dataclasses.dataclass
class StepOutcome(Explained):
    """How a step has ended."""

    state: str
    """``success``, ``failure``, ``skipped``, ``upstream_failed`` or ``revoked``."""
    result: Any = None
    error: dict[str, str] | None = None
    """It has ``type`` and ``message``."""


class _Steps(dict[str, StepOutcome]):
    def __missing__(self, name: str) -> StepOutcome:
        raise KeyError(f"there is no step {name}: use one of {', '.join(self)}")


class RunOutcome(Explained):
    """What a run of a workflow has done."""

    def __init__(self) -> None:
        self.state = "running"
        """``success`` or ``failed``."""
        self.steps: dict[str, StepOutcome] = _Steps()
        self.error: dict[str, str] | None = None
        """The error of the first step that has failed, if the run has."""
        self._result: Any = None

    def __repr__(self) -> str:
        return f"RunOutcome(state={self.state!r}, error={self.error!r}, steps={self.steps!r})"

    @property
    def result(self) -> Any:
        """The result of the last step, or those of several by name. If the run failed, it raises an AssertionError."""
        if self.state != "success":
            errors = [f"step {name}: {step.error}" for name, step in self.steps.items() if step.state == "failure"]
            raise AssertionError("\n".join(["the run failed", *errors]))
        return self._result


@dataclasses.dataclass
class Settings:
    """What the test gives a run and its child runs."""

    call: _eager.Call
    steps: Mapping[str, Any]
    variables: Mapping[str, Any]
    logical_date: datetime.datetime
    data_interval: tuple[datetime.datetime, datetime.datetime] | None
    timeout: float  # seconds for the whole run


def run(workflow: Workflow, params: dict[str, Any], settings: Settings) -> RunOutcome:
    """Runs a workflow to its end, in a namespace of its own."""
    if workflow.function is None:
        raise TypeError(f"{workflow!r} belongs to another module")
    with _records.unknown_fields_refused(True):
        _signature.of(workflow.function, workflow.name, "workflow").bind({"kwargs": params})
    upload = _upload.Upload(workflow, settings.call, settings.steps)
    start = {"params": params, "logical_date": settings.logical_date}
    if settings.data_interval:
        start["data_interval_start"], start["data_interval_end"] = settings.data_interval
    namespace = next(_namespaces)

    def attempt(envelope: dict[str, Any]) -> Any:
        try:
            return upload.handlers[envelope["task"]]({key: envelope[key] for key in envelope.keys() - _OF_NODE})
        except _eager.Failed as e:
            raise _relay.Failed(_failure(e)) from None

    with Client(_server.url(), namespace=namespace) as client, _relay.Server(attempt) as relay:
        client.request("PUT", path("connections", _relay.CONNECTION), {"type": "http", "base_url": relay.url})
        for name, value in settings.variables.items():
            client.request("PUT", path("variables", name), {"value": _json.decoded(value)})
        _put_module(namespace, _relay.module(upload.manifest()))
        id = client.request("POST", path("workflows", workflow.name, "runs"), _json.decoded(start))["id"]
        try:
            return _outcome(client, _serve(client, relay, id, settings))
        finally:
            client.request("POST", path("namespaces", namespace, "stop"), {"revoke": True})


def _failure(failed: _eager.Failed) -> dict[str, Any]:
    """Returns the failure of an attempt as the host reads it. A retry follows without a pause."""
    error = failed.args[0]["error"]
    failure = {"type": error["type"], "message": error["message"][:900]}  # the host accepts 4 KiB
    if failed.retry is not None:
        failure["retry"] = failed.retry
    return {**failure, "after": "1ms"} if failed.retry else failure


def _put_module(namespace: str, code: bytes) -> None:
    headers = {"Content-Type": "application/wasm", "X-Windrow-Namespace": namespace}
    request = urllib.request.Request(f"{_server.url()}/v1/modules/test", code, headers, method="PUT")
    try:
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request).close()
    except urllib.error.HTTPError as e:
        raise DefinitionError(_json.scan(e.read().decode(), 0)[0]["detail"]) from None


def _serve(client: Client, relay: _relay.Server, id: str, settings: Settings) -> Any:
    """Runs attempts and answers approvals until a run has ended, and returns the run."""
    deadline = time.monotonic() + settings.timeout
    while time.monotonic() < deadline:
        if relay.serve_one():
            continue
        found = client.get_run(id)
        if found["state"] in FINAL:
            return found
        for task in client.request("GET", "/v1/tasks", query={"state": "deferred", "task": "windrow.approve"})["items"]:
            _answer_approvals(client, task["run_id"], settings.steps)
    waiting = [
        f"{step['node']} ({step.get('waits_for')})" for step in client.run_tasks(id) if step["state"] not in FINAL
    ]
    raise AssertionError(
        f"the run has not ended within {_duration.text(settings.timeout)}: pass testing.Node(timeout=…), or results for these"
        f" steps: {', '.join(waiting)}"
    )


def _answer_approvals(client: Client, id: str, answers: Mapping[str, Any]) -> None:
    """Answers the waiting approvals of a run. True approves and False rejects, unless the form asks for a bool."""
    for step in client.run_tasks(id):
        name, request = step["node"], step.get("approval")
        if request is None or step.get("waits_for") != "answer":
            continue
        if name not in answers:
            raise _upload.missing_result(name)
        answer, user = _json.decoded(answers[name]), next(iter(request.get("assignees") or ()), "test")
        try:
            if isinstance(answer, bool) and (request.get("form") or {}).get("type") != "boolean":
                (client.approve_node if answer else client.reject_node)(id, name, user)
            else:
                client.answer_node(id, name, user, answer)
        except APIError as e:
            raise ValueError(f"the answer for step {name} is invalid: {e}") from None


def _outcome(client: Client, ended: Any) -> RunOutcome:
    outcome = RunOutcome()
    outcome.state, outcome.error, outcome._result = ended["state"], _error(ended), ended.get("result")
    for step in client.run_tasks(ended["id"]):
        result = client.task(step["task_id"]).get("result") if "result_digest" in step else step.get("result")
        outcome.steps[step["node"]] = StepOutcome(step["state"], result, _error(step))
    return outcome


def _error(of: Mapping[str, Any]) -> dict[str, str] | None:
    error = of.get("error")
    return {"type": error["type"], "message": error.get("message", "")} if error else None
