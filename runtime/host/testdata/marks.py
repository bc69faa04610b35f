"""A task that leaves marks everywhere, and reports those of earlier attempts."""

import builtins
import contextvars
import decimal
import gc
import json
import locale
import logging
import os
import random
import secrets
import signal
import sys
import tempfile
import threading
import time
import uuid
import warnings
from pathlib import Path

from windrow import task

loaded = time.monotonic() - time.time()
calls = 0
kept = []
local = threading.local()
variable = contextvars.ContextVar("variable", default=0)


class Counter:
    total = 0


def state():
    """Returns everything that an attempt changes, as a text."""
    return json.dumps(
        {
            "module variable": calls,
            "list": len(kept),
            "class": Counter.total,
            "thread local": getattr(local, "value", 0),
            "context variable": variable.get(),
            "builtins": hasattr(builtins, "mark"),
            "modules": "mark" in sys.modules or "colorsys" in sys.modules,
            "path": len(sys.path),
            "recursion limit": sys.getrecursionlimit(),
            "switch interval": sys.getswitchinterval(),
            "environment": sorted(os.environ),
            "directory": os.getcwd(),
            "files": sorted(str(entry) for entry in os.walk(tempfile.gettempdir())),
            "descriptors": os.open("/tmp/descriptor", os.O_CREAT | os.O_RDWR),
            "decimal": decimal.getcontext().prec,
            "garbage": gc.get_threshold(),
            "locale": locale.setlocale(locale.LC_ALL),
            "log handlers": len(logging.getLogger().handlers),
            "log level": logging.getLogger().level,
            "warnings": len(warnings.filters),
            "encoder": hasattr(json.JSONEncoder, "mark"),
            "signal": str(signal.getsignal(signal.SIGINT)),
            "file": Path(__file__).stat().st_size,
        }
    )


first = None


@task
def leave(number: int) -> list:
    """Returns the state before any change, and random values."""
    global calls
    before = state()
    since = time.monotonic() - time.time() - loaded
    values = [random.getrandbits(60), secrets.randbits(60), uuid.uuid4().int & (1 << 60) - 1, int.from_bytes(os.urandom(7), "little")]
    calls += 1
    kept.append(bytearray(number % 50 * 10_000))
    Counter.total += 1
    local.value = variable_value = number + 1
    variable.set(variable_value)
    builtins.mark = number
    sys.modules["mark"] = sys
    if number % 10 == 0:
        import colorsys  # noqa: F401
    sys.path.append("/tmp")
    sys.setrecursionlimit(500 + number % 100)
    sys.setswitchinterval(0.01)
    os.environ["MARK"] = str(number)
    Path("/tmp/mark").mkdir()
    Path("/tmp/mark/file").write_text("x" * (number % 5000))
    with open(__file__, "a") as f:
        f.write("#")
    os.chdir("/tmp/mark")
    open("left open", "w").write("x")
    decimal.getcontext().prec = 5
    gc.set_threshold(number + 1)
    logging.getLogger().addHandler(logging.NullHandler())
    logging.getLogger().setLevel(1 + number % 40)
    warnings.simplefilter("ignore")
    json.JSONEncoder.mark = number
    random.seed(1)
    if number % 31 == 0:
        raise ValueError("a mark, too")
    if number % 970 == 0:
        kept.append(bytearray(30_000_000))  # the memory grows
    if number % 1010 == 0:
        os._exit(0)
    return [before, since, *map(str, values)]
