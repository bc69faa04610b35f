"""Checks that the graph of a workflow means what its function seems to say. Only the upload and tests run these checks."""

from __future__ import annotations

import json
import re
from typing import Any

from .._errors import DefinitionError
from . import _order, _values
from ._steps import Builder, Step

_JINJA = re.compile(
    r"\{\{ *(ds|ds_nodash|ts|logical_date|execution_date|data_interval_\w+|dag_run|macros|params|var|ti)\b.*?\}\}"
)


def check(definition: dict[str, Any], builder: Builder, returned: Any) -> None:
    """Raises DefinitionError for the first difference."""
    if builder.fault:
        raise DefinitionError(builder.fault)
    steps = builder.steps
    by_name, last = dict(zip(definition["tasks"], steps)), last_steps(definition)
    for name, step in by_name.items():
        node = definition["tasks"][name]
        text, fault = (
            json.dumps([node, definition["groups"].get(node.get("group"))], ensure_ascii=False, default=str),
            "",
        )
        if _values.has_placeholder(text) or not _values.is_constant([node.get("link"), node.get("link_error")]):
            fault = "has an option that is known only during the run: use a constant, or let a task start it with apply_async"
        elif found := _JINJA.search(text):
            fault = f"would receive {found[0]} unchanged: use an f-string with a parameter, a result or workflow.run.logical_date"
        elif _trigger_rule(node, definition) == "always":
            fault = 'would start with the run, because the rule "always" waits for nothing: use trigger_rule="all_done"'
        elif _trigger_rule(node, definition) is None and (optional := _in_another_block(step, builder)):
            fault = (
                f"is outside the workflow.when block of {optional}, but would be skipped together with it:"
                ' move it into the block, or add .set(trigger_rule="none_failed") to run it in both cases'
            )
        if fault := fault or _missing_input(step, builder):
            raise DefinitionError(f"{step._line}: step {name} {fault}")
    if returned is not None and steps:
        _check_result(returned, {name: by_name[name] for name in last})
    _order.check(builder, returned.values() if isinstance(returned, dict) and len(last) > 1 else ())


def _trigger_rule(node: dict[str, Any], definition: dict[str, Any]) -> str | None:
    """Returns the rule that a step sets, or inherits from its groups or the workflow."""
    path = node.get("group", "").split(".")
    groups = [definition["groups"].get(".".join(path[:depth]), {}) for depth in range(len(path), 0, -1)]
    rules = (options.get("trigger_rule") for options in (node, *groups, definition.get("defaults", {})))
    return next(filter(None, rules), None)


def _in_another_block(step: Step, builder: Builder) -> str:
    """Names a step that only precedes this one, in a ``workflow.when`` block whose condition this one lacks, or returns ""."""
    if "teardown_of" in step._node:
        return ""
    for other in builder.steps_in(" ".join(step._node.get("after", ()))):
        lacks_condition = any(code not in step._node.get("when", "") for code in other._blocks)
        if lacks_condition and not any(other is used for used in builder.inputs(step)):
            return other._name
    return ""


def _missing_input(step: Step, builder: Builder) -> str:
    """Describes how a step relies on a value that it would not receive, or returns ""."""
    text = json.dumps(step._node, ensure_ascii=False, default=str)
    upstream = builder.steps_in(text)
    join = 'pass all results to a task, which selects one, and add .set(trigger_rule="none_failed")'
    for other in upstream:
        is_used = other._code in text
        for sides in (sides for branch, sides in builder.sides if branch is other):
            if (is_used or len(upstream) == 1) and not any(step is side for side in sides):
                return f"follows a branch, but is on neither side, and a branch does not return the result of a side: {join}"
        if is_used and {**getattr(other._node.get("task"), "defaults", {}), **other._node}.get("ignore_result"):
            return f"would receive None from {other._name}: remove its ignore_result"
    return ""


def last_steps(definition: dict[str, Any]) -> list[str]:
    """Returns the steps that no other step waits for."""
    nodes = {name: node for name, node in definition["tasks"].items() if "teardown_of" not in node}
    awaited = {name for part in (*nodes.values(), *definition["groups"].values()) for name in part.get("after", ())}
    used = {a or b for a, b in re.findall(r'\btasks(?:\.(\w+)|\["([^"]+)"\])\.(?:result|state|error)', repr(nodes))}
    return [
        name
        for name, node in nodes.items()
        if name not in used
        and name not in awaited
        and not any(f"{node.get('group', '')}.".startswith(f"{group}.") for group in awaited)
    ]


def _check_result(returned: Any, last: dict[str, Step]) -> None:
    """Refuses a return value that is not the result of the run."""
    given = dict.fromkeys(last, returned) if len(last) == 1 else returned
    if (
        isinstance(given, dict)
        and given.keys() == last.keys()
        and all(given[name] is step for name, step in last.items())
    ):
        return
    several = " return them in a dict with these keys," if len(last) > 1 else ""
    raise DefinitionError(
        f"the result of a run comes from its last steps ({', '.join(last)}), but the function returns something else:"
        f" remove the return,{several} or return a step that runs after all others, with step.after(…)."
        " That step is then skipped whenever one of them is, unless you set its trigger_rule"
    )
