"""Counts the results of a chord's header if its tasks are sent step by step. It follows Celery's backend for Redis."""

from __future__ import annotations

import logging
import math
from typing import Any

from celery import states
from celery.canvas import maybe_signature
from celery.exceptions import ChordError
from celery.result import GroupResult, ResultSet, result_from_tuple

from . import _names, _store, _values

_LEAST_TTL = 7 * 24 * 3600  # seconds for which the results of a header wait for the others
_JOIN_TIMEOUT = 60  # seconds


class Chord:
    """The keys of one chord: its size, the number of results, and each result."""

    def __init__(self, backend: Any, group_id: str) -> None:
        self._backend, self._app, self._id = backend, backend.app, group_id
        self._prefix = _store.key("chord", group_id) + "/"
        self._ttl = max(backend.expires, _LEAST_TTL) if backend.expires else None

    def set_size(self, size: int) -> None:
        _store.change(self._app, [{"key": self._prefix + "number/size", "value": size}], self._ttl)

    def set_header(self, header: Any) -> None:
        """Stores the structure of a header that contains groups, whose results the body receives as lists."""
        if any(isinstance(member, GroupResult) for member in header.results):
            _store.put(self._app, self._prefix + "header", header.as_tuple(), self._ttl)

    def add_member(self, id: str) -> None:
        self._count("added/" + _names.digest(id), None, "added")

    def _count(self, key: str, value: Any, counter: str) -> None:
        """Counts something once, also if its task runs again."""
        _store.put(
            self._app, self._prefix + key, value, self._ttl, [{"key": f"{self._prefix}number/{counter}", "add": 1}]
        )

    def add_result(self, request: Any, state: str, result: Any) -> None:
        """Counts the result of a member. The task with the last one sends the body."""
        backend, app = self._backend, self._app
        packed = _values.pack(backend.encode_result(result, state), backend.serializer)
        self._count("result/" + _names.digest(request.id), [request.group_index, request.id, state, packed], "results")
        numbers = {key.rpartition("/")[2]: value for key, value in _store.listed(app, self._prefix + "number/")}
        if (
            "size" not in numbers
            or numbers.get("results") != numbers["size"] + numbers.get("added", 0)
            or not self._claim(request)
        ):
            return
        stored = dict(_store.listed(app, self._prefix))
        body = maybe_signature(request.chord, app=app)
        try:
            results = self._join(stored, numbers["results"])
            try:
                body.delay(results)
            except Exception as e:
                raise ChordError(f"Callback error: {e!r}") from e
        except Exception as e:
            logging.getLogger("celery.backends.base").exception("Chord %r raised: %r", self._id, e)
            backend.chord_error_from_stack(body, e if isinstance(e, ChordError) else ChordError(f"Join error: {e!r}"))
        _store.delete_keys(app, stored)  # the size goes before the sender

    def _claim(self, request: Any) -> bool:
        """Reports whether this task sends the body. Several can see the last result, and the first one may run again."""
        key = self._prefix + "sender"
        _store.put(self._app, key, request.id, self._ttl, once_with=[])
        if not any(
            _store.listed(self._app, self._prefix + "number/size")
        ):  # another one has sent it, and deleted the keys
            _store.delete_keys(self._app, [key])
            return False
        return (sender := _store.get(self._app, key)) is not None and sender.value == request.id

    def _join(self, stored: dict[str, Any], count: int) -> list[Any]:
        """Returns the argument of the body, or raises the failure of the first member that has one."""
        parts = [
            self._value(key, head) for key, head in stored.items() if key.rpartition("/")[0] == self._prefix + "result"
        ]
        if len(parts) != count:
            raise ChordError("results of the header have expired: increase result_expires")
        parts.sort(key=lambda part: (math.inf if part[0] is None else part[0], part[1]))
        nested, values = self._prefix + "header" in stored, {}
        for _, id, state, packed in parts:
            values[id] = _values.unpack(packed, self._backend.accept)
            if state in states.PROPAGATE_STATES:
                error = self._backend.exception_to_python(values[id])
                if nested:
                    raise error
                raise ChordError(f"Dependency {id} raised {error!r}") from error
        if not nested:
            return list(values.values())
        return list(self._arranged(result_from_tuple(self._value(self._prefix + "header", None), self._app), values))

    def _arranged(self, result: Any, values: dict[str, Any]) -> Any:
        """Returns the values of a header with groups. Celery 5.3 counts other tasks than its members, so some may still run."""
        if isinstance(result, ResultSet):
            return [self._arranged(member, values) for member in result.results]
        return (
            values[result.id] if result.id in values else result.get(timeout=_JOIN_TIMEOUT, disable_sync_subtasks=False)
        )

    def _value(self, key: str, head: Any) -> Any:
        if head and "value" in head:
            return head["value"]
        if not (entry := _store.get(self._app, key)):
            raise ChordError("results of the header have expired: increase result_expires")
        return entry.value
