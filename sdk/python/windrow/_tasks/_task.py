"""Tasks: functions that a node can run."""

from __future__ import annotations

import functools
import inspect
import re
import sys
from collections.abc import Callable, Coroutine, Iterable
from typing import TYPE_CHECKING, Any, Concatenate, Generic, NoReturn, ParamSpec, TypeVar, overload

from .._errors import DefinitionError
from .._guesses import MAP, Explained
from .._schema import _options, _records, _signature
from .._schema._form import LocalName
from . import _canvas, _steps, _values
from ._canvas import Canvas
from ._result import Result

if TYPE_CHECKING:
    from typing_extensions import Unpack

    from ._hints import CallOptions, TaskOptions

P = ParamSpec("P")
Q = ParamSpec("Q")
T = TypeVar("T")
R = TypeVar("R", covariant=True)

tasks: dict[str, Task[Any, Any]] = {}
"""The tasks of this module by name."""

clashes: list[tuple[Task[Any, Any], Task[Any, Any]]] = []
"""Different tasks with the same name. A test can import several modules, but one module cannot have them."""

_DESCRIPTIVE = ("name", "description", "connections", "secrets", "network", "capabilities", "log_level")


class Task(Explained, Generic[P, R]):
    """A task. It is still an ordinary function that you can call."""

    def __init__(self, function: Callable[P, R], options: dict[str, Any]) -> None:
        functools.update_wrapper(self, function)
        self.function = function
        self.name: str = options.get("name") or function.__name__
        local = LocalName(self.name, function)
        self.full_name: str = local
        self._load = _current_load()
        self.description: str = options.get("description") or inspect.cleandoc(function.__doc__ or "").partition(
            "\n\n"
        )[0].replace("\n", " ")
        self.capabilities: list[str] = [
            *(options.get("capabilities") or ()),
            *capabilities("connection", options.get("connections")),
            *capabilities("secret", options.get("secrets")),
            *capabilities("network", options.get("network")),
        ]
        self.callbacks: dict[str, str] = {}
        """The tasks for attempts that were ended from outside, by their fields in the manifest."""
        self.is_external = False
        self.log_level = options.get("log_level")
        self.is_async = inspect.iscoroutinefunction(function)
        of = f"task {self.name}"
        known = {**_options.TASK, **dict.fromkeys(_DESCRIPTIVE, lambda value: None)}
        self.defaults = local.defaults = {
            name: value for name, value in _options.options(options, known, of).items() if name not in _DESCRIPTIVE
        }
        self._retry_on, self._no_retry_on = (
            _classes(options, "retry_on", "on"),
            _classes(options, "no_retry_on", "not_on"),
        )

    @overload
    def __call__(self: Task[P, None], *args: P.args, **kwargs: P.kwargs) -> Any: ...  # only a step has a use
    @overload
    def __call__(self, *args: P.args, **kwargs: P.kwargs) -> R: ...
    def __call__(self, *args: Any, **kwargs: Any) -> Any:
        """Calls the function. In the function of a workflow, it adds a step that runs the task."""
        if _values.builder is not None:
            return _steps.call(self, args, kwargs)
        return self.function(*args, **kwargs)

    def __repr__(self) -> str:
        return f"<task {self.name}>"

    @functools.cached_property
    def signature(self) -> _signature.Signature:
        return _signature.of(self.function, self.name)

    @functools.cached_property
    def read(self) -> Callable[[Any], Any]:
        """Converts a result from JSON to the type that the function returns."""
        return _canvas.reader(_records.hints(self.function).get("return", Any), self.name)

    def __rshift__(self, other: object) -> Any:
        raise DefinitionError(f"{self!r} is not a step: call it")

    @overload
    def s(self) -> Canvas: ...
    @overload
    def s(self, *args: P.args, **kwargs: P.kwargs) -> Canvas: ...
    @overload
    def s(self: Task[Concatenate[Any, Q], Any], *args: Q.args, **kwargs: Q.kwargs) -> Canvas: ...
    def s(self, *args: Any, **kwargs: Any) -> Canvas:
        """Returns a signature: a call for a canvas. In a chain, the result of the previous task comes before its arguments."""
        if _values.builder is not None:
            _steps.check_hints(self, args, kwargs)
        self.signature.check(args, kwargs)
        return _canvas.signature(self.full_name, args, kwargs, self.read)

    def si(self, *args: P.args, **kwargs: P.kwargs) -> Canvas:
        """Returns an immutable signature, which does not receive the result of the previous task."""
        self.signature.check(args, kwargs)
        return _canvas.signature(self.full_name, args, kwargs, self.read, immutable=True)

    @overload
    def delay(self: Task[P, Coroutine[Any, Any, T]], *args: P.args, **kwargs: P.kwargs) -> Result[T]: ...
    @overload
    def delay(self, *args: P.args, **kwargs: P.kwargs) -> Result[R]: ...
    def delay(self, *args: Any, **kwargs: Any) -> Result[Any]:
        """Starts the task and returns its run. In an ordinary program, it submits the task to the server at WINDROW_SERVER."""
        return self.s(*args, **kwargs).delay()

    @overload
    def apply_async(
        self: Task[P, Coroutine[Any, Any, T]],
        args: Iterable[Any] = (),
        kwargs: dict[str, Any] | None = None,
        **options: Unpack[CallOptions],
    ) -> Result[T]: ...
    @overload
    def apply_async(
        self, args: Iterable[Any] = (), kwargs: dict[str, Any] | None = None, **options: Unpack[CallOptions]
    ) -> Result[R]: ...
    def apply_async(
        self, args: Iterable[Any] = (), kwargs: dict[str, Any] | None = None, **options: Any
    ) -> Result[Any]:
        """Like delay, with options such as ``countdown=60``."""
        return self.s(*args, **(kwargs or {})).apply_async(**options)

    def map(
        self,
        items: Any = ...,
        *others: NoReturn,
        max_parallel: int | None = None,
        skip_if_empty: bool = False,
        **named: NoReturn,
    ) -> Any:
        """Returns a canvas that runs the task for each item. In the function of a workflow, it adds a step that does so.

        In a task, start the canvas with ``.delay()``. Only a workflow can limit how many items run at the same time, or skip
        the step if there are none.
        """
        if others or named or items is ...:
            raise TypeError(f"map accepts one list and max_parallel: {MAP}")
        if _values.builder is not None:
            _steps.check_items(self, items)
            do = _canvas.signature(self.full_name, [_values.Value("item")], {}, self.read).form
            return _steps.each(self.name, do, items, max_parallel=max_parallel, skip_if_empty=skip_if_empty)
        if skip_if_empty:
            raise TypeError("skip_if_empty is for workflows: check the list with if")
        if max_parallel is not None:
            raise TypeError("max_parallel is for workflows: give the task a concurrency_key, or use a pool")
        return _canvas.mapped("map", self.s(), (row[0] for row in self._checked(zip(items))))

    def starmap(self, items: Iterable[Iterable[Any]]) -> Canvas:
        """Returns a canvas that runs the task for each item, which is a list of arguments."""
        return _canvas.mapped("starmap", self.s(), self._checked(items))

    def chunks(self, items: Iterable[Iterable[Any]], size: int) -> Canvas:
        """Like starmap, with the results in lists of this size."""
        return _canvas.mapped("chunks", self.s(), self._checked(items), size=size)

    def _checked(self, rows: Iterable[Any]) -> Iterable[Any]:
        for row in rows:
            if isinstance(row, (list, tuple)):
                self.signature.check(row, {})
            yield row

    def retries(self, error: BaseException) -> bool | None:
        """Reports whether an exception is retried, or None if the names in the retry policy decide."""
        if isinstance(error, self._no_retry_on):
            return False
        return True if isinstance(error, self._retry_on) else None

    def describe(self) -> dict[str, Any]:
        """Returns the task's entry in the manifest."""
        secrets = self.signature.secrets(self.defaults.get("redact", ()))
        entry = {
            "name": self.name,
            "description": self.description,
            "params": self.signature.schema(),
            "result": self.signature.result_schema(),
            "defaults": {**self.defaults, **({"redact": secrets} if secrets else {})},
            "capabilities": self.capabilities,
            **self.callbacks,
        }
        return {name: value for name, value in entry.items() if value}

    def where(self) -> str:
        code = getattr(inspect.unwrap(self.function), "__code__", None)
        return f"{code.co_filename.removeprefix('/app/')}:{code.co_firstlineno}" if code else "another place"


