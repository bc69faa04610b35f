"""Task groups that are repeated until a condition is true."""

from __future__ import annotations

import types
from collections.abc import Callable
from typing import Any

from .._errors import DefinitionError
from .._tasks import _task
from . import _graph, _options, _serde
from ._graph import TaskGroup
from ._helpers import determine_kwargs
from ._operator import BaseOperator, XComArg


class LoopDecision:
    """Whether a loop stops, with the reason."""

    def __init__(self, stop: bool, reason: str | None = None) -> None:
        self.stop, self.reason = stop, reason


class Loop(BaseOperator):
    """Runs the tasks of a group up to ``max_iterations`` times. Each iteration is one task, which starts those of the group."""

    def __init__(self, *, group: TaskGroup, max_iterations: int, until: Any = None, **kwargs: Any) -> None:
        super().__init__(**kwargs)
        self.body, self.ends, self.max_iterations, self.until = list(group), group.leaves, max_iterations, until
        self._inside = {task.task_id: set(task.upstream_task_ids) for task in self.body}
        for task in self.body:
            if hasattr(task, "skip_all_except") or task.trigger_rule != "all_success":
                raise DefinitionError(
                    f"{task._line}: {task.task_id} cannot be in a loop: it is a branch, or has a trigger rule"
                )
            for other in task.upstream_list:  # what the group needs of other tasks, the loop needs
                if other.task_id not in self._inside:
                    other.downstream_task_ids.remove(task.task_id)
                    _graph.connect(other, self)
        for task in self.body:
            task.upstream_task_ids = set()
            del self.dag.task_dict[task.task_id]

    def execute(self, context: Any) -> Any:
        """Runs one iteration. Its result says whether the loop stops."""
        ti = context["ti"]
        last = _serde.decode(ti.call["iteration"])
        given = {"index": (last["index"] if last else 0) + 1, "previous": last["value"] if last else None}
        results: dict[str, Any] = {}
        ti.call["results"] = results
        while len(results) < len(self.body):
            left = self._inside.keys() - results.keys()
            runs = {
                task.task_id: self._start(task, given, context)
                for task in self.body
                if task.task_id in left and not self._inside[task.task_id] & left
            }
            results |= {name: {at: run.get() for at, run in items.items()} for name, items in runs.items()}
        found = [task.output.resolve(context) for task in self.ends]
        value = found[0] if len(found) == 1 else found
        decided = given["index"] == self.max_iterations
        if self.until:
            known = {
                **context,
                "loop": types.SimpleNamespace(**given, result=value, max_iterations=self.max_iterations),
            }
            decided = self.until(**determine_kwargs(self.until, (), known))
        decision = decided if isinstance(decided, LoopDecision) else LoopDecision(bool(decided))
        print(f"iteration {given['index']}: {decision.reason or ('stop' if decision.stop else 'continue')}")
        return {"index": given["index"], "value": value, "stop": decision.stop}

    def _start(self, task: Any, loop: dict[str, Any], context: Any) -> dict[int, Any]:
        """Starts a task of the group, and returns its runs by their map indexes."""
        known = context["ti"].call["results"]
        given = {"results": {name: known[name] for name in sorted(known)}, "loop": _serde.encode(loop)}
        count = task.expansion.length(context) if task.is_mapped else None
        items = {-1: {}} if count is None else {index: {"index": index, "count": count} for index in range(count)}
        function, options = _task.tasks[_options.task_name(task)], _options.of_call(task)
        return {index: function.s(**given, **item).set(**options).delay() for index, item in items.items()}


def loop(group: TaskGroup, max_iterations: int, until: Callable[..., Any] | None) -> XComArg:
    """Makes a group a loop. Its result is that of the last iteration."""
    parent, name = group.parent_group, str(group.group_id)
    del parent.children[name]
    own = {"task_id": name.removeprefix(parent.child_id("")), "task_group": parent, "multiple_outputs": True}
    return XComArg(Loop(group=group, max_iterations=max_iterations, until=until, **own), "value")
