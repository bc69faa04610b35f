"""Workflows: graphs of tasks, written as functions."""

from __future__ import annotations

import decimal
import functools
import inspect
import json
import re
import types
from collections.abc import Callable, Iterable
from typing import Any, Optional, cast, overload

from .. import _duration, _traceback
from .._errors import DefinitionError
from .._guesses import MAP, Explained
from .._schema import _options, _records, _scalars, _signature, _types
from . import _canvas, _children, _graph, _guard, _kinds, _schedule, _steps, _values
from ._result import Result
from ._steps import Condition, Group, Step, truth
from ._values import Value, condition, template

workflows: dict[str, Workflow] = {}
"""The workflows of this module by name."""


def _callbacks(tasks: Any) -> list[dict[str, Any]]:
    return [_callback(task) for task in (tasks if isinstance(tasks, (list, tuple)) else [tasks])]


def _callback(task: Any) -> dict[str, Any]:
    """Returns a call that receives the summary of the run before its own arguments, unless it has an input."""
    if not isinstance(task, _canvas.Canvas) and not hasattr(task, "full_name"):
        raise ValueError(f"{task!r} is not a task: write @task above its function")
    form = dict(task.form) if isinstance(task, _canvas.Canvas) else {"task": task.full_name}
    function = getattr(form.get("task"), "function", None)
    if form.pop("immutable", False):
        args, named = form.pop("args"), form.pop("kwargs", {})
        names = (
            [p.name for p in inspect.signature(function).parameters.values() if p.kind is p.POSITIONAL_OR_KEYWORD]
            if function
            else []
        )
        if len(args) > len(names):
            raise ValueError("pass the arguments of this callback by name")
        form["input"] = dict(**dict(zip(names, args)), **named)
    elif function:
        try:
            inspect.signature(function).bind({}, *form.get("args", ()), **form.get("kwargs", {}))
        except TypeError as e:
            raise ValueError(
                f"{e}: give {function.__name__} a first parameter for the run, such as run: dict, or use .si(…)"
            ) from None
    return form


_span = _options.TASK["timeout"]

_OPTIONS: dict[str, Callable[[Any], Any]] = {
    "name": str,
    "description": str,
    "tags": _options.TASK["redact"],
    "schedule": lambda when: when,
    "max_active_runs": int,
    "max_active_tasks": int,
    "pause_after_failures": int,
    "timeout": _span,
    "deadline": _span,
    "run_ttl": _span,
    "on_success": _callbacks,
    "on_failure": _callbacks,
    "on_deadline": _callbacks,
    "run_state": str,
    "fail_fast": _options.flag,
    "share_files": _options.flag,
    "priority_rule": str,
    "defaults": lambda options: _options.options(options, _steps.GROUP, "defaults"),
    **_schedule.OPTIONS,
}


