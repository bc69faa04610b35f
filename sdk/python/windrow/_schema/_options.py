"""Options of tasks and calls, in the form of the HTTP API."""

from __future__ import annotations

import datetime
import difflib
from collections.abc import Callable, Iterable
from typing import Any

from .. import _duration
from .._errors import DefinitionError, type_of
from . import _declared, _json


def _whole(minimum: int, maximum: int | None = None) -> Callable[[Any], Any]:
    def check(value: Any) -> int:
        if type(value) is not int or value < minimum or (maximum is not None and value > maximum):
            raise ValueError(
                f"{value!r} must be a whole number "
                + (f"from {minimum}" if maximum is None else f"from {minimum} to {maximum}")
            )
        return value

    return check


def _text(value: Any) -> str:
    if not isinstance(value, str):
        raise ValueError(f"{value!r} must be a text")
    return value


def flag(value: Any) -> bool:
    """Refuses texts, because "false" is true."""
    if not isinstance(value, int):
        raise ValueError(f"{value!r} must be True or False")
    return bool(value)


def _texts(value: Any) -> list[str]:
    return [_text(v) for v in ([value] if isinstance(value, str) else value)]


def _span(value: Any) -> str:
    if _duration.seconds(value) <= 0:
        raise ValueError(f"{value!r} must be more than 0")
    return _duration.text(value)


def _time(value: Any) -> Any:
    """Accepts a duration, or a time."""
    return _json.plain(value) if isinstance(value, datetime.date) else value if isinstance(value, str) else _span(value)


def _errors(value: Any) -> list[str]:
    """Returns the names of error types. A class includes its subclasses."""
    names: dict[str, None] = {}

    def add(error: Any) -> None:
        names[error if isinstance(error, str) else type_of(error)] = None
        for kind in [] if isinstance(error, str) else type.__subclasses__(error):
            add(kind)

    for error in [value] if isinstance(value, (str, type)) else value:
        if not isinstance(error, str) and not (isinstance(error, type) and issubclass(error, BaseException)):
            raise ValueError(f"{error!r} must be an exception class or the name of an error type")
        add(error)
    return list(names)


def _retry(value: Any) -> dict[str, Any]:
    if not isinstance(value, dict):
        return {"max": _RETRY["max"](value)}
    return {"max": 3, **converted(value, _RETRY, "the retry policy")}


def _same(value: Any) -> Any:
    return value


def _canvases(value: Any) -> list[Any]:
    return [canvas.form for canvas in (value if isinstance(value, (list, tuple)) else [value])]


# The converters for the kinds of options in _declared.py, which is generated from the server's declarations.
_KINDS: dict[str, Callable[[Any], Any]] = {
    "string": _text,
    "integer": _same,
    "number": float,
    "boolean": flag,
    "strings": _texts,
    "errors": _errors,
    "duration": _duration.text,
    "positive": lambda value: value if value == "max" else _span(value),
    "expiry": _time,
    "time": _time,
    "size": _same,
    "retry": _retry,
    "object": _same,
    "labels": lambda labels: {str(name): str(value) for name, value in labels.items()},
    "json": _json.decoded,
    "canvases": _canvases,
}


def _converters(declared: _declared.Options) -> dict[str, Callable[[Any], Any]]:
    return {
        name: _whole(*limits) if kind == "integer" and limits else _KINDS[kind]
        for name, (kind, limits) in declared.items()
    }


_RETRY = _converters(_declared.RETRY)

# The options that a task can set for all its calls.
TASK = _converters(_declared.TASK)

# These belong to the retry policy, but can be written beside it.
_BESIDE = {"backoff": "backoff", "max_backoff": "max_backoff", "retry_on": "on", "no_retry_on": "not_on"}

# The further options of a single call.
CALL = {**TASK, **_converters(_declared.CALL_ONLY)}

_OTHER_NAMES = {
    "max_retries": "retry", "retries": "retry", "retry_kwargs": "retry", "retry_backoff": "backoff", "default_retry_delay": "backoff",
    "retry_delay": "backoff", "retry_backoff_max": "max_backoff", "max_retry_delay": "max_backoff", "autoretry_for": "retry_on",
    "dont_autoretry_for": "no_retry_on", "time_limit": "timeout", "execution_timeout": "timeout", "soft_time_limit": "soft_timeout",
    "acks_late": "ack", "throws": "expected_errors", "priority_weight": "priority", "shadow": "display_name", "task_id": "id",
    "result_expires": "result_ttl", "start_date": "start", "end_date": "end", "dag_id": "name", "cron": "schedule", "tz": "timezone",
    "dagrun_timeout": "timeout", "is_paused_upon_creation": "start_paused", "poke_interval": "every", "sla": "deadline",
}  # fmt: skip

_ELSEWHERE = {
    "bind": "use `from windrow import context`, which has the attempt and its id",
    "params": "declare them as parameters of the function",
    "schedule": 'use windrow.schedule("name", "0 3 * * *", task.s(…)), or @workflow(schedule=…)',
    **{
        name: f"set it in the workflow, with step.set({name}=…)"
        for name in ("trigger_rule", "outlets", "depends_on_past")
    },
    **{
        name: f"set it for each call, with task.apply_async(…, {name}=…)"
        for name in ("countdown", "eta", "unique_key", "idempotency_key")
    },
}


def converted(given: dict[str, Any], known: dict[str, Callable[[Any], Any]], of: str) -> dict[str, Any]:
    """Converts options. The error for an unknown one lists those that exist."""
    result = {}
    for name, value in given.items():
        if name not in known:
            raise unknown(name, known, of)
        if value is None:
            continue
        try:
            result[name] = known[name](value)
        except (ValueError, TypeError, AttributeError) as e:
            raise DefinitionError(f"option {name} of {of}: {e}") from None
    return result


def unknown(name: str, known: Iterable[str], of: str) -> DefinitionError:
    if name in _ELSEWHERE:
        return DefinitionError(f"{of} has no option {name}: {_ELSEWHERE[name]}")
    near = _OTHER_NAMES.get(name) or next(iter(difflib.get_close_matches(name, known, 1)), "")
    hint = f": did you mean {near}?" if near in known else "."
    return DefinitionError(f"{of} has no option {name}{hint} The options are {', '.join(sorted(known))}")


def options(given: dict[str, Any], known: dict[str, Callable[[Any], Any]], of: str) -> dict[str, Any]:
    """Converts the options of a task or a call."""
    policy = {_BESIDE[name]: given[name] for name in _BESIDE if given.get(name) is not None}
    rest = {name: value for name, value in given.items() if name not in _BESIDE}
    if policy:
        retry = rest.get("retry")
        rest["retry"] = {**({} if retry is None else retry if isinstance(retry, dict) else {"max": retry}), **policy}
    if rest.keys() - known.keys():
        known = {**known, **dict.fromkeys(_BESIDE, _same)}
    return converted(rest, known, of)
