"""Turns DAGs into workflows."""

from __future__ import annotations

import re
import sys
from collections.abc import Callable
from typing import Any

from .. import _traceback
from .._errors import DefinitionError
from .._tasks import _task, _values, _workflow
from . import _assets, _attempt, _callbacks, _graph, _options, _params, _refused, _template, _timetables, _unknown
from ._operator import RETURN, Mapped, XComArg, results_in
from ._settings import conf

_VARIABLE = re.compile(
    r"Variable\.get\(\s*[\"']([\w.-]+)[\"']|\bvar\.(?:value|json)\.(?:get\(\s*[\"']([\w.-]+)|(?!get\()(\w+))"
)
_EMITS = re.compile(r"\boutlet_events\b|\bMetadata\(")
_CONNECTION = re.compile(
    r"(?:(?:get_connection|Connection\.get|connection|Hook)\(\s*|(?i:conn_id)[\"']?\s*(?::\s*\w+\s*=|[=:])\s*)[\"']([\w.-]+)[\"']"
)
_IN_TEMPLATE = re.compile(r"\{[{%][^}]*?\bconn\.(\w+)")
_DEFAULTS = re.compile(r"\b(Postgres|MySql)Hook\(\s*\)")
"""Hooks that use the connection with the default name."""
_HOST = re.compile(r"[\"']https?://([A-Za-z0-9][\w.-]*)")


def finish() -> None:
    """Adds the DAGs of the imported files to the module."""
    source = Source()
    if _refused.faults:
        _workflow.workflows["refused"] = _Refused()  # type: ignore[assignment]
        return
    for dag in _graph.dags.values():
        if dag.tasks:
            _template.prepare(dag.tasks[0])
            _workflow.workflows[dag.dag_id] = Workflow(dag, source)  # type: ignore[assignment]


class Source:
    """What the text of the user's files says: names that nothing else tells before a task runs."""

    def __init__(self) -> None:
        texts = []
        for module in list(sys.modules.values()):
            file = getattr(module, "__file__", None)
            if file and file.endswith(".py") and _traceback.package(file) is None:
                with open(file, encoding="utf-8", errors="replace") as f:
                    texts.append(f.read())
                _unknown.check(file, texts[-1])
        text = "\n".join(texts)
        self.pulls = "xcom_pull" in text
        """Whether a task can read the results of others by name."""
        self.emits = _EMITS.search(text) is not None
        """Whether tasks describe the changes of their outlets. Otherwise, the node reports them."""
        self.variables = sorted({"".join(names) for names in _VARIABLE.findall(text)})
        defaults = {f"{system.lower()}_default" for system in _DEFAULTS.findall(text)}
        self.connections = sorted(
            {*_CONNECTION.findall(text), *_HOST.findall(text), *_IN_TEMPLATE.findall(text), *defaults}
        )


class _Refused:
    """Refuses the upload, and lists everything that Windrow cannot run."""

    def describe(self) -> dict[str, Any]:
        raise DefinitionError(_refused.text())