def find_task(name: str, module: str) -> Task[Any, Any] | None:
    """Returns the task with this name that a call from a Python module means."""
    near = [task for pair in clashes for task in pair if task.name == name and task.function.__module__ == module]
    return near[-1] if near else tasks.get(name)


def capabilities(kind: str, names: str | Iterable[str] | None) -> list[str]:
    """Returns the capabilities of the manifest for an option such as ``secrets``."""
    return [f"{kind}:{name}" for name in ([names] if isinstance(names, str) else names or ())]


def external(name: str) -> Task[Any, Any]:
    """Returns a task of another module, to start it or to use it in a workflow: ``external("mail.send").delay("ann")``."""

    def function(*args: Any, **kwargs: Any) -> Any:
        raise TypeError(f"{name} is a task of another module: start it with delay, or use it in a workflow")

    found: Task[Any, Any] = Task(function, {"name": name})
    found.full_name, found.name, found.is_external = name, name.partition(".")[2], True
    return found


def _current_load() -> tuple[int, int]:
    """Returns the identity of the import that runs: a module that is loaded again has a new namespace or a new spec."""
    frame = sys._getframe(1)
    while frame.f_back and frame.f_code.co_name != "<module>":
        frame = frame.f_back
    return id(frame.f_globals), id(frame.f_globals.get("__spec__"))


