"""Small functions and base classes of Airflow that providers and DAG files import."""

from __future__ import annotations

import datetime
import functools
import importlib
import inspect
import logging
import types
from collections.abc import Callable, Iterator, Mapping
from typing import Any, NamedTuple

from .._errors import DefinitionError
from . import _macros, _timezone
from ._constants import ArgNotSet


class LoggingMixin:
    """Gives a class a logger."""

    def __init__(self, context: Any = None) -> None:
        super().__init__()

    @classmethod
    def logger(cls) -> logging.Logger:
        return logging.getLogger(f"{cls.__module__}.{cls.__name__}")

    @property
    def log(self) -> logging.Logger:
        return self.logger()


class AirflowPlugin:
    """Registers macros. DAG files import the other parts of a plugin themselves."""

    name: Any = None
    macros: Any = ()

    def __init_subclass__(cls) -> None:
        if cls.macros:
            _macros.of_plugins[cls.name] = types.SimpleNamespace(**{macro.__name__: macro for macro in cls.macros})
        if getattr(cls, "listeners", None):
            raise DefinitionError(
                "Windrow calls no listeners: use callbacks or webhooks, and remove them from the plugin"
            )


class BaseOperatorLink:
    """A link in Airflow's web UI, which Windrow does not show."""

    @property
    def xcom_key(self) -> str:
        return f"_link_{type(self).__name__}"


class TaskInstanceKey(NamedTuple):
    """Identifies a try at a task."""

    dag_id: str
    task_id: str
    run_id: str
    try_number: int = 1
    map_index: int = -1


class Unrecorded:
    """Takes metrics and lineage, which Windrow does not record."""

    collected_assets = _extra = ()  # providers look for them, to tell the version of Airflow

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        pass

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        return Unrecorded

    def __enter__(self) -> Unrecorded:
        return self

    def __exit__(self, *_: object) -> None:
        pass


def determine_kwargs(func: Any, args: Any, kwargs: Mapping[str, Any]) -> Mapping[str, Any]:
    """Returns those of the keyword arguments that a function accepts."""
    parameters = inspect.signature(func).parameters
    for parameter in list(parameters.values())[: len(args)]:
        if parameter.name in kwargs and parameter.kind not in (parameter.KEYWORD_ONLY, parameter.VAR_KEYWORD):
            raise ValueError(
                f"{parameter.name} is a name of the context, so it cannot be passed by position: rename the parameter"
            )
    if any(parameter.kind is parameter.VAR_KEYWORD for parameter in parameters.values()):
        return kwargs
    return {name: kwargs[name] for name in parameters if name in kwargs}


class KeywordParameters:
    """The result of determine_kwargs, in the form that operators use."""

    def __init__(self, kwargs: Mapping[str, Any]) -> None:
        self._kwargs = kwargs

    @classmethod
    def determine(cls, func: Any, args: Any, kwargs: Mapping[str, Any]) -> KeywordParameters:
        return cls(determine_kwargs(func, args, kwargs))

    def unpacking(self) -> Mapping[str, Any]:
        return self._kwargs


def make_kwargs_callable(func: Callable[..., Any]) -> Callable[..., Any]:
    """Returns a function that drops the keyword arguments that the given one does not accept."""
    return functools.wraps(func)(lambda *args, **kwargs: func(*args, **determine_kwargs(func, args, kwargs)))


def context_merge(context: dict[str, Any], *args: Any, **kwargs: Any) -> None:
    context.update(*args, **kwargs)


def is_async_callable(func: Any) -> bool:
    while isinstance(func, functools.partial):
        func = func.func
    return inspect.iscoroutinefunction(func) or inspect.iscoroutinefunction(inspect.unwrap(func))


def is_arg_set(value: Any) -> bool:
    return not isinstance(value, ArgNotSet)


def days_ago(n: int, hour: int = 0, minute: int = 0, second: int = 0, microsecond: int = 0) -> datetime.datetime:
    """Returns a time of the day in UTC, some days ago."""
    return _timezone.utcnow().replace(
        hour=hour, minute=minute, second=second, microsecond=microsecond
    ) - datetime.timedelta(days=n)


def import_string(dotted_path: str) -> Any:
    module, _, name = dotted_path.rpartition(".")
    try:
        return getattr(importlib.import_module(module), name)
    except (AttributeError, ValueError) as e:
        raise ImportError(f"cannot import {dotted_path}: {e}") from None


def qualname(o: Any) -> str:
    named = o if hasattr(o, "__qualname__") else type(o)
    return f"{named.__module__}.{named.__qualname__}"


def is_valid_dotpath(path: Any) -> bool:
    return isinstance(path, str) and all(part.isidentifier() for part in path.split("."))


def chunks(items: Any, chunk_size: int) -> Iterator[Any]:
    if chunk_size <= 0:
        raise ValueError("the size of a chunk must be positive")
    return (items[at : at + chunk_size] for at in range(0, len(items), chunk_size))


def exactly_one(*args: Any) -> bool:
    return sum(map(bool, args)) == 1


def merge_dicts(dict1: dict[Any, Any], dict2: dict[Any, Any]) -> dict[Any, Any]:
    """Returns the items of both, also in inner dicts. Those of the second one take precedence."""
    inner = {
        key: merge_dicts(dict1[key], value) for key, value in dict2.items() if key in dict1 and isinstance(value, dict)
    }
    return {**dict1, **dict2, **inner}


def prune_dict(val: Any, mode: str = "strict") -> Any:
    """Removes None, or in the mode "truthy" all false values, and the dicts and lists that are empty then."""

    def is_kept(item: Any) -> bool:
        return item is not None if mode == "strict" else bool(item)

    if isinstance(val, dict):
        return {key: pruned for key, item in val.items() if is_kept(pruned := prune_dict(item, mode))}
    if isinstance(val, list):
        return [pruned for item in val if is_kept(pruned := prune_dict(item, mode))]
    return val


def to_boolean(astring: str | None) -> bool:
    return astring is not None and astring.strip().lower() in ("t", "y", "yes", "true", "1", "on")
