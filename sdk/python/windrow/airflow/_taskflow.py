"""``@dag``, ``@task``, ``@task_group`` and ``@asset``. The operators behind ``@task`` are those of the providers."""

from __future__ import annotations

import collections.abc
import copy
import functools
import inspect
import typing
from typing import Any

from .._errors import DefinitionError
from .._tasks._asset import emit
from . import _graph, _loops, _operator, _refused
from ._assets import Asset, asset_name
from ._exceptions import AirflowSkipException
from ._graph import DAG, TaskGroup
from ._helpers import determine_kwargs, import_string
from ._mapping import DictOfLists, Expansion, ListOfDicts, MappedArgument
from ._operator import BaseOperator, XComArg, get_unique_task_id
from ._providers import ProvidersManager


def dag(dag_id: Any = "", **options: Any) -> Any:
    """Makes a function that creates a DAG."""

    def decorate(function: Any) -> Any:
        @functools.wraps(function)
        def create(*args: Any, **kwargs: Any) -> DAG:
            given = inspect.signature(function).bind(*args, **kwargs)
            given.apply_defaults()
            with DAG(
                (dag_id if isinstance(dag_id, str) else "") or function.__name__,
                **{"doc_md": function.__doc__, **options},
            ) as created:
                function(**{name: created.param(name, value) for name, value in given.arguments.items()})
            return created

        return create

    return decorate(dag_id) if callable(dag_id) else decorate


class DecoratedOperator(BaseOperator):
    """The base class of the operators behind ``@task``."""

    template_fields: Any = ("op_args", "op_kwargs")

    def __init__(
        self,
        *,
        python_callable: Any,
        task_id: str,
        op_args: Any = None,
        op_kwargs: Any = None,
        kwargs_to_upstream: Any = None,
        **kwargs: Any,
    ) -> None:
        signature, defaults = inspect.signature(python_callable), _operator.default_args()
        named = list(signature.parameters)[len(op_args or ()) :]
        self.python_callable, self.op_args = python_callable, op_args or []
        self.op_kwargs = {**{name: defaults[name] for name in named if name in defaults}, **(op_kwargs or {})}
        _operator.check_call(task_id, python_callable, self.op_args, self.op_kwargs)
        upstream: Any = {
            name: self.op_kwargs if name == "op_kwargs" else value for name, value in (kwargs_to_upstream or {}).items()
        }
        super().__init__(
            task_id=get_unique_task_id(task_id, kwargs.get("dag"), kwargs.get("task_group")), **upstream, **kwargs
        )

    def execute(self, context: Any) -> Any:
        """Calls the function. The assets that it returns count as further outlets."""
        result = super().execute(context)
        for returned in result if isinstance(result, list) else [result]:
            if isinstance(returned, Asset) and returned not in self.outlets:
                emit(asset_name(returned))
        return result

    def determine_kwargs(self, context: Any) -> Any:
        return determine_kwargs(self.python_callable, self.op_args, context)


def _returns_dict(function: Any) -> bool:
    """Reports whether the type hint of a function's result is a mapping. Each of its keys then becomes an XCom."""
    try:
        hint = function.__annotations__["return"]
        hint = eval(hint, inspect.unwrap(function).__globals__) if isinstance(hint, str) else hint
    except (AttributeError, KeyError, NameError, SyntaxError, TypeError):
        return False
    kind = typing.get_origin(hint) or hint
    return isinstance(kind, type) and issubclass(kind, collections.abc.Mapping)


class TaskDecorator:
    """A function with ``@task``. A call adds a task to the DAG."""

    def __init__(self, function: Any, operator_class: Any, kwargs: dict[str, Any]) -> None:
        functools.update_wrapper(self, function)
        self.function, self.operator_class, self.kwargs = (
            function,
            operator_class,
            {"task_id": function.__name__, **kwargs},
        )
        self.is_setup = self.is_teardown = self.on_failure_fail_dagrun = False

    def _marked(self, task: Any) -> XComArg:
        task.doc_md = task.doc_md or task.doc or inspect.getdoc(self.function)
        task.is_setup = self.is_setup
        if self.is_teardown:
            task.as_teardown(on_failure_fail_dagrun=self.on_failure_fail_dagrun)
        return XComArg(task)

    def __call__(self, *args: Any, **kwargs: Any) -> XComArg:
        given = {**self.kwargs, "op_kwargs": {**self.kwargs.get("op_kwargs", {}), **kwargs}}
        return self._marked(self.operator_class(python_callable=self.function, op_args=args, **given))

    def override(self, **kwargs: Any) -> TaskDecorator:
        changed = copy.copy(self)
        changed.kwargs = {**self.kwargs, **kwargs}
        return changed

    def partial(self, **kwargs: Any) -> TaskDecorator:
        return self.override(op_kwargs={**self.kwargs.get("op_kwargs", {}), **kwargs})

    def expand(self, **map_kwargs: Any) -> XComArg:
        return self._expand(DictOfLists(map_kwargs))

    def expand_kwargs(self, kwargs: Any, *, strict: bool = True) -> XComArg:
        return self._expand(ListOfDicts(kwargs, strict))

    def _expand(self, expansion: Expansion) -> XComArg:
        given = {"python_callable": self.function, "op_args": (), "op_kwargs": {}, **self.kwargs}
        given["task_id"] = get_unique_task_id(given["task_id"], given.get("dag"), given.get("task_group"))
        return self._marked(_operator.mapped(self.operator_class, given, expansion, is_function=True))


