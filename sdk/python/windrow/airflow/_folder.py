"""Imports a DAG folder file by file, and finds the tasks of its attempts. A broken file becomes an import error."""

from __future__ import annotations

import dataclasses
import hashlib
import json
import os
import sys
import traceback
from collections.abc import Iterator
from typing import Any

from .. import _traceback
from .._checks import _environment, _settings, _warnings
from .._errors import DefinitionError, Fatal
from .._sandbox import _manifest, _run
from .._schema import _json
from .._standins import _refusal
from .._tasks import _schedule, _task, _workflow
from . import _compile, _discovery, _file, _home, _ids, _reads
from ._settings import conf


@dataclasses.dataclass
class _Definition:
    """A workflow or a schedule, with its source."""

    form: dict[str, Any]
    file: str
    line: int = 0
    digest: str = ""
    """Is set if the file must be imported again for each attempt."""


class Folder:
    """The content of all DAG files.

    ``home`` contains the user's files, and ``folder`` is the DAG folder in it. With ``only``, no other file is imported.
    ``settings`` is importSettings of the package cluster/secret.
    """

    def __init__(self, home: str, folder: str, only: str = "", settings: dict[str, Any] | None = None) -> None:
        home = os.path.abspath(home)
        folder = os.path.normpath(os.path.join(home, folder))
        _home.enter(home, folder)
        _file.install()
        self._settings = settings or {}
        self._files = [os.path.join(home, only)] if only else _discovery.dag_files(folder)
        self._reads = _reads.Reads(self._settings)
        self._contents: dict[str, _file.Content] = {}
        self._changing: dict[str, dict[str, str]] = {}  # what the files read, as Reads.of_file returns it
        self._owners: dict[str, str] = {}  # files by the names of tasks
        self._workflows: dict[str, _Definition] = {}
        self._schedules: dict[str, _Definition] = {}
        self._errors: list[dict[str, Any]] = []
        with self._reads.watch():
            for file in _discovery.plugin_files(os.environ["AIRFLOW__CORE__PLUGINS_FOLDER"]):
                self._add_plugin(file)
            for file in self._files:
                self._add(file)
        self._register()
        _run.find = self._find

    def require_all(self) -> None:
        """Raises the import errors, if there are any."""
        texts = [
            f"{e['file']}:{e['line']}: {e['message']}\n{e['trace']}".replace(":0: ", ": ", 1).strip()
            for e in self._errors
        ]
        if texts:
            raise _settings.SettingsError("\n".join(texts))

    def _add_plugin(self, file: str) -> None:
        """Imports a plugin for its macros."""
        try:
            with self._reads.of_file() as reads, _file.isolated(_file.Content()):
                _file.execute(file)
            if reads.keys() - {_reads.FILES}:
                raise DefinitionError(
                    f"a plugin is imported only once, but {_causes(reads)}: move that into its functions"
                )
        except BaseException as e:
            self._fail(file, e)

    def _add(self, file: str) -> None:
        content = _file.Content()
        try:
            with self._reads.of_file() as reads, _file.isolated(content):
                self._import(file, content)
            tasks = [name for name, task in content.tasks.items() if self._is_new(name, task)]
            forms = dict(self._describe(file, content))
            if reads:
                self._drop_unstable(file, content, forms, reads)
        except BaseException as e:  # also SystemExit
            self._fail(file, e)
            return
        self._contents[file] = content
        self._owners.update(dict.fromkeys(tasks, file))
        if reads:
            self._changing[file] = reads
        for name, form in forms.items():
            self._workflows[name] = _Definition(
                form, file, _line(file, content.dag_of(name)), _digest(form, reads) if reads else ""
            )
        for form in content.schedules:
            self._schedules.setdefault(form["name"], _Definition(form, file))

    def _import(self, file: str, content: _file.Content) -> None:
        """Fills the content with the DAGs of a file. As in Airflow, the first file with an id keeps it."""
        for name, dag in _file.find_dags(_file.execute(file), self._files).items():
            if (other := self._workflows.get(_ids.workflow(name))) and other.file != file:
                dag.drop()
                self._fail(
                    file,
                    DefinitionError(f"another DAG has the id {name}, in {_name(other.file)}: rename one of them"),
                    dag,
                )
        _file.finish(content)

    def _is_new(self, name: str, task: _task.Task[Any, Any]) -> bool:
        """Checks a task. Several files can import the same one of this SDK."""
        _manifest.describe(task)
        other = self._contents[self._owners[name]].tasks[name] if name in self._owners else None
        for one, two in [*_task.clashes, *([(other, task)] if other and other.where() != task.where() else [])]:
            raise DefinitionError(_manifest.clash(one, two))
        return other is None

    def _describe(self, file: str, content: _file.Content) -> Iterator[tuple[str, dict[str, Any]]]:
        for name, workflow in content.workflows.items():
            try:
                form = json.loads(_json.encode(workflow.describe()))
                if name in self._workflows and self._workflows[name].form != form:
                    raise DefinitionError(
                        f"another workflow has the name {name}, in {_name(self._workflows[name].file)}: rename one of them"
                    )
            except Exception as e:
                self._fail(file, e, content.dag_of(name))
            else:
                if name not in self._workflows:
                    yield name, form

    def _drop_unstable(self, file: str, content: _file.Content, forms: dict[str, Any], reads: dict[str, str]) -> None:
        """Refuses the workflows that are different at each import, because no attempt could run them."""
        with _file.isolated(_file.Content()):
            again = self._import_again(file)
        for name, form in list(forms.items()):
            other = again.workflows[name].describe() if name in again.workflows else {}
            if field := _difference(_essence(form, reads), _essence(other, reads)):
                del forms[name]
                problem = f"{field} differs at each import, because {_causes(reads)}. Use a fixed value, a template, or a task"
                self._fail(file, DefinitionError(problem), content.dag_of(name))

    def _import_again(self, file: str) -> _file.Content:
        content = _file.Content()
        _file.find_dags(_file.execute(file), self._files)
        _file.finish(content)
        return content

    def _fail(self, file: str, error: BaseException, dag: Any = None) -> None:
        """Adds an import error of a file, or of one of its DAGs."""
        entry = {"file": _name(file), **_explain(file, error)}
        self._errors.append(
            {**entry, "workflow": _ids.workflow(dag.dag_id), "line": _line(file, dag)} if dag else entry
        )

    def _register(self) -> None:
        """Makes the content of all files that of the module."""
        _file.forget()
        _task.tasks.update((name, self._contents[file].tasks[name]) for name, file in self._owners.items())
        _workflow.workflows.update(
            (name, self._contents[found.file].workflows[name]) for name, found in self._workflows.items()
        )
        _schedule.schedules.extend(found.form for found in self._schedules.values())

    def manifest(self) -> dict[str, Any]:
        """Returns the manifest, with importReport of the package runtime/upload."""
        if not _task.tasks and not self._workflows and not self._errors:
            raise DefinitionError(
                "no file has a DAG with tasks. Airflow finds those in a with block, and those in global variables"
            )
        with _file.isolated(_file.Content()):
            for content in self._contents.values():
                sys.modules.update(content.modules)  # warnings follow the names in them
            for task in _task.tasks.values():
                task.function.__name__ = task.name
            warnings = _warnings.warnings(task.function for task in _task.tasks.values())
        definitions = {**self._schedules, **self._workflows}
        return {
            "abi": 1,
            "sdk": _manifest.SDK,
            "tasks": [task.describe() for task in _task.tasks.values()],
            "workflows": [found.form for found in self._workflows.values()],
            "schedules": _schedule.schedules,
            "warnings": [*self._notes(), *warnings],
            "import": {
                "errors": self._errors,
                "variables": sorted(self._reads.variables),
                "connections": sorted(self._reads.connections),
                "sources": {
                    name: {"file": _name(found.file), "line": found.line, "digest": found.digest}
                    for name, found in definitions.items()
                },
            },
        }

    def _notes(self) -> list[str]:
        """Returns what to know about the whole folder."""
        notes = _warnings.limited(list(dict.fromkeys(_compile.notes)), 25)
        tasks = [task for content in self._contents.values() for dag in content.dags.values() for task in dag.tasks]
        named = {
            value
            for task in tasks
            for key, value in vars(task).items()
            if key.endswith("conn_id") and type(value) is str and "{" not in value
        }
        if any(task.email and (task.email_on_failure or task.email_on_retry) for task in tasks):
            named.add(conf.get("email", "email_conn_id"))
        for kind, names, advice in [
            ("connections", named | self._reads.connections, "windrow connection import"),
            ("variables", self._reads.variables, "windrow variable import"),
        ]:
            if missing := sorted(names - self._settings.get(kind, {}).keys()):
                notes.append(
                    f"the DAGs name {kind} that do not exist. Create them, for example with `{advice}`: {', '.join(missing)}"
                )
        return [note.encode()[:400].decode(errors="ignore") + " …" * (len(note.encode()) > 400) for note in notes]

    def run(self, envelope: bytes) -> int:
        return _run.run(envelope)

    def _find(self, name: str) -> _task.Task[Any, Any] | None:
        """Returns the task of an attempt, and prepares the process for it.

        The image of the module can be older or newer than the upload. So only the stored workflows say what the upload has found.
        """
        stored = {
            w["name"]: _Definition({}, _traceback.root + w["file"], 0, w["digest"])
            for w in self._settings.get("workflows", ())
        }
        checked = stored or {name: found for name, found in self._workflows.items() if found.digest}
        workflow = max(
            (known for known in checked if name.startswith((f"{known}.", f"_{known}."))), key=len, default=""
        )
        file = self._owners.get(name) or (checked[workflow].file if workflow else "")
        if not file:
            return None
        if file in self._contents and file not in self._changing:
            self._contents[file].restore()
            return self._contents[file].tasks.get(name)
        tasks = dict(_task.tasks)
        in_attempt, _refusal.in_attempt = _refusal.in_attempt, False
        try:
            content = self._import_again(file)
        finally:
            _refusal.in_attempt = in_attempt
        _task.tasks.update(tasks.items() - [(name, tasks.get(name)) for name in content.tasks])
        if workflow and checked[workflow].file == file:
            self._check(file, content, workflow, checked[workflow].digest, name)
        return content.tasks.get(name)

    def _check(self, file: str, content: _file.Content, workflow: str, digest: str, task: str) -> None:
        """Ends an attempt whose workflow is no longer what its file defines. The callback that reports this can run."""
        form = content.workflows[workflow].describe() if workflow in content.workflows else {}
        is_alert = any(call["task"] == f".{task}" for call in form.get("on_failure", ()))
        if not is_alert and digest not in (_digest(form, {}), _digest(form, {_reads.CLOCK: ""})):
            causes = _causes(self._changing.get(file, {})) or f"{_name(file)} reads something that has changed"
            raise Fatal(
                f"the steps, options or schedule of DAG {workflow} have changed since the upload: push it again. {causes}",
                type="dag_changed",
            )


