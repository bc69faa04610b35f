"""``@dag``, ``@task``, ``@task_group`` and ``@asset``."""

from __future__ import annotations

import functools
import inspect
from typing import Any

from .._errors import DefinitionError
from . import _graph, _loops, _refused, _template
from ._assets import Asset
from ._bash import BashFunction
from ._graph import DAG, TaskGroup
from ._operator import BaseOperator, XComArg, mapped
from ._params import Param
from ._python import BranchPythonOperator, PythonOperator, ShortCircuitOperator
from ._sensors import PythonSensor
from ._virtualenv import (
    BranchExternalPythonOperator,
    BranchPythonVirtualenvOperator,
    ExternalPythonOperator,
    PythonVirtualenvOperator,
)


def dag(dag_id: Any = "", **options: Any) -> Any:
    """Makes a function that creates a DAG."""

    def decorate(function: Any) -> Any:
        @functools.wraps(function)
        def create(*args: Any, **kwargs: Any) -> DAG:
            given = inspect.signature(function).bind(*args, **kwargs)
            given.apply_defaults()
            params = {**(options.get("params") or {}), **given.arguments}
            documented = {"doc_md": function.__doc__, **options, "params": params}
            with DAG((dag_id if isinstance(dag_id, str) else "") or function.__name__, **documented) as created:
                function(**{name: DagParam(name) for name in given.arguments})
            return created

        return create

    return decorate(dag_id) if callable(dag_id) else decorate


class DagParam(_template.Reference):
    """A parameter of a run, in the function of a DAG."""

    def __init__(self, name: str) -> None:
        self.name = name

    def __str__(self) -> str:
        return f"{{{{ params.{self.name} }}}}"

    def value_in(self, context: Any) -> Any:
        return context["params"][self.name]


class _Function:
    """A function with ``@task``. A call adds a task to the DAG."""

    def __init__(self, function: Any, operator: Any, options: dict[str, Any], mark: str = "") -> None:
        functools.update_wrapper(self, function)
        self.function, self.operator, self.options, self.mark = function, operator, options, mark

    def _new(self, kwargs: dict[str, Any]) -> dict[str, Any]:
        options = {"task_id": self.function.__name__, **self.options}
        owner = options.get("dag") or _graph.the_dag(f"task {options['task_id']}")
        group = options.get("task_group") or (owner.groups[-1] if owner.groups else None)
        prefix = group.prefix if group else ""
        options["task_id"] = owner.free_id(prefix + options["task_id"]).removeprefix(prefix)
        return {**options, "python_callable": self.function, **kwargs}

    def __call__(self, *args: Any, **kwargs: Any) -> XComArg:
        _check(self.function, args, kwargs)
        return self._marked(self.operator(**self._new({"op_args": args, "op_kwargs": kwargs})))

    def _marked(self, task: Any) -> XComArg:
        if self.mark:
            getattr(task, f"as_{self.mark}")()
        return XComArg(task)

    def override(self, **options: Any) -> _Function:
        return _Function(self.function, self.operator, {**self.options, **options}, self.mark)

    def partial(self, **kwargs: Any) -> _Partial:
        return _Partial(self, kwargs)

    def expand(self, **lists: Any) -> XComArg:
        return _Partial(self, {}).expand(**lists)

    def expand_kwargs(self, dicts: Any, strict: bool = True) -> XComArg:
        return _Partial(self, {}).expand_kwargs(dicts)


class _Partial:
    """A function with the arguments that all tasks of a map share."""

    def __init__(self, function: _Function, kwargs: dict[str, Any]) -> None:
        self.function, self.kwargs = function, kwargs

    def _expand(self, lists: dict[str, Any], whole: bool) -> XComArg:
        common = self.function._new({"op_kwargs": self.kwargs})
        return self.function._marked(mapped(self.function.operator, common, lists, whole, is_function=True))

    def expand(self, **lists: Any) -> XComArg:
        return self._expand(lists, False)

    def expand_kwargs(self, dicts: Any, strict: bool = True) -> XComArg:
        return self._expand({"kwargs": dicts}, True)


def _check(function: Any, args: Any, kwargs: Any) -> None:
    """Checks a call. The context of the run can add arguments that are missing."""
    try:
        inspect.signature(function).bind_partial(*args, **kwargs)
    except TypeError as e:
        raise DefinitionError(f"task {function.__name__}: {e}") from None


class _Decorator:
    """``@task`` and its variants."""

    def __init__(self, operator: Any, mark: str = "") -> None:
        self.operator, self.mark = operator, mark

    def __call__(self, function: Any = None, /, **options: Any) -> Any:
        if isinstance(function, _Function):  # @setup above @task
            return _Function(function.function, function.operator, function.options, self.mark or function.mark)
        if function is None:
            return lambda function: _Function(function, self.operator, options, self.mark)
        return _Function(function, self.operator, {}, self.mark)


