"""Jinja templates in the arguments of operators."""

from __future__ import annotations

import datetime
import functools
import importlib
import importlib.util
import json
import os
import random
import time
import types
import uuid
from typing import Any

from .._errors import Fatal
from . import _dates


class Reference:
    """A value that is known only during a run."""

    def value_in(self, context: Any) -> Any:
        """Returns the value for the task with this context."""
        raise NotImplementedError


def is_template(text: str) -> bool:
    return "{{" in text or "{%" in text


def _shift(ds: str, days: int) -> str:
    return (datetime.datetime.strptime(ds, "%Y-%m-%d") + datetime.timedelta(days=days)).strftime("%Y-%m-%d")


def _reformat(ds: str, input_format: str, output_format: str) -> str:
    return datetime.datetime.strptime(ds, input_format).strftime(output_format)


macros = types.SimpleNamespace(
    datetime=datetime.datetime,
    timedelta=datetime.timedelta,
    time=time,
    uuid=uuid,
    random=random.random,
    json=json,
    ds_add=_shift,
    ds_format=_reformat,
)


_FILTERS = {
    "ds": _dates.ds,
    "ds_nodash": _dates.ds_nodash,
    "ts": lambda day: day.isoformat(),
    "ts_nodash": lambda day: day.strftime("%Y%m%dT%H%M%S"),
    "ts_nodash_with_tz": lambda day: day.isoformat().replace("-", "").replace(":", ""),
}


@functools.cache
def _environment(folders: tuple[str, ...], native: bool, undefined: Any) -> Any:
    try:
        import jinja2
        import jinja2.nativetypes
    except ImportError:
        raise Fatal(
            "the package jinja2 is missing, which templates need: add it to requirements.txt, and push again"
        ) from None
    kind = jinja2.nativetypes.NativeEnvironment if native else jinja2.Environment
    # As in Airflow, an unknown name is an error. An empty text instead could change what a query deletes.
    environment = kind(
        loader=jinja2.FileSystemLoader(folders), cache_size=0, undefined=undefined or jinja2.StrictUndefined
    )
    environment.filters.update(_FILTERS)
    return environment


def _of(task: Any) -> Any:
    """Returns Jinja's environment for a task."""
    dag = task.dag
    search = dag.options.get("template_searchpath") or ()
    folders = [os.path.dirname(dag.file), *([search] if isinstance(search, str) else search)]
    is_native = bool(dag.options.get("render_template_as_native_obj"))
    environment = _environment(tuple(folders), is_native, dag.options.get("template_undefined"))
    if given := dag.options.get("user_defined_macros"):
        environment.globals.update(given)
    if given := dag.options.get("user_defined_filters"):
        environment.filters.update(given)
    return environment


def prepare(task: Any) -> None:
    """Loads packages during the import of the files. Otherwise, this takes each attempt more than a second."""
    if importlib.util.find_spec("pendulum"):
        importlib.import_module("pendulum")
    if importlib.util.find_spec("jinja2"):
        _of(task).from_string("{% if ds %}{{ ds | ds }}{% endif %}")


def render(value: Any, context: Any, task: Any) -> Any:
    """Replaces templates, results of tasks and parameters in a value."""
    if isinstance(value, str):
        if isinstance(task.template_ext, (list, tuple)) and value.endswith(tuple(task.template_ext) or ("\0",)):
            return _of(task).get_template(value).render(context)
        return _of(task).from_string(value).render(context) if is_template(value) else value
    if isinstance(value, Reference):
        return value.value_in(context)
    if isinstance(value, dict):
        return {key: render(item, context, task) for key, item in value.items()}
    if type(value) in (list, tuple, set):
        return type(value)(render(item, context, task) for item in value)
    return value