def _name(file: str) -> str:
    return file.removeprefix(_traceback.root)


def _line(file: str, dag: Any) -> int:
    """Returns the line of a file that creates a DAG, or 0 if another file does that for it."""
    name, _, line = getattr(dag, "line", "").rpartition(":")
    return int(line) if name == _name(file) else 0


def _explain(file: str, error: BaseException) -> dict[str, Any]:
    """Returns the line, the message and the trace of an import error."""
    lines = [line for frame, line in traceback.walk_tb(error.__traceback__) if frame.f_code.co_filename == file]
    place = _traceback.place(error.__traceback__)
    error = _settings.explain(error) or error
    message = str(error) if isinstance(error, DefinitionError) else f"{type(error).__name__}: {error}"
    if isinstance(error, SyntaxError) and error.filename == file:
        lines, message = [error.lineno or 0], f"{type(error).__name__}: {error.msg}"
    if place and not place.startswith(f"{_name(file)}:"):
        message = f"{place}: {message}"
    if not lines and (found := message.removeprefix(f"{_name(file)}:").partition(": "))[0].isdigit():
        lines, message = [int(found[0])], found[2]
    if advice := _environment.advice(error):
        message += f": {advice}"
    trace = "" if isinstance(error, DefinitionError) else _traceback.text(error)[-2000:]
    return {"line": lines[-1] if lines else 0, "message": message[:1000], "trace": trace}


