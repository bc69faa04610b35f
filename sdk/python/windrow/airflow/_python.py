"""Operators that call a Python function."""

from __future__ import annotations

import inspect
import logging
from collections.abc import Callable
from typing import Any

from .._sandbox import _run
from . import _running
from ._events import Metadata
from ._operator import BaseOperator


class PythonOperator(BaseOperator):
    """Calls a function. It receives those values of the context that it has parameters for."""

    template_fields: tuple[str, ...] = ("templates_dict", "op_args", "op_kwargs")

    def __init__(
        self,
        *,
        python_callable: Callable[..., Any],
        op_args: Any = None,
        op_kwargs: Any = None,
        templates_dict: dict[str, Any] | None = None,
        templates_exts: Any = None,
        show_return_value_in_logs: bool = True,
        **kwargs: Any,
    ) -> None:
        super().__init__(**kwargs)
        self.python_callable = python_callable
        self.op_args, self.op_kwargs, self.templates_dict = list(op_args or ()), dict(op_kwargs or {}), templates_dict
        if templates_exts:
            self.template_ext = templates_exts

    def execute(self, context: Any) -> Any:
        if self.templates_dict is not None:
            context["templates_dict"] = self.templates_dict
        result = call(self.python_callable, self.op_args, self.op_kwargs, context)
        return _consumed(result, context) if inspect.isgenerator(result) else result


def call(function: Any, args: Any, kwargs: dict[str, Any], context: Any) -> Any:
    """Calls a function with its own arguments and the values of the context that it accepts."""
    parameters = inspect.signature(function).parameters
    if any(p.kind is p.VAR_KEYWORD for p in parameters.values()):
        accepted = {**context, **kwargs}
        taken = [p.name for p in parameters.values() if p.kind in (p.POSITIONAL_ONLY, p.POSITIONAL_OR_KEYWORD)][
            : len(args)
        ]
        accepted = {name: value for name, value in accepted.items() if name not in taken or name in kwargs}
    else:
        free = list(parameters)[len(args) :]
        accepted = {**{name: context[name] for name in free if name in context}, **kwargs}
    result = function(*args, **accepted)
    return _run.wait(result) if inspect.iscoroutine(result) else result


def _consumed(values: Any, context: Any) -> Any:
    """Runs a generator, which describes the changes of assets, and returns its result."""
    while True:
        try:
            value = next(values)
        except StopIteration as end:
            return end.value
        if isinstance(value, Metadata):
            context["outlet_events"].take(value)
        else:
            logging.getLogger(__name__).warning("a task can yield only Metadata, not %s", type(value).__name__)


class BranchPythonOperator(PythonOperator):
    """Calls a function that returns the ids of the tasks that run next. The others are skipped."""

    kind = "branch"


class ShortCircuitOperator(PythonOperator):
    """Skips all downstream tasks if its function returns something false or empty."""

    kind = "short_circuit"

    def __init__(self, *, ignore_downstream_trigger_rules: bool = True, **kwargs: Any) -> None:
        super().__init__(**kwargs)
        self.ignore_downstream_trigger_rules = ignore_downstream_trigger_rules


class BaseBranchOperator(BaseOperator):
    """A branch. Your own operators implement ``choose_branch``."""

    kind = "branch"

    def execute(self, context: Any) -> Any:
        return self.choose_branch(context)

    def choose_branch(self, context: Any) -> Any:
        raise NotImplementedError(f"{type(self).__name__} has no method choose_branch")


def get_current_context() -> Any:
    """Returns the context of the running task."""
    if _running.context is None:
        raise RuntimeError("there is no context while the file is imported: call this in a task")
    return _running.context
