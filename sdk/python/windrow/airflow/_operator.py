"""The base class of operators, and their results."""

from __future__ import annotations

import abc
import datetime
import functools
import inspect
import itertools
from collections.abc import Callable, Iterator, Sequence
from typing import Any, NoReturn

from .._errors import DefinitionError
from .._sandbox import _run
from .._tasks import _steps
from . import _graph, _kubernetes, _refused, _template, _timezone
from ._constants import NOTSET, XCOM_RETURN_KEY, TriggerRule
from ._exceptions import OTHERS, TaskDeferred
from ._graph import DAG, Dependencies, TaskGroup, listed
from ._helpers import LoggingMixin
from ._mapping import DictOfLists, ListOfDicts
from ._params import ParamsDict
from ._settings import conf

_defaults: list[dict[str, Any]] = []
"""The default arguments of the operators that are being created. The last one is the innermost."""

_unmapped: list[MappedOperator] = []
"""The maps for which the operator of an item is being created."""


class _OperatorType(abc.ABCMeta):
    """Passes ``default_args`` to the constructors of operators. Each constructor takes those that it names."""

    def __init__(cls, name: str, bases: tuple[type, ...], members: dict[str, Any], **options: Any) -> None:
        super().__init__(name, bases, members, **options)
        if "__init__" in members:
            cls.__init__ = _with_defaults(members["__init__"])  # type: ignore[misc]

    def __call__(cls, *args: Any, **kwargs: Any) -> Any:
        for old, new in cls._renamed_arguments.items():  # type: ignore[attr-defined]
            if old in kwargs:
                kwargs[new] = kwargs.pop(old)
        own = kwargs.pop("default_args", None) or {}
        if _unmapped:
            given = _unmapped[-1]._default_args
        else:
            dag, group = _place(kwargs.get("dag"), kwargs.get("task_group"))
            given = {**(dag.default_args if dag else {}), **(group.default_args if group else {}), **own}
        _defaults.append(given)
        try:
            task = super().__call__(*args, **kwargs)
        finally:
            _defaults.pop()
        if not _unmapped:
            task._depend_on([getattr(task, name, None) for name in task.template_fields])
            task._is_defined = True
        return task


def _place(dag: DAG | None, group: TaskGroup | None) -> tuple[DAG | None, TaskGroup | None]:
    """Returns the DAG and the group of a new task."""
    dag = dag or (group.dag if group else None) or (_graph.current[-1] if _graph.current else None)
    return dag, group or (dag.open_groups[-1] if dag else None)


def _with_defaults(constructor: Any) -> Any:
    """Returns a constructor that takes missing arguments from the defaults of the operator."""

    @functools.cache
    def names() -> list[str]:
        parameters = inspect.signature(constructor).parameters.values()
        return [one.name for one in parameters if one.kind in (one.POSITIONAL_OR_KEYWORD, one.KEYWORD_ONLY)]

    @functools.wraps(constructor)
    def create(*args: Any, **kwargs: Any) -> None:
        given = default_args()
        missing = (
            {name: given[name] for name in names()[len(args) :] if name in given and name not in kwargs}
            if given
            else {}
        )
        constructor(*args, **kwargs, **missing)

    return create


def default_args() -> dict[str, Any]:
    """Returns the default arguments of the operator that is being created."""
    return _defaults[-1] if _defaults else {}


def get_unique_task_id(task_id: str, dag: DAG | None = None, task_group: TaskGroup | None = None) -> str:
    """Returns the id for a further call of a function with ``@task``."""
    dag, group = _place(dag, task_group)
    if dag is None or group is None or _unmapped:
        return task_id
    return _graph.free_id(group.child_id(task_id), dag.task_dict).removeprefix(group.child_id(""))


def _span(value: Any) -> Any:
    return datetime.timedelta(seconds=value) if isinstance(value, (int, float)) else value


