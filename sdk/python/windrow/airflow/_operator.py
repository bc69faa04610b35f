"""Tasks of a DAG: operators and their results."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Iterable
from typing import Any

from .._errors import DefinitionError
from .._tasks import _steps
from . import _graph, _kubernetes, _refused, _template
from ._graph import DAG, Dependencies, TaskGroup

RETURN = "return_value"
"""The key of a task's result among its XComs."""


_WITHOUT_EFFECT = frozenset(
    "email email_on_retry email_on_failure start_date end_date ignore_first_depends_on_past wait_for_past_depends_before_skipping weight_rule"
    " sla executor run_as_user resources map_index_template doc doc_json doc_yaml doc_rst"
    " task_display_name logger_name allow_nested_operators render_template_as_native_obj provide_context task_type default_args deferrable".split()
)
"""Arguments for people, for executors, and for Airflow's scheduler."""


class _OperatorType(type):
    """Passes ``default_args`` to the constructors of operators.

    Each constructor takes those that it names, so one without ``**kwargs`` does not keep them from ``BaseOperator``.
    """

    def __init__(cls, name: str, bases: tuple[type, ...], members: dict[str, Any]) -> None:
        super().__init__(name, bases, members)
        if "__init__" in members:
            cls.__init__ = _with_defaults(members["__init__"])  # type: ignore[misc]

    def __call__(cls, *args: Any, **kwargs: Any) -> Any:
        if detached:  # an operator of a running map
            given = detached[-1]
        else:
            group = kwargs.get("task_group")
            dag = (
                kwargs.get("dag") or (group.dag if group else None) or (_graph.current[-1] if _graph.current else None)
            )
            group = group or (dag.groups[-1] if dag and dag.groups else None)
            given = {
                **(dag.default_args if dag else {}),
                **(group.default_args if group else {}),
                **(kwargs.pop("default_args", None) or {}),
            }
        _defaults.append(given)
        try:
            return super().__call__(*args, **kwargs)
        finally:
            _defaults.pop()


def _with_defaults(constructor: Any) -> Any:
    """Returns a constructor that takes missing arguments from the defaults of the operator."""
    names = [
        name
        for name, parameter in inspect.signature(constructor).parameters.items()
        if parameter.kind in (parameter.POSITIONAL_OR_KEYWORD, parameter.KEYWORD_ONLY)
    ]

    @functools.wraps(constructor)
    def create(*args: Any, **kwargs: Any) -> None:
        given = _defaults[-1] if _defaults else {}
        missing = {name: given[name] for name in names[len(args) :] if name in given and name not in kwargs}
        constructor(*args, **kwargs, **missing)

    return create


_defaults: list[dict[str, Any]] = []
"""The default arguments of the operators that are being created. The last one is the innermost."""

detached: list[dict[str, Any]] = []
"""Is not empty while operators are created that belong to no DAG. Contains their default arguments."""


