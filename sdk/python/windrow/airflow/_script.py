"""Finds the files that a shell script reads or extends, as far as its text shows them."""

from __future__ import annotations

import fnmatch
import os
import re
from typing import NamedTuple

_WORD = r"[^\s;|&()<>]+"
_VARIABLE = re.compile(rf"(?<![^\s;&(])(\w+)=({_WORD})|\$(\w+)|\$\{{(\w+)\}}")
_COMMAND = re.compile(r"\$\([^()]*\)|`[^`]*`")
_READERS = r"awk|base64|cat|cmp|comm|cut|diff|du|find|[ef]?grep|head|join|jq|ls|paste|sed|sort|source|stat|tac|tail|uniq|wc|zcat|\w+sum|for \w+ in"
_USE = re.compile(
    rf"(>>|(?<!<)<|\btee -a |(?:\[|\btest) +(?:! +)?-[efrs] |\b(?:cd|cp|mv) ) *(?:-\w+ +)*({_WORD})|(?<![\w.-])({_READERS}|rm)((?: +(?!-o ){_WORD})+)"
)
_OPERAND = re.compile(rf"(?<![^\s<>])(?!-){_WORD}")
_KEEPS_CONTENT = re.compile(r"\b(?:mkdir|touch) [^;&|\n]*")
_FURTHER_CODE = re.compile(
    r"(?:^|[;&|(]|\b(?:if|then|else|do|exec|time|env|timeout \w+|sh -c) )[ \t]*"
    r"(?:(?:\S*/)?(?:ba)?sh(?![\w.-]| +-\w*c )|(?:source|\.) +[\w./$~]|(?:eval|xargs) |(?!(?:/usr)?/bin/)(?:\.*|\$\{[#\w]+\})/\w|[\w./-]+\.sh\b)",
    re.MULTILINE,
)
_NO_PATH = re.compile(
    r"\$(?!\{)|\$\{(?:#temporary\d+|\d+|NF|PWD)\}"
)  # new files, the folder of the start, and parts of awk and sed


class Use(NamedTuple):
    pattern: str
    appends: bool
    is_computed: bool
    """The pattern has wildcards for the parts that only the shell knows."""
    is_first: bool
    """The script has not named or removed the file before, so it cannot have replaced it."""


def can_read_anything(script: str, env: dict[str, str]) -> bool:
    """Reports whether a script runs further code, or reads a path of which only the shell knows the start."""
    text = _expand(script.replace("\\\n", " "), env)
    listed = tuple(f"${{{name}}}" for name in re.findall(r"\bfor (\w+) in [^$;\n]*[;\n]", text))
    for use in _USE.finditer(text):
        way, names = (use[1] or use[3]).split()[0], _OPERAND.findall(use[2] or use[4])
        for name in names[way.endswith(("grep", "sed", "awk", "jq")) :]:  # their first operand is no file
            is_unknown = name.startswith("$") and not name.startswith(listed) and not _NO_PATH.match(name)
            is_read = way != "rm" and (way != "for" or "*" in name)
            if (
                is_unknown
                and is_read
                and not re.search(rf"(?:(?<!>)>| -o) *{re.escape(name)}(?!{_WORD})", text[: use.start()])
            ):
                return True
    return bool(_FURTHER_CODE.search(re.sub(r"(?m)^\s*#.*", "", text)))


def uses(script: str, env: dict[str, str], folder: str) -> list[Use]:
    """Returns the uses of files by a script that starts in a folder."""
    text, found, removed = _expand(script, env), [], []
    operands = (
        (use, word) for use in _USE.finditer(text) for word in _OPERAND.finditer(text, *use.span(2 if use[1] else 4))
    )
    for use, word in operands:
        way, name = (use[1] or use[3]).strip(), word[0]
        path = os.path.normpath(name if name.startswith("$") else os.path.join(folder, name))
        if way == "cd":
            folder = path
        elif way == "rm":
            removed += [path, f"{path}/*"]
        elif os.path.isabs(path):
            is_first = text.find(name) == word.start() and not any(fnmatch.fnmatch(path, gone) for gone in removed)
            pattern = re.sub(r"\$(\{.*?\}|\w*)", "*", path) + "/*" * (way in ("ls", "find", "du") and "*" not in name)
            found.append(Use(pattern, way in (">>", "tee -a"), "$" in path, is_first))
    return found


def _expand(script: str, env: dict[str, str]) -> str:
    """Replaces known variables by their values. A substituted command becomes an unknown one, and moves before its statement."""
    values, numbers = dict(env), dict[str, int]()

    def replace(found: re.Match[str]) -> str:
        if not found[1]:
            return values.get(name := found[3] or found[4], f"${{{name}}}")
        values[found[1]] = _VARIABLE.sub(replace, found[2])
        return ""

    text = re.sub("[\"']", "", script)
    while found := _COMMAND.search(text):
        start = max(text.rfind(mark, 0, found.start()) for mark in ";&\n") + 1
        number = "temporary" * ("mktemp" in found[0]) + str(numbers.setdefault(found[0], len(numbers)))
        text = f"{text[:start]}{found[0].removeprefix('$')[1:-1]};{text[start : found.start()]}${{#{number}}}{text[found.end() :]}"
    return _KEEPS_CONTENT.sub("", _VARIABLE.sub(replace, text))