class BaseOperator(Dependencies, _template.Templater, LoggingMixin, metaclass=_OperatorType):
    """A task. Operators implement ``execute``."""

    template_fields_renderers: Any = {}  # noqa: RUF012
    operator_extra_links: Any = ()
    shallow_copy_attrs: Any = ()
    ui_color, ui_fgcolor = "#fff", "#000"
    inherits_from_empty_operator = is_mapped = is_async = False

    _renamed_arguments: dict[str, str] = {}  # noqa: RUF012
    """Today's names of the arguments of Airflow 2."""
    _is_defined = False
    _dag: Any = None

    def __init__(
        self,
        task_id: str,
        owner: str | None = None,
        email: Any = None,
        email_on_retry: Any = NOTSET,
        email_on_failure: Any = NOTSET,
        retries: int | None = None,
        retry_delay: Any = None,
        retry_exponential_backoff: Any = False,
        max_retry_delay: Any = None,
        retry_policy: Any = None,
        start_date: Any = None,
        end_date: Any = None,
        execution_timeout: Any = NOTSET,
        trigger_rule: str = "all_success",
        depends_on_past: bool = False,
        wait_for_downstream: bool = False,
        pool: str | None = None,
        pool_slots: int = 1,
        queue: str | None = None,
        params: Any = None,
        inlets: Any = None,
        outlets: Any = None,
        do_xcom_push: bool = True,
        multiple_outputs: bool = False,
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
        render_template_as_native_obj: bool | None = None,
        executor_config: Any = None,
        dag: DAG | None = None,
        task_group: TaskGroup | None = None,
        default_args: dict[str, Any] | None = None,
        doc: str | None = None,
        doc_md: str | None = None,
        **others: Any,
    ) -> None:
        super().__init__()
        _refused.check_arguments("BaseOperator", others, type(self).__name__)
        vars(self).update(
            {
                "priority_weight": 1,
                "task_display_name": task_id,
                "map_index_template": None,
                "run_as_user": None,
                **others,
            }
        )
        self.owner, self.doc, self.doc_md = owner or conf.get("operators", "default_owner"), doc, doc_md
        if email_on_retry is NOTSET:
            email_on_retry = conf.getboolean("email", "default_email_on_retry")
        if email_on_failure is NOTSET:
            email_on_failure = conf.getboolean("email", "default_email_on_failure")
        if execution_timeout is NOTSET:
            execution_timeout = int(conf.get("core", "default_task_execution_timeout") or 0) or None
        self.email, self.email_on_retry, self.email_on_failure = email, email_on_retry, email_on_failure
        self.retries = conf.getint("core", "default_task_retries") if retries is None else int(retries)
        self.retry_delay = _span(
            conf.getint("core", "default_task_retry_delay") if retry_delay is None else retry_delay
        )
        self.retry_exponential_backoff, self.max_retry_delay, self.retry_policy = (
            retry_exponential_backoff,
            _span(max_retry_delay),
            retry_policy,
        )
        self.execution_timeout = _span(execution_timeout)
        self.trigger_rule = TriggerRule.__members__.get(str(trigger_rule).upper()) or TriggerRule(trigger_rule)
        self.depends_on_past, self.wait_for_downstream = depends_on_past or wait_for_downstream, wait_for_downstream
        self.pool, self.pool_slots, self.queue = (
            pool or "default_pool",
            pool_slots,
            queue or conf.get("operators", "default_queue"),
        )
        self.inlets, self.outlets = listed(inlets), listed(outlets)
        self.do_xcom_push, self.multiple_outputs = do_xcom_push, multiple_outputs
        self.max_active_tis_per_dagrun, self.max_active_tis_per_dag = (
            max_active_tis_per_dagrun,
            max_active_tis_per_dag or task_concurrency,
        )
        self.on_execute_callback, self.on_success_callback = listed(on_execute_callback), listed(on_success_callback)
        self.on_failure_callback, self.on_retry_callback = listed(on_failure_callback), listed(on_retry_callback)
        self.on_skipped_callback, self._pre_execute_hook, self._post_execute_hook = (
            listed(on_skipped_callback),
            pre_execute,
            post_execute,
        )
        self.render_template_as_native_obj = render_template_as_native_obj
        self.executor_config, self._memory = executor_config or {}, _kubernetes.memory(executor_config)
        self.is_setup = self.is_teardown = self.on_failure_fail_dagrun = False
        self._line = _steps.caller()
        if isinstance(self.template_fields, str):
            self.template_fields = [self.template_fields]
        self.task_id: str = task_id
        self.upstream_task_ids: set[str] = set()
        self.downstream_task_ids: set[str] = set()
        self._join(dag, task_group)
        self._own_params = {**(params or {}), **((_defaults and _defaults[-1].get("params")) or {})}
        self.params = ParamsDict({**(self._dag.params if self._dag else {}), **self._own_params})
        self.start_date, self.end_date = (
            self._date(start_date, "start_date", max),
            self._date(end_date, "end_date", min),
        )

    def _join(self, dag: DAG | None, group: TaskGroup | None) -> None:
        """Adds the task to its DAG and its group. The operator of an item takes the place of its map."""
        self.task_group: Any = None
        if _unmapped:
            for name in (
                "task_id",
                "_dag",
                "task_group",
                "upstream_task_ids",
                "downstream_task_ids",
                "is_setup",
                "is_teardown",
            ):
                setattr(self, name, getattr(_unmapped[-1], name))
            return
        dag, self.task_group = _place(dag, group)
        if dag:
            self.task_id = self.task_group.child_id(self.task_id)
            dag.add_task(self)

    def _date(self, given: Any, name: str, narrower: Any) -> Any:
        return narrower(
            filter(None, (_timezone.convert_to_utc(_graph.as_time(given)), getattr(self._dag, name, None))),
            default=None,
        )

    def _depend_on(self, value: Any) -> None:
        """Makes the task run after those whose results a value contains."""
        _graph.connect(_template.sources(value), self)

    def __setattr__(self, name: str, value: Any) -> None:
        super().__setattr__(name, value)
        if self._is_defined and name in self.template_fields:
            self._depend_on(value)

    def __repr__(self) -> str:
        return f"<Task({self.task_type}): {self.task_id}>"

    @property
    def dag(self) -> Any:
        return self._dag

    @dag.setter
    def dag(self, dag: DAG) -> None:
        if dag is not self._dag:
            dag.add_task(self)

    def get_dag(self) -> Any:
        return self._dag

    def has_dag(self) -> bool:
        return self._dag is not None

    @property
    def dag_id(self) -> str:
        return str(self._dag.dag_id) if self._dag else f"adhoc_{self.owner}"

    @property
    def task_type(self) -> str:
        return type(self).__name__

    @property
    def operator_name(self) -> str:
        return getattr(self, "custom_operator_name", None) or self.task_type

    @property
    def roots(self) -> list[Any]:
        return [self]

    @property
    def output(self) -> XComArg:
        """The result of the task."""
        return XComArg(self)

    def get_direct_relative_ids(self, upstream: bool = False) -> set[str]:
        return self.upstream_task_ids if upstream else self.downstream_task_ids

    def get_direct_relatives(self, upstream: bool = False) -> list[Any]:
        return [self._dag.get_task(name) for name in sorted(self.get_direct_relative_ids(upstream))]

    def get_flat_relative_ids(self, upstream: bool = False) -> set[str]:
        found: set[str] = set()
        waiting = set(self.get_direct_relative_ids(upstream))
        while waiting:
            found |= waiting
            waiting = {
                other for name in waiting for other in self._dag.get_task(name).get_direct_relative_ids(upstream)
            } - found
        return found

    def get_flat_relatives(self, upstream: bool = False) -> list[Any]:
        return [self._dag.get_task(name) for name in sorted(self.get_flat_relative_ids(upstream))]

    @property
    def upstream_list(self) -> list[Any]:
        return self.get_direct_relatives(True)

    @property
    def downstream_list(self) -> list[Any]:
        return self.get_direct_relatives(False)

    def get_closest_mapped_task_group(self) -> Any:
        group = self.task_group
        while group and group.expansion is None:
            group = group.parent_group
        return group

    def execute(self, context: Any) -> Any:
        raise NotImplementedError(f"{type(self).__name__} has no method execute")

    def pre_execute(self, context: Any) -> None:
        """Runs before ``execute``. Operators can override it. In Airflow 2, that also replaces the argument ``pre_execute``."""
        if self._pre_execute_hook and context["dag_run"].is_old:
            self._pre_execute_hook(context)

    def post_execute(self, context: Any, result: Any = None) -> None:
        """Runs after ``execute``, like ``pre_execute``."""
        if self._post_execute_hook and context["dag_run"].is_old:
            self._post_execute_hook(context, result)

    def on_kill(self) -> None:
        """Runs when the task has exceeded its ``execution_timeout``. Operators can override it."""

    def defer(
        self, *, trigger: Any, method_name: str, kwargs: dict[str, Any] | None = None, timeout: Any = None
    ) -> NoReturn:
        """Waits for a trigger without a worker slot, and continues in another method."""
        raise TaskDeferred(trigger=trigger, method_name=method_name, kwargs=kwargs, timeout=timeout)

    def resume_execution(self, next_method: str, next_kwargs: dict[str, Any], context: Any) -> Any:
        """Continues after a trigger. If that has failed, the method is ``__fail__``."""
        if next_method == "__fail__":
            raise next_kwargs["error"]
        return getattr(self, next_method)(context, **next_kwargs)

    @staticmethod
    def xcom_push(context: Any, key: str, value: Any) -> None:
        context["ti"].xcom_push(key, value)

    @staticmethod
    def xcom_pull(context: Any, *args: Any, **kwargs: Any) -> Any:
        return context["ti"].xcom_pull(*args, **kwargs)

    def as_setup(self) -> BaseOperator:
        self.is_setup = True
        return self

    def as_teardown(self, *, setups: Any = None, on_failure_fail_dagrun: bool = False) -> BaseOperator:
        self.is_teardown, self.on_failure_fail_dagrun, self.trigger_rule = (
            True,
            on_failure_fail_dagrun,
            TriggerRule.ALL_DONE_SETUP_SUCCESS,
        )
        _graph.connect([setup.as_setup() for setup in listed(setups)], self)
        return self

    def __enter__(self) -> BaseOperator:
        """Puts the tasks of a with block between this teardown and its setups."""
        self._tasks_before = set(self.dag.task_dict)
        return self

    def __exit__(self, *_: object) -> None:
        inside = {name: task for name, task in self.dag.task_dict.items() if name not in self._tasks_before}
        setups = [other for other in self.upstream_list if other.is_setup] if self.is_teardown else [self]
        for task in inside.values():
            if not task.upstream_task_ids & inside.keys():
                _graph.connect(setups, task)
            if self.is_teardown and not task.downstream_task_ids & inside.keys():
                _graph.connect(task, self)

    @classmethod
    def partial(cls, *, task_id: str, **kwargs: Any) -> OperatorPartial:
        """Sets the arguments that all tasks of a map share."""
        return OperatorPartial(cls, {"task_id": task_id, **kwargs})


