"""Secrets and variables of the namespace."""

from __future__ import annotations

import json
from typing import Any

from . import _host

_REQUIRED: Any = object()


def secret(name: str) -> str:
    """Returns the value of a secret that the task names::

        @task(secrets=["signing"])
        def sign(body: str) -> str:
            return hmac.new(secret("signing").encode(), body.encode(), "sha256").hexdigest()

    The secret must list the task's module. The node masks the value in the log, and refuses results that contain it.
    """
    try:
        return _read(_host.SECRET, "secrets", name).decode()
    except _host.HostError as e:
        raise LookupError(e.args[-1]) from None


def variable(name: str, default: Any = _REQUIRED) -> Any:
    """Returns the value of a variable. If it does not exist, it returns the default, or raises LookupError."""
    if value := _read(_host.VARIABLE, "vars", name):
        return json.loads(value)
    if default is _REQUIRED:
        raise LookupError(f"there is no variable {name}: create it with windrow variable set {name} VALUE")
    return default


def _read(operation: int, kind: str, name: str) -> bytes:
    try:
        return _host.ask(operation, name.encode())
    except RuntimeError as e:  # no task runs
        raise RuntimeError(
            f'{e}. For a value during the import, set NAME = "${{{kind}.{name}}}" in [tool.windrow.env]'
        ) from None
