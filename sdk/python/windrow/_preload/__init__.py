"""Does once, after the import of a module, what each of its attempts would otherwise repeat.

Preloading must change no result. So it only fills caches that a library would fill with the same values at its first use. It runs before
any attempt, so no data of a task can get into an image.
"""

from __future__ import annotations

import _random
import inspect
import os
import pkgutil
import random
import re
import warnings

from .._checks import _connects
from .._errors import DefinitionError
from .._sandbox import _packages, _renew, _run
from .._tasks import _host
from . import _airflow, _django, _jinja, _libraries, _project, _sqlalchemy

_NOTICE = "windrow: preloading"
"""If the log of a failed upload has this line, the host imports the module again, without preloading."""

_MAX_PATTERNS = 4096  # in the cache of re, which would otherwise drop those of the first steps


def call_warm_up(name: str) -> None:
    """Calls the project's warm-up function, such as "shop.tasks:warm_up". Its exceptions fail the upload."""
    try:
        function = pkgutil.resolve_name(name)
    except (AttributeError, ModuleNotFoundError) as e:
        if e.name not in re.split("[.:]", name) and not f"{name.replace(':', '.')}.".startswith(f"{e.name}."):
            raise  # the fault is in the module
        raise DefinitionError(
            f"cannot find the warm-up function {name}: {e}. Correct warm-up in pyproject.toml"
        ) from None
    if not callable(function):
        raise DefinitionError(f"the warm-up {name} is not a function: correct warm-up in pyproject.toml")
    calls_before = _host.early_calls
    with _connects.unreported() as connects, _renew.watching_numpy():
        result = function()
        if inspect.iscoroutine(result):
            _run.wait(result)
    if connects or _host.early_calls > calls_before:
        tried = "to connect" if connects else "to use the cluster, for example for a secret"
        raise DefinitionError(
            f"the warm-up function {name} tried {tried}, and caught the error. Only tasks can do that, "
            "and all of them would keep what it did instead: leave that call out of the warm-up"
        )


def run() -> bool:
    """Prepares the libraries that the module has imported. If it returns False, their state is not fit for an image."""
    _log_notice()
    state = _random.Random.getstate(random._inst)  # the module can have chosen a seed
    cache_size, re._MAXCACHE = re._MAXCACHE, max(re._MAXCACHE, _MAX_PATTERNS)  # type: ignore[attr-defined]
    try:
        with warnings.catch_warnings(), _project.refusing_imports():
            warnings.simplefilter("ignore")
            _airflow.preload()
            _django.preload()
            _jinja.preload()
            _sqlalchemy.preload()
            _libraries.preload()
            _packages.store_own_bytecode()
        return True
    except BaseException:  # also a library's SystemExit
        return False
    finally:
        _random.Random.setstate(random._inst, state)
        re._MAXCACHE = cache_size  # type: ignore[attr-defined]
        _log_notice()  # the host sees only the end of the log


def _log_notice() -> None:
    os.write(1, f"{_NOTICE}\n".encode())  # the module can have replaced sys.stdout
