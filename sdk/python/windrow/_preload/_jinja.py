"""Compiles the templates of the Jinja environments that a module has created."""

from __future__ import annotations

import contextlib
import functools
import gc
import os
import sys
import types
from collections.abc import Callable
from typing import Any

from . import _project, _templates

_MAX_ENVIRONMENTS = 4
_TRUSTED = ("jinja2", "flask")  # what their code compiles depends only on a template and the settings
_NOT_SETTINGS = ("globals", "loader", "cache", "bytecode_cache")  # the code of a template does not depend on these


class _Compiled:
    """A bytecode cache for an environment. It answers only while the source and the settings are those of the upload."""

    def __init__(self, environment: Any) -> None:
        self.settings = _settings(environment)
        self.codes: dict[tuple[str, str | None, str], types.CodeType] = {}

    def get_bucket(self, environment: Any, name: str, filename: str | None, source: str) -> Any:
        code = self.codes.get((name, filename, source))
        return types.SimpleNamespace(code=code if code and _settings(environment) == self.settings else None)

    def set_bucket(self, bucket: Any) -> None:
        pass

    def clear(self) -> None:
        self.codes.clear()


def _settings(environment: Any) -> dict[str, Any]:
    return {
        name: value.copy() if isinstance(value, dict) else value
        for name, value in vars(environment).items()
        if name not in _NOT_SETTINGS
    }


def preload() -> None:
    """Prepares each environment's lexer, and compiles the templates in its folders. It renders none."""
    jinja2: Any = sys.modules.get("jinja2")
    if not hasattr(jinja2, "Environment"):
        return
    environments = [thing for thing in gc.get_objects() if issubclass(type(thing), jinja2.Environment)]
    jinja2.Environment().from_string("{% for a in b %}{{ a|title }}{% endfor %}").render(b=["c"])
    with_files = [each for each in environments if _is_ordinary(each) and _folders(jinja2, each.loader)]
    for environment in with_files[:_MAX_ENVIRONMENTS]:
        _compile(jinja2, environment, _templates.select(_folders(jinja2, environment.loader)))


def _is_ordinary(environment: Any) -> bool:
    """Reports whether an environment has no cache of its own, and no hooks that run while it compiles a template."""
    classes = [type(environment), environment.code_generator_class, *map(type, environment.extensions.values())]
    hooks = filter(callable, (environment.autoescape, environment.finalize))
    return (
        environment.bytecode_cache is None
        and all(each.__module__.partition(".")[0] in _TRUSTED for each in classes)
        and all(_project.is_from(hook, _TRUSTED) for hook in hooks)
    )


def _folders(jinja2: Any, loader: Any) -> list[str]:
    """Returns the folders of a loader that only reads files."""
    if type(loader) is jinja2.FileSystemLoader:
        return [folder for folder in map(os.path.abspath, loader.searchpath) if folder != "/"]
    if type(loader) is jinja2.PackageLoader and hasattr(loader, "_template_root"):
        return [loader._template_root]
    if type(loader).__module__ == "flask.templating":
        owners = (loader.app, *loader.app.iter_blueprints())
        return [folder for owner in owners for folder in _folders(jinja2, owner.jinja_loader)]
    return []


def _compile(jinja2: Any, environment: Any, names: list[str]) -> None:
    compiled = _Compiled(environment)
    filters, tests = environment.filters, environment.tests
    environment.filters = _guarded(filters, jinja2.defaults.DEFAULT_FILTERS)
    environment.tests = _guarded(tests, jinja2.defaults.DEFAULT_TESTS)
    try:
        for name in names:
            with contextlib.suppress(Exception, _Folded):  # the task that loads it compiles it
                source, filename, _ = environment.loader.get_source(environment, name)
                compiled.codes[name, filename, source] = environment.compile(source, name, filename)
    finally:
        environment.filters, environment.tests = filters, tests
    environment.bytecode_cache = compiled


class _Folded(BaseException):
    """Ends the compilation of a template. Jinja would catch an Exception."""


def _guarded(functions: dict[str, Callable[..., Any]], defaults: dict[str, Any]) -> dict[str, Callable[..., Any]]:
    """Replaces custom filters or tests. Jinja's compiler calls those with constant arguments, but they can read the clock."""

    def replace(function: Callable[..., Any]) -> Callable[..., Any]:
        @functools.wraps(function)
        def refuse(*args: Any, **kwargs: Any) -> Any:
            raise _Folded

        return refuse

    return {
        name: function if function is defaults.get(name) else replace(function) for name, function in functions.items()
    }