class Workflow:
    """The workflow of a DAG."""

    function = None

    def __init__(self, dag: Any, source: Source) -> None:
        self.dag, self.source, self.name = dag, source, dag.dag_id
        self.nodes = {task_id: re.sub(r"[^A-Za-z0-9_-]", "__", task_id) for task_id in dag.task_dict}
        for task in dag.tasks:
            if _has_code(task) or _has_computed_conf(task):
                self._register(task)
            for inner in getattr(task, "body", ()):  # of a loop
                self._register(inner, emits=True)
        if isinstance(dag.schedule, _timetables.Timetable):
            name = f"{self.name}.next_run"
            _task.tasks[name] = _task.Task(_timetables.next_run(dag), {"name": name})
        self.callbacks = _callbacks.add(dag)
        if "deadline" in self.callbacks:
            self.callbacks["deadline"] = _options.span(self.callbacks["deadline"])

    def _register(self, task: Any, emits: bool = False) -> None:
        name = f"{self.name}.{task.task_id}"
        connections = {
            *self.source.connections,
            *(v for k, v in vars(task).items() if k.endswith("conn_id") and isinstance(v, str)),
        }
        options = {
            "name": name,
            "description": (task.doc_md or "").strip().partition("\n")[0],
            "connections": sorted(connections),
        }
        _task.tasks[name] = _task.Task(
            _attempt.function(task, self.source.pulls, emits or self.source.emits, self.nodes), options
        )
        for field in ("on_failure", "on_retry"):
            if getattr(task, f"{field}_callback"):
                called = f"{name}.{field}"
                function = _attempt.failure(task, f"{field}_callback")
                _task.tasks[called] = _task.Task(function, {"name": called, "connections": options["connections"]})
                if field == "on_retry" or not _has_link(task):
                    _task.tasks[name].callbacks[field] = f".{called}"

    def describe(self) -> dict[str, Any]:
        """Returns the definition as in ``PUT /v1/workflows/{name}``."""
        dag, options = self.dag, self.dag.options
        try:
            schedule = _assets.schedule(dag.schedule, self.name, getattr(dag.start_date, "tzinfo", None))
        except DefinitionError as e:
            raise DefinitionError(f"{dag.line}: DAG {self.name}: {e}") from None
        if schedule and not schedule.keys() & {"assets", "next"}:
            times = {"start": dag.start_date, "end": dag.end_date, "catchup": options.get("catchup") or None}
            schedule |= {name: _values.template(value) for name, value in times.items() if value is not None}
        if schedule and _is_paused(options.get("is_paused_upon_creation")):
            schedule["start_paused"] = True
        definition = {
            "name": self.name,
            "description": dag.description,
            "tags": dag.tags,
            "schedule": schedule,
            "params": _params.schema(dag.params) if dag.params else None,
            "max_active_runs": options.get("max_active_runs"),
            "max_active_tasks": options.get("max_active_tasks") or options.get("concurrency"),
            "pause_after_failures": options.get("max_consecutive_failed_dag_runs"),
            "timeout": _options.span(options.get("dagrun_timeout")),
            "fail_fast": options.get("fail_fast") or options.get("fail_stop"),
            **self.callbacks,
            "tasks": {name: node for task in dag.tasks for name, node in self._nodes(task).items()},
        }
        return {name: value for name, value in definition.items() if value not in (None, {}, [], 0)}

    def _nodes(self, task: Any) -> dict[str, Any]:
        """Returns the node of a task, and the one before it that computes the parameters of another DAG."""
        name, node = self.nodes[task.task_id], self._node(task)
        if not _has_computed_conf(task):
            return {name: node}
        rules: dict[str, Any] = {key: node.pop(key) for key in ("after", "trigger_rule", "wait_for_past") if key in node}
        conf = {"task": f".{self.name}.{task.task_id}", "kwargs": self._inputs(task), **rules}
        node["workflow"]["params"] = f"${{tasks{_values.member(name + _CONF)}.result}}"
        return {name + _CONF: conf, name: {**node, "after": [name + _CONF]}}

    def _node(self, task: Any) -> dict[str, Any]:
        """Returns the node of a task."""
        node = {**self._action(task), **self._options(task)}
        if after := [self.nodes[name] for name in task.upstream]:
            node["after"] = after
        if task.is_setup:
            node["setup"] = True
        if task.is_teardown:
            setups = [self.nodes[name] for name, other in task.upstream.items() if other.is_setup]
            if setups:
                node["teardown_of"] = setups
                node.pop("trigger_rule", None)
        return node

    def _action(self, task: Any) -> dict[str, Any]:
        """Returns what the node does."""
        if task.kind == "group":
            return {"map": {**self._lists(task), "do": {"workflow": self._group(task)}}}
        if task.kind in _WITHOUT_CODE:
            return _WITHOUT_CODE[task.kind](task)
        call: dict[str, Any] = {"task": f".{self.name}.{task.task_id}", "kwargs": self._inputs(task)}
        if hasattr(task, "lists"):
            return {"map": {**self._lists(task), "do": call}}
        if task.kind == "loop":
            call["kwargs"]["iteration"] = "${result}"
            return {"loop": {"do": call, "until": "result.stop", "max": task.max_iterations}}
        if task.kind == "branch":
            return {"branch": call}
        if task.kind == "short_circuit":
            return {"short_circuit": {**call, **({} if task.ignore_downstream_trigger_rules else {"direct": True})}}
        if task.kind == "sensor":
            times = {"every": _options.span(task.poke_interval), "timeout": _options.span(task.timeout)}
            return {"sensor": {"poll": call, **times, **({"soft_fail": True} if task.soft_fail else {})}}
        return call

    def _group(self, task: Any) -> dict[str, Any]:
        """Returns the workflow that a mapped group runs, with the parameters of one item."""
        single = len(task.lists) == 1
        params = {name: "${item}" if single else f"${{item{_values.member(name)}}}" for name in task.lists}
        return {
            "name": task.workflow,
            "params": params | {name: self._value(value) for name, value in task.shared.items()},
        }

    def _value(self, value: Any) -> Any:
        """Returns a value as a part of the definition."""
        if isinstance(value, Mapped):
            raise DefinitionError(f"Windrow cannot expand over {value.how}: combine the lists in a task before")
        if isinstance(value, XComArg):
            code = f"tasks{_values.member(self.nodes[value.operator.task_id])}.result"
            return f"${{{code if value.key == RETURN else code + _values.member(value.key)}}}"
        return [self._value(item) for item in value] if isinstance(value, (list, tuple)) else _values.template(value)

    def _inputs(self, task: Any) -> dict[str, Any]:
        """Returns what the attempt needs of the run."""
        used = {result.operator.task_id for value in vars(task).values() for result in results_in(value)}
        if self.source.pulls:
            used |= task.upstream.keys()
        inputs: dict[str, Any] = {"run": "${run}", "params": "${params}"}
        if hasattr(task, "lists"):
            inputs |= {"item": "${item}", "index": "${index}"}
        if used:
            inputs["results"] = {name: f"${{tasks{_values.member(self.nodes[name])}.result}}" for name in sorted(used)}
        if self.source.variables:
            inputs["vars"] = {
                name: f"${{vars[?{_values.literal(name)}].orValue(null)}}" for name in self.source.variables
            }
        return inputs

    def _lists(self, task: Any) -> dict[str, Any]:
        """Returns the lists of a map. The items of lists in the file are passed by position, so they can be any Python values."""
        read = self._value if task.kind == "group" else self._list
        lists = {name: read(value) for name, value in task.lists.items()}
        limit = {"max_parallel": task.max_active_tis_per_dagrun} if task.max_active_tis_per_dagrun else {}
        if len(lists) == 1:
            return {"over": next(iter(lists.values())), **limit}
        return {"over": lists, "mode": "product", **limit}

    def _list(self, value: Any) -> Any:
        if not isinstance(value, XComArg):
            return list(range(len(value)))
        if isinstance(value, Mapped) and value.how == "map":
            return self._list(value.parts[0])
        return self._value(value)

    def _outlets(self, task: Any) -> list[str]:
        """Returns the assets that change when the node succeeds."""
        if self.source.emits and _has_code(task):
            return []
        return [_assets.asset_name(asset) for asset in _graph.listed(task.outlets or [])]

    def _options(self, task: Any) -> dict[str, Any]:
        """Returns the options of the node's call."""
        options: dict[str, Any] = {
            "trigger_rule": None if task.trigger_rule == "all_success" else str(task.trigger_rule),
            "wait_for_past": task.depends_on_past or task.wait_for_downstream or None,
            "wait_for_downstream": task.wait_for_downstream or None,
            "outlets": self._outlets(task) or None,
            "inlets": [_assets.asset_name(asset) for asset in _graph.listed(task.inlets or []) if _is_asset(asset)]
            or None,
        }
        if _has_code(task):
            options |= _options.of_call(task)
            if task.on_failure_callback and _has_link(task):
                options["link_error"] = [{"task": f".{self.name}.{task.task_id}.on_failure"}]
        return {name: value for name, value in options.items() if value is not None}


