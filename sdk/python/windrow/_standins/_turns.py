"""Decides when the functions of SQLAlchemy's asyncio extension run, of which several coroutines can be waiting.

While a function runs, the event loop of all coroutines stands still. So it must not need what another coroutine has: a lock in the
database, or the last connection of a pool. It would wait forever. Therefore, a connection stays in use until it is returned, or until
its coroutine waits for something else.
"""

from __future__ import annotations

import asyncio
import time
from typing import Any

_MAX_CONNECTIONS = 10
"""The connections that a server lends to an attempt by default."""

_IDLE_AFTER = 0.1
"""The seconds after which the coroutine of an unused connection probably waits for something else, such as another coroutine."""

_in_use: set[Any] = set()
"""The connections that the last function has used."""
_last_use = 0.0
_waiting = 0
"""The number of functions that wait for their turn."""


class Turn:
    """The turn of a function to use the database."""

    def __init__(self, function: Any, args: tuple[Any, ...]) -> None:
        owner = getattr(function, "__self__", args[0] if args else None)  # that of run_sync is the first argument
        self.owner = getattr(owner, "session", owner)  # of a transaction
        self.is_last = function == getattr(self.owner, "close", None)

    async def wait(self) -> None:
        """Waits until the function can run."""
        global _waiting
        await asyncio.sleep(0)
        _waiting += 1
        try:
            while self._must_wait():
                await asyncio.sleep(0.001 * _waiting)
        finally:
            _waiting -= 1

    def _must_wait(self) -> bool:
        own, pool = _connections(self.owner), _pool(self.owner)
        if self.is_last or not (own or pool):
            return False
        idle = time.monotonic() - _last_use
        if idle < _IDLE_AFTER and not own & _in_use and any(not connection.closed for connection in _in_use):
            return True
        return not own and _is_used_up(pool) and idle < pool.timeout()

    def end(self, result: Any) -> None:
        """Notes which connections the function has used. The result can be a new one."""
        global _in_use, _last_use
        if found := _connections(self.owner) | _connections(result):
            _in_use, _last_use = found, time.monotonic()


def _connections(owner: Any) -> set[Any]:
    """Returns the connections of a session, or a connection itself."""
    if hasattr(owner, "get_transaction") and hasattr(owner, "bind"):
        return {entry[0] for entry in getattr(owner.get_transaction(), "_connections", {}).values()}
    return {owner} if hasattr(owner, "exec_driver_sql") else set()


def _pool(owner: Any) -> Any:
    """Returns the pool of an engine, or of a session's engine, or None."""
    pool = getattr(getattr(owner, "bind", owner), "pool", None)
    return pool if hasattr(pool, "_max_overflow") else None


def _is_used_up(pool: Any) -> bool:
    size = pool.size() + pool._max_overflow if pool._max_overflow >= 0 else _MAX_CONNECTIONS
    return bool(pool.checkedout() >= min(size, _MAX_CONNECTIONS))
