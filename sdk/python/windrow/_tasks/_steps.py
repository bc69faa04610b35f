"""The steps of a workflow, while its function runs."""

from __future__ import annotations

import datetime
import decimal
import inspect
import json
import re
import sys
from collections.abc import Callable, Iterable
from types import FrameType, GenericAlias
from typing import Any, Protocol

from .. import _traceback
from .._errors import DefinitionError
from .._schema import _options, _records, _types
from .._schema._form import as_step
from .._schema._scalars import Invalid
from .._schema._signature import Signature
from . import _canvas, _kinds, _values
from ._values import Value, condition, is_constant, template

# A step in a definition, until all steps have their final names.
_STEP = re.compile("(tasks)?\ufdd2(\\d+)\ufdd3")
# A step in an expression that the user has written, within JSON.
_WRITTEN_STEP = re.compile(r'\btasks(?:\.(\w+)|\[\\"([\w-]+)\\"\])\.(?:result|state|error|files|stdout|exit_code)\b')
# The types of parameters that never accept a list or a dict.
_SINGLE = (int, float, bool, str, decimal.Decimal, datetime.date, datetime.datetime)


def names(steps: Any) -> list[str]:
    is_list = isinstance(steps, Iterable) and not isinstance(steps, (str, Step))
    return [place(step) for step in (steps if is_list else [steps])]


def _same(value: Any) -> Any:
    return value


# Options that a group can set for all its steps.
GROUP = {
    **_options.TASK,
    "description": _same,
    "trigger_rule": _same,
    "allow_failure": _options.flag,
    "depends_on_past": _options.flag,
    "wait_for_downstream": _options.flag,
    "wait_for_past": _options.flag,
}

_NODE = {
    **GROUP,
    **_options.CALL,
    "deadline": _options.TASK["timeout"],
    "setup": _options.flag,
    "teardown_of": names,
    "outlets": _options.TASK["redact"],
    "inlets": _options.TASK["redact"],
}


class Step(Value):
    """A step of a workflow. As a value, it is the step's result, so that steps that use it run after it.

    ``a >> b`` and ``b.after(a)`` make b run after a without using its result.
    """

    def __init__(self, name: str, node: dict[str, Any], hint: Any = None) -> None:
        builder = building()
        super().__init__(f"tasks\ufdd2{len(builder.steps)}\ufdd3.result", hint=hint or _kinds.result(node))
        self._number = len(builder.steps)
        self._mark = f"\ufdd2{len(builder.steps)}\ufdd3"
        self._name, self._named = re.sub(r"\W", "_", name, flags=re.ASCII), False
        self._line = caller()
        self._node = node
        if builder.path:
            node["group"] = builder.path
        self._blocks = [*builder.conditions]  # the conditions of the workflow.when blocks around it
        if self._blocks:
            node["when"] = " && ".join(f"({code})" for code in self._blocks)
        builder.steps.append(self)

    def __repr__(self) -> str:
        return f"<step {self._name}>{_values.REPR if _values.builder else ''}"

    def __getattr__(self, name: str) -> Value:
        if name in ("result", "output", "get") and _kinds.part(self._hint, name) is None:
            raise DefinitionError(f"a step already stands for its result: remove .{name}")
        if name in ("set_upstream", "set_downstream", "on_error", "link_error", "on_failure"):
            raise DefinitionError(
                f'a step has no {name}: use other.after(step), and for failures add .set(trigger_rule="one_failed")'
            )
        if not name.startswith("_"):
            self._check_field(name)
        return super().__getattr__(name)

    def __getitem__(self, key: Any) -> Value:
        if isinstance(key, str):
            self._check_field(key)
        return super().__getitem__(key)

    def _check_field(self, name: str) -> None:
        """Refuses a field that an approval does not ask for."""
        has_no_form = "approve" in self._node and "form" not in self._node["approve"]
        if has_no_form and name != "approved":
            raise DefinitionError(
                f"an approval without a form has no field {name}: use .approved, or ask for more fields with form=…"
            )

    def named(self, name: str) -> Step:
        """Replaces the name of the step, which is that of its task."""
        self._name, self._named = name, True
        return self

    def after(self, *others: Any) -> Step:
        """Makes the step run after other steps or groups."""
        self._node.setdefault("after", []).extend(building().side_by_side(others))
        return self

    def when(self, value: Any) -> Step:
        """Runs the step only if a condition is true, such as ``count.rows > 0``. Otherwise it is skipped."""
        earlier = self._node.get("when")
        self._node["when"] = f"({earlier}) && ({truth(value)})" if earlier else truth(value)
        return self

    def set(self, **options: Any) -> Step:
        """Sets options of the step: those of a call such as ``queue="heavy"``, and ``trigger_rule="one_failed"``, ``setup=True``,
        ``teardown_of=[…]``, ``allow_failure=True``, ``depends_on_past=True``, ``outlets=["sales"]`` and others.
        """
        if options.keys() & {"name", "task_id"}:
            raise DefinitionError('name a step with step.named("…")')
        self._node.update(_options.options(options, _NODE, f"step {self._name}"))
        repeated = (self._node.get("map") or self._node.get("loop") or {}).get("do", {})
        if "headers" in self._node and "task" in repeated:  # a node does not pass them on
            repeated["headers"] = self._node.pop("headers")
        return self

    def __rshift__(self, other: Any) -> Any:
        return _before(self, other)

    def __rrshift__(self, other: Iterable[Any]) -> Step:
        return self.after(*other)

    def __lshift__(self, other: Any) -> Any:
        self.after(other)
        return other


