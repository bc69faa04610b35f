"""Shell scripts."""

from __future__ import annotations

from typing import Any

from windrow import Retry, task


@task(name="bash", capabilities=["connection:*"])
def run_bash(
    command: str,
    env: dict[str, str] | None = None,
    stdin: Any = None,
    check: bool = True,
    optional_programs: list[str] | None = None,
    report_files: bool = False,
) -> Any:
    """Runs a script in bash, and returns its output. An exit code other than 0 is an error of type command_failed.

    With check=false, any exit code is fine. The result is an object with exit_code and output, which includes stderr.
    With report_files, the result is such an object, too, and lists the files that the script has opened.
    A missing program or option is always an error of type command_not_found, unless the program is in optional_programs.
    """
    # Workers do not run this function, but the shell that windrowd contains (runtime/builtin/bash).
    raise Retry("this worker has no shell: upgrade its windrowd", after="1m")
