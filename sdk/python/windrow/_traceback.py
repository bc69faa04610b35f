"""Readable tracebacks: the user's frames, and one line for each stretch of other code."""

from __future__ import annotations

import builtins
import os
import traceback
from collections.abc import Iterator
from types import TracebackType

_SDK = os.path.dirname(__file__)
_LIBRARY = os.path.dirname(os.__file__)
_PACKAGES = f"{os.sep}site-packages{os.sep}"

root = "/app/"
"""The folder of the user's files, which messages leave out."""

# What a traceback shows at most, at its beginning and at its end each.
_FRAMES = 50
_CAUSES = 5


def package(filename: str) -> str | None:
    """Returns the package of a source file, "" for this SDK and the import system, or None for the user's own files."""
    if filename.startswith(("<frozen", _SDK)):
        return ""
    if _PACKAGES in filename:
        return filename.rpartition(_PACKAGES)[2].split(os.sep)[0].removesuffix(".py")
    if filename.startswith(_LIBRARY):
        return filename[len(_LIBRARY) + 1 :].split(os.sep)[0].removesuffix(".py")
    return None


def text(error: BaseException) -> str:
    """Returns the traceback of an exception and its causes."""
    _truncate(error)
    described = traceback.TracebackException(type(error), error, error.__traceback__, compact=True)
    _shorten(described, set())
    return "".join(described.format()).rstrip("\n")


def _truncate(error: BaseException) -> None:
    """Removes the middle of long tracebacks and of long chains of causes: after a deep recursion, describing all frames
    would take minutes.
    """
    chain, seen = [error], {id(error)}
    while (cause := _cause(chain[-1])) is not None and id(cause) not in seen:
        chain.append(cause)
        seen.add(id(cause))
    if len(chain) > 2 * _CAUSES:
        last = chain[_CAUSES - 1]
        last.__cause__, last.__context__, last.__suppress_context__ = None, chain[-_CAUSES], False
        del chain[_CAUSES:-_CAUSES]
    for error in chain:
        _truncate_frames(error)
        if isinstance(error, getattr(builtins, "BaseExceptionGroup", ())):
            for part in getattr(error, "exceptions", ()):
                _truncate(part)


def _cause(error: BaseException) -> BaseException | None:
    """Returns the exception that a traceback shows before this one."""
    if error.__cause__ is not None or error.__suppress_context__:
        return error.__cause__
    return error.__context__


def _truncate_frames(error: BaseException) -> None:
    frames, trace = [], error.__traceback__
    while trace is not None:
        frames.append(trace)
        trace = trace.tb_next
    if (missing := len(frames) - 2 * _FRAMES) > 0:
        frames[_FRAMES - 1].tb_next = frames[-_FRAMES]
        if hasattr(error, "add_note"):  # since Python 3.11
            error.add_note(f"The traceback omits {missing} calls in the middle.")


def _shorten(described: traceback.TracebackException | None, seen: set[int]) -> None:
    if described is None or id(described) in seen:
        return
    seen.add(id(described))
    described.stack = _stack(described.stack)
    for other in (described.__cause__, described.__context__, *(getattr(described, "exceptions", None) or ())):
        _shorten(other, seen)


def _stack(frames: traceback.StackSummary) -> traceback.StackSummary:
    shown: list[traceback.FrameSummary] = []
    for frame in frames:
        name = package(frame.filename)
        if name is None:
            frame.filename = frame.filename.removeprefix(root)
            shown.append(frame)
        elif name and shown:
            shown = (
                [*shown[:-1], frame] if package(shown[-1].filename) else [*shown, frame]
            )  # only the last one of a stretch
    return traceback.StackSummary.from_list(shown)


def position(filename: str, line: int) -> str:
    return f"{filename.removeprefix(root)}:{line}"


def place(trace: TracebackType | None) -> str:
    """Returns the file and line of the user's code that is nearest to an error, or ""."""
    found = ""
    for frame, line in traceback.walk_tb(trace):
        if package(frame.f_code.co_filename) is None:
            found = position(frame.f_code.co_filename, line)
    return found


def causes(error: BaseException | None) -> Iterator[BaseException]:
    """Yields an error and those that have led to it, even if ``from None`` hides them."""
    seen = set()
    while error is not None and id(error) not in seen:
        seen.add(id(error))
        yield error
        error = error.__cause__ or error.__context__


def origin(error: BaseException) -> str:
    """Returns the innermost cause of an error in one line, with the file and line that have raised it."""
    seen = {id(error)}
    while (cause := _cause(error)) is not None and id(cause) not in seen:
        seen.add(id(cause))
        error = cause
    where = ""
    for frame, line in traceback.walk_tb(error.__traceback__):
        if package(frame.f_code.co_filename) not in ("", "_windrow_system"):
            where = position(frame.f_code.co_filename.rpartition(_PACKAGES)[2], line)
    return ": ".join(filter(None, [where, type(error).__name__, str(error).strip().partition("\n")[0][:200]]))
