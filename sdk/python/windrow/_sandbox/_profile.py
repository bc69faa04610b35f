"""Profiles an attempt, for ``windrow task run --profile``."""

from __future__ import annotations

import cProfile
import os
import pstats
import sys
import textwrap
from collections.abc import Callable
from typing import Any

OUTPUT = "/tmp/windrow-profile.prof"
"""The file for pstats, which the call lists in its outputs."""

_SHOWN_FUNCTIONS = 30
_SHOWN_MODULES = 40

_COMPILERS = {
    "Python files": ("importlib._bootstrap_external>", "source_to_code"),
    "regular expressions": ("/re/_compiler.py", "compile"),
    "Django templates": ("/django/template/base.py", "compile_nodelist"),
    "Jinja templates": ("/jinja2/environment.py", "compile"),
}
"""The function that compiles each kind of thing, with the end of its file's name."""

_IMPORTER = ("importlib._bootstrap>", "_find_and_load")


def run(attempt: Callable[[], int]) -> int:
    """Runs an attempt under the profiler. It writes a summary to the log, also after a failure, and all figures to OUTPUT."""
    before = set(sys.modules)
    profiler = cProfile.Profile()
    try:
        return profiler.runcall(attempt)
    finally:
        imported = [name for name in sys.modules if name not in before]
        with open(1, "w", encoding="utf-8", closefd=False) as log:  # the task can have replaced sys.stdout
            stats = pstats.Stats(profiler, stream=log)
            stats.dump_stats(OUTPUT)
            repeated = summary(stats, imported)
            _shorten_paths(stats).sort_stats(pstats.SortKey.CUMULATIVE).print_stats(_SHOWN_FUNCTIONS)
            log.write(repeated)


def summary(stats: Any, imported: list[str]) -> str:
    """Describes what the attempt has imported and compiled, which each attempt repeats."""
    lines = []
    if imported:
        more = ", ..." if len(imported) > _SHOWN_MODULES else ""
        lines.append(f"Imported modules: {len(imported)} in {_total(stats, *_IMPORTER)[1] * 1000:.0f} ms")
        lines += textwrap.wrap(
            ", ".join(imported[:_SHOWN_MODULES]) + more, 100, initial_indent="  ", subsequent_indent="  "
        )
    for kind, function in _COMPILERS.items():
        calls, seconds = _total(stats, *function)
        if calls:
            lines.append(f"Compiled {kind}: {calls} in {seconds * 1000:.0f} ms")
    if not lines:
        return "The attempt imported and compiled nothing.\n"
    lines.append("Each attempt repeats this work. To do it only once, set warm-up in [tool.windrow].")
    return "\n".join(lines) + "\n"


def _total(stats: Any, file: str, function: str) -> tuple[int, float]:
    """Returns the number of calls of a function, and their cumulative time in seconds."""
    for (path, _, name), (_, calls, _, seconds, _) in stats.stats.items():
        if name == function and path.endswith(file):
            return calls, seconds
    return 0, 0.0


def _shorten_paths(stats: Any) -> pstats.Stats:
    """Removes the folders of sys.path from the files' names. pstats.strip_dirs would leave only base.py."""
    folders = sorted((os.path.join(folder, "") for folder in sys.path), key=len, reverse=True)

    def shorten(path: str) -> str:
        return next((path.removeprefix(folder) for folder in folders if path.startswith(folder)), path)

    stats.stats = {(shorten(path), line, name): figures for (path, line, name), figures in stats.stats.items()}
    stats.fcn_list = None
    return stats  # type: ignore[no-any-return]