def _classes(options: dict[str, Any], name: str, inside: str) -> tuple[type[BaseException], ...]:
    """Returns the exception classes among the error types of a retry policy."""
    policy = options.get("retry")
    listed = options.get(name) or (policy.get(inside) if isinstance(policy, dict) else None) or ()
    return tuple(
        error for error in ([listed] if isinstance(listed, (str, type)) else listed) if isinstance(error, type)
    )


@overload
def task(function: Callable[P, R], /) -> Task[P, R]: ...
@overload
def task(**options: Unpack[TaskOptions]) -> Callable[[Callable[P, R]], Task[P, R]]: ...
def task(function: Any = None, /, **options: Any) -> Any:
    """Makes a function a task of the module. The options apply to all calls that do not set them::

    @task(retry=3, queue="reports")
    def price(order: Order) -> Price: ...
    """
    if function is None:
        return functools.partial(_add, options=options)
    return _add(function, options)


def _check_parameters(task: Task[Any, Any]) -> None:
    """Checks the options that name parameters. In redact, a name alone means kwargs.NAME."""
    keys = task.defaults.keys() & {"concurrency_key", "fairness_key", "labels"}
    if not keys and "redact" not in task.defaults:
        return
    parameters = inspect.signature(task.function).parameters
    for key in keys:
        if callable(task.defaults[key]) or set(re.findall(r"\{ *(\w+)", str(task.defaults[key]))) & {
            *parameters,
            "args",
            "kwargs",
            "input",
            "0",
        }:
            raise DefinitionError(
                f"task {task.name}: {key} cannot use the arguments: set it for each call, with apply_async(…, {key}=…)"
            )
    for i, path in enumerate(task.defaults.get("redact", ())):
        if path.split(".")[0] not in ("args", "kwargs", "input", "argv"):
            task.defaults["redact"][i] = path = "kwargs." + path
        is_open = any(p.kind is p.VAR_KEYWORD for p in parameters.values())
        if path.startswith("kwargs.") and path.split(".")[1] not in parameters and not is_open:
            raise DefinitionError(
                f"task {task.name}: redact names {path}: start with one of its parameters, {', '.join(parameters)}"
            )


def _add(function: Callable[P, R], options: dict[str, Any]) -> Task[P, R]:
    if hasattr(function, "describe"):  # a task or a workflow
        raise DefinitionError(f"{function!r} has two decorators: remove @task, or the other one")
    if not callable(function):
        raise DefinitionError(
            f'@task needs a function, not {function!r}: pass options by name, such as @task(queue="reports")'
        )
    new = Task(function, options)
    _check_parameters(new)
    other = tasks.get(new.name)
    if other and (other.where() != new.where() or other._load == new._load):  # a module can be loaded twice
        clashes.append((other, new))
    tasks[new.name] = new
    return new
