"""Stores JSON values of any size in the key-value state of a namespace.

The keys have a scope of their own, for which programs need only the right to submit tasks. A large value is divided among several keys.
"""

from __future__ import annotations

import datetime
import json
import zlib
from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple
from urllib.parse import quote

from .._tasks import _client
from . import _names, _server

_SCOPE = "?task=windrow.results"
_PIECE = 30_000  # characters; with escapes, three of them fit into a request
_MAX_CHANGES = 100  # of a request
_READS = 20  # of a value that others replace meanwhile


class Entry(NamedTuple):
    value: Any
    updated_at: datetime.datetime


def key(kind: str, id: Any) -> str:
    """Returns the key for something with one of Celery's ids."""
    return f"{kind}-{_names.id(id)}"


def change(app: Any, changes: list[dict[str, Any]], ttl: float | None = None) -> bool:
    """Makes all changes or none, and reports whether their ``if_version`` has matched. Keys expire after ttl seconds."""
    changes = [{**one, "ttl": max(ttl, 1)} if ttl else one for one in changes]
    try:
        _server.request(app, "POST", "/v1/state" + _SCOPE, {"changes": changes})
    except _client.APIError as e:
        if e.code == "conflict":
            return False
        raise
    return True


def put(app: Any, key: str, value: Any, ttl: float | None, once_with: list[dict[str, Any]] | None = None) -> bool:
    """Stores a value. With ``once_with``, it does so only if the key is new, together with these changes, and reports that."""
    text = json.dumps(value)
    head = {"value": value}
    if len(text) > 2 * _PIECE:
        pieces = [
            {"key": f"{key}/{n}", "value": text[at : at + _PIECE]} for n, at in enumerate(range(0, len(text), _PIECE))
        ]
        for at in range(0, len(pieces), 3):
            change(app, pieces[at : at + 3], ttl and ttl + 60)
        head = {"pieces": len(pieces), "checksum": zlib.crc32(text.encode())}
    if once_with is None:
        return change(app, [{"key": key, "value": head}], ttl)
    return change(app, [{"key": key, "value": head, "if_version": 0}, *once_with], ttl)


def get(app: Any, key: str) -> Entry | None:
    """Returns what put has stored, or None."""
    for _ in range(_READS):
        if not (found := _read(app, key)):
            return None
        head, updated_at = found["value"], _server.time_of(found["updated_at"])
        if "value" in head:
            return Entry(head["value"], updated_at)
        text = "".join((_read(app, f"{key}/{n}") or {}).get("value", "") for n in range(head["pieces"]))
        if zlib.crc32(text.encode()) == head["checksum"]:
            return Entry(json.loads(text), updated_at)
    raise RuntimeError(f"parts of the state key {key} were changed or deleted")


def _read(app: Any, key: str) -> dict[str, Any] | None:
    return _server.find(app, "/v1/state/" + quote(key, safe="") + _SCOPE)


def listed(app: Any, prefix: str) -> Iterator[tuple[str, Any]]:
    """Yields the keys with a prefix, and their values as the server has them. Those above 1 KiB are None."""
    path, cursor = f"/v1/state{_SCOPE}&prefix={quote(prefix, safe='')}&limit=1000&consistency=linearizable", ""
    while True:
        page = _server.request(app, "GET", path + cursor)
        yield from ((item["key"], item.get("value")) for item in page["items"])
        if not page.get("next_cursor"):
            return
        cursor = "&cursor=" + page["next_cursor"]


def delete(app: Any, key: str) -> None:
    """Deletes what put has stored."""
    if found := _read(app, key):
        delete_keys(app, [key, *(f"{key}/{n}" for n in range(found["value"].get("pieces", 0)))])


def delete_keys(app: Any, keys: Iterable[str]) -> None:
    changes = [{"key": key, "delete": True} for key in keys]
    for at in range(0, len(changes), _MAX_CHANGES):
        change(app, changes[at : at + _MAX_CHANGES])
