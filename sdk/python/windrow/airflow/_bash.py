"""Stands in for the processes of BashOperator and BashSensor. The built-in task windrow.bash runs their commands."""

from __future__ import annotations

import fnmatch
import os
import shlex
import time
from pathlib import PurePosixPath
from typing import Any

from .._errors import Fatal, RunError
from .._sandbox import _shared_files
from .._standins import _refusal
from .._tasks._children import start
from .._tasks._task import external
from . import _disk, _home, _placeholder, _running, _withheld
from ._exceptions import AirflowException, AirflowFailException, AirflowTaskTimeout

_OWN = ("PATH", "HOME", "PWD", "LANG", "USER")
"""Variables that the shell sets itself."""


def run(script: str, env: Any, cwd: str | None) -> tuple[int, str]:
    """Runs a script, and returns its exit code and the last line of its output."""
    task = _running.get_current_context()["task"]
    given = {name: str(value) for name, value in (os.environ if env is None else env).items()}
    given = {name: value for name, value in given.items() if name not in _OWN or value != os.environ.get(name)}
    folder = f"/tmp/airflowtmp{_running.context['ti'].id}"
    known, own = len(_shared_files.received), _disk.own_changes()
    # As in Airflow, it starts in a temporary folder. The space keeps empty lines at the end of the output.
    script = f"mkdir -p {folder}; cd {shlex.quote(cwd or folder)} && bash -c {shlex.quote(script)}; set -- $?; cd /; rm -rf {folder}; printf ' '; exit $1"
    _placeholder.check_data(f"{script} {given}", "a shell command")
    folders = _share_uploaded(" ".join([script, *(value for name, value in given.items() if name in script)]))
    unshared = _unshared(folders, own)
    if missing := sorted(folders - _shared_files.current - own.keys()):
        script = f"mkdir -p {shlex.join(missing)}; {script}"
    limit = task.execution_timeout if _running.deadline is None else round(_running.deadline - time.monotonic(), 3)
    if _running.deadline is not None and limit <= 0:
        raise AirflowTaskTimeout(f"the task has taken longer than {task.execution_timeout}")
    options = {"check": False, "report_files": True, "optional_programs": _refusal.optional["program"]}
    call = external("windrow.bash").s(command=script, env=given, **options).set(timeout=limit or "max")
    try:
        ended = start(call).get()
    except RunError as e:
        if e.error_type in ("command_not_found", "no_connection"):
            _refusal.stop(Fatal(str(e), type=e.error_type))
        raise (AirflowTaskTimeout if e.error_type == "timeout" else AirflowException)(
            f"the command was stopped: {e}"
        ) from e
    if "AIRFLOW_HOME" in given:  # otherwise, the task has replaced the environment
        for name in ended.get("unset", ()):
            _withheld.check(name)
    _check_uploaded(ended.get("files", []), unshared)
    _disk.record_script(ended.get("files", []), known, own)
    if output := ended["output"].removesuffix(" ").removesuffix("\n"):
        print(output)
    return ended["exit_code"], output.rpartition("\n")[2].rstrip()


def _share_uploaded(text: str) -> set[str]:
    """Passes the image's folders that a text names to the shell, which has only the files that tasks have changed. It returns them.

    Passing all would store the whole project with each run. If the script needs more, _check_uploaded fails the task.
    """
    folders = set()
    for root in _roots():
        for path in {
            root if ".sh" in text or ".." in text else _named_folder(root, rest) for rest in text.split(root)[1:]
        }:
            for folder, _, names in os.walk(path):
                folders.add(folder)
                _shared_files.copies.update({os.path.join(folder, name) for name in names} - _shared_files.current)
    return folders


def _roots() -> list[str]:
    """Returns the folders in which the image can have files of the user. Top-level code can have written to /tmp."""
    return [*(_home.places or ["/app"]), "/tmp"] if _refusal.in_attempt else []


def _named_folder(folder: str, rest: str) -> str:
    """Returns the deepest folder on a path. ``rest`` continues the path, and any text can follow it."""
    names = [entry.name for entry in os.scandir(folder) if entry.is_dir() and rest.startswith(f"/{entry.name}")]
    for name in names:
        if (after := rest[len(name) + 1 :])[:1] in "/ \n\"';&|)":
            return _named_folder(f"{folder}/{name}", after)
    return folder


def _unshared(folders: set[str], own: dict[str, str | None]) -> set[str]:
    """Returns the user's files and folders that the shell will lack."""
    shared = {*folders, *own, *_shared_files.copies, *_shared_files.current}
    parents = {
        str(parent) for folder in set(map(os.path.dirname, shared)) for parent in PurePosixPath(folder, "any").parents
    }
    roots = tuple(f"{root}/" for root in _roots())
    return {path for path in _shared_files.at_start.keys() - shared - parents if f"{path}/".startswith(roots)}


def _check_uploaded(accesses: list[dict[str, str]], unshared: set[str]) -> None:
    """Fails the task if the shell has looked for a file that it would have found in Airflow."""
    for access in accesses:
        path, folder = access["path"], os.path.dirname(access["path"])
        if access["kind"] == "list":
            is_missed = any(os.path.dirname(other) == folder for other in fnmatch.filter(unshared, path))
        else:
            is_missed = path in unshared or (access["kind"] != "read" and folder in unshared)
        if is_missed:
            problem = f"the command has used {path}, but the shell gets only the uploaded folders that a command names"
            _refusal.stop(Fatal(f"{problem}: write the full path in the command", type="shared_files"))


def adapt_hook(module: Any) -> None:
    def run_command(
        self: Any, command: list[str], env: Any = None, output_encoding: str = "utf-8", cwd: str | None = None
    ) -> Any:
        is_script = os.path.basename(command[0]) in ("bash", "sh") and command[1:2] == ["-c"] and len(command) == 3
        return module.SubprocessResult(*run(command[2] if is_script else shlex.join(command), env, cwd))

    module.SubprocessHook.run_command = run_command


def adapt_operator(module: Any) -> None:
    module.BashOperator._run_rendered_script_file = module.BashOperator._run_inline_command
    module.BashOperator._renamed_arguments = {"skip_exit_code": "skip_on_exit_code"}


def adapt_sensor(module: Any) -> None:
    def poke(self: Any, context: Any) -> bool:
        code, _ = run(self.bash_command, self.env, None)
        if code and self.retry_exit_code not in (None, code):
            raise AirflowFailException(f"the command has ended with exit code {code}")
        return not code

    module.BashSensor.poke = poke