class Workflow(Explained):
    """A workflow of this module. In the function of another workflow, a call adds a step that runs it."""

    def __init__(self, function: Callable[..., Any] | None, options: dict[str, Any]) -> None:
        self.function = function
        self._inputs: dict[str, list[str]] = {}  # the steps whose results each step uses, after describe
        self._result: Any = None  # the hint of its result, after describe
        self._shown: set[str] = set()  # parameters that its tasks redact, after describe
        self._clashes = False  # it has replaced another workflow
        self.name: str = options.get("name") or getattr(function, "__name__", "")
        if of_steps := options.keys() & {*_steps.GROUP, "retries"} - _OPTIONS.keys():
            raise DefinitionError(
                f'workflow {self.name}: {min(of_steps)} is an option of steps: put it into defaults, as in defaults={{"retry": 3}}'
            )
        known = _options.converted(options, _OPTIONS, f"workflow {self.name}")
        timing = {name: options[name] for name in _schedule.OPTIONS if options.get(name) is not None}
        self.fields = {name: value for name, value in known.items() if name not in _schedule.OPTIONS}
        self.timezone = str(timing.get("timezone", "UTC"))
        if "schedule" in known:
            self.fields["schedule"] = _schedule.definition(known["schedule"], timing, f"workflow {self.name}")
        elif timing and timing != {"catchup": False}:
            raise DefinitionError(f"workflow {self.name}: {next(iter(timing))} needs a schedule")

    def __repr__(self) -> str:
        return f"<workflow {self.name}>"

    def __call__(self, *args: Any, **params: Any) -> Step:
        """Adds a step that runs this workflow with parameters. Its result is that of the run."""
        if _values.builder is None:
            raise TypeError(f"{self.name} is a workflow, which runs on a node: windrow workflow run {self.name}")
        return Step(self.name, {"workflow": self._child(template(self._named(args, params)))}, self._result_hint())

    def _result_hint(self) -> Any:
        if self.function and self._result is None:
            self.describe()
        return self._result or Any

    def _named(self, args: tuple[Any, ...], params: dict[str, Any]) -> dict[str, Any]:
        """Returns all parameters by name. Python checks them if this module has the function."""
        if self.function:
            _signature.of(self.function, self.name, "workflow").check(args, params)
        if not args:
            return params
        if self.function is None:
            raise TypeError(f"the workflow {self.name} belongs to another module: pass its parameters by name")
        return inspect.signature(self.function).bind_partial(*args, **params).arguments

    def delay(self, *args: Any, **params: Any) -> Result:
        """Starts a run of the workflow, and returns it. In a task, that is a child run."""
        if _values.builder is not None:
            raise DefinitionError(f"the function of a workflow starts nothing: call {self.name}(…) to add a step")
        return _children.start_workflow(self.name, self._named(args, params))

    def map(self, items: Any, *, max_parallel: int | None = None, skip_if_empty: bool = False) -> Step:
        """Adds a step that runs the workflow for each item, which is an object with its parameters."""
        _steps.building()
        do, hint = {"workflow": self._child("${item}")}, types.GenericAlias(list, self._result_hint())
        return _steps.each(self.name, do, items, hint, max_parallel=max_parallel, skip_if_empty=skip_if_empty)

    def _child(self, params: Any) -> dict[str, Any]:
        return {"name": self.name, "params": params} if params else {"name": self.name}

    def describe(self) -> dict[str, Any]:
        """Runs the function, and returns the definition of the workflow as in ``PUT /v1/workflows/{name}``."""
        assert self.function is not None
        slots = _signature.of(self.function, self.name, "workflow").slots
        definition = {"name": self.name, "description": inspect.getdoc(self.function), **self.fields}
        declared = _records.hints(self.function)
        hints = {slot.name: declared.get(slot.name, _hint_of(slot.default)) for slot in slots}
        hints |= {slot.name: Optional[hints[slot.name]] for slot in slots if slot.default is None}
        if slots:
            schema = _signature.complete(
                _types.object_schema([slot if slot.name in declared else _like_default(slot) for slot in slots])
            )
            definition["params"] = json.loads(json.dumps(schema), object_hook=_exact_decimal)
        parent, self._result = _values.builder, self._result or Any  # a workflow can run itself
        _values.builder = builder = _steps.Builder(self.timezone)
        try:
            params = {name: _parameter(name, hint) for name, hint in hints.items()}
            _guard.check_defaults(self.function)
            if inspect.isgeneratorfunction(self.function):
                raise DefinitionError("its function is a generator, which would never run: remove yield")
            returned = _guard.run(self.function, params)
            builder.keep_own_options(self.fields.get("defaults", {}))
            tasks = builder.tasks()
            definition |= {"groups": _steps.final(builder.groups, list(tasks)), "tasks": tasks}
            _graph.check(definition, builder, returned)
            self._shown = builder.shown
            steps = dict(zip(tasks, builder.steps, strict=True))
            names = list(steps)
            self._inputs = {
                name: [names[other._number] for other in builder.inputs(step)] for name, step in steps.items()
            }
            last = _graph.last_steps(definition)
            self._result = Optional[steps[last[0]]._hint] if len(last) == 1 else Any
        except Exception as e:
            place = _traceback.place(e.__traceback__)
            raise DefinitionError(
                f"workflow {self.name}: {place}{': ' if place else ''}{_values.explained(e)}".replace(_values.REPR, "")
            ) from e
        finally:
            _values.builder = parent
        if not builder.steps:
            raise DefinitionError(f"workflow {self.name} has no steps: call a task in its function")
        return {name: value for name, value in definition.items() if value not in (None, {})}