class BaseOperator(Dependencies, metaclass=_OperatorType):
    """A task. Your own operators implement ``execute``."""

    template_fields: Any = ()
    template_ext: Any = ()
    template_fields_renderers: Any = None
    template_searchpath: Any = None
    ui_color = ui_fgcolor = ""
    operator_extra_links: Any = ()
    kind = "task"  # how the compiler treats it

    # Each argument of the constructor becomes an attribute. Other classes use these.
    task_id: str
    owner: str
    execution_timeout: Any
    inlets: Any
    outlets: Any

    def __init__(
        self,
        task_id: str,
        owner: str = "airflow",
        retries: int | None = None,
        retry_delay: Any = 300,
        retry_exponential_backoff: Any = False,
        max_retry_delay: Any = None,
        execution_timeout: Any = None,
        trigger_rule: str = "all_success",
        depends_on_past: bool = False,
        wait_for_downstream: bool = False,
        pool: str | None = None,
        pool_slots: int = 1,
        queue: str | None = None,
        priority_weight: int = 1,
        params: dict[str, Any] | None = None,
        inlets: Any = None,
        outlets: Any = None,
        do_xcom_push: bool = True,
        max_active_tis_per_dagrun: int | None = None,
        max_active_tis_per_dag: int | None = None,
        task_concurrency: int | None = None,
        on_execute_callback: Any = None,
        on_success_callback: Any = None,
        on_failure_callback: Any = None,
        on_retry_callback: Any = None,
        on_skipped_callback: Any = None,
        pre_execute: Any = None,
        post_execute: Any = None,
        retry_policy: Any = None,
        executor_config: Any = None,
        dag: DAG | None = None,
        task_group: TaskGroup | None = None,
        multiple_outputs: bool = False,
        doc_md: str | None = None,
        **others: Any,
    ) -> None:
        if unknown := others.keys() - _WITHOUT_EFFECT:
            _refused.refuse(
                f"Windrow has no argument {', '.join(sorted(unknown))} of {type(self).__name__}", "remove it"
            )
        given = dict(locals())
        for name in ("self", "dag", "task_group", "others", "unknown"):
            del given[name]
        vars(self).update(given)
        self.max_active_tis_per_dag = max_active_tis_per_dag or task_concurrency
        self.memory = _kubernetes.memory(executor_config)
        self.params, self.doc_md = dict(params or {}), doc_md or others.get("doc")
        self.upstream: dict[str, Any] = {}
        self.downstream: dict[str, Any] = {}
        self.is_setup = self.is_teardown = False
        self.setups: list[Any] = []
        self.line = _steps.caller()
        self.dag: Any = None
        if not detached:
            self._join(dag, task_group)

    def _join(self, dag: DAG | None, group: TaskGroup | None) -> None:
        """Adds the task to its DAG and its group."""
        self.dag = dag or (group.dag if group else None) or _graph.the_dag(f"task {self.task_id}")
        group = group or (self.dag.groups[-1] if self.dag.groups else None)
        self.label = self.task_id
        if group:
            self.task_id = group.prefix + self.task_id
            group.children.append(self)
        self.task_group = group
        self.dag.add(self)
        for value in vars(self).copy().values():
            for result in results_in(value):
                _graph.connect(result, self)

    def __setattr__(self, name: str, value: Any) -> None:
        """Makes the task run after those whose results it receives."""
        object.__setattr__(self, name, value)
        if name in self.template_fields and getattr(self, "dag", None) is not None:
            for result in results_in(value):
                _graph.connect(result, self)

    def __repr__(self) -> str:
        return f"<Task({type(self).__name__}): {self.task_id}>"

    def first(self) -> Iterable[Any]:
        return [self]

    @property
    def output(self) -> XComArg:
        """The result of the task."""
        return XComArg(self)

    @property
    def upstream_task_ids(self) -> set[str]:
        return set(self.upstream)

    @property
    def downstream_task_ids(self) -> set[str]:
        return set(self.downstream)

    @property
    def upstream_list(self) -> list[Any]:
        return list(self.upstream.values())

    @property
    def downstream_list(self) -> list[Any]:
        return list(self.downstream.values())

    @property
    def dag_id(self) -> str:
        return self.dag.dag_id if self.dag else ""

    @property
    def log(self) -> Any:
        import logging

        return logging.getLogger(type(self).__module__)

    def execute(self, context: Any) -> Any:
        raise NotImplementedError(f"{type(self).__name__} has no method execute")

    def render_template(self, content: Any, context: Any, jinja_env: Any = None, seen_oids: Any = None) -> Any:
        return _template.render(content, context, self)

    def as_setup(self) -> BaseOperator:
        self.is_setup = True
        return self

    def as_teardown(self, *, setups: Any = None, on_failure_fail_dagrun: bool = False) -> BaseOperator:
        self.is_teardown = True
        for setup in _graph.listed(setups) if setups is not None else ():
            for task in setup.first():
                task.is_setup = True
                _graph.connect(task, self)
        return self

    def __enter__(self) -> BaseOperator:
        """Puts the tasks of a with block between this teardown and its setups."""
        self._before = set(self.dag.task_dict)
        return self

    def __exit__(self, *_: object) -> None:
        for task in self.dag.tasks:
            if task.task_id not in self._before:
                for setup in [other for other in self.upstream.values() if other.is_setup]:
                    if not task.upstream:
                        _graph.connect(setup, task)
                if not task.is_teardown and not task.downstream:
                    _graph.connect(task, self)

    @classmethod
    def partial(cls, task_id: str, **kwargs: Any) -> Partial:
        """Sets the arguments that all tasks of a map share."""
        return Partial(cls, {"task_id": task_id, **kwargs})


