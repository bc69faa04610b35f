"""Configures the mappers of SQLAlchemy, as their first use would."""

from __future__ import annotations

import gc
import sys
from typing import Any

from . import _project

_LAZY_EXPRESSIONS = ("primaryjoin", "secondaryjoin", "secondary", "order_by")
"""The arguments of a relationship that can be functions, and whose results can contain values such as the current time."""


def preload() -> None:
    """Configures the mappers. It raises an exception if a relationship names a model that only a task imports. The mappers
    remember that failure, so it must not be suppressed.
    """
    orm: Any = sys.modules.get("sqlalchemy.orm")
    if not hasattr(orm, "configure_mappers"):
        return
    mappers = [thing for thing in gc.get_objects() if issubclass(type(thing), orm.Mapper)]
    if any(_needs_all_models(mapper) or _calls_project(mapper) for mapper in mappers):
        return
    pending = [mapper for mapper in mappers if not mapper.configured]
    orm.configure_mappers()
    if pending:
        _serve_late_listeners(orm, pending)


def _needs_all_models(mapper: Any) -> bool:
    """Reports whether a mapper has hooks that assume that all models exist. AbstractConcreteBase, for example, would omit the
    tables of those that a task imports.
    """
    has_method = hasattr(mapper.class_, "__declare_first__") or hasattr(mapper.class_, "__declare_last__")
    hooks = len(mapper.dispatch.before_configured) + len(mapper.dispatch.after_configured)
    return has_method or hooks > _idle_hooks()


def _idle_hooks() -> int:
    """Counts the hooks that do nothing. SQLAlchemy-Utils registers one at its import, even if no model has an aggregate."""
    aggregates: Any = sys.modules.get("sqlalchemy_utils.aggregates")
    return 0 if getattr(aggregates, "aggregated_attrs", True) else 1


def _calls_project(mapper: Any) -> bool:
    """Reports whether configuring a mapper would call the project's listeners, or its functions for expressions."""
    called = [*mapper.dispatch.mapper_configured]
    for attribute in mapper._props.values():
        if arguments := getattr(attribute, "_init_args", None):  # since version 2
            called += [getattr(arguments, name).argument for name in _LAZY_EXPRESSIONS]
        else:
            called += [getattr(attribute, name, None) for name in _LAZY_EXPRESSIONS]
        if isinstance(backref := getattr(attribute, "backref", None), tuple):
            called += backref[1].values()
    return any(map(_project.defines, called))


def _serve_late_listeners(orm: Any, mappers: list[Any]) -> None:
    """Gives the listeners that a task adds the events that they have missed. Otherwise ``MutableDict.associate_with``, for
    example, would have no effect, and changes would not be saved.
    """
    events = orm.events.MapperEvents
    listen = events._listen

    def listen_late(_: type, key: Any, *args: Any, **options: Any) -> None:
        if not key.identifier.endswith("_configured"):
            listen(key, *args, **options)
            return
        served = {mapper: [*mapper.dispatch.mapper_configured] for mapper in mappers}
        listen(key, *args, **options)
        for mapper in mappers:
            for listener in [*mapper.dispatch.mapper_configured]:
                if listener not in served[mapper]:
                    listener(mapper, mapper.class_)
            # With this, the next use sends the events before_configured and after_configured.
            getattr(mapper, "registry", orm.Mapper)._new_mappers = True

    events._listen = classmethod(listen_late)