def _parameter(name: str, hint: Any) -> Value:
    """Returns the value of a parameter. As in a task, a float that is given as 3 is 3.0."""
    code = "params" + _values.member(name)
    if _kinds.of(hint) is float and int not in _kinds.classes(hint):
        code = (
            f"dyn(dyn({code}) == null ? dyn(null) : dyn({code} * 1.0))"
            if _kinds.is_optional(hint)
            else f"dyn({code} * 1.0)"
        )
    return Value(code, hint=hint)


def _hint_of(default: Any) -> Any:
    """Returns the hint of a parameter that has none."""
    return Any if default is None or default is _records.NO_DEFAULT else type(default)


def _like_default(slot: _types.Slot) -> _types.Slot:
    """Lets a parameter without a hint accept only values like its default, because expressions rely on that type."""
    kind = _hint_of(slot.default)
    return slot._replace(type=_types.of(float if kind is int else kind)) if kind in _scalars.SCALARS else slot


def _exact_decimal(schema: dict[str, Any]) -> dict[str, Any]:
    """Lets a Decimal refuse a number with a fraction, which an expression would round."""
    if schema.get("format") == "decimal" and isinstance(schema.get("type"), list):
        schema["type"] = ["integer" if kind == "number" else kind for kind in schema["type"]]
    return schema


def _fallback(default: Any) -> Any:
    """Returns the default of an approval or a signal, which a node does not evaluate."""
    if not _values.is_constant(form := template(default)):
        raise DefinitionError("default must be a constant: use None for this part, and replace it in the next task")
    return _values.constant(form)


def _test(run: Any) -> dict[str, Any]:
    """Returns a call whose result is a condition."""
    call = _call(run)
    if _kinds.of(_kinds.result(call)) is decimal.Decimal:
        raise DefinitionError(
            f"{_name(call)} returns a Decimal, which would count as true even if it is 0: return a bool"
        )
    return call


def _call(run: Any) -> dict[str, Any]:
    """Returns the call of a signature."""
    if isinstance(run, _canvas.Canvas) and "task" in run.form:
        return _steps.without_empty(run.form)
    raise DefinitionError(f"{run!r} is not a call of a task: use a signature such as price.s(order)")


