"""Prepares workflows for a test: their tasks point to the test's process, chosen steps have fixed results, and nothing pauses."""

from __future__ import annotations

import functools
from collections.abc import Callable, Mapping
from typing import Any

from .. import _duration
from .._tasks._task import find_task
from .._tasks._workflow import Workflow, workflows
from . import _eager, _relay

_SENSOR_TIMEOUT = 5.0  # seconds
_DATA = {"args", "kwargs", "input", "over", "params", "form", "default", "labels", "headers", "env", "files"}
"""The fields whose content belongs to the user."""
_LIMITS = {
    *("countdown", "eta", "expires", "rate_limit", "pool", "pool_slots"),
    *("memory", "soft_timeout", "cpu_timeout", "total_timeout"),
}
"""The options that would slow a test down, or that need settings of a cluster."""
_ACTION = {
    *("task", "args", "kwargs", "input", "files", "outputs"),
    *("map", "loop", "branch", "short_circuit", "wait", "sensor", "signal", "workflow"),
}
"""The fields that say what a step does, as opposed to when it runs."""


class Upload:
    """The module for the test of a workflow and its child workflows."""

    def __init__(self, workflow: Workflow, call: _eager.Call, steps: Mapping[str, Any]) -> None:
        self._call, self._results = call, steps
        self._module: str = getattr(workflow.function, "__module__", "")
        self._entries: dict[str, dict[str, Any]] = {}
        self._waiting = [workflow]
        self.handlers: dict[str, Callable[[dict[str, Any]], Any]] = {}
        """The function that runs each task of the module, given the members of its envelope."""
        self.definitions = [self._definition(each) for each in self._waiting]  # the list grows meanwhile
        names = {name for definition in self.definitions for name in definition["tasks"]}
        if unknown := steps.keys() - names:
            raise LookupError(f"{workflow!r} has no step {min(unknown)}: its steps are {', '.join(sorted(names))}")

    def manifest(self) -> dict[str, Any]:
        entries = [*self._entries.values()] or [{"name": "unused"}]  # a module needs a task
        return {"abi": 1, "tasks": entries, "workflows": self.definitions}

    def _definition(self, workflow: Workflow) -> dict[str, Any]:
        definition = workflow.describe()
        steps, groups = definition.pop("tasks"), definition.pop("groups", {})
        schedule = definition.pop("schedule", None)
        definition = self._rewritten(definition)
        definition["groups"] = {path: self._rewritten(options) for path, options in groups.items()}
        definition["tasks"] = {name: self._step(name, step, workflow._inputs[name]) for name, step in steps.items()}
        if schedule:  # it decides the data interval
            timing = {"cron": schedule} if isinstance(schedule, str) else schedule
            definition["schedule"] = {**timing, "start_paused": True}
        return definition

    def _step(self, name: str, step: dict[str, Any], inputs: list[str]) -> dict[str, Any]:
        action: dict[str, Any]
        if "approve" in step:  # the test answers it as a person would
            approval = {key: value for key, value in step["approve"].items() if key not in ("timeout", "default")}
            return self._rewritten({**step, "approve": approval})
        if name in self._results or not self._can_run(step):
            call = {"task": self._add(f"_step_{len(self.handlers)}", functools.partial(self._result_of, name))}
            action = next(({kind: call} for kind in ("branch", "short_circuit") if kind in step), call)
            if step.get("short_circuit", {}).get("direct"):
                call["direct"] = step["short_circuit"]["direct"]
        elif "wait" in step:
            action = {"wait": {"for": "0s"}}
        else:
            return self._rewritten(step)
        conditions = self._rewritten({key: value for key, value in step.items() if key not in _ACTION})
        return {**conditions, **action, "after": list(dict.fromkeys([*step.get("after", ()), *inputs]))}

    def _can_run(self, step: dict[str, Any]) -> bool:
        """Reports whether a step needs nothing from outside the test. If it starts a workflow, that joins the upload."""
        if child := step.get("map", {}).get("do", step).get("workflow"):
            known = {**workflows, **{each.name: each for each in self._waiting}}.get(child["name"])
            if known and known not in self._waiting:
                self._waiting.append(known)
            return known is not None
        return "signal" not in step and ("sensor" not in step or "poll" in step["sensor"])

    def _result_of(self, step: str, envelope: dict[str, Any]) -> Any:
        if step not in self._results:
            raise missing_result(step)
        return self._results[step]

    def _field(self, value: Any) -> Any:
        if isinstance(value, list):
            return [self._field(item) for item in value]
        return self._rewritten(value) if isinstance(value, dict) else value

    def _rewritten(self, part: dict[str, Any]) -> dict[str, Any]:
        """Returns a part of a definition with the tasks of this module, and without pauses."""
        part = {key: value if key in _DATA else self._field(value) for key, value in part.items() if key not in _LIMITS}
        if isinstance(part.get("task"), str):
            part["task"] = self._task(part["task"])
        if "retry" in part:
            policy = part["retry"] if isinstance(part["retry"], dict) else {"max": part["retry"]}
            part["retry"] = {**policy, "backoff": "1ms", "max_backoff": "1ms"}
        if "poll" in part and "timeout" in part:
            part["timeout"] = _duration.text(min(_duration.seconds(part["timeout"]), _SENSOR_TIMEOUT))
        else:
            part.pop("timeout", None)
        if "poll" in part or "every" in part:
            part["every"] = "10ms"
        return part

    def _task(self, name: str) -> str:
        """Returns the name in this module for a task such as ".price" or "mail.send"."""
        own = name.removeprefix(".")
        if own not in self.handlers:
            self._add(own, functools.partial(self._call, name))
            if task := name.startswith(".") and find_task(own, self._module):
                self._entries[own]["defaults"] |= self._rewritten(task.defaults)
        return f".{own}"

    def _add(self, name: str, handler: Callable[[dict[str, Any]], Any]) -> str:
        self.handlers[name] = handler
        capabilities = [f"connection:{_relay.CONNECTION}"]
        self._entries[name] = {"name": name, "capabilities": capabilities, "defaults": {"timeout": "1h"}}
        return f".{name}"


def missing_result(step: str) -> LookupError:
    return LookupError(
        f'step {step} waits for something outside: pass its result, as in testing.Node(steps={{"{step}": …}})'
    )
