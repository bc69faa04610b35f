"""Task groups that are repeated until a condition is true."""

from __future__ import annotations

import types
from collections.abc import Callable
from typing import Any

from .._errors import DefinitionError
from .._tasks import _task
from . import _options
from ._graph import TaskGroup, listed
from ._operator import BaseOperator, XComArg, results_in
from ._python import call


class LoopDecision:
    """Whether a loop stops, with the reason."""

    def __init__(self, stop: bool, reason: str | None = None) -> None:
        self.stop, self.reason = stop, reason


class Loop(BaseOperator):
    """Runs the tasks of a group up to ``max_iterations`` times. Each iteration is one task, which starts those of the group."""

    kind = "loop"

    def __init__(self, *, group: TaskGroup, max_iterations: int, until: Any = None, **kwargs: Any) -> None:
        self.body = list(group.tasks())
        self.ends = list(group.last())
        for task in self.body:
            if task.kind != "task" or task.trigger_rule != "all_success":
                raise DefinitionError(
                    f"{task.line}: {task.task_id} cannot be in a loop: only functions and operators with the trigger rule all_success can"
                )
            del group.dag.task_dict[task.task_id]
        self.max_iterations, self.until = max_iterations, until
        inside = {task.task_id for task in self.body}
        values = [value for task in self.body for value in vars(task).values()]
        self.needs = [result for result in results_in(values) if result.operator.task_id not in inside]
        super().__init__(**kwargs)
        for task in self.body:  # what the group needs of other tasks, the loop needs
            for name in [name for name in task.upstream if name not in inside]:
                self.upstream.setdefault(name, task.upstream.pop(name))
                self.upstream[name].downstream.pop(task.task_id, None)
                self.upstream[name].downstream[self.task_id] = self

    def execute(self, context: Any) -> Any:
        """Runs one iteration. Its result says whether the loop stops."""
        last = context["iteration"]
        number = (last["index"] if last else 0) + 1
        given = {"index": number, "previous": last["value"] if last else None}
        results = dict(context["ti"].results)
        for wave in _waves(self.body):
            runs = {task.task_id: self._start(task, results, given, context) for task in wave}
            results |= {name: run.get() for name, run in runs.items()}
        found = [results[task.task_id] for task in self.ends]
        value = found[0] if len(found) == 1 else found
        stop, reason = number == self.max_iterations, None
        if self.until:
            loop = types.SimpleNamespace(**given, result=value, max_iterations=self.max_iterations)
            decided = call(self.until, (), {}, {**context, "loop": loop})
            stop = decided.stop if isinstance(decided, LoopDecision) else bool(decided)
            reason = decided.reason if isinstance(decided, LoopDecision) else None
        print(f"iteration {number}: {reason or ('stop' if stop else 'continue')}")
        return {"index": number, "value": value, "stop": stop}

    def _start(self, task: Any, results: dict[str, Any], loop: dict[str, Any], context: Any) -> Any:
        """Starts a task of the group."""
        needed = {result.operator.task_id for value in vars(task).values() for result in results_in(value)}
        own = {"results": {name: results[name] for name in sorted(needed | task.upstream.keys())}, "loop": loop}
        given = {**context["call"], **own}
        function, options = _task.tasks[f"{self.dag.dag_id}.{task.task_id}"], _options.of_call(task)
        if not hasattr(task, "lists"):
            return function.s(**given).set(**options).delay()
        return _Items(
            [
                function.s(**given, item=item, index=i).set(**options).delay()
                for i, item in enumerate(_items(task, results))
            ]
        )


class _Items:
    """The runs of a mapped task."""

    def __init__(self, runs: list[Any]) -> None:
        self.runs = runs

    def get(self) -> list[Any]:
        return [run.get() for run in self.runs]


def _items(task: Any, results: dict[str, Any]) -> Any:
    """Returns the items of a mapped task in a loop."""
    if len(task.lists) > 1:
        raise DefinitionError(f"{task.task_id} is in a loop, where only one list can be expanded")
    (source,) = task.lists.values()
    if isinstance(source, XComArg):
        return source.resolve(lambda operator, key: results[operator.task_id]) or []
    return range(len(source))


def _waves(tasks: list[Any]) -> list[list[Any]]:
    """Returns tasks in the order in which they can run. Those of a wave run at the same time."""
    waves: list[list[Any]] = []
    done: set[str] = set()
    left = listed(tasks)
    while left:
        wave = [task for task in left if not (task.upstream.keys() & {other.task_id for other in left})]
        waves.append(wave)
        done |= {task.task_id for task in wave}
        left = [task for task in left if task.task_id not in done]
    return waves


def loop(group: TaskGroup, max_iterations: int, until: Callable[..., Any] | None) -> XComArg:
    """Makes a group a loop. Its result is that of the last iteration."""
    name, parent = group.group_id, group.parent
    if parent:
        parent.children.remove(group)
        name = name.removeprefix(parent.prefix)
    repeated = Loop(
        task_id=name, dag=group.dag, task_group=parent, group=group, max_iterations=max_iterations, until=until
    )
    return XComArg(repeated, "value")
