"""Runs canvases in tests: one task after another, in this process."""

from __future__ import annotations

import contextlib
from collections.abc import Callable
from typing import Any

Call = Callable[[str, dict[str, Any]], Any]
"""Runs one task with its arguments, and returns its result or raises Failed."""


class Failed(Exception):
    """A task has failed. The argument describes it as for a ``link_error`` callback."""

    def __init__(self, described: dict[str, Any], retry: bool | None = None) -> None:
        super().__init__(described)
        self.retry = retry  # None if the retry policy decides


OPTIONS = ("queue", "priority", "labels", "headers", "ignore_result")
"""The options of a call that have an effect in tests."""

_NOTHING = object()  # there is no previous result


class _Skipped(Exception):
    """A task was skipped, and so is all that waits for it. The argument is the result so far."""


def run(canvas: dict[str, Any], call: Call, previous: Any = _NOTHING) -> Any:
    """Returns the result of a canvas. It raises Failed after the first failure, when the rest of a group has ended."""
    try:
        return _linked(canvas, call, previous)
    except _Skipped as e:
        return e.args[0]


def _linked(canvas: dict[str, Any], call: Call, previous: Any) -> Any:
    try:
        result = _run(canvas, call, previous)
    except Failed as e:
        _notify(canvas.get("link_error", ()), call, e.args[0])
        raise
    _notify(canvas.get("link", ()), call, result)
    return result


def _notify(callbacks: Any, call: Call, value: Any) -> None:
    for callback in callbacks:
        with contextlib.suppress(Failed):  # it does not change the outcome of the canvas
            run(callback, call, value)


def _run(canvas: dict[str, Any], call: Call, previous: Any) -> Any:
    if "task" in canvas:
        return _task(canvas, call, previous)
    if "chain" in canvas:
        for part in canvas["chain"]:
            try:
                previous = _linked(part, call, previous)
            except _Skipped:
                if part is canvas["chain"][-1]:
                    raise
                raise _Skipped(run(canvas["chain"][-1], _skip)) from None
        return previous
    if "group" in canvas:
        return _all([(part, previous) for part in canvas["group"]], call)
    if "chord" in canvas:
        return _run({"chain": [{"group": canvas["chord"]["header"]}, canvas["chord"]["body"]]}, call, previous)
    if "map" in canvas:
        return _all([(canvas["map"]["task"], item) for item in canvas["map"]["items"]], call)
    many = canvas.get("starmap") or canvas["chunks"]
    task = many["task"]
    return _all(
        [({**task, "args": [*item, *task.get("args", ())]}, _NOTHING) for item in many["items"]], call, many.get("size")
    )


def _skip(name: str, arguments: dict[str, Any]) -> Any:
    raise _Skipped(None)


def _all(parts: list[tuple[dict[str, Any], Any]], call: Call, size: int | None = None) -> list[Any]:
    results, failures, is_skipped = [], [], False
    for part, previous in parts:
        try:
            results.append(_linked(part, call, previous))
        except _Skipped as e:
            results.append(e.args[0])
            is_skipped = True
        except Failed as e:
            failures.append(e)
    if failures:
        raise failures[0]
    if size:
        results = [results[i : i + size] for i in range(0, len(results), size)]
    if is_skipped:
        raise _Skipped(results)
    return results


def _task(signature: dict[str, Any], call: Call, previous: Any) -> Any:
    given: dict[str, Any] = {name: signature[name] for name in ("args", "kwargs", "input") if name in signature}
    if previous is not _NOTHING and not signature.get("immutable") and "input" not in given:
        if given:
            given["args"] = [previous, *given.get("args", ())]
        else:
            given["input"] = previous
    try:
        return call(signature["task"], given | {name: signature[name] for name in OPTIONS if name in signature})
    except Failed as e:
        if e.args[0]["error"]["type"] == "skipped":
            raise _Skipped(None) from None
        raise