def truth(value: Any) -> str:
    """Returns the expression of a condition that must be true or false. It follows Python if a hint names the type."""
    if isinstance(value, Step) and "approve" in value._node and value._hint is not bool:
        value = value.approved
    if not isinstance(value, Value):
        if callable(value):
            raise DefinitionError(
                "a condition is a value, not a function or a signature: write one such as count() > 0"
            )
        return condition(value)
    x, kind = _values.operand(value), _kinds.of(value._hint)
    if kind in (int, float, _kinds.Number):
        return f"(dyn({x}) != null && {x} * 1 != 0)"
    if kind in (str, list, dict, set, tuple):
        return f"(dyn({x}) != null && {x}.size() > 0)"
    if kind not in (bool, Any):
        raise DefinitionError(f"a {kind.__name__} is not a condition: select a field, compare it, or add `is not None`")
    return condition(value)


class Group:
    """A group of steps: ``with workflow.group("load", queue="heavy"): …``"""

    def __init__(self, name: str, options: dict[str, Any]) -> None:
        builder = building()
        self.path = f"{builder.path}.{name}" if builder.path else name
        if self.path in builder.groups:
            raise DefinitionError(f"another group is called {self.path}: give each group a name of its own")
        self.options = _options.options(options, GROUP, f"group {name}")
        builder.groups[self.path] = self.options

    def __enter__(self) -> Group:
        self._outer_path, building().path = building().path, self.path
        return self

    def __exit__(self, *_: object) -> None:
        building().path = self._outer_path

    def after(self, *others: Any) -> Group:
        """Makes all steps of the group run after other steps or groups."""
        self.options.setdefault("after", []).extend(building().side_by_side(others))
        return self

    __rshift__, __rrshift__ = Step.__rshift__, Step.__rrshift__


class Parallel(list[Any]):
    """Steps and groups that can run at the same time. Unlike a plain list, it can be on both sides of ``>>``."""

    def __rshift__(self, other: Any) -> Any:
        return _before(self, other)

    def __rrshift__(self, other: Iterable[Any]) -> Any:
        return _before(list(other), self)


def _before(first: Any, then: Any) -> Any:
    """Implements ``first >> then``, and returns then. Each is a step, a group or a list of them."""
    steps = then if isinstance(then, (list, tuple)) else [then]
    building().side_by_side(steps)  # refuses other values
    for step in steps:
        step.after(first)
    return then


class Condition:
    """A block of steps that run only if a condition is true: ``with workflow.when(count > 0): …``"""

    def __init__(self, value: Any) -> None:
        self._code = truth(value)

    def __enter__(self) -> None:
        building().conditions.append(self._code)

    def __exit__(self, *_: object) -> None:
        building().conditions.pop()


def place(step: Any) -> str:
    """Returns the name of a step or a group in a definition."""
    if isinstance(step, Step):
        return step._mark
    if isinstance(step, Group):
        return step.path
    if isinstance(step, str):
        return step
    if isinstance(step, _canvas.Canvas):
        raise DefinitionError(f"a canvas is not a step: {as_step(step)}")
    if callable(step) and not isinstance(step, Value):
        raise DefinitionError(f"{step!r} is not a step: call it")
    raise DefinitionError(f"{step!r} is not a step or a group")


