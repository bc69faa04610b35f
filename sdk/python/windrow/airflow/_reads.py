"""Observes whether the top level of a DAG file reads something that can change, such as the clock or a variable."""

from __future__ import annotations

import contextlib
import functools
import json
import signal
import sys
import types
from collections.abc import Iterator
from typing import Any

from .. import _traceback
from .._standins import _missing_files
from .._tasks import _host
from ._exceptions import AirflowTaskTimeout

CLOCK = "reads the clock"
FILES = "looks for files"

_SOURCES = {
    **dict.fromkeys("now utcnow today time time_ns localtime gmtime ctime asctime".split(), CLOCK),
    **dict.fromkeys("urandom random getrandbits".split(), "draws a random number"),
    **dict.fromkeys("listdir scandir stat access open".split(), FILES),
    **dict.fromkeys("connect getaddrinfo".split(), "uses the network"),
}
"""The names of the compiled functions of the standard library whose results change."""

_IN_PYTHON = {"airflow", "pendulum", "kubernetes", "docker", "pytz", "dateutil", "jinja2", *sys.stdlib_module_names}
"""The packages that can read only through these. Others can have compiled code that nobody can observe."""

_TOOL = 4  # of sys.monitoring; it has no reserved use
_TIMEOUT = 30  # seconds, as Airflow's dagbag_import_timeout


class Reads:
    """Answers the requests of DAG files for variables and connections while no task runs, and notes what they read."""

    def __init__(self, settings: dict[str, Any]) -> None:
        self._settings = settings
        self.variables: set[str] = set()
        self.connections: set[str] = set()
        self._found: dict[str, str] = {}
        self._changed: dict[str, Any] = {}  # by Variable.set, which an upload must not carry out
        self._seconds = 0

    @contextlib.contextmanager
    def watch(self) -> Iterator[None]:
        """Observes all calls in the block."""
        host, _host.call = _host.call, functools.partial(self._answer, _host.call)
        monitoring: Any = getattr(sys, "monitoring", None)
        if monitoring:
            monitoring.use_tool_id(_TOOL, "windrow")
            monitoring.register_callback(_TOOL, monitoring.events.CALL, self._called)
            monitoring.set_events(_TOOL, monitoring.events.CALL)
        try:
            yield
        finally:
            _host.call = host
            if monitoring:
                monitoring.set_events(_TOOL, 0)
                monitoring.free_tool_id(_TOOL)

    @contextlib.contextmanager
    def of_file(self) -> Iterator[dict[str, str]]:
        """Returns what the block reads, each with its first place. It ends a block that takes too long."""
        self._found, self._changed, self._seconds = {} if hasattr(sys, "monitoring") else {CLOCK: ""}, {}, 0
        handler = signal.signal(signal.SIGALRM, self._tick)
        signal.setitimer(signal.ITIMER_REAL, 1, 1)
        try:
            yield self._found
        finally:
            signal.setitimer(signal.ITIMER_REAL, 0)
            signal.signal(signal.SIGALRM, handler)
            self._found = {}

    def _tick(self, _: int, frame: types.FrameType | None) -> None:
        self._seconds += bool(_place(frame))  # the import of a package does not count
        if self._seconds >= _TIMEOUT:
            raise AirflowTaskTimeout(f"the import takes more than {_TIMEOUT} seconds: do slow work in a task")

    def _note(self, what: str) -> None:
        if what not in self._found and (place := _place(sys._getframe(2), what == FILES)):
            self._found[what] = place

    def _answer(self, host: Any, operation: int, data: bytes = b"") -> Any:
        if operation == _host.VARIABLE:
            name = data.decode()
            self.variables.add(name)
            self._note(f"reads the variable {name}")
            value = self._changed.get(name, self._settings.get("variables", {}).get(name))
            return b"" if value is None else json.dumps(value).encode()
        if operation == _host.SET_VARIABLE:
            change = json.loads(data)
            self._note(f"sets the variable {change['name']}")
            self._changed[change["name"]] = change.get("value")
            return b""
        if operation == _host.DESCRIBE:
            name = data.decode()
            self.connections.add(name)
            self._note(f"reads the connection {name}")
            return json.dumps(self._settings.get("connections", {}).get(name)).encode()
        self._note("calls the server")
        return host(operation, data)

    def _called(self, code: types.CodeType, offset: int, function: Any, first: Any) -> Any:
        """Receives each call of the user's code, and the first one at each place in other code."""
        if type(function) is _missing_files.Watched:
            function = function.function
        kind = type(function)  # isinstance would evaluate lazy objects
        if code.co_filename.startswith(("<frozen importlib", _missing_files.watch.__code__.co_filename)):
            pass
        elif kind in (types.BuiltinFunctionType, types.MethodDescriptorType) and (what := _source(function)):
            return self._note(what)
        elif _traceback.package(code.co_filename) is None:
            owner = (
                function
                if issubclass(kind, (type, types.FunctionType, types.MethodType, types.BuiltinFunctionType))
                else kind
            )
            module = sys.modules.get(getattr(owner, "__module__", None) or getattr(function, "__module__", None) or "")
            package = _traceback.package(getattr(module, "__file__", None) or "")
            return (
                self._note(f"calls {package}") if package and package.removesuffix(".pyc") not in _IN_PYTHON else None
            )
        return sys.monitoring.DISABLE  # type: ignore[attr-defined, unused-ignore]


def _source(function: Any) -> str:
    """Returns what a compiled function reads, or ""."""
    if function.__name__ == "strftime":
        return CLOCK if getattr(function, "__module__", None) == "time" else ""
    return _SOURCES.get(function.__name__, "")


def _place(frame: types.FrameType | None, is_direct: bool = False) -> str:
    """Returns the line of the user's code that runs, or "" if it only imports a package. ``is_direct`` also excludes calls of packages."""
    while frame:
        name = frame.f_code.co_filename
        if _traceback.package(name) is None and not name.startswith("<"):
            return _traceback.position(name, frame.f_lineno)
        is_standard = str(frame.f_globals.get("__name__")).partition(".")[0] in sys.stdlib_module_names
        if name.startswith("<frozen importlib") or (is_direct and not is_standard):
            break
        frame = frame.f_back
    return ""
