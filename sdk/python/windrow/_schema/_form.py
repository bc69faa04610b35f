"""Canvases as servers read them, with the complete names of their tasks."""

from __future__ import annotations

import functools
import inspect
import os
import pathlib
import sys
from collections.abc import Callable
from typing import Any


class CanvasForm:
    """What a client needs of a ``windrow.Canvas``, which adds the methods that combine and start it."""

    def __init__(self, form: dict[str, Any], read: Callable[[Any], Any]) -> None:
        self.form = form
        """The canvas as in ``POST /v1/canvas``."""
        self.read = read  # converts the JSON result


class LocalName(str):
    """The name of a task in the canvases and workflows of its own module, such as ".price"."""

    function: Callable[..., Any]
    defaults: dict[str, Any]  # the options of the task

    def __new__(cls, name: str, function: Callable[..., Any]) -> LocalName:
        self = super().__new__(cls, "." + name)
        self.function, self.defaults = function, {}
        return self


def complete(form: Any) -> Any:
    """Completes the names of tasks with those of their modules."""
    if isinstance(form, dict):
        return {
            name: _complete(value) if name == "task" and isinstance(value, str) else complete(value)
            for name, value in form.items()
        }
    return [complete(part) for part in form] if isinstance(form, list) else form


def _complete(task: str) -> str:
    return module(task.function) + task if isinstance(task, LocalName) else task


@functools.cache
def module(function: Any) -> str:
    """Returns the name under which ``windrow push`` uploads the code of a function: that in pyproject.toml, of the
    project's folder, or of the file if there is no project.
    """
    if name := os.environ.get("WINDROW_MODULE"):
        return name
    file = pathlib.Path(inspect.getfile(function)).resolve()
    levels = 0 if function.__module__ == "__main__" else function.__module__.count(".") + (file.name == "__init__.py")
    folder = file.parents[levels]
    if folder.name == "src":
        folder = folder.parent
    if any((folder / name).exists() for name in ("pyproject.toml", "requirements.txt", "manage.py")):
        return _project_name(folder)
    return _as_module(file.stem if levels == 0 else function.__module__.partition(".")[0])


def _project_name(folder: pathlib.Path) -> str:
    file = folder / "pyproject.toml"
    if not file.exists():
        return _as_module(folder.name)
    if sys.version_info >= (3, 11):
        import tomllib
    else:
        import tomli as tomllib
    settings = tomllib.loads(file.read_text(encoding="utf-8-sig"))
    tools = settings.get("tool", {})
    project = settings.get("project", {}).get("name") or tools.get("poetry", {}).get("name")
    return str(tools.get("windrow", {}).get("name") or _as_module(project or folder.name))


def _as_module(name: str) -> str:
    return name.lower().replace(" ", "-").replace(".", "-")


def as_step(canvas: CanvasForm) -> str:
    """Says how to write a canvas as a step of a workflow."""
    if "task" not in canvas.form:
        return "call each task itself, such as price(order), instead of a canvas"
    name = canvas.form["task"].rpartition(".")[2]
    return f"call the task itself, {name}(…), instead of {name}.s(…) or {name}.delay(…)"
