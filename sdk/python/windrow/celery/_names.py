"""Translates Celery's names, which can be any text, to those that a server accepts.

A valid name stays as it is. Any other one becomes its readable part with a digest, such as ``billing-charge--1f0c2a9d77b4``. So
two names never get the same translation.
"""

from __future__ import annotations

import hashlib
import re
from typing import Any

DEFAULT_QUEUE = "default"
"""The name that the application's ``task_default_queue`` has on the server."""

_TASK = re.compile(r"[A-Za-z_][A-Za-z0-9_.-]{0,254}")
_OBJECT = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.:-]{0,127}")
_ID = re.compile(r"(?!\.\.?$)[ -.0-~]{1,128}")  # it is also a part of paths and of state keys
_DIGEST = re.compile(r"--[0-9a-f]{12}\Z")


def task(name: str) -> str:
    return _translate(name, _TASK)


def schedule(name: str) -> str:
    return _translate(name, _OBJECT)


def id(text: Any) -> str:
    return _translate(str(text), _ID)


def queue(name: str, default: str) -> str:
    """Returns the name of a queue. ``default`` is the setting ``task_default_queue``."""
    if name == default:
        return DEFAULT_QUEUE
    return _with_digest(name) if name == DEFAULT_QUEUE else _translate(name, _OBJECT)


def _translate(name: str, valid: re.Pattern[str]) -> str:
    return name if valid.fullmatch(name) and not ("--" in name and _DIGEST.search(name)) else _with_digest(name)


def _with_digest(name: str) -> str:
    readable = re.sub(r"[^A-Za-z0-9_.]+", "-", name).strip("-.")[:100]
    return f"{'' if readable[:1].isalpha() else '_'}{readable}--{digest(name)[:12]}"


def digest(name: Any) -> str:
    """Returns 32 hexadecimal digits that stand for a name."""
    return hashlib.sha256(str(name).encode("utf-8", "surrogatepass")).hexdigest()[:32]


def database_beat(app: Any) -> str:
    """Returns the name of the schedule that runs django-celery-beat."""
    return schedule(f"django-celery-beat.{app.main}")