class _Task(_Decorator):
    """``@task``, with ``@task.branch`` and others."""

    branch = _Decorator(BranchPythonOperator)
    short_circuit = _Decorator(ShortCircuitOperator)
    sensor = _Decorator(PythonSensor)
    python = _Decorator(PythonOperator)
    virtualenv = _Decorator(PythonVirtualenvOperator)
    external_python = _Decorator(ExternalPythonOperator)
    branch_virtualenv = _Decorator(BranchPythonVirtualenvOperator)
    branch_external_python = _Decorator(BranchExternalPythonOperator)
    bash = _Decorator(BashFunction)

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__"):
            raise AttributeError(name)
        advice = _DECORATORS.get(name, "use @task with a Python package for this system")
        _refused.refuse(f"Windrow has no @task.{name}", advice)
        return _Decorator(PythonOperator)


_DECORATORS = {"docker": "the sandbox has no Docker", "kubernetes": "the sandbox has no Kubernetes"}

task = _Task(PythonOperator)
setup = _Decorator(PythonOperator, "setup")
teardown = _Decorator(PythonOperator, "teardown")


class _Group:
    """A function with ``@task_group``. A call adds its tasks as a group."""

    def __init__(self, function: Any, options: dict[str, Any]) -> None:
        functools.update_wrapper(self, function)
        self.function, self.options = function, options

    def __call__(self, *args: Any, **kwargs: Any) -> Any:
        options = {"group_id": self.function.__name__, "add_suffix_on_collision": True, **self.options}
        with TaskGroup(**options) as group:
            result = self.function(*args, **kwargs)
        if isinstance(result, XComArg):
            return _GroupResult(result, group)
        return group if result is None else result

    def override(self, **options: Any) -> _Group:
        return _Group(self.function, {**self.options, **options})

    def partial(self, **kwargs: Any) -> _PartialGroup:
        return _PartialGroup(self, kwargs)

    def expand(self, **lists: Any) -> XComArg:
        """Runs the group for each combination of the items."""
        return _PartialGroup(self, {}).expand(**lists)

    def loop(self, **options: Any) -> XComArg:
        """Repeats the group until a condition is true."""
        return _PartialGroup(self, {}).loop(**options)


class _PartialGroup:
    """A group with the arguments that all its runs share."""

    def __init__(self, group: _Group, kwargs: dict[str, Any]) -> None:
        self.group, self.kwargs = group, kwargs

    def loop(self, *, max_iterations: int, until: Any = None) -> XComArg:
        name = self.group.options.get("group_id") or self.group.function.__name__
        with TaskGroup(name, add_suffix_on_collision=True) as group:
            self.group.function(**self.kwargs)
        return _loops.loop(group, max_iterations, until)

    def expand(self, **lists: Any) -> XComArg:
        name = self.group.options.get("group_id") or self.group.function.__name__
        outer = _graph.the_dag(f"group {name}")
        names = [*self.kwargs, *lists]
        params = {argument: Param() for argument in names}
        with DAG(f"{outer.dag_id}.{name}", default_args=outer.default_args, params=params) as inner:
            outer.inner.append(inner)
            self.group.function(**{argument: DagParam(argument) for argument in names})
        return XComArg(MappedGroup(task_id=name, workflow=inner.dag_id, shared=self.kwargs, lists=lists))


class MappedGroup(BaseOperator):
    """A group that runs once for each item, as a workflow of its own."""

    kind = "group"

    def __init__(self, *, workflow: str, shared: dict[str, Any], lists: dict[str, Any], **kwargs: Any) -> None:
        self.workflow, self.shared, self.lists = workflow, shared, lists
        super().__init__(**kwargs)


class _GroupResult(XComArg):
    """The result of a group. In a dependency, it stands for the whole group."""

    def __init__(self, result: XComArg, group: TaskGroup) -> None:
        super().__init__(result.operator, result.key)
        self.group = group

    def first(self) -> Any:
        return self.group.first()

    def last(self) -> Any:
        return self.group.last()


def task_group(function: Any = None, /, **options: Any) -> Any:
    """Makes the tasks of a function a group."""
    return _Group(function, options) if callable(function) else lambda function: _Group(function, options)


__all__ = ["DagParam", "Param", "dag", "setup", "task", "task_group", "teardown"]


def asset(
    *, uri: str | None = None, schedule: Any = None, name: str | None = None, dag_id: str | None = None, **options: Any
) -> Any:
    """Makes a function a DAG with one task, which produces an asset."""

    def decorate(function: Any) -> Asset:
        produced = Asset(name or function.__name__, uri)

        def run(**context: Any) -> Any:
            known = {"self": produced, "context": context}
            names = inspect.signature(function).parameters
            return function(**{key: known.get(key, context.get(key, _produced.get(key))) for key in names})

        _produced[produced.name] = produced
        with DAG(dag_id or function.__name__, schedule=schedule, **options):
            PythonOperator(task_id=function.__name__, python_callable=run, outlets=[produced])
        return produced

    return decorate


_produced: dict[str, Asset] = {}
"""The assets of functions with ``@asset`` by name, which other such functions name as parameters."""
