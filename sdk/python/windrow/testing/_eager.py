"""Runs canvases in tests: one task after another, in this process."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

Call = Callable[[str, dict[str, Any]], Any]
"""Runs one task with its arguments, and returns its result or raises Failed."""


class Failed(Exception):
    """A task has failed. The argument describes it as for a ``link_error`` callback."""


_NOTHING = object()  # there is no previous result


def run(canvas: dict[str, Any], call: Call, previous: Any = _NOTHING) -> Any:
    """Returns the result of a canvas. It raises Failed after the first failure, when the rest of a group has ended."""
    try:
        result = _run(canvas, call, previous)
    except Failed as e:
        for callback in canvas.get("link_error", ()):
            run(callback, call, e.args[0])
        raise
    for callback in canvas.get("link", ()):
        run(callback, call, result)
    return result


def _run(canvas: dict[str, Any], call: Call, previous: Any) -> Any:
    if "task" in canvas:
        return _task(canvas, call, previous)
    if "chain" in canvas:
        for part in canvas["chain"]:
            previous = run(part, call, previous)
        return previous
    if "group" in canvas:
        return _all([(part, previous) for part in canvas["group"]], call)
    if "chord" in canvas:
        results = _all([(part, previous) for part in canvas["chord"]["header"]], call)
        return run(canvas["chord"]["body"], call, results)
    if "map" in canvas:
        return _all([(canvas["map"]["task"], item) for item in canvas["map"]["items"]], call)
    many = canvas.get("starmap") or canvas["chunks"]
    task = many["task"]
    results = _all([({**task, "args": [*item, *task.get("args", ())]}, _NOTHING) for item in many["items"]], call)
    size = many.get("size")
    return [results[i : i + size] for i in range(0, len(results), size)] if size else results


def _all(parts: list[tuple[dict[str, Any], Any]], call: Call) -> list[Any]:
    results, failures = [], []
    for part, previous in parts:
        try:
            results.append(run(part, call, previous))
        except Failed as e:
            failures.append(e)
    if failures:
        raise failures[0]
    return results


def _task(signature: dict[str, Any], call: Call, previous: Any) -> Any:
    given: dict[str, Any] = {name: signature[name] for name in ("args", "kwargs", "input") if name in signature}
    if previous is not _NOTHING and not signature.get("immutable") and "input" not in given:
        if given:
            given["args"] = [previous, *given.get("args", ())]
        else:
            given["input"] = previous
    return call(signature["task"], given)
