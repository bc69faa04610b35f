"""Shell commands. The built-in task windrow.bash runs them."""

from __future__ import annotations

import os
import shlex
from collections.abc import Callable
from typing import Any

from .._errors import RunError
from .._tasks._journal import journal
from .._tasks._task import external
from . import _template
from ._exceptions import AirflowException, AirflowSkipException
from ._operator import BaseOperator
from ._operators import run_built_in
from ._python import PythonOperator, call

_OWN = ("PATH", "HOME", "PWD", "LANG", "USER")
"""Variables that the shell sets itself."""


class BashOperator(BaseOperator):
    """Runs a command or script in bash. The last line of its output is the result."""

    template_fields: tuple[str, ...] = ("bash_command", "env", "cwd")
    template_ext: tuple[str, ...] = (".sh", ".bash")

    def __init__(
        self,
        *,
        bash_command: Any,
        env: dict[str, Any] | None = None,
        append_env: bool = False,
        output_encoding: str = "utf-8",
        skip_on_exit_code: int | list[int] | None = 99,
        cwd: str | None = None,
        output_processor: Callable[[str], Any] = lambda line: line,
        **kwargs: Any,
    ) -> None:
        super().__init__(**kwargs)
        self.bash_command, self.env, self.append_env, self.cwd = bash_command, env, append_env, cwd
        self.skip_on_exit_code, self.output_processor = skip_on_exit_code, output_processor

    def execute(self, context: Any) -> Any:
        return self._run(self.bash_command, context)

    def _run(self, command: str, context: Any) -> Any:
        if self.cwd:
            command = f"cd {shlex.quote(self.cwd)} || exit\n{command}"
        timeout = {"timeout": self.execution_timeout} if self.execution_timeout else {}
        run = external("windrow.bash").s(command=command, env=self._environment(context), check=False).set(**timeout)
        try:
            ended = run_built_in(self, run)
        except RunError as e:  # such as a timeout
            raise AirflowException(f"the command was stopped: {e}") from e
        if ended["output"]:
            print(ended["output"])
        code, skipped = ended["exit_code"], self.skip_on_exit_code
        if code and code in (skipped if isinstance(skipped, (list, tuple, set)) else [skipped]):
            raise AirflowSkipException(f"the command has ended with exit code {code}, which skips the task")
        if code:
            raise AirflowException(f"the command has failed with exit code {code}: {_last_line(ended['output'])}")
        return self.output_processor(_last_line(ended["output"]))

    def _environment(self, context: Any) -> dict[str, str]:
        """Returns the variables for the command, with those that describe the run."""
        inherited = {} if self.env is not None and not self.append_env else os.environ
        run = context["dag_run"]
        about = {
            "DAG_OWNER": self.owner,
            "DAG_ID": run.dag_id,
            "TASK_ID": self.task_id,
            "LOGICAL_DATE": run.logical_date.isoformat(),
            "TRY_NUMBER": context["ti"].try_number,
            "DAG_RUN_ID": run.run_id,
        }
        return {
            **{name: value for name, value in inherited.items() if name not in _OWN},
            **{f"AIRFLOW_CTX_{name}": str(value) for name, value in about.items()},
            **{name: str(value) for name, value in (self.env or {}).items()},
        }


def _last_line(output: str) -> str:
    return output.rstrip("\n").rpartition("\n")[2]


class BashFunction(BashOperator, PythonOperator):
    """``@task.bash``: runs the command that a function returns."""

    template_fields = (*PythonOperator.template_fields, "env", "cwd")
    template_ext = ()

    def __init__(self, **kwargs: Any) -> None:
        super().__init__(bash_command="", **kwargs)

    def execute(self, context: Any) -> Any:
        def command() -> Any:
            text = call(self.python_callable, self.op_args, self.op_kwargs, context)
            if not isinstance(text, str) or not text.strip():
                raise TypeError(f"the function {self.python_callable.__name__} must return the command as a text")
            return _template.render(text, context, self)

        # After the command has ended, this method runs again. The journal has what the function has returned.
        entry = journal().next("command") or journal().add("command", command())
        return self._run(entry[1], context)