class BaseAsyncOperator(BaseOperator):
    """An operator that implements ``aexecute``."""

    is_async = True

    async def aexecute(self, context: Any) -> Any:
        raise NotImplementedError(f"{type(self).__name__} has no method aexecute")

    def execute(self, context: Any) -> Any:
        return _run.wait(self.aexecute(context))


class OperatorPartial:
    """An operator without the arguments that differ between the tasks of a map."""

    def __init__(self, kind: Any, kwargs: dict[str, Any]) -> None:
        self.kind, self.kwargs = kind, kwargs

    def expand(self, **lists: Any) -> MappedOperator:
        """Runs a task for each combination of the items."""
        return mapped(self.kind, self.kwargs, DictOfLists(lists))

    def expand_kwargs(self, kwargs: Any, *, strict: bool = True) -> MappedOperator:
        """Runs a task for each dict of arguments."""
        return mapped(self.kind, self.kwargs, ListOfDicts(kwargs, strict))


class MappedOperator(BaseOperator):
    """A task that runs once for each item of lists."""

    is_mapped = True

    def __init__(
        self, operator_class: Any, partial_kwargs: dict[str, Any], expansion: Any, is_function: bool, **common: Any
    ) -> None:
        super().__init__(**common)
        self.operator_class, self.partial_kwargs, self.expansion, self._is_function = (
            operator_class,
            partial_kwargs,
            expansion,
            is_function,
        )
        self._default_args = default_args()
        self._depend_on([expansion, {name: value for name, value in partial_kwargs.items() if name not in _PLACE}])
        if self.get_closest_mapped_task_group():
            _refused.refuse(f"{self.task_id} cannot be expanded in a group that is expanded", "expand only one of them")

    @property
    def task_type(self) -> str:
        return str(self.operator_class.__name__)

    def __setattr__(self, name: str, value: Any) -> None:
        """Passes later changes, such as those of a policy, on to the items."""
        super().__setattr__(name, value)
        if self._is_defined and name in _COMMON:
            self.partial_kwargs = {**self.partial_kwargs, name: value}

    def unmap(self, item: dict[str, Any]) -> Any:
        """Returns the operator of one item."""
        own = {name: value for name, value in self.partial_kwargs.items() if name not in _PLACE}
        shared = own["op_kwargs"] if self._is_function else own
        if self.expansion.is_strict and (twice := shared.keys() & item.keys()):
            raise TypeError(f"{', '.join(sorted(twice))} of {self.task_id} is both shared and expanded: remove one")
        _unmapped.append(self)
        try:
            return self.operator_class(**{**own, **({"op_kwargs": {**shared, **item}} if self._is_function else item)})
        finally:
            _unmapped.pop()


