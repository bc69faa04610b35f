"""Stands in for greenlet, which SQLAlchemy needs for its asyncio extension. That package copies the stack, which WebAssembly hides.

The runtime has coroutines instead. A greenlet that nobody refers to is not killed, and there is no tracing.
"""

from __future__ import annotations

import os
import threading
from typing import Any

import _windrow

__version__ = "3.2.0"
GREENLET_USE_CONTEXT_VARS = True


class error(Exception):
    """A switch is not possible."""


class GreenletExit(BaseException):
    """Ends a greenlet without an error."""


class _Thread(threading.local):
    current: greenlet | None = None
    message: Any = None
    """What the next greenlet receives: an exception, or arguments and keywords."""


_thread = _Thread()


def getcurrent() -> greenlet:
    """Returns the running greenlet."""
    if _thread.current is None:
        main = _thread.current = object.__new__(greenlet)
        main._number = _windrow.current_coroutine()
    return _thread.current


class greenlet:
    """A function with a stack of its own."""

    run: Any
    parent: greenlet | None = None
    dead = False
    _number: int | None = None
    _context: Any = None
    _process = 0

    def __new__(cls, *_: Any, **__: Any) -> greenlet:
        self = super().__new__(cls)
        self.parent = getcurrent()
        return self

    def __init__(self, run: Any = None, parent: greenlet | None = None) -> None:
        if run is not None:
            self.run = run
        if parent is not None:
            self.parent = parent

    def __bool__(self) -> bool:
        return self._number is not None

    getcurrent = staticmethod(getcurrent)

    @property
    def gr_context(self) -> Any:
        """Its context variables, or None."""
        if self is getcurrent():
            self._context = _windrow.swap_context(None)
            _windrow.swap_context(self._context)
        return self._context

    @gr_context.setter
    def gr_context(self, context: Any) -> None:
        if self is getcurrent():
            _windrow.swap_context(context)
        self._context = context

    def switch(self, *args: Any, **options: Any) -> Any:
        """Continues or starts this greenlet, and returns what the next switch back passes."""
        return self._send((args, options))

    def throw(self, kind: Any = GreenletExit, value: Any = None, trace: Any = None) -> Any:
        """Continues this greenlet with an exception."""
        if isinstance(kind, type):
            kind = value if isinstance(value, kind) else kind() if value is None else kind(value)
        raised = kind if trace is None else kind.with_traceback(trace)
        return self._send(((raised,), {}) if self.dead and isinstance(raised, GreenletExit) else raised)

    def _send(self, message: Any) -> Any:
        _windrow.switch_coroutine(self._enter(message))
        message, _thread.message = _thread.message, None
        if isinstance(message, BaseException):
            raise message
        args, options = message
        return (args, options) if args and options else options or (args[0] if len(args) == 1 else args)

    def _enter(self, message: Any) -> int:
        """Makes this greenlet, or else its first parent that lives, the current one. It returns the number of its coroutine."""
        target, current = self, getcurrent()
        while target.dead and target.parent is not None:
            target = target.parent
        main = target
        while main.parent is not None:
            main = main.parent
        own = current
        while own.parent is not None:
            own = own.parent
        if main is not own:
            raise error("Cannot switch to a different thread")
        if target._number is None:
            target._number, target._process = _windrow.create_coroutine(target._main), os.getpid()
        elif target is not main and target._process != os.getpid():
            raise error("a task cannot continue a greenlet that the import of its module has started")
        if target is not current:
            current._context = _windrow.swap_context(target._context)
        _thread.current, _thread.message = target, message
        return target._number

    def _main(self) -> int:
        message, _thread.message = _thread.message, None
        try:
            if isinstance(message, BaseException):
                raise message
            message = ((self.run(*message[0], **message[1]),), {})
        except GreenletExit as e:
            message = ((e,), {})
        except BaseException as e:
            message = e
        self.dead, self._number = True, None
        return self._enter(message)