def _has_code(task: Any) -> bool:
    return task.kind != "group" and task.kind not in _WITHOUT_CODE


def _has_link(task: Any) -> bool:
    """Reports whether the node has a callback of its own for failures. Those of a map and of a loop run for each of their tasks."""
    return task.task_id in task.dag.task_dict and not hasattr(task, "lists")


def _is_paused(given: bool | None) -> bool:
    """Reports whether a new DAG is paused. Here this is not the default, as its schedule is not due before the upload ends."""
    return conf.getboolean("core", "dags_are_paused_at_creation") if given is None else given


def _has_computed_conf(task: Any) -> bool:
    return bool(task.kind == "workflow" and task.is_computed)


_CONF = "__conf"
"""The end of the names of nodes that compute the parameters of another DAG."""


def _is_asset(value: Any) -> bool:
    return isinstance(value, (str, _assets.Asset))


def _wait(task: Any) -> dict[str, Any]:
    if hasattr(task, "delta"):
        seconds = f"{task.delta.total_seconds():g}s"
        return {"wait": {"until": f"${{run.data_interval_end + duration('{seconds}')}}"}}
    return {"wait": {"until": _values.template(task.target_time)}}


def _trigger(task: Any) -> dict[str, Any]:
    return {
        "workflow": {"name": task.trigger_dag_id, "params": None if task.is_computed else _values.template(task.conf)}
    }


def _run_of(task: Any) -> dict[str, Any]:
    run = {
        "workflow": task.external_dag_id,
        "node": task.external_task_id,
        "before": _options.span(task.execution_delta),
        "states": task.allowed_states,
    }
    return {
        "sensor": {
            "run": {name: value for name, value in run.items() if value is not None},
            "timeout": _options.span(task.timeout),
            **({"soft_fail": True} if task.soft_fail else {}),
        }
    }


_WITHOUT_CODE: dict[str, Callable[[Any], dict[str, Any]]] = {
    "empty": lambda task: {"wait": {"for": 0}},
    "latest": lambda task: {"short_circuit": {"latest": True}},
    "wait": _wait,
    "run": _run_of,
    "workflow": _trigger,
}
"""The kinds of tasks that run no code, with their nodes."""