_PLACE = ("dag", "task_group", "default_args")
"""The arguments that say where an operator belongs. Each item of a map has those of its map."""

_COMMON = frozenset(inspect.signature(BaseOperator.__init__).parameters)


def mapped(kind: Any, partial: dict[str, Any], expansion: Any, is_function: bool = False) -> MappedOperator:
    """Adds a map to the DAG. The map itself uses the arguments that all operators have in common.

    ``is_function`` says that the items are arguments of a function with ``@task``, not of the operator.
    """
    named = {
        name for base in kind.__mro__ if base is not object for name in inspect.signature(base.__init__).parameters
    }
    given = partial.keys() | (set() if is_function else expansion.names())
    _refused.check_arguments("BaseOperator", given - named - kind._renamed_arguments.keys(), partial["task_id"])
    if is_function:
        check_call(
            partial["task_id"],
            partial["python_callable"],
            (),
            {**partial["op_kwargs"], **dict.fromkeys(expansion.names())},
        )
    return MappedOperator(
        kind, partial, expansion, is_function, **{name: value for name, value in partial.items() if name in _COMMON}
    )


def check_call(task_id: str, function: Any, args: Any, kwargs: dict[str, Any]) -> None:
    """Refuses arguments that the function of a task does not accept. The context can add those that are missing."""
    try:
        inspect.signature(function).bind_partial(*args, **kwargs)
    except TypeError as e:
        raise DefinitionError(f"task {task_id}: {e}") from None