class XComArg(Dependencies, _template.Reference):
    """The result of a task, which is known only during the run."""

    def __init__(self, operator: Any, key: str = RETURN) -> None:
        self.operator, self.key = operator, key

    def __getitem__(self, key: str) -> XComArg:
        return XComArg(self.operator, key)

    def __iter__(self) -> Any:
        raise DefinitionError(
            "the result of a task is known only during the run: use expand to run a task for each item"
        )

    def __str__(self) -> str:
        """Returns a template with the result, for texts."""
        key = "" if self.key == RETURN else f", key='{self.key}'"
        return f"{{{{ task_instance.xcom_pull(task_ids='{self.operator.task_id}'{key}) }}}}"

    def __repr__(self) -> str:
        return f"<result of {self.operator.task_id}>"

    def value_in(self, context: Any) -> Any:
        return self.resolve(context["ti"].read)

    def first(self) -> Iterable[Any]:
        return [self.operator]

    def map(self, function: Any) -> XComArg:
        return Mapped([self], "map", function)

    def zip(self, *others: Any, fillvalue: Any = None) -> XComArg:
        return Mapped([self, *others], "zip", fillvalue)

    def concat(self, *others: Any) -> XComArg:
        return Mapped([self, *others], "concat", None)

    def as_setup(self) -> XComArg:
        self.operator.as_setup()
        return self

    def as_teardown(self, **options: Any) -> XComArg:
        self.operator.as_teardown(**options)
        return self

    def __enter__(self) -> XComArg:
        self.operator.__enter__()
        return self

    def __exit__(self, *error: object) -> None:
        self.operator.__exit__(*error)

    def resolve(self, read: Any) -> Any:
        """Returns the value during the run. ``read`` returns the XCom of a task."""
        return read(self.operator, self.key)


class Mapped(XComArg):
    """Results that are combined or changed before a map uses them."""

    def __init__(self, parts: list[Any], how: str, option: Any) -> None:
        super().__init__(parts[0].operator)
        self.parts, self.how, self.option = parts, how, option

    def first(self) -> Iterable[Any]:
        return [result.operator for part in self.parts for result in results_in(part)]

    def resolve(self, read: Any) -> Any:
        import itertools

        lists = [part.resolve(read) if isinstance(part, XComArg) else part for part in self.parts]
        if self.how == "map":
            return [self.option(item) for item in lists[0] or ()]
        if self.how == "zip":
            if self.option is None:
                return list(zip(*lists))
            return list(itertools.zip_longest(*lists, fillvalue=self.option))
        return [item for part in lists for item in part]


def results_in(value: Any) -> list[XComArg]:
    """Returns the results of tasks in a value."""
    if isinstance(value, XComArg):
        if isinstance(value, Mapped):
            return [result for part in value.parts for result in results_in(part)]
        return [value]
    if isinstance(value, dict):
        return [result for item in value.values() for result in results_in(item)]
    if isinstance(value, (list, tuple, set)):
        return [result for item in value for result in results_in(item)]
    return []


class Partial:
    """An operator without the arguments that differ between the tasks of a map."""

    def __init__(self, kind: Any, kwargs: dict[str, Any]) -> None:
        self.kind, self.kwargs = kind, kwargs

    def expand(self, **lists: Any) -> Any:
        """Runs a task for each combination of the items."""
        if not lists:
            raise DefinitionError("expand needs at least one list")
        return mapped(self.kind, self.kwargs, lists, False)

    def expand_kwargs(self, dicts: Any, strict: bool = True) -> Any:
        """Runs a task for each dict of arguments."""
        return mapped(self.kind, self.kwargs, {"kwargs": dicts}, True)


class MappedOperator(BaseOperator):
    """A task that runs once for each item of lists."""

    def __init__(
        self,
        operator: Any,
        partial: dict[str, Any],
        lists: dict[str, Any],
        whole: bool,
        is_function: bool,
        **common: Any,
    ) -> None:
        self.operator, self.partial_kwargs, self.lists, self.whole = operator, partial, lists, whole
        self.is_function, self.defaults = is_function, _defaults[-1]
        super().__init__(**common)

    def unmap(self, item: dict[str, Any]) -> Any:
        """Returns the operator of one item."""
        own = {name: value for name, value in self.partial_kwargs.items() if name not in _PLACE}
        if self.is_function:
            item = {"op_kwargs": {**own["op_kwargs"], **item}}
        detached.append(self.defaults)
        try:
            task = self.operator(**{**own, **item})
        finally:
            detached.pop()
        task.dag, task.task_id = self.dag, self.task_id
        task.upstream, task.downstream, task.outlets, task.inlets = (
            self.upstream,
            self.downstream,
            self.outlets,
            self.inlets,
        )
        return task


_PLACE = ("dag", "task_group", "default_args")
"""The arguments that say where an operator belongs. Each item of a map has those of its map."""

_COMMON = frozenset(inspect.signature(BaseOperator.__init__).parameters) | {"default_args"}


def mapped(
    operator: Any, partial: dict[str, Any], lists: dict[str, Any], whole: bool, is_function: bool = False
) -> MappedOperator:
    """Adds a map to the DAG. The map itself uses the arguments that all operators have in common.

    ``is_function`` says that the items are arguments of a function with ``@task``, not of the operator.
    """
    common = {name: value for name, value in partial.items() if name in _COMMON}
    return MappedOperator(operator, partial, lists, whole, is_function, **common)
