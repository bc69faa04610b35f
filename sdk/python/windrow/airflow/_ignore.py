"""Lists the files of a DAG folder that ``.airflowignore`` does not exclude, as Airflow's find_path_from_directory does."""

from __future__ import annotations

import fnmatch
import glob
import os
import re
from collections.abc import Iterator
from typing import NamedTuple

_IGNORE_FILE = ".airflowignore"


class _Rule(NamedTuple):
    """A line of an ignore file."""

    pattern: str
    folder: str
    """The folder of the ignore file within the DAG folder, such as "" or "sales/"."""

    def matches_regexp(self, path: str) -> bool:
        """Searches the whole path, also for a rule in a subfolder. It raises re.error for an invalid pattern."""
        return re.search(self.pattern, path) is not None

    def matches_glob(self, path: str, is_folder: bool) -> bool:
        """Matches as in .gitignore: a pattern with an inner slash starts at its own folder, all others match a name."""
        pattern = self.pattern.removeprefix("!").rstrip()
        if not pattern.strip("/") or (pattern.endswith("/") and not is_folder):
            return False
        names = path.removeprefix(self.folder).split("/")
        return _starts_with(
            names if "/" in pattern.rstrip("/") else names[-1:], pattern.strip("/").split("/"), is_folder
        )


def _starts_with(names: list[str], patterns: list[str], is_folder: bool) -> bool:
    """Reports whether the first names of a path match the parts of a glob."""
    if not patterns:
        return True
    if patterns == ["**"]:
        return bool(names) or is_folder
    if patterns[0] == "**":
        return any(_starts_with(names[skipped:], patterns[1:], is_folder) for skipped in range(len(names) + 1))
    pattern = re.sub(r"\\(.)", lambda escaped: glob.escape(escaped[1]), patterns[0].replace("[^", "[!"))
    return bool(names) and fnmatch.fnmatchcase(names[0], pattern) and _starts_with(names[1:], patterns[1:], is_folder)


def _is_ignored(path: str, is_folder: bool, rules: list[_Rule], syntax: str) -> bool:
    is_ignored = False
    for rule in rules:
        if syntax == "glob":
            if rule.matches_glob(path, is_folder):
                is_ignored = not rule.pattern.startswith("!")
            continue
        try:
            is_ignored = is_ignored or rule.matches_regexp(path)
        except re.error:  # Airflow skips such a line
            is_ignored = is_ignored or (syntax == "regexp or glob" and rule.matches_glob(path, is_folder))
    return is_ignored


def files(root: str, syntax: str) -> list[str]:
    """Returns the paths of the files within a folder, in the order of their names.

    The syntax is "glob", "regexp", or "regexp or glob", which reads only invalid regular expressions such as ``*_old.py`` as globs.
    """
    return list(_walk(root, "", [], syntax))


def _walk(root: str, folder: str, rules: list[_Rule], syntax: str) -> Iterator[str]:
    names = sorted(os.listdir(os.path.join(root, folder)))
    if _IGNORE_FILE in names:
        with open(os.path.join(root, folder, _IGNORE_FILE), encoding="utf-8") as file:
            lines = [re.sub(r"\s*#.*", "", line) for line in file.read().split("\n")]
        rules = rules + [_Rule(line, folder) for line in lines if line]
    for name in names:
        if name.startswith(".") or name in ("site-packages", "__pycache__"):
            continue
        is_folder = os.path.isdir(os.path.join(root, folder, name))
        if not _is_ignored(folder + name, is_folder, rules, syntax):
            yield from _walk(root, f"{folder}{name}/", rules, syntax) if is_folder else [folder + name]
