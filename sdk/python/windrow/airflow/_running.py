"""The task of a DAG that runs at the moment."""

from typing import Any

context: Any = None
"""Its context. It is None while the files are imported."""