def task_decorator_factory(
    python_callable: Any = None, *, multiple_outputs: bool | None = None, decorated_operator_class: Any, **kwargs: Any
) -> Any:
    """Returns a function with ``@task``, or the decorator that makes one."""

    def decorate(function: Any) -> TaskDecorator:
        if not callable(function):
            raise DefinitionError(
                f'@task needs a function, not {function!r}: pass options by name, such as @task(task_id="load")'
            )
        has_keys = _returns_dict(function) if multiple_outputs is None else multiple_outputs
        return TaskDecorator(function, decorated_operator_class, {**kwargs, "multiple_outputs": has_keys})

    return decorate if python_callable is None else decorate(python_callable)


class _Task:
    """``@task``, with ``@task.branch`` and the other decorators of the installed providers."""

    def __call__(self, *args: Any, **kwargs: Any) -> Any:
        return self.python(*args, **kwargs)

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        known = ProvidersManager().taskflow_decorators
        if name not in known:
            raise AttributeError(f"no provider has @task.{name}: add its provider to requirements.txt")
        found = vars(self)[name] = import_string(known[name])
        return found

    def run_if(self, condition: Any, skip_message: str | None = None) -> Any:
        """Skips a task unless a function of its context returns something true."""
        return self.skip_if(lambda context: not condition(context), skip_message)

    def skip_if(self, condition: Any, skip_message: str | None = None) -> Any:
        """Skips a task if a function of its context returns something true."""

        def decorate(function: TaskDecorator) -> TaskDecorator:
            def check(context: Any) -> None:
                if before := function.kwargs.get("pre_execute"):
                    before(context)
                if condition(context):
                    raise AirflowSkipException(skip_message or "the condition of the task says to skip it")

            return function.override(pre_execute=check)

        return decorate


task = _Task()


def _as_task(function: Any) -> Any:
    return function.override() if isinstance(function, TaskDecorator) else task(function)


def setup(func: Any) -> Any:
    """Makes a function a task that prepares something for others."""
    marked = _as_task(func)
    marked.is_setup = True
    return marked


def teardown(_func: Any = None, *, on_failure_fail_dagrun: bool = False) -> Any:
    """Makes a function a task that cleans up after others."""
    if _func is None:
        return functools.partial(teardown, on_failure_fail_dagrun=on_failure_fail_dagrun)
    marked = _as_task(_func)
    marked.is_teardown, marked.on_failure_fail_dagrun = True, on_failure_fail_dagrun
    return marked


class _Group:
    """A function with ``@task_group``. A call adds its tasks as a group."""

    def __init__(self, function: Any, options: dict[str, Any], shared: dict[str, Any]) -> None:
        functools.update_wrapper(self, function)
        self.function, self.options, self.shared = function, options, shared

    def _group(self) -> TaskGroup:
        return TaskGroup(**{"group_id": self.function.__name__, "add_suffix_on_collision": True, **self.options})

    def __call__(self, *args: Any, **kwargs: Any) -> Any:
        with self._group() as group:
            result = self.function(*args, **self.shared, **kwargs)
        return group if result is None else result

    def override(self, **options: Any) -> _Group:
        return _Group(self.function, {**self.options, **options}, self.shared)

    def partial(self, **kwargs: Any) -> _Group:
        return _Group(self.function, self.options, {**self.shared, **kwargs})

    def expand(self, **lists: Any) -> Any:
        """Runs the tasks of the group for each combination of the items."""
        return self._expand(DictOfLists(lists), lists)

    def expand_kwargs(self, kwargs: Any) -> Any:
        """Runs the tasks of the group for each dict of arguments."""
        return self._expand(
            ListOfDicts(kwargs, True), inspect.signature(self.function).parameters.keys() - self.shared.keys()
        )

    def _expand(self, expansion: Expansion, names: Any) -> Any:
        with self._group() as group:
            if any(outer.expansion for outer in group.dag.open_groups):
                _refused.refuse(
                    f"Windrow cannot expand {group.group_id} in a group that is expanded",
                    "expand one group over all combinations",
                )
            group.expansion = expansion
            result = self.function(**self.shared, **{name: MappedArgument(expansion, name) for name in names})
        _graph.connect(expansion.sources(), group)
        return group if result is None else result

    def loop(self, *, max_iterations: int, until: Any = None) -> XComArg:
        """Repeats the group until a condition is true."""
        with self._group() as group:
            self.function(**self.shared)
        return _loops.loop(group, max_iterations, until)


def task_group(python_callable: Any = None, **options: Any) -> Any:
    """Makes the tasks of a function a group. The first argument can also be its id."""
    if callable(python_callable):
        return _Group(python_callable, options, {})
    return lambda function: _Group(
        function, {**({"group_id": python_callable} if python_callable else {}), **options}, {}
    )


def asset(
    *,
    uri: Any = None,
    name: str | None = None,
    group: str = "asset",
    extra: Any = None,
    watchers: Any = None,
    dag_id: str | None = None,
    **options: Any,
) -> Any:
    """Makes a function a DAG with one task, which produces an asset. Its parameters can be the names of other assets."""

    def decorate(function: Any) -> Asset:
        inner = getattr(function, "function", function)  # below @task
        produced = Asset(name or inner.__name__, uri, group=group, extra=extra, watchers=watchers)
        parameters = inspect.signature(inner).parameters.values()
        names = [parameter.name for parameter in parameters if parameter.default is parameter.empty]

        def run(**context: Any) -> Any:
            known = {**context, "self": produced, "context": context}
            return inner(**{key: known[key] if key in known else _produced.get(key) or Asset(key) for key in names})

        _produced[produced.name] = produced
        with DAG(dag_id or inner.__name__, **options):
            task(run, **{**getattr(function, "kwargs", {}), "task_id": inner.__name__, "outlets": [produced]})()
        return produced

    return decorate


_produced: dict[str, Asset] = {}
"""The assets of functions with ``@asset`` by name, which other such functions name as parameters."""
