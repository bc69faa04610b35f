"""Trigger rules of tasks after maps. The engine sees one state for a whole map, and Airflow that of each item."""

from __future__ import annotations

import collections
from typing import Any

from .._errors import DefinitionError, Fatal, Skip
from . import _project
from ._operator import expansion_of, shares_items

_ON_WHOLE_MAPS = ("all_success", "all_done", "always", "none_failed", "none_failed_min_one_success", "none_skipped")
"""The rules by which the engine never stops a task that Airflow would run."""


class UpstreamFailed(Fatal):
    """Ends a task that does not run because another one has failed."""

    error_type = "upstream_failed"


def is_checked(task: Any) -> bool:
    """Reports whether the attempt must check the trigger rule of a task."""
    return not task.is_teardown and task.trigger_rule != "always" and any(map(expansion_of, task.upstream_list))


def check_supported(task: Any) -> None:
    """Refuses the rules and branches for each item on which the versions of Airflow disagree."""
    if (
        task.dag.version.major == 2
        and task.trigger_rule.startswith("one_")
        and any(shares_items(task, other) for other in task.upstream_list)
    ):
        raise DefinitionError(
            f"Airflow 2 applies the trigger rule {task.trigger_rule} of {task.task_id} to all items of its group: use another rule"
        )
    if not task.downstream_task_ids or not hasattr(task.operator_class if task.is_mapped else task, "skip_all_except"):
        return
    if task.is_mapped:
        raise DefinitionError(
            f"the branch {task.task_id} cannot be expanded: put it into a @task_group with the tasks after it, and expand that"
        )
    if expansion_of(task) and _project.release()[:2] in ((3, 2), (3, 3)):
        raise DefinitionError(
            f"Airflow 3.2 and 3.3 also run the tasks that the branch {task.task_id} of a mapped group has not chosen."
            ' To skip them, as its other versions do, set AIRFLOW_VERSION = "3.4" in [tool.windrow.env]'
        )


def of_step(task: Any) -> str:
    """Returns the trigger rule for the engine."""
    if is_checked(task) and (
        task.trigger_rule not in _ON_WHOLE_MAPS or any(shares_items(task, other) for other in task.upstream_list)
    ):
        return "all_done"
    return str(task.trigger_rule)


def check(task: Any, ti: Any) -> None:
    """Raises an exception unless the trigger rule and the branches of its group let a task or an item run."""
    is_direct = ti.dag_run.is_old or (3, 0) <= _project.release() < (
        3,
        4,
    )  # only later versions ask branches further upstream
    for other in task.upstream_list if is_direct else task.get_flat_relatives(upstream=True):
        if hasattr(other, "skip_all_except") and shares_items(task, other):
            choice = ti.xcom_values(other.task_id, "skipmixin_key").get(ti.map_index, {})
            is_left_out = other.task_id in task.upstream_task_ids and task.task_id not in choice.get(
                "followed", [task.task_id]
            )
            if is_left_out or task.task_id in choice.get("skipped", ()):
                raise Skip(f"{other.task_id} has not chosen this task")
    states: collections.Counter[str] = collections.Counter()
    for other in task.upstream_list:
        found = ti.dag_run.instances(other.task_id)
        if shares_items(task, other):
            found = [item for item in found if item.map_index in (ti.map_index, -1)]
        states.update(str(item.state) for item in found)
    outcome = _outcome(
        str(task.trigger_rule), states["success"], states["failed"], states["upstream_failed"], states["skipped"]
    )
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
