"""Trigger rules of tasks after maps. The engine sees one state for a whole map, and Airflow that of each item."""

from __future__ import annotations

import collections
from typing import Any

from .._errors import Fatal, Skip
from ._operator import expansion_of, shares_items

_ON_WHOLE_MAPS = ("all_success", "all_done", "always", "none_failed", "none_failed_min_one_success", "none_skipped")
"""The rules by which the engine never stops a task that Airflow would run."""


class UpstreamFailed(Fatal):
    """Ends a task that does not run because another one has failed."""

    error_type = "upstream_failed"


def is_checked(task: Any) -> bool:
    """Reports whether the attempt must check the trigger rule of a task."""
    return not task.is_teardown and task.trigger_rule != "always" and any(map(expansion_of, task.upstream_list))


def of_step(task: Any) -> str:
    """Returns the trigger rule for the engine."""
    if is_checked(task) and (task.trigger_rule not in _ON_WHOLE_MAPS or any(shares_items(task, other) for other in task.upstream_list)):
        return "all_done"
    return str(task.trigger_rule)


def check(task: Any, ti: Any) -> None:
    """Raises an exception unless the trigger rule and the branches of its group let a task or an item run."""
    states: collections.Counter[str] = collections.Counter()
    for other in task.upstream_list:
        found = ti.dag_run.instances(other.task_id)
        if shares_items(task, other):
            found = [item for item in found if item.map_index in (ti.map_index, -1)]
            choice = ti.xcom_values(other.task_id, "skipmixin_key").get(ti.map_index) if hasattr(other, "skip_all_except") else None
            if choice and (task.task_id in choice.get("skipped", ()) or task.task_id not in choice.get("followed", [task.task_id])):
                raise Skip(f"{other.task_id} has not chosen this task")
        states.update(str(item.state) for item in found)
    outcome = _outcome(str(task.trigger_rule), states["success"], states["failed"], states["upstream_failed"], states["skipped"])
    if outcome:
        raise outcome(f"the trigger rule {task.trigger_rule} is not met by the upstream tasks: {dict(states)}")


def _outcome(rule: str, succeeded: int, own_failures: int, inherited: int, skipped: int) -> type[Exception] | None:
    """Returns how a task ends without running, by the numbers of its upstream tasks in each final state."""
    failed = own_failures + inherited
    if failed and rule in ("all_success", "none_failed", "none_failed_min_one_success"):
        return UpstreamFailed
    if rule == "one_success" and not succeeded:
        return UpstreamFailed if failed else Skip
    is_skipped = {
        "all_success": skipped,
        "none_skipped": skipped,
        "all_failed": succeeded or skipped,
        "all_skipped": succeeded or failed,
        "one_failed": not failed,
        "one_done": not succeeded and not own_failures,
        "none_failed_min_one_success": not succeeded,
        "all_done_min_one_success": skipped,
    }
    if is_skipped.get(rule):
        return Skip
    return UpstreamFailed if rule == "all_done_min_one_success" and not succeeded else None
