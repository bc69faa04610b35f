"""The order of a workflow's steps, and their trigger rules. The originals are the Go packages workflow/dag and workflow."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from .._errors import DefinitionError


def groups_around(path: str) -> list[str]:
    """Returns the path of a group and those of the groups around it, the innermost first."""
    parts = path.split(".") if path else []
    return [".".join(parts[:n]) for n in range(len(parts), 0, -1)]


class Graph:
    """The dependencies of a definition. ``uses`` has the steps that the expressions of each step use."""

    def __init__(self, definition: dict[str, Any], uses: dict[str, list[str]]) -> None:
        self._steps: dict[str, dict[str, Any]] = definition["tasks"]
        self.upstream: dict[str, set[str]] = {name: set() for name in self._steps}
        waiting = {**definition.get("groups", {}), **self._steps}
        edges = [(to, of) for to, part in waiting.items() for of in (*part.get("after", ()), *uses.get(to, ()))]
        # The first and last steps of a group depend on the edges inside it, so those come first.
        for to, of in sorted(edges, key=lambda edge: -len(self._groups_of(edge[0]) & self._groups_of(edge[1]))):
            if of not in waiting:
                raise DefinitionError(f"{to} waits for {of}, which is not a step or a group")
            before, after = self._members(of), self._members(to)
            last = [name for name in before if not self.downstream(name) & before]
            for name in [name for name in after if not self.upstream[name] & after]:
                self.upstream[name].update(last)

    def _groups_of(self, name: str) -> set[str]:
        return set(
            groups_around(self._steps[name].get("group", "") if name in self._steps else name.rpartition(".")[0])
        )

    def _members(self, name: str) -> set[str]:
        return {name} if name in self._steps else {step for step in self._steps if name in self._groups_of(step)}

    def downstream(self, name: str) -> set[str]:
        return {step for step, upstream in self.upstream.items() if name in upstream}

    def descendants(self, names: Iterable[str]) -> set[str]:
        found, left = set[str](), list(names)
        while left:
            new = self.downstream(left.pop()) - found
            found |= new
            left += new
        return found

    def order(self) -> list[str]:
        """Returns the steps so that each comes after its upstream steps."""
        done: list[str] = []
        while len(done) < len(self._steps):
            ready = [name for name in self._steps if name not in done and self.upstream[name] <= set(done)]
            if not ready:
                raise DefinitionError(f"steps wait for each other: {', '.join(sorted(self._steps.keys() - set(done)))}")
            done.append(ready[0])
        return done


def refusal(rule: str, states: list[str]) -> str | None:
    """Returns the state in which a trigger rule ends a step after these upstream states, or None if the step runs."""
    total, success, skipped = len(states), states.count("success"), states.count("skipped")
    bad, skip, fail = total - success - skipped, "skipped", "upstream_failed"
    rules: dict[str, list[tuple[Any, str]]] = {
        "all_success": [(bad, fail), (skipped, skip)],
        "all_failed": [(bad < total, skip)],
        "all_done": [],
        "all_done_min_one_success": [(skipped, skip), (not success, fail)],
        "all_skipped": [(skipped < total, skip)],
        "one_success": [(skipped == total, skip), (not success, fail)],
        "one_failed": [(not bad, skip)],
        "one_done": [(not success and "failure" not in states, skip)],
        "none_failed": [(bad, fail)],
        "none_failed_min_one_success": [(bad, fail), (skipped == total, skip)],
        "none_skipped": [(skipped, skip)],
        "always": [],
    }
    if rule not in rules:
        raise DefinitionError(f"{rule} is not a trigger rule: use one of {', '.join(rules)}")
    return next((state for applies, state in rules[rule] if applies and states), None)