def expansion_of(task: Any) -> Any:
    """Returns the lists for whose items a task runs: its own, or those of its group. It is None if the task runs once."""
    owner = task if task.is_mapped else task.get_closest_mapped_task_group()
    return owner and owner.expansion


def shares_items(task: Any, other: Any) -> bool:
    """Reports whether two tasks are in the same mapped group, so that each item of one belongs to an item of the other."""
    group = task.get_closest_mapped_task_group()
    return group is not None and group is other.get_closest_mapped_task_group()


class XComArg(Dependencies, _template.Reference):
    """An XCom of a task, which is known only during the run."""

    def __init__(self, operator: Any, key: str = XCOM_RETURN_KEY) -> None:
        self.operator, self.key = operator, key

    def __getitem__(self, key: str) -> XComArg:
        if not isinstance(key, str):
            raise DefinitionError("only a text can select a part of a result: pass the whole result to a task")
        return XComArg(self.operator, key)

    def __iter__(self) -> Iterator[Any]:
        raise DefinitionError(
            "the result of a task is known only during the run: use expand to run a task for each item"
        )

    def __str__(self) -> str:
        """Returns a template with the value, for texts."""
        return f"{{{{ task_instance.xcom_pull(task_ids='{self.operator.task_id}', dag_id='{self.operator.dag_id}', key='{self.key}') }}}}"

    def __repr__(self) -> str:
        return f"XComArg({self.operator!r}, {self.key!r})"

    def sources(self) -> list[Any]:
        return [self.operator]

    @property
    def roots(self) -> list[Any]:
        return self.sources()

    def resolve(self, context: Any) -> Any:
        """Returns the value. That of a map is the list of the values that its items have pushed."""
        ti, source = context["ti"], self.operator
        found = ti.xcom_values(source.task_id, self.key)
        if expansion_of(source) and not shares_items(source, ti.task):
            return list(found.values()) if found or not ti.dag_run.is_old else None
        index = ti.map_index if expansion_of(source) else -1
        if index not in found and self.key != XCOM_RETURN_KEY and not source.multiple_outputs:
            raise OTHERS["XComNotFound"](
                f"{source.task_id} has no XCom {self.key}: push it, or set multiple_outputs=True"
            )
        return found.get(index)

    def map(self, f: Callable[[Any], Any]) -> XComArg:
        return _Combined([self], lambda items: _Converted(items, f))

    def zip(self, *others: Any, fillvalue: Any = NOTSET) -> XComArg:
        join: Any = zip if fillvalue is NOTSET else functools.partial(itertools.zip_longest, fillvalue=fillvalue)
        return _Combined([self, *others], lambda *lists: list(join(*lists)))

    def concat(self, *others: Any) -> XComArg:
        return _Combined([self, *others], lambda *lists: [item for items in lists for item in items])

    def as_setup(self) -> XComArg:
        self.operator.as_setup()
        return self

    def as_teardown(self, *, setups: Any = None, on_failure_fail_dagrun: bool = False) -> XComArg:
        self.operator.as_teardown(setups=setups, on_failure_fail_dagrun=on_failure_fail_dagrun)
        return self

    def __enter__(self) -> XComArg:
        self.operator.__enter__()
        return self

    def __exit__(self, *error: object) -> None:
        self.operator.__exit__(*error)


class _Combined(XComArg):
    """A list that is made of the results of tasks."""

    def __init__(self, parts: list[Any], combine: Callable[..., Any]) -> None:
        super().__init__(parts[0].operator)
        self._parts, self._combine = parts, combine

    def sources(self) -> list[Any]:
        return _template.sources(self._parts)

    def resolve(self, context: Any) -> Any:
        lists = [part.resolve(context) if isinstance(part, XComArg) else part for part in self._parts]
        return None if any(items is None for items in lists) else self._combine(*lists)


class _Converted(Sequence[Any]):
    """The result of ``map``. Each item of a map converts only its own value, so the function can skip it."""

    def __init__(self, items: Any, convert: Callable[[Any], Any]) -> None:
        self._items, self._convert = list(items.items()) if isinstance(items, dict) else items, convert

    def __len__(self) -> int:
        return len(self._items)

    def __getitem__(self, index: Any) -> Any:
        return self._convert(self._items[index])
