"""The enumerations and markers of Airflow."""

from __future__ import annotations

import enum
from typing import Any


class _Text(str, enum.Enum):
    def __str__(self) -> str:
        return str(self.value)


def _enumeration(name: str, values: str, **aliases: str) -> Any:
    kind: Any = _Text
    return kind(name, {**{value.upper(): value for value in values.split()}, **aliases}, module=__name__)


TriggerRule = _enumeration(
    "TriggerRule",
    "all_success all_failed all_done all_done_min_one_success all_done_setup_success all_skipped one_success one_failed one_done none_failed"
    " none_failed_min_one_success none_skipped always",
    DUMMY="always",
    NONE_FAILED_OR_SKIPPED="none_failed_min_one_success",
)
WeightRule = _enumeration("WeightRule", "downstream upstream absolute")
DagRunState = _enumeration("DagRunState", "queued running success failed")
DagRunType = _enumeration("DagRunType", "manual scheduled asset_triggered dataset_triggered", BACKFILL_JOB="backfill")
TaskInstanceState = _enumeration(
    "TaskInstanceState",
    "removed scheduled queued running success restarting failed up_for_retry up_for_reschedule upstream_failed skipped deferred",
)


class State:
    """The states of tasks and runs, and sets of them."""

    NONE = None
    task_states = (None, *TaskInstanceState)
    dag_states = tuple(DagRunState)
    failed_states = frozenset({TaskInstanceState.FAILED, TaskInstanceState.UPSTREAM_FAILED})
    success_states = frozenset({TaskInstanceState.SUCCESS, TaskInstanceState.SKIPPED})
    finished = failed_states | success_states | {TaskInstanceState.REMOVED}
    unfinished = frozenset(task_states) - finished
    finished_dr_states = frozenset({DagRunState.SUCCESS, DagRunState.FAILED})


for _state in TaskInstanceState:
    setattr(State, _state.name, _state)


class ArgNotSet:
    """The type of the default of an argument for which None has a meaning."""


NOTSET: Any = ArgNotSet()
SET_DURING_EXECUTION = ArgNotSet()
XCOM_RETURN_KEY = "return_value"
