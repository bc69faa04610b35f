"""Stands in for what libraries import to control processes and users, which do not exist here.

They import it, but rarely use it. For example, sentry-sdk changes billiard.pool, and otherwise says that Celery is not
installed. django-celery-beat depends on a package that imports pwd.
"""

from __future__ import annotations

import errno
import os
import re
import sys
import time
import types
from typing import Any, NoReturn

PROCESSES = re.compile(
    r"(signal|_signal|subprocess|_posixsubprocess|_?multiprocessing)\..*|os\.(system|popen|fork|exec|spawn|posix_spawn|kill|wait|pipe).*"
)
"""Names that the sandbox lacks, because it has no processes."""

NO_PROCESSES = "the sandbox has no processes and signals. To work in parallel, start other tasks"

_NOBODY = 65534  # the id of a user without rights, who has no name here


class SemLock:
    """A semaphore between processes. Nobody can create one."""

    SEM_VALUE_MAX = 2**31 - 1

    def __init__(self, *_: Any) -> None:
        _refuse()


def _refuse(*_: Any) -> NoReturn:
    raise OSError(errno.ENOSYS, NO_PROCESSES)


def _kill(pid: int, signal: int) -> NoReturn:
    raise ProcessLookupError(errno.ESRCH, NO_PROCESSES)


def _unknown(key: Any) -> NoReturn:
    raise KeyError(f"the sandbox has no users and groups, so there is no {key}")


def _nobody() -> int:
    return _NOBODY


def install() -> None:
    """Adds functions for processes and users to os, the modules pwd and grp, and the C module of billiard, which is Celery's copy of multiprocessing."""
    os.kill = _kill
    time.thread_time, time.thread_time_ns = time.process_time, time.process_time_ns  # threads run one after the other
    os.getuid = os.geteuid = os.getgid = os.getegid = _nobody
    _add("_billiard", SemLock=SemLock, sem_unlink=_refuse, send=_refuse, recv=_refuse)
    _add("pwd", getpwuid=_unknown, getpwnam=_unknown, getpwall=list, struct_passwd=tuple)
    _add("grp", getgrgid=_unknown, getgrnam=_unknown, getgrall=list, struct_group=tuple)


def _add(name: str, **members: Any) -> None:
    module = types.ModuleType(name)
    vars(module).update(members)
    sys.modules[name] = module