class _Workflows(Explained):
    """``@workflow`` makes a function a workflow of the module. The function runs once, at the upload. In it, a call of a task
    adds a step::

        @workflow(schedule="0 3 * * *", timezone="Europe/Berlin")
        def shop(limit: int = 1000):
            report(price.map(orders(limit)))

    Its methods add steps of other kinds.
    """

    item = Value("item")
    """In a map: the item."""
    index = Value("index", hint=int)
    """In a map or a loop: the position, from 0."""
    result = Value("result")
    """In a loop: the result of the iteration before, or of this one in ``until``."""
    run = Value("run", hint=_kinds.Run)
    """The run, with ``id``, ``logical_date``, ``data_interval_start``, ``data_interval_end`` and others."""
    vars = Value("vars")
    """The variables of the namespace: ``workflow.vars.region``."""

    @overload
    def __call__(self, function: Callable[..., Any], /) -> Workflow: ...
    @overload
    def __call__(self, **options: Any) -> Callable[[Callable[..., Any]], Workflow]: ...
    def __call__(self, *functions: Any, **options: Any) -> Any:
        return self._add(functions[0], options) if functions else functools.partial(self._add, options=options)

    def _add(self, function: Callable[..., Any], options: dict[str, Any]) -> Workflow:
        if not callable(function):
            raise DefinitionError(
                f'@workflow needs a function, not {function!r}: pass options by name, such as @workflow(schedule="@daily")'
            )
        new = Workflow(function, options)
        if other := workflows.get(new.name):  # a file can be loaded twice
            old, now = (getattr(getattr(flow, "function", None), "__globals__", {}) for flow in (other, new))
            new._clashes = old is now or old.get("__file__") != now.get("__file__")
        workflows[new.name] = new
        return new

    def external(self, name: str) -> Workflow:
        """Returns a workflow that is not in this module, to run it as a step: ``workflow.external("sales")(region="eu")``."""
        return Workflow(None, {"name": name})

    def expr(self, code: str) -> Value:
        """Returns the value of an expression in the language of docs/reference/expressions.md. An f-string can contain other values."""
        return Value(f"dyn({condition(code)})")

    def value(self, result: Any) -> Step:
        """Returns the call of a task as a step. Type checkers see only its result otherwise: ``workflow.value(load()).after(ok)``."""
        return cast(Step, result)

    def state(self, step: Any) -> Value:
        """Returns the state of a step, such as ``"success"``. A step that uses it needs a trigger rule such as ``all_done``."""
        return Value(f"tasks{_steps.place(step)}.state", hint=_kinds.State)

    def error(self, step: Any) -> Value:
        """Returns the error of a step, with ``type`` and ``message``, or null."""
        return Value(f"tasks{_steps.place(step)}.error")

    def group(self, name: str, **options: Any) -> Group:
        """Puts the steps of a ``with`` block into a group. The options apply to all of them."""
        return Group(name, options)

    def when(self, value: Any) -> Condition:
        """Runs the steps of a ``with`` block only if a condition is true. Otherwise they are skipped."""
        return Condition(value)

    def parallel(self, *steps: Any) -> _steps.Parallel:
        """Declares that steps or groups can run at the same time, and returns them as a list::

            workflow.parallel(send_mail(), update_index())
            workflow.parallel(load(region) for region in REGIONS) >> report()

        Steps always run as soon as their dependencies allow. This only tells the upload that you do not rely on their order.
        """
        is_single = (Value, Group, str)
        listed = [
            step
            for part in steps
            for step in (part if isinstance(part, Iterable) and not isinstance(part, is_single) else [part])
        ]
        _steps.building().side_by_side(listed)
        return _steps.Parallel(listed)

    def map(
        self,
        run: _canvas.Canvas,
        over: Any,
        *,
        mode: str | None = None,
        max_parallel: int | None = None,
        skip_if_empty: bool = False,
    ) -> Step:
        """Runs a call for each item of a list. Its arguments can use ``workflow.item`` and ``workflow.index``.

        With the mode ``product``, ``zip`` or ``concat``, ``over`` combines several lists, such as ``{"size": sizes, "color": colors}``.
        Without items, the result is ``[]``. With ``skip_if_empty``, the step is skipped instead, as in Airflow.
        """
        call = _call(run)
        given = [call[key] for key in ("args", "kwargs") if key in call]
        if given and not re.search(r"\$\{.*(?<![.\w'])(item|index)\b", repr(given)):
            raise DefinitionError(f"{_name(call)} would not receive the items: {MAP}")
        return _steps.each(_name(call), call, over, mode=mode, max_parallel=max_parallel, skip_if_empty=skip_if_empty)

    def loop(self, run: _canvas.Canvas, *, until: Any, max: int, every: _duration.Duration | None = None) -> Step:
        """Repeats a call until a condition is true: ``workflow.loop(train.s(workflow.result), until=workflow.result.loss < 0.01, max=100)``."""
        call = _call(run)
        return Step(_name(call), {"loop": _given(do=call, until=truth(until), max=max, every=_some(every))})

    def branch(self, value: Any, then: Any = (), otherwise: Any = ()) -> Step:
        """Runs some steps if a condition is true, and others if not. The others are skipped."""
        then, otherwise = (() if side is None else side for side in (then, otherwise))
        yes, no = _steps.names(then), _steps.names(otherwise)
        test, sides = truth(value), [*_listed(then), *_listed(otherwise)]
        _steps.building().check_sides(test, sides)
        if isinstance(value, Value) and _kinds.of(value._hint) is Any and test == value._code:
            other = _values.failure("the condition is not true or false: compare it, or add a type hint")
            test = f"({test} in [true, false] ? {test} : {other})"
        step = self._choose({"choose": f"{test} ? {_values.literal(yes)} : {_values.literal(no)}"}, [then, otherwise])
        _steps.building().sides.append((step, sides))
        return step

    def choose(self, run: Any, *steps: Any) -> Step:
        """Runs those of the steps whose names a task or an expression returns. The others are skipped."""
        return self._choose(_call(run) if isinstance(run, _canvas.Canvas) else {"choose": condition(run)}, list(steps))

    def _choose(self, fields: dict[str, Any], sides: list[Any]) -> Step:
        """Adds a branch. Each side is a step or a list of steps."""
        builder = _steps.building()
        step = Step(_name(fields) if "task" in fields else "branch", {"branch": fields})
        for side in sides:
            step >> _listed(side)
        builder.alternatives.append([_listed(side) for side in sides])
        return step

    def short_circuit(self, value: Any, *, direct: bool = False) -> Step:
        """Skips all downstream steps if a condition or the result of a call is false, null, 0 or empty."""
        fields = _test(value) if isinstance(value, _canvas.Canvas) else {"if": condition(value)}
        return Step(
            _name(fields) if "task" in fields else "short_circuit",
            {"short_circuit": {**fields, **_given(direct=direct or None)}},
        )

    def latest_only(self) -> Step:
        """Skips all downstream steps, except in the latest run of the schedule."""
        return Step("latest_only", {"short_circuit": {"latest": True}})

    def wait(self, duration: _duration.Duration | None = None, *, until: Any = None) -> Step:
        """Waits for a duration, or until a time. Nothing at all is an empty step."""
        return Step(
            "wait",
            {
                "wait": {"until": template(until)}
                if until is not None
                else {"for": _duration.text(0 if duration is None else duration)}
            },
        )

    def sensor(
        self,
        poll: _canvas.Canvas | None = None,
        *,
        run: Any = None,
        asset: str | None = None,
        every: _duration.Duration | None = None,
        timeout: _duration.Duration | None = None,
        soft_fail: bool = False,
        **other: Any,
    ) -> Step:
        """Waits, without a worker slot, until a call returns something that is not empty, or for one of these:

        ``run="sales"``, the run of another workflow for the same date, with ``before="24h"`` for an earlier one, and ``node`` and
        ``states``; ``asset``, a change of an asset.
        """
        fields = _given(asset=asset, every=_some(every), timeout=_some(timeout), soft_fail=soft_fail or None)
        if poll is not None:
            fields["poll"] = _test(poll)
        if run is not None:
            run = run.name if isinstance(run, Workflow) else run
            known: dict[str, Callable[[Any], Any]] = {"before": _duration.text, "node": _steps.place, "states": list}
            fields["run"] = {"workflow": run, **_options.converted(other, known, "a sensor for a run")}
        elif other:
            raise _options.unknown(next(iter(other)), ["every", "timeout", "soft_fail", "run", "asset"], "a sensor")
        return Step(_name(fields["poll"]) if poll is not None else run or asset or "", {"sensor": fields})

    def approve(
        self,
        subject: str,
        *,
        form: Any = None,
        timeout: _duration.Duration | None = None,
        default: Any = None,
        assignees: list[str] | None = None,
        soft_fail: bool = False,
    ) -> Step:
        """Waits for a person's answer, which is the result. The fields of a dataclass define the form."""
        fields = _given(
            subject=template(subject),
            timeout=_some(timeout),
            assignees=[assignees] if isinstance(assignees, str) else assignees,
            soft_fail=soft_fail or None,
            default=_fallback(default),
        )
        if form is not None:
            schema = _signature.complete(_types.of(form).schema)
            fields["form"] = (
                schema["$defs"].pop(schema.pop("$ref").rpartition("/")[2]) | schema if "$ref" in schema else schema
            )
            if "properties" in fields["form"]:  # pydantic would ignore a misspelt field, and use the default
                fields["form"].setdefault("additionalProperties", False)
        return Step("approve", {"approve": fields}, form)

    def signal(
        self, name: str, *, timeout: _duration.Duration | None = None, default: Any = None, soft_fail: bool = False
    ) -> Step:
        """Waits for ``POST /v1/runs/{id}/signals/{name}``, whose body is the result."""
        return Step(
            name,
            {
                "signal": _given(
                    name=name, timeout=_some(timeout), default=_fallback(default), soft_fail=soft_fail or None
                )
            },
        )


def _name(call: dict[str, Any]) -> str:
    """Returns the name of a call's task without its module."""
    name: str = call["task"]
    return name.partition(".")[2]


def _listed(steps: Any) -> list[Step]:
    if isinstance(steps, Step):
        return [steps]
    if isinstance(steps, str) or not isinstance(steps, Iterable):
        raise DefinitionError("a branch needs steps, not names, tasks or groups: pass calls such as send(order)")
    return [step for part in steps for step in _listed(part)]


def _some(duration: _duration.Duration | None) -> str | None:
    return None if duration is None else _duration.text(duration)


def _given(**fields: Any) -> dict[str, Any]:
    return {name: value for name, value in fields.items() if value is not None}


workflow = _Workflows()
