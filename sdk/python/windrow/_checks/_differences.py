"""Finds code that runs in a sandbox without an error, but gets other values than on Linux."""

from __future__ import annotations

import dis
import sys
import types
from collections.abc import Iterator

from .._standins import _missing_files, _sockets
from . import _reachable

_HOST_NAMES = ("gethostname", "getfqdn")
_LISTINGS = ("glob", "iglob", "rglob", "iterdir", "listdir", "scandir", "walk")
_OLD_FILES = "if other processes add files to this folder, tasks will not see them: keep such files in S3 or a database"
_LINUX_ERRORS = range(1, 134)  # databases have an errno, too, with larger numbers
_ERRNO = "error numbers in the sandbox differ from Linux's: compare errno with a constant such as errno.ENOENT"
_LOCAL_CACHE = 'LocMemCache is empty at the start of each attempt: use Redis or the database in CACHES["default"]'


def find(function: types.FunctionType) -> Iterator[tuple[int, str]]:
    """Yields the lines of a function with what differs there."""
    texts = dict.fromkeys(_HOST_NAMES, _sockets.OWN_NAME)
    if _missing_files.is_watching():  # it cannot tell a complete folder from an outdated copy
        texts |= dict.fromkeys(_LISTINGS, _OLD_FILES)
    if _is_local_cache(function.__globals__.get("cache")):
        texts["cache"] = _LOCAL_CACHE
    for code in _reachable.codes(function.__code__):
        if {"errno", *texts}.isdisjoint(code.co_names):
            continue
        steps = list(dis.get_instructions(code))
        for step, second, third in zip(steps, steps[1:], steps[2:]):
            if step.opcode not in dis.hasname:
                continue
            line = getattr(getattr(step, "positions", None), "lineno", None) or code.co_firstlineno
            if step.argval in texts:
                yield line, texts.pop(step.argval)
            elif step.argval == "errno" and _is_error_number(second) and third.opname in ("COMPARE_OP", "CONTAINS_OP"):
                yield line, _ERRNO


def _is_error_number(step: dis.Instruction) -> bool:
    values = step.argval if isinstance(step.argval, (tuple, frozenset)) else [step.argval]
    return step.opname in ("LOAD_CONST", "LOAD_SMALL_INT") and any(value in _LINUX_ERRORS for value in values)


def _is_local_cache(value: object) -> bool:
    """Reports whether a value is Django's default cache, and that is in the memory of the process."""
    django = sys.modules.get("django.core.cache")
    if not django or value is not django.cache:
        return False
    return str(django.caches.settings.get("default", {}).get("BACKEND")).endswith(".LocMemCache")
