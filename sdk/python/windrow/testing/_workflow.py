"""Runs workflows in tests: one step after another, in this process. The original is the Go package workflow/decide.

tests/flows.py has workflows that must end here as they do on a node.
"""

from __future__ import annotations

import dataclasses
import datetime
import itertools
import json
import re
from collections.abc import Callable, Mapping
from typing import Any

from .. import _duration
from .._guesses import Explained
from .._schema import _json, _records, _scalars, _signature, _types
from .._tasks import _values
from .._tasks._workflow import Workflow, workflows
from . import _eager, _graph
from ._expression import Invalid, _timestamp, evaluate, holds, parse, parse_template, plain, steps_in, unsupported

RUN_ID = "01940000-0000-7000-8000-000100000000"
_ARGUMENTS = ("args", "kwargs", "input")
_MAX_POLLS = 100


@dataclasses.dataclass
class StepOutcome(Explained):
    """How a step has ended."""

    state: str
    """``success``, ``failure``, ``skipped`` or ``upstream_failed``."""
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


class _Ended(Exception):
    """Ends a step without success."""

    def __init__(self, type: str, message: str, result: Any = None) -> None:
        self.step = StepOutcome(
            "skipped" if type == "skipped" else "failure", result, {"type": type, "message": message}
        )


@dataclasses.dataclass
class Settings:
    """What the test gives a run and its child runs."""

    call: _eager.Call
    steps: Mapping[str, Any]
    variables: Mapping[str, Any]
    logical_date: datetime.datetime
    data_interval: tuple[datetime.datetime, datetime.datetime] | None


class _RunValues(dict[str, Any]):
    """The value ``run`` of expressions."""

    def __missing__(self, key: str) -> Any:
        if key.startswith("data_interval"):
            raise NotImplementedError(
                "the data interval comes from the schedule: pass testing.Node(data_interval=(start, end))"
            )
        raise KeyError(key)