class Builder:
    """The workflow whose function runs at the moment."""

    def __init__(self, timezone: str) -> None:
        self.timezone = timezone  # of the schedule
        self.steps: list[Step] = []
        self.groups: dict[str, dict[str, Any]] = {}
        self.path = ""  # of the group to which new steps belong
        self.conditions: list[str] = []  # of the blocks around new steps
        self.branches: list[
            int
        ] = []  # the number of steps before the arguments of each unfinished call of workflow.branch
        self.shown: set[str] = set()  # parameters of the run that a task redacts
        self.sides: list[tuple[Step, list[Step]]] = []  # of each workflow.branch
        self.parallel: list[list[str]] = []  # steps and groups that were listed together, by their places
        self.alternatives: list[list[list[Step]]] = []  # the sides of each branch and choice
        self.fault = ""  # an error that the function must not catch

    def steps_in(self, text: str) -> list[Step]:
        """Returns the steps to which a part of a definition refers."""
        return [self.steps[number] for number in sorted({int(number) for _, number in _STEP.findall(text)})]

    def inputs(self, step: Step) -> list[Step]:
        """Returns the steps whose result, state or error a step uses."""
        text = json.dumps(step._node, ensure_ascii=False, default=str)
        found = [self.steps[int(number)] for in_expression, number in _STEP.findall(text) if in_expression]
        if written := {a or b for a, b in _WRITTEN_STEP.findall(text)}:
            found += [other for name, other in zip(self.names(), self.steps) if name in written]
        return found

    def members(self, place: str) -> list[Step]:
        """Returns the step with a place or a name, or the steps of the group with a path."""
        if place in self.groups:
            return [step for step in self.steps if f"{step._node.get('group', '')}.".startswith(f"{place}.")]
        return self.steps_in(place) or [step for step in self.steps if step._name == place]

    def side_by_side(self, steps: Iterable[Any]) -> list[str]:
        """Returns the places of steps, groups and lists of them, and notes that they can run at the same time."""
        places = [name for step in steps for name in names(step)]
        if len(places) > 1:
            self.parallel.append(places)
        return places

    def check_sides(self, test: str, sides: list[Step]) -> None:
        """Refuses steps that are written inside one side of a branch, but would run before it."""
        first = self.branches.pop() if self.branches else len(self.steps)
        first = max([first, *(int(number) + 1 for _, number in _STEP.findall(test))])
        for step in self.steps[first:]:
            if not any(step is side or side._mark in json.dumps(step._node, ensure_ascii=False) for side in sides):
                raise DefinitionError(
                    f"{step._name} would run on both sides of the branch: pass only the first step of each side, or use with workflow.when(…)"
                )

    def keep_own_options(self, defaults: dict[str, Any]) -> None:
        """Copies the options of tasks to their steps, where the defaults of the workflow would replace them."""
        for node in (step._node for step in self.steps):
            call = (node.get("map") or node.get("loop") or {}).get("do") or node.get("sensor", {}).get("poll")
            call = call or node.get("branch") or node.get("short_circuit") or node
            own = getattr(call.get("task"), "defaults", {})
            around = [
                options for path, options in self.groups.items() if f"{node.get('group', '')}.".startswith(f"{path}.")
            ]
            for name in sorted(own.keys() & defaults.keys() - {"labels", "redact"}):  # a node combines these two
                if not any(name in options for options in (node, call, *around)):
                    call[name] = own[name]

    def names(self) -> list[str]:
        """Returns the final name of each step. A name that is taken gets a number."""
        final_names: list[str] = []
        taken = {step._name for step in self.steps if step._named}
        for step in self.steps:
            name, n = step._name, 2
            while not step._named and name in taken:
                name, n = f"{step._name}_{n}", n + 1
            if step._named and name in final_names:
                raise DefinitionError(f"{step._line}: another step is called {name}")
            taken.add(name)
            final_names.append(name)
        return final_names

    def tasks(self) -> dict[str, Any]:
        """Returns the nodes by name."""
        final_names = self.names()
        return {name: final(step._node, final_names) for name, step in zip(final_names, self.steps)}


def final(part: Any, names: list[str]) -> Any:
    """Puts the names of steps into a part of a definition."""
    if isinstance(part, str):
        return _STEP.sub(
            lambda found: found[1] + _values.member(names[int(found[2])]) if found[1] else names[int(found[2])], part
        )
    if isinstance(part, dict):
        return {key: final(value, names) for key, value in part.items()}
    return [final(value, names) for value in part] if isinstance(part, list) else part


def building() -> Builder:
    """Returns the workflow under construction."""
    if _values.builder is None:
        raise DefinitionError("this works only in the function of a @workflow")
    found: Builder = _values.builder
    return found


