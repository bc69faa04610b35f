"""Checks that a workflow does not rely on the order of its lines.

Only dependencies order steps. A step whose result nobody uses is there for its effect, so a reader expects it to end before the
steps on later lines begin. The same goes for an approval, even if its answer is used. The workflow must therefore order each
such pair, or declare it as parallel.

A set of steps is an int here, with the bit ``1 << i`` for the step with the number i.
"""

from __future__ import annotations

import graphlib
from collections.abc import Iterable, Iterator

from .._errors import DefinitionError
from ._steps import Builder, Step

_Node = int | tuple[str, str]
"""The number of a step, or the start or end of a group with its path."""


def check(builder: Builder, returned: Iterable[Step]) -> None:
    """Raises DefinitionError for the first pair of steps that is neither ordered nor declared as parallel."""
    steps = builder.steps
    try:
        before, after = _ancestors_and_descendants(builder)
    except graphlib.CycleError:
        return  # the server reports the cycle
    related = [up | down for up, down in zip(before, after)]
    for members in builder.parallel:
        _add_unrelated(related, [_closure(builder.members(member), before) for member in members])
    for sides in builder.alternatives:
        _add_unrelated(related, [_closure(side, after) for side in sides])
    used = {step._number for step in returned} | {other._number for step in steps for other in builder.inputs(step)}
    everything = (1 << len(steps)) - 1
    for i, step in enumerate(steps):
        later = everything >> (i + 1) << (i + 1)
        is_for_effect = i not in used or "approve" in step._node
        if is_for_effect and "teardown_of" not in step._node and later & ~related[i]:
            raise _unordered(step, steps[next(_numbers(later & ~related[i]))])


def _unordered(first: Step, second: Step) -> DefinitionError:
    a, b = f"{first._name}(…)", f"{second._name}(…)"
    if "approve" in first._node:
        order = f"{b}.when(answer.approved)"
    elif _can_be_skipped_alone(first, second):
        order = (
            f'{a} >> {b}.set(trigger_rule="none_failed"), so that {second._name} also runs if {first._name} is skipped'
        )
    else:
        order = f"{a} >> {b}"
    return DefinitionError(
        f"{first._line}: {second._name} ({second._line}) could run before {first._name} has finished, because the order of lines"
        f" does not order steps. To run them in order, write {order}. To run them side by side, write workflow.parallel({a}, {b})"
    )


def _can_be_skipped_alone(first: Step, second: Step) -> bool:
    """Reports whether the first step has a condition that the second lacks, or only reacts to failures."""
    reacts_to_failures = first._node.get("trigger_rule") in ("one_failed", "all_failed")
    return reacts_to_failures or first._node.get("when", "") not in second._node.get("when", "")


def _ancestors_and_descendants(builder: Builder) -> tuple[list[int], list[int]]:
    """Returns for each step those that run before it, and those that run after it."""
    upstream = _dependencies(builder)
    before, after = _reachable(upstream), _reachable(_reversed(upstream))
    teardowns = [step for step in builder.steps if "teardown_of" in step._node and "after" not in step._node]
    for step in teardowns:  # it waits for everything downstream of its setups, within its group
        scope = _mask(builder.members(step._node["group"])) if "group" in step._node else -1
        for setup in builder.steps_in(" ".join(step._node["teardown_of"])):
            upstream[step._number] |= set(_numbers(after[setup._number] & scope & ~_mask(teardowns)))
    if teardowns:
        before, after = _reachable(upstream), _reachable(_reversed(upstream))
    numbers = range(len(builder.steps))
    return [before[i] for i in numbers], [after[i] for i in numbers]


def _dependencies(builder: Builder) -> dict[_Node, set[_Node]]:
    """Returns what each step, and the start and end of each group, waits for."""
    by_name = dict(zip(builder.names(), builder.steps))
    by_name |= {step._mark: step for step in builder.steps}

    def ends(names: Iterable[str]) -> set[_Node]:
        return {by_name[name]._number if name in by_name else ("end", name) for name in names}

    upstream: dict[_Node, set[_Node]] = {}
    for path, options in builder.groups.items():
        members = [step for step in builder.members(path) if "teardown_of" not in step._node]
        upstream["start", path] = ends(options.get("after", ()))
        upstream["end", path] = {step._number for step in members}
    for step in builder.steps:
        waits_for = ends([*step._node.get("after", ()), *step._node.get("teardown_of", ())])
        waits_for |= {other._number for other in builder.inputs(step)}
        upstream[step._number] = waits_for
    for path in builder.groups:
        for step in builder.members(path):
            upstream[step._number].add(("start", path))
    return upstream


def _reversed(edges: dict[_Node, set[_Node]]) -> dict[_Node, set[_Node]]:
    found: dict[_Node, set[_Node]] = {node: set() for node in edges}
    for node, others in edges.items():
        for other in others:
            found.setdefault(other, set()).add(node)
    return found


def _reachable(edges: dict[_Node, set[_Node]]) -> dict[_Node, int]:
    """Returns for each node the steps to which its edges lead, directly or not."""
    found: dict[_Node, int] = {}
    for node in graphlib.TopologicalSorter(edges).static_order():
        found[node] = 0
        for other in edges.get(node, ()):
            found[node] |= found[other] | (1 << other if isinstance(other, int) else 0)
    return found


def _add_unrelated(related: list[int], paths: list[int]) -> None:
    """Allows two steps to be unordered if each is on one of the paths that does not have the other."""
    seen = shared = 0
    for path in paths:
        shared |= seen & path
        seen |= path
    for path in paths:
        for i in _numbers(path & ~shared):
            related[i] |= seen & ~path
    for i in _numbers(shared):
        on_other_paths, on_all_own_paths = 0, seen
        for path in paths:
            if path >> i & 1:
                on_all_own_paths &= path
            else:
                on_other_paths |= path
        related[i] |= on_other_paths & ~on_all_own_paths


def _closure(steps: list[Step], neighbours: list[int]) -> int:
    found = _mask(steps)
    for step in steps:
        found |= neighbours[step._number]
    return found


def _mask(steps: Iterable[Step]) -> int:
    return sum(1 << number for number in {step._number for step in steps})


def _numbers(steps: int) -> Iterator[int]:
    while steps:
        lowest = steps & -steps
        yield lowest.bit_length() - 1
        steps ^= lowest