def _causes(reads: dict[str, str]) -> str:
    return ", ".join(f"{place} {what}" for what, place in list(reads.items())[:8])


def _essence(form: dict[str, Any], reads: dict[str, str]) -> dict[str, Any]:
    """Returns the part of a definition that must stay the same.

    Attempts take the defaults of parameters from the file. A start date from the clock counts from the upload.
    """
    found: dict[str, Any] = json.loads(
        _json.encode({name: value for name, value in form.items() if name not in ("description", "tags", "params")})
    )
    if _reads.CLOCK in reads:
        found.get("schedule", {}).pop("start", None)
    for step in found.get("tasks", {}).values():
        step.get("after", []).sort()  # the order of a set differs between nodes
    return found


def _digest(form: dict[str, Any], reads: dict[str, str]) -> str:
    return hashlib.sha256(json.dumps(_essence(form, reads), sort_keys=True).encode()).hexdigest()[:16]


def _difference(one: Any, two: Any) -> str:
    """Returns the path of the first value that differs in two definitions, or ""."""
    if not isinstance(one, dict) or not isinstance(two, dict):
        return ""
    name = next((name for name in (*one, *two) if one.get(name) != two.get(name)), "")
    return name and f"{name}.{_difference(one.get(name), two.get(name))}".removesuffix(".")
