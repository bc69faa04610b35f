"""Replaces packages with compiled code, which the sandbox cannot load, by modules of this SDK."""

from __future__ import annotations

import importlib.abc
import importlib.machinery
import importlib.util
import os
import sys
from typing import Any

_INSTEAD = {"greenlet": "_greenlet", "orjson": "_orjson", "sqlalchemy.dialects.postgresql.asyncpg": "_asyncpg"}
"""The modules that are replaced, with the file to use."""


class _Finder(importlib.abc.MetaPathFinder):
    def find_spec(self, name: str, path: Any, target: Any = None) -> importlib.machinery.ModuleSpec | None:
        if name not in _INSTEAD:
            return None
        if path and not any(
            os.path.isfile(os.path.join(folder, "psycopg.py")) for folder in path
        ):  # before SQLAlchemy 2
            return None
        return importlib.util.spec_from_file_location(
            name, os.path.join(os.path.dirname(__file__), _INSTEAD[name] + ".py")
        )


def install() -> None:
    """Lets imports find the replacements."""
    sys.meta_path.insert(0, _Finder())
