"""The settings that say how much of an application has moved from Celery's workers to Windrow.

``windrow_tasks`` lists the tasks that have moved, with wildcards as in ``task_routes``. ``windrow_beat`` moves the periodic tasks.
A mistake in them must never move more than the project meant to.
"""

from __future__ import annotations

import dataclasses
import fnmatch
import sys
import traceback
from collections.abc import Iterable
from typing import Any

from celery.exceptions import ImproperlyConfigured

from .._errors import Fatal
from .._standins import _refusal
from .._traceback import package
from . import _attempt

_NO_BROKERS = ("", "memory", "windrow", "windrows")
_REDIS = ("redis", "rediss", "redis+socket", "sentinel")


@dataclasses.dataclass(frozen=True)
class Migration:
    """The state of an application's move."""

    broker: str
    """The scheme of the broker's URL, or ""."""
    patterns: tuple[str, ...] | None
    moves_beat: bool
    zero_is_first: bool
    """Whether priority 0 runs first, as with Redis."""

    @property
    def has_broker(self) -> bool:
        return self.broker not in _NO_BROKERS

    @property
    def lacks_list(self) -> bool:
        return self.patterns is None and self.has_broker

    @property
    def is_partial(self) -> bool:
        """Whether some tasks can stay with Celery's workers."""
        return self.patterns is not None and "*" not in self.patterns

    @property
    def uses_broker(self) -> bool:
        """Whether programs still need the broker. Until beat has moved, too, workers can be finishing earlier tasks."""
        if self.patterns is None:
            return self.lacks_list
        return self.is_partial or not (self.moves_beat or self.broker.startswith("windrow"))

    @property
    def has_workers(self) -> bool:
        """Whether Celery's workers can have tasks: those that stay, or earlier calls of those that have moved."""
        return self.is_partial or (self.has_broker and self.patterns is not None and not self.moves_beat)

    def stays(self, task: str) -> bool:
        """Reports whether a task still uses the broker."""
        return self.patterns is not None and not any(fnmatch.fnmatchcase(task, pattern) for pattern in self.patterns)


def of(app: Any) -> Migration:
    """Returns an application's settings. Until ``freeze``, the project can still be configuring it."""
    return app.__dict__.get("windrow_migration") or _read(app.conf)


def freeze(app: Any) -> Migration:
    """Returns the settings of an application that has started to send or run tasks. Reading them for each call would be slow."""
    found = app.windrow_migration = of(app)
    return found


def _read(conf: Any) -> Migration:
    names = conf.get("windrow_tasks")
    is_list = isinstance(names, (list, tuple, set, frozenset)) and all(isinstance(name, str) for name in names)
    if names is not None and not is_list:
        raise ImproperlyConfigured(f'windrow_tasks is {names!r}: set it to a list of task names, such as ["reports.*"]')
    moves_beat = _flag(conf, "windrow_beat", default=False)
    if moves_beat and names is not None and "*" not in names:
        raise ImproperlyConfigured(
            'Windrow cannot send periodic tasks to a broker: remove windrow_beat until windrow_tasks is ["*"]'
        )
    url = conf.broker_write_url or ""
    broker = conf.broker_transport or (url if isinstance(url, str) else url[0]).partition("://")[0]
    return Migration(
        broker=str(broker),
        patterns=None if names is None else tuple(names),
        moves_beat=moves_beat,
        zero_is_first=_flag(conf, "windrow_priority_zero_first", default=broker in _REDIS),
    )


def _flag(conf: Any, name: str, default: bool) -> bool:
    value = conf.get(name, default)
    if not isinstance(value, bool):
        raise ImproperlyConfigured(f"{name} is {value!r}: set it to True or False")
    return value


def advice(app: Any, name: str, value: str) -> str:
    """Returns a setting as this application must spell it."""
    return f"{app.namespace}_{name.upper()} = {value}" if app.namespace else f"app.conf.{name} = {value}"


def missing_list(app: Any) -> str:
    """Returns the message for an application that has a broker, but no list."""
    example = advice(app, "windrow_tasks", '["reports.*"]')
    return f'the application has a broker, but does not say which tasks use Windrow: list them as in {example}, or use ["*"] for all'


def check_start(app: Any, names: Iterable[str]) -> None:
    """Fails an attempt that starts a task that stays. The sandbox cannot reach the broker."""
    for name in filter(of(app).stays, names):
        _refuse(app, f"this task starts {name}, which is not in windrow_tasks")


def check_unknown(app: Any, action: str, id: str) -> None:
    """Fails an attempt whose code uses an id that Windrow does not know, if Celery's workers may have it."""
    attempt = _attempt.current
    if attempt and of(app).has_workers and id not in attempt.started and is_task_calling():
        _refuse(app, f"this task {action} {id}, which Windrow does not know and Celery's workers may have")


def check_reach(app: Any, problem: str) -> None:
    """Fails an attempt whose own code needs an answer from Celery's workers, too."""
    if of(app).is_partial and is_task_calling():
        _refuse(app, problem)


def is_task_calling() -> bool:
    """Reports whether an attempt's task or one of the project's handlers is running, and not only Celery's tracer."""
    if not _attempt.current:
        return False
    packages = (package(frame.f_code.co_filename) for frame, _ in traceback.walk_stack(sys._getframe()))
    return _attempt.current.in_function or None in packages


def _refuse(app: Any, problem: str) -> None:
    if of(app).is_partial:
        fix = "move both tasks and push again, or leave both with Celery"
    else:
        fix = (
            f"when you have stopped Celery's workers and beat, set {advice(app, 'windrow_beat', 'True')} and push again"
        )
    _refusal.stop(Fatal(f"{problem}. A task on Windrow cannot reach the broker: {fix}", type="task_not_moved"))
