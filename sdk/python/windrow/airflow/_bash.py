"""Stands in for the processes of BashOperator and BashSensor. The built-in task windrow.bash runs their commands."""

from __future__ import annotations

import os
import re
import shlex
import time
from typing import Any

from .._errors import Fatal, RunError
from .._sandbox import _shared_files
from .._standins import _refusal
from .._tasks._children import start
from .._tasks._task import external
from . import _disk, _placeholder, _running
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
    if folders := _share_uploaded(" ".join([script, *(value for name, value in given.items() if name in script)])):
        script = f"mkdir -p {shlex.join(folders)}; {script}"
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
    _disk.record_script(ended.get("files", []), known, own)
    if output := ended["output"].removesuffix(" ").removesuffix("\n"):
        print(output)
    return ended["exit_code"], output.rpartition("\n")[2].rstrip()


def _share_uploaded(text: str) -> list[str]:
    """Passes the uploaded files to the shell, which sees only changed ones. It returns the folders that the shell must create.

    These are the folders that a text names, with all their content. A further script or a relative path can lead to all others.
    """
    home, folders = os.environ.get("AIRFLOW_HOME", "/app"), set()
    for rest in re.findall(rf"{re.escape(home)}([\w./-]*)", text):
        path = home if rest.endswith(".sh") or ".." in text else os.path.normpath(home + rest)
        while len(path) > len(home) and not os.path.isdir(path):
            path = os.path.dirname(path)
        for folder, _, names in os.walk(path):
            folders.add(folder)
            _shared_files.copies.update({os.path.join(folder, name) for name in names} - _shared_files.current)
    return sorted(folders)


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
