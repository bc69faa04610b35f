"""Selects the templates to preload. Most templates of a large project are web pages, which its tasks never render."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable

from .._sandbox import _packages

_MAX_BYTES = 256 << 10  # for each engine; parsing this much takes about a second
_MIN_BYTES = 1 << 10  # that a template counts as

_EXTENSIONS = (".html", ".htm", ".txt", ".text", ".md", ".xml", ".eml", ".sql", ".j2", ".jinja", ".jinja2")
_OF_MESSAGE = re.compile(r"mail|notif|message|report|invoice|\.txt$", re.IGNORECASE)


def select(folders: Iterable[str]) -> list[str]:
    """Returns the names of templates in the folders, relative to them. Messages come first, and packages add only those."""
    found: list[tuple[bool, bool, str, int]] = []
    for root in folders:
        of_package = root.startswith(_packages.FOLDER)
        for folder, inner, files in os.walk(root):
            inner[:] = [name for name in inner if os.path.join(folder, name) != _packages.FOLDER]
            for path in (os.path.join(folder, file) for file in files if file.endswith(_EXTENSIONS)):
                name = os.path.relpath(path, root)
                is_page = not _OF_MESSAGE.search(os.path.join(os.path.basename(root), name))
                if not (of_package and is_page):
                    found.append((is_page, of_package, name, max(os.path.getsize(path), _MIN_BYTES)))
    names, left = [], _MAX_BYTES
    for _, _, name, size in sorted(found):
        if size <= left and name not in names:
            names.append(name)
            left -= size
    return names