class Run:
    """One run of a workflow."""

    def __init__(self, workflow: Workflow, params: dict[str, Any], settings: Settings, type: str = "manual") -> None:
        if workflow.function is None:
            raise TypeError(f"{workflow!r} belongs to another module")
        self.settings, self.definition, self.outcome = settings, workflow.describe(), RunOutcome()
        for option in self.definition.keys() & {"fail_fast", "share_files"}:
            if self.definition[option]:
                raise unsupported(option)
        if any("files" in step for step in self.definition["tasks"].values()):
            raise unsupported("files")
        with _records.unknown_fields_refused(True):
            _signature.of(workflow.function, workflow.name, "workflow").bind({"kwargs": params})
        schema, params = self.definition.get("params", {}), _json.decoded(params)
        _fill(params, schema, schema.get("$defs", {}))
        run = _RunValues(
            id=RUN_ID, workflow=workflow.name, type=type, version=1, state="running", is_latest=True, events=[]
        )
        run["logical_date"] = settings.logical_date
        if interval := settings.data_interval or (
            None if "schedule" in self.definition else (settings.logical_date,) * 2
        ):
            run["data_interval_start"], run["data_interval_end"] = interval
        self.names: dict[str, Any] = {"params": json.loads(json.dumps(params, sort_keys=True)), "run": run, "tasks": {}}
        self.names["vars"] = _json.decoded(dict(settings.variables))
        self.graph = _graph.Graph(
            self.definition, {name: _uses(step) for name, step in self.definition["tasks"].items()}
        )
        self.skipped: set[str] = set()
        self.around: list[dict[str, Any]] = []  # the current step, its groups and the defaults
        self.hints = workflow._hints

    def run(self) -> RunOutcome:
        outcome, order = self.outcome, self.graph.order()
        for name in order:
            step = outcome.steps[name] = self.run_step(name, self.definition["tasks"][name])
            self.names["tasks"][name] = dataclasses.asdict(step)
        last = [name for name in order if not self.graph.downstream(name)]
        deciding = order if self.definition.get("run_state") == "any_failed" else last
        failed = any(outcome.steps[name].state in ("failure", "upstream_failed") for name in deciding)
        outcome.state = "failed" if failed else "success"
        outcome.error = next(
            (step.error for step in outcome.steps.values() if failed and step.state == "failure"), None
        )
        results = {name: outcome.steps[name].result for name in last}
        outcome._result = results[last[0]] if len(last) == 1 else results
        date = plain(self.settings.logical_date)
        summary = {"run": RUN_ID, "workflow": self.definition["name"], "state": outcome.state, "error": outcome.error}
        kind = "on_failure" if failed else "on_success"
        for i, callback in enumerate(self.definition.get(kind, ())):
            call = {
                "task": callback["task"],
                **{k: v for k, v in self.arguments(callback).items() if v or k == "input"},
            }
            try:
                result = _eager.run(call, self.settings.call, {**summary, "logical_date": date, "created_at": date})
                outcome.steps[f"{kind}-{i}"] = StepOutcome("success", result)
            except _eager.Failed as e:
                outcome.steps[f"{kind}-{i}"] = StepOutcome("failure", None, e.args[0]["error"])
        return outcome

    def run_step(self, name: str, step: dict[str, Any]) -> StepOutcome:
        for option in step.keys() & {"setup", "teardown_of", "link", "link_error"}:
            raise unsupported(f"{option} of step {name}")
        groups = self.definition.get("groups", {})
        around = self.around = [
            step,
            *(groups[path] for path in _graph.groups_around(step.get("group", ""))),
            self.definition.get("defaults", {}),
        ]
        rule = next((options["trigger_rule"] for options in around if "trigger_rule" in options), "all_success")
        states = [self.outcome.steps[other].state for other in self.graph.upstream[name]]
        if name in self.skipped:
            return _Ended("skipped", "not chosen").step
        if state := _graph.refusal(rule, states):
            return StepOutcome(
                state,
                None,
                None if state == "skipped" else {"type": "dependency", "message": "not run because a task failed"},
            )
        if rule == "all_success" and any(self.ignores_rejection(name, other) for other in self.graph.upstream[name]):
            return _Ended("skipped", "the approval was rejected").step
        try:
            if "when" in step and not holds(parse(step["when"]), self.names):
                return _Ended("skipped", f"when: {step['when']} is false").step
            result = (
                _json.decoded(self.settings.steps[name]) if name in self.settings.steps else self.result_of(name, step)
            )
            if "approve" in step and isinstance(result, bool) and self.hints[name] is not bool:
                result = {"approved": result}
            if form := step.get("approve", {}).get("form"):
                self.complete_answer(name, result, form)
            self.skipped |= self.not_chosen(name, step, result)
            is_ignored = next((options["ignore_result"] for options in around if "ignore_result" in options), False)
            return StepOutcome("success", None if is_ignored else result)
        except Invalid as e:
            return _Ended("expression_error", str(e)).step
        except _Ended as e:
            return e.step

    def complete_answer(self, name: str, answer: Any, form: dict[str, Any]) -> None:
        """Checks the answer that a test gives to an approval, and adds the defaults of its form."""
        try:
            if load := _types.of(self.hints[name]).load:
                load(_json.decoded(answer))
        except _scalars.Invalid as e:
            raise ValueError(f"the answer for step {name} does not match its form: {e}") from None
        _fill(answer, form, form.get("$defs", {}))

    def result_of(self, name: str, step: dict[str, Any]) -> Any:
        kinds: dict[str, Callable[[dict[str, Any]], Any]] = {
            "map": self.map,
            "loop": self.loop,
            "branch": self.decide,
            "short_circuit": self.decide,
            "wait": self.wait,
        }
        for kind in step.keys() & kinds.keys():
            return kinds[kind](step[kind])
        if "poll" in step.get("sensor", ()):
            return self.poll(step["sensor"])
        if "task" in step or "workflow" in step:
            return self.call(step)
        raise LookupError(
            f'step {name} waits for something outside: pass its result, as in testing.Node(steps={{"{name}": …}})'
        )

    def arguments(self, call: dict[str, Any], **names: Any) -> dict[str, Any]:
        return {
            key: plain(evaluate(parse_template(call[key]), {**self.names, **names}))
            for key in _ARGUMENTS
            if key in call
        }

    def call(self, call: dict[str, Any], given: dict[str, Any] | None = None, **names: Any) -> Any:
        """Runs a task or a child workflow. A task without arguments receives ``given``."""
        if "workflow" in call:
            child = call["workflow"]
            if child["name"] not in workflows:
                raise LookupError(
                    f"there is no workflow {child['name']} in this test: pass the result of its step in steps"
                )
            params = plain(evaluate(parse_template(child.get("params", {})), {**self.names, **names}))
            outcome = Run(workflows[child["name"]], params, self.settings, "child").run()
            if outcome.state != "success":
                raise _Ended("dependency", f"the run of the workflow {child['name']} has failed: {outcome.error}")
            return outcome.result
        layers = [*reversed(self.around), call]
        options = {name: layer[name] for layer in layers for name in _eager.OPTIONS if name in layer}
        options["labels"] = {name: value for layer in layers for name, value in layer.get("labels", {}).items()}
        try:
            return self.settings.call(call["task"], (self.arguments(call, **names) or given or {}) | options)
        except _eager.Failed as e:
            raise _Ended(**e.args[0]["error"]) from None

    def map(self, fields: dict[str, Any]) -> list[Any]:
        items = _items(plain(evaluate(parse_template(fields["over"]), self.names)), fields.get("mode", "expand"))
        if not items:
            raise _Ended("skipped", "map.over is empty")
        results, errors = [], []
        for index, item in enumerate(items):
            try:
                results.append(self.call(fields["do"], {"input": item}, item=item, index=index))
            except _Ended as e:
                results.append(None)
                if e.step.state != "skipped":
                    errors.append(f"item {index}: {_failure(e)}")
        if errors:
            raise _Ended("dependency", f"{len(errors)} of {len(items)} items did not succeed: {errors[0]}", results)
        return results

    def loop(self, fields: dict[str, Any]) -> Any:
        result = None
        for index in range(fields["max"]):
            try:
                result = self.call(fields["do"], {"input": result}, result=result, index=index)
            except _Ended as e:
                raise _Ended("dependency", f"iteration {index} has failed: {_failure(e)}") from None
            if holds(parse(fields["until"]), {**self.names, "result": result, "index": index}):
                return result
        raise _Ended("loop_exhausted", f"loop stopped after {fields['max']} iterations")

    def poll(self, sensor: dict[str, Any]) -> Any:
        """Checks as often as the timeout allows, without the pauses."""
        polls = _MAX_POLLS
        if "timeout" in sensor:
            polls = min(
                polls, 1 + int(-(-_duration.seconds(sensor["timeout"]) // _duration.seconds(sensor.get("every", "1m"))))
            )
        for _ in range(polls):
            if result := self.call(sensor["poll"]):
                return result
        if "timeout" not in sensor:
            raise AssertionError(
                f"the sensor {sensor['poll']['task']} has no timeout, and still waits after {polls} checks"
            )
        raise _Ended("skipped" if sensor.get("soft_fail") else "timeout", "the condition was not met")

    def ignores_rejection(self, name: str, approval: str) -> bool:
        """Reports whether an approval was rejected, and neither a step nor its upstream steps read that decision."""
        steps, answer = self.definition["tasks"], self.outcome.steps[approval].result
        if "approve" not in steps[approval] or not isinstance(answer, dict) or answer.get("approved") is not False:
            return False
        before = [name]
        for step in before:
            before += [other for other in self.graph.upstream[step] if other not in before]
        decision = re.escape(f"tasks{_values.member(approval)}.result") + r"(\.\??approved\b|(?!\.))"
        return not re.search(decision, repr([steps[step] for step in before]))

    def wait(self, fields: dict[str, Any]) -> None:
        if "until" in fields:
            text = str(plain(evaluate(parse_template(fields["until"]), self.names)))
            _timestamp(text + "T00:00:00Z" if len(text) == len("2027-01-31") else text)

    def decide(self, fields: dict[str, Any]) -> Any:
        if "task" in fields:
            return self.call(fields)
        return plain(evaluate(parse(fields.get("choose") or fields.get("if") or "run.is_latest"), self.names))

    def not_chosen(self, name: str, step: dict[str, Any], result: Any) -> set[str]:
        """Returns the steps that a branch or a short circuit skips."""
        if "short_circuit" in step and not result:
            return (
                self.graph.downstream(name) if step["short_circuit"].get("direct") else self.graph.descendants([name])
            )
        if "branch" not in step:
            return set()
        if isinstance(result, dict):
            raise unsupported("an object as the result of a branch")
        chosen = result if isinstance(result, list) else [] if result is None else [result]
        if not all(isinstance(other, str) and other in self.graph.downstream(name) for other in chosen):
            raise Invalid(f"the result of the branch is {result!r}: it must name steps that are directly downstream")
        return self.graph.downstream(name) - {*chosen, *self.graph.descendants(chosen)}


def _fill(value: Any, schema: dict[str, Any], definitions: dict[str, Any]) -> None:
    """Adds the defaults of a schema to an answer or to parameters."""
    schema = definitions.get(schema.get("$ref", "").rpartition("/")[2], schema)
    if isinstance(value, list):
        for item in value:
            _fill(item, schema.get("items") or {}, definitions)
    elif isinstance(value, dict):
        fields = schema.get("properties", {})
        if schema.get("additionalProperties") is False and (unknown := value.keys() - fields.keys()):
            raise LookupError(f"the form has no field {min(unknown)}: its fields are {', '.join(fields)}")
        for name, field in fields.items():
            if "default" in field:
                value.setdefault(name, _json.decoded(field["default"]))
            _fill(value.get(name), field, definitions)


def step_names(workflow: Workflow) -> set[str]:
    """Returns the names of the steps of a workflow and of its child workflows."""
    names: set[str] = set()
    found = [workflow]
    for each in found:
        for name, step in each.describe()["tasks"].items() if each.function else ():
            names.add(name)
            child = workflows.get(step.get("map", {}).get("do", step).get("workflow", {}).get("name"))
            if child and child not in found:
                found.append(child)
    return names


def _failure(ended: _Ended) -> str:
    """Describes the failure of an item or an iteration."""
    if ended.step.state == "skipped":
        raise unsupported("Skip in a loop")
    return "{type}: {message}".format(**ended.step.error or {})


def _uses(part: dict[str, Any]) -> list[str]:
    """Returns the steps that the expressions of a step use."""
    trees = [parse_template(part[key]) for key in (*_ARGUMENTS, "over", "params", "subject") if key in part]
    trees += [parse(part[key]) for key in ("when", "choose", "if") if key in part]
    if "until" in part:
        trees.append(parse(part["until"]) if "do" in part else parse_template(part["until"]))
    inner = ("map", "loop", "branch", "short_circuit", "wait", "sensor", "approve", "workflow", "do", "poll")
    return [name for tree in trees for name in steps_in(tree)] + [
        name for key in inner if key in part for name in _uses(part[key])
    ]


def _items(over: Any, mode: str) -> list[Any]:
    """Returns the items of a map."""
    if over is None:
        return []
    if not isinstance(over, (list, dict)):
        raise Invalid(f"map.over is {over!r}: it must be a list")
    if mode == "expand":
        return over if isinstance(over, list) else [list(pair) for pair in over.items()]
    lists = over if isinstance(over, list) else list(over.values())
    if not all(isinstance(items, list) for items in lists):
        raise Invalid(f"map.over is {over!r}: it must contain lists")
    if mode == "concat" or not lists:
        return [item for items in lists for item in items]
    if mode not in ("product", "zip"):
        raise Invalid(f"map.mode {mode} is unknown: use expand, product, zip or concat")
    combined = itertools.product(*lists) if mode == "product" else zip(*lists)
    return [list(item) if isinstance(over, list) else dict(zip(over, item)) for item in combined]