def caller() -> str:
    """Returns the file and line of the user's code that called the SDK."""
    frame: FrameType | None = sys._getframe(1)
    while frame and _traceback.package(frame.f_code.co_filename) is not None:
        frame = frame.f_back
    return _traceback.position(frame.f_code.co_filename, frame.f_lineno) if frame else ""


class _Task(Protocol):
    """What a step needs of its task."""

    name: str
    function: Callable[..., Any]
    is_external: bool
    defaults: dict[str, Any]

    @property
    def signature(self) -> Signature: ...

    def s(self, *args: Any, **kwargs: Any) -> _canvas.Canvas: ...


def call(task: _Task, args: tuple[Any, ...], kwargs: dict[str, Any]) -> Step:
    """Adds a step that runs a task."""
    if not task.is_external:
        _check(task, args, kwargs)
    return Step(task.name, without_empty(task.s(*args, **kwargs).form))


def without_empty(form: dict[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in form.items() if name != "args" or value}


def _check(task: _Task, args: tuple[Any, ...], kwargs: dict[str, Any]) -> None:
    """Checks the arguments that are known already."""
    try:
        given = inspect.signature(task.function).bind(*args, **kwargs).arguments
        hints, redacted = _records.hints(task.function), task.signature.secrets(task.defaults.get("redact", ()))
        for i, slot in enumerate(task.signature.slots):
            if isinstance(passed := given.get(slot.name), Value):
                _check_single(task, slot.name, _kinds.of(passed._hint), _kinds.of(hints.get(slot.name)))
                if _kinds.of(hints.get(slot.name)) is datetime.date and _kinds.of(passed._hint) in (
                    datetime.datetime,
                    _kinds.Timestamp,
                ):
                    raise TypeError(
                        f'{slot.name} needs a date, not a time: add .astimezone("{building().timezone}").date()'
                    )
                if {f"kwargs.{slot.name}", f"input.{slot.name}", f"args.{i}", "args", "kwargs"} & set(redacted):
                    building().shown.update(re.findall(r"^(?:dyn\()*params\.(\w+)", passed._code))
            if slot.name in given and is_constant(value := template(given[slot.name])):
                with _records.unknown_fields_refused(True):
                    _types.part(slot.type.load, _values.constant(value), slot.name)
    except (TypeError, Invalid) as e:
        raise DefinitionError(f"task {task.name}: {e}") from None


def _check_single(task: _Task, name: str, given: Any, wanted: Any) -> None:
    """Raises TypeError if a list or a dict is passed to a parameter that takes a single value."""
    if given in (list, set, tuple, dict) and wanted in _SINGLE:
        fix = "select one of its fields" if given is dict else f"to run the task for each item, use {task.name}.map(…)"
        raise TypeError(f"{name} has the type {wanted.__name__}, but would receive a {given.__name__}: {fix}")


def check_hints(task: _Task, args: tuple[Any, ...], kwargs: dict[str, Any]) -> None:
    """Refuses arguments that would lose their type on the way to a task."""
    hints = _records.hints(task.function)
    for i, slot in enumerate(task.signature.slots):
        passed = args[i] if i < min(len(args), task.signature.positional) else kwargs.get(slot.name)
        if lost := _kinds.lost(passed._hint if isinstance(passed, Value) else type(passed), hints.get(slot.name)):
            raise DefinitionError(
                f"task {task.name} would receive each {lost} as JSON, such as a text: give {slot.name} a full type hint, or Any"
            )
        if isinstance(passed, Value) and (error := _kinds.narrowed(passed._hint, hints.get(slot.name))):
            raise DefinitionError(f"task {task.name}: {slot.name}: {error}")


def check_items(task: _Task, items: Any) -> None:
    """Checks that the items of a map keep their type."""
    if (isinstance(items, Value) and _kinds.of(items._hint) is list) or (isinstance(items, list) and items):
        check_hints(task, (items[0],), {})
    elif isinstance(items, Value) and _kinds.of(items._hint) is dict:
        check_hints(task, (Value("item", hint=GenericAlias(tuple, (str, _kinds.part(items._hint, None)))),), {})
    for item in items if isinstance(items, (list, tuple)) else ():
        task.signature.check((item,), {})


def each(name: str, do: dict[str, Any], over: Any, hint: Any = None, **options: Any) -> Step:
    """Adds a step that runs a task or a workflow for each item. Options that are None or False are left out."""
    given = {key: value for key, value in options.items() if value is not None and value is not False}
    return Step(name, {"map": {"over": template(over), "do": do, **given}}, hint)
