"""Canvases combine tasks, with Celery's names and meaning."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any, NoReturn

from .._errors import DefinitionError, InvalidResult
from .._schema import _options, _types
from .._schema._form import CanvasForm, as_step
from .._schema._scalars import Invalid
from . import _values
from ._children import start
from ._result import Result

if TYPE_CHECKING:
    from typing_extensions import Unpack

    from ._hints import CallOptions


class Canvas(CanvasForm):
    """One or more tasks that run together as a run."""

    def __or__(self, other: Canvas) -> Canvas:
        """``a | b`` is ``chain(a, b)``."""
        if not isinstance(other, Canvas):
            return NotImplemented
        parts = self.form["chain"] if self.form.keys() == {"chain"} else [self.form]
        return Canvas(
            {"chain": [*parts, *(other.form["chain"] if other.form.keys() == {"chain"} else [other.form])]}, other.read
        )

    def __rshift__(self, steps: Any) -> Any:
        raise DefinitionError(f"a canvas is not a step: {as_step(self)}")

    __rrshift__ = __rshift__

    def link(self, *callbacks: Canvas) -> Canvas:
        """Returns the canvas with callbacks that run with its result after all of it has succeeded."""
        return self._with(link=[*self.form.get("link", ()), *(c.form for c in callbacks)])

    def link_error(self, *callbacks: Canvas) -> Canvas:
        """Returns the canvas with callbacks that run after it has ended, if something failed.

        Their argument describes the first failed task: ``{"id", "task", "error", "args", "kwargs", "input"}``.
        """
        return self._with(link_error=[*self.form.get("link_error", ()), *(c.form for c in callbacks)])

    def set(self, **options: Unpack[CallOptions]) -> Canvas:
        """Returns the canvas with options. A canvas of several tasks has only labels."""
        if "task" in self.form:
            return self._with(**_options.options(dict(options), _options.CALL, f"task {self.form['task'].lstrip('.')}"))
        return self._with(
            **_options.options(dict(options), {"labels": _options.TASK["labels"]}, "a canvas of several tasks")
        )

    def _with(self, **fields: Any) -> Canvas:
        return Canvas({**self.form, **fields}, self.read)

    def __call__(self, *args: NoReturn) -> NoReturn:
        raise TypeError("a canvas is not a function: start it with .delay()")

    def delay(self, *args: NoReturn, **kwargs: NoReturn) -> Result:
        """Starts a run of the canvas and returns it. The run starts when this attempt has succeeded or waits."""
        if args or kwargs:
            raise TypeError(
                "a canvas accepts no further arguments: pass them to its first signature, as in add.s(1, 2).delay()"
            )
        return start(self)

    def apply_async(self, **options: Unpack[CallOptions]) -> Result:
        """Like delay, with options such as ``countdown=60``."""
        return self.set(**options).delay()

    def __repr__(self) -> str:
        return f"<canvas {self.form}>"


def signature(
    task: str, args: Iterable[Any], kwargs: dict[str, Any], read: Callable[[Any], Any], immutable: bool = False
) -> Canvas:
    """Returns a call of one task. In a chain, the result of the previous task comes before its arguments."""
    form: dict[str, Any] = {"task": task, "args": _values.to_json(list(args))}
    if kwargs:
        form["kwargs"] = _values.to_json(kwargs)
    if immutable:
        form["immutable"] = True
    return Canvas(form, read)


def _listed(canvases: tuple[Any, ...]) -> list[Canvas]:
    """Accepts canvases, or one iterable of them."""
    listed = list(canvases[0]) if len(canvases) == 1 and not isinstance(canvases[0], Canvas) else list(canvases)
    for canvas in listed:
        if isinstance(canvas, _values.Value):
            raise DefinitionError("a workflow has no canvases: order its steps with a >> b, or [a, b] >> c")
        if not isinstance(canvas, Canvas):
            raise DefinitionError(f"{canvas!r} is not a canvas: use a signature such as add.s(1, 2)")
    return listed


def chain(*canvases: Canvas | Iterable[Canvas]) -> Canvas:
    """Runs canvases one after another. Each receives the result of the one before. The result is the last one."""
    listed = _listed(canvases)
    if not listed:
        raise DefinitionError("a chain needs at least one canvas")
    return Canvas({"chain": [c.form for c in listed]}, listed[-1].read)


def group(*canvases: Canvas | Iterable[Canvas]) -> Canvas:
    """Runs canvases in parallel. The result is the list of their results."""
    listed = _listed(canvases)
    return Canvas(
        {"group": [c.form for c in listed]}, lambda results: [c.read(result) for c, result in zip(listed, results)]
    )


def chord(header: Canvas | Iterable[Canvas], body: Canvas) -> Canvas:
    """Runs the header in parallel, then the body with the list of results."""
    if isinstance(header, Canvas) and header.form.keys() == {"group"}:
        header = [Canvas(form, header.read) for form in header.form["group"]]
    listed = _listed((header,))
    return Canvas({"chord": {"header": [c.form for c in listed], "body": body.form}}, body.read)


def mapped(kind: str, one: Canvas, items: Iterable[Any], **fields: Any) -> Canvas:
    """Returns a map, starmap or chunks of one task."""

    def read(results: list[Any]) -> list[Any]:
        if kind == "chunks":
            return [[one.read(result) for result in chunk] for chunk in results]
        return [one.read(result) for result in results]

    return Canvas({kind: {"task": one.form, "items": _values.to_json(list(items)), **fields}}, read)


def reader(hint: Any, task: str) -> Callable[[Any], Any]:
    """Returns a function that converts a JSON result to the type that a task returns."""
    try:
        load = _types.of(hint).load
    except DefinitionError:  # a result needs no type that can be read
        load = None
    if load is None:
        return lambda value: value

    def read(value: Any) -> Any:
        try:
            return load(value)
        except Invalid as e:
            raise InvalidResult(
                f"the result of task {task} does not match the type hint of its function: {e}"
            ) from None

    return read
