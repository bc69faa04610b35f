"""Jinja templates in the arguments of operators."""

from __future__ import annotations

import os
from collections.abc import Iterable
from typing import Any


class Reference:
    """A value that is known only during a run."""

    def resolve(self, context: Any) -> Any:
        """Returns the value for the task with this context."""
        raise NotImplementedError

    def sources(self) -> list[Any]:
        """Returns the tasks whose XComs it needs."""
        return []


class literal(Reference):
    """A value in which nothing is a template or the name of a file."""

    def __init__(self, value: Any) -> None:
        self.value = value

    def resolve(self, context: Any) -> Any:
        return self.value


def sources(value: Any, seen: frozenset[int] = frozenset()) -> list[Any]:
    """Returns the tasks whose XComs a value contains."""
    if isinstance(value, Reference):
        return value.sources()
    parts: Iterable[Any] = ()
    if isinstance(value, (dict, list, tuple, set)):
        parts = value.values() if isinstance(value, dict) else value
    elif id(value) not in seen and not isinstance(value, type) and hasattr(type(value), "template_fields"):
        parts, seen = [getattr(value, name, None) for name in value.template_fields], seen | {id(value)}
    return [task for part in parts for task in sources(part, seen)]


FILTERS: dict[str, Any] = {
    "ds": lambda day: day and day.strftime("%Y-%m-%d"),
    "ds_nodash": lambda day: day and day.strftime("%Y%m%d"),
    "ts": lambda day: day and day.isoformat(),
    "ts_nodash": lambda day: day and day.strftime("%Y%m%dT%H%M%S"),
    "ts_nodash_with_tz": lambda day: day and day.isoformat().replace("-", "").replace(":", ""),
}


def environment(dag: Any, is_native: bool) -> Any:
    """Returns Jinja's environment for a DAG, which can be None."""
    import jinja2
    import jinja2.nativetypes
    import jinja2.sandbox

    class Sandboxed(jinja2.sandbox.SandboxedEnvironment):  # type: ignore[misc, unused-ignore]
        def is_safe_attribute(self, obj: Any, attr: str, value: Any) -> bool:
            return not jinja2.sandbox.is_internal_attribute(obj, attr)

    # As in Airflow, an unknown name is an error. An empty text instead could change what a query deletes.
    options: dict[str, Any] = {"undefined": jinja2.StrictUndefined, "extensions": ["jinja2.ext.do"], "cache_size": 0}
    if dag:
        options["loader"] = jinja2.FileSystemLoader([os.path.dirname(dag.fileloc), *(dag.template_searchpath or ())])
        options |= {
            "undefined": dag.template_undefined or jinja2.StrictUndefined,
            **(dag.jinja_environment_kwargs or {}),
        }
    made = (jinja2.nativetypes.NativeEnvironment if is_native else Sandboxed)(**options)
    made.filters.update({**FILTERS, **((dag and dag.user_defined_filters) or {})})
    made.globals.update((dag and dag.user_defined_macros) or {})
    return made


class Templater:
    """Renders the fields of operators and notifiers."""

    template_fields: Any = ()
    template_ext: Any = ()

    def get_template_env(self, dag: Any = None) -> Any:
        dag = dag or getattr(self, "dag", None)
        is_native = getattr(self, "render_template_as_native_obj", None)
        return environment(dag, bool(dag and dag.render_template_as_native_obj) if is_native is None else is_native)

    def prepare_template(self) -> None:
        """Runs after the names of files in the fields were replaced by their content. Operators can override it."""

    def resolve_template_files(self) -> None:
        import jinja2

        def content(value: Any) -> Any:
            if not isinstance(value, str) or not value.endswith(tuple(self.template_ext)):
                return value
            env = self.get_template_env()
            try:
                return env.loader.get_source(env, value)[0] if env.loader else value
            except jinja2.TemplateNotFound:  # the rendering reports it
                return value

        for name in self.template_fields if self.template_ext else ():
            value = getattr(self, name, None)
            if isinstance(value, (str, list)):
                setattr(self, name, [content(item) for item in value] if isinstance(value, list) else content(value))
        self.prepare_template()

    def render_template_fields(self, context: Any, jinja_env: Any = None) -> None:
        self._do_render_template_fields(
            self, self.template_fields, context, jinja_env or self.get_template_env(context.get("dag")), set()
        )

    def _do_render_template_fields(
        self, parent: Any, template_fields: Any, context: Any, jinja_env: Any, seen_oids: set[int]
    ) -> None:
        for name in template_fields:
            value = getattr(parent, name)
            if callable(value):
                setattr(parent, name, value(context=context, jinja_env=jinja_env))
            elif (
                value is not None
                and (rendered := self.render_template(value, context, jinja_env, seen_oids)) is not value
            ):
                setattr(parent, name, rendered)

    def render_template(
        self, content: Any, context: Any, jinja_env: Any = None, seen_oids: set[int] | None = None
    ) -> Any:
        """Replaces templates and references in a value. It leaves out the objects in ``seen_oids``."""
        env, seen = jinja_env or self.get_template_env(), set() if seen_oids is None else seen_oids

        def render(item: Any) -> Any:
            return self.render_template(item, context, env, seen)

        if id(content) in seen:
            return content
        if isinstance(content, str):
            if content.endswith(tuple(self.template_ext)):
                return env.get_template(content).render(context)
            return content if _is_plain(content, env) else env.from_string(content).render(context)
        if isinstance(content, Reference):
            return content.resolve(context)
        if isinstance(content, dict):
            return {key: render(item) for key, item in content.items()}
        if isinstance(content, tuple) and hasattr(content, "_fields"):
            return type(content)(*map(render, content))
        for kind in (list, tuple, set):
            if isinstance(content, kind):
                return kind(map(render, content))
        self._render_nested_template_fields(content, context, env, seen)
        return content

    def _render_nested_template_fields(self, value: Any, context: Any, jinja_env: Any, seen_oids: set[int]) -> None:
        if fields := getattr(value, "template_fields", None):
            seen_oids.add(id(value))
            self._do_render_template_fields(value, fields, context, jinja_env, seen_oids)


def _is_plain(text: str, env: Any) -> bool:
    """Reports whether Jinja would return a text unchanged. It also changes line ends, and can turn texts into numbers."""
    marks = (env.block_start_string, env.variable_start_string, env.comment_start_string, "\n", "\r")
    return not text or (env.sandboxed and not any(mark in text for mark in marks))
