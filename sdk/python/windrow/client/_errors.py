"""The exceptions of the clients. The same names exist in Go and TypeScript."""

from __future__ import annotations

import socket
import ssl
from typing import Any

from .._errors import TaskError


class APIError(TaskError):
    """A server has refused a request. The message says what to do."""

    def __init__(self, status: int, problem: dict[str, Any]) -> None:
        self.status = status
        self.code = str(problem.get("code", ""))
        """A stable name such as ``module_not_found``. It is empty if something other than Windrow has answered."""
        self.field: str | None = problem.get("field")
        """The path of the invalid field, if any."""
        self.line: int | None = problem.get("line")
        """The number of the invalid call in a batch, counted from 1."""
        self.id: str | None = problem.get("id")
        """The id of the unfinished task with the same unique key, if the code is ``duplicate``."""
        self.incident: str | None = problem.get("incident")
        """Identifies an internal error in the log of the node."""
        message = problem.get("detail") or problem.get("title") or f"HTTP status {status}"
        if self.code == "module_not_found":
            message += ". On the command line, use `windrow push`. If the module has another name there, set WINDROW_MODULE to that name"
        super().__init__(message)


class UnreachableError(ConnectionError):
    """No server has answered in time."""

    def __init__(self, servers: list[str], unknown: bool, key: str | None, cause: object) -> None:
        self.servers = servers
        self.unknown = unknown
        """Whether the request may have changed something. It is safe to repeat it with the same ``key``."""
        self.key = key
        """The idempotency key of a POST request."""
        text = f"no response from {', '.join(servers)}: {cause or type(cause).__name__}"
        if unknown:
            text += " (the request may have been carried out"
            text += f"; it is safe to repeat it with the idempotency key {key})" if key else ")"
        elif isinstance(cause, NotSent):
            text += f". {cause.advice}"
        super().__init__(text)


class StreamInterruptedError(ConnectionError):
    """A stream was cut off, and no server continues it. To go on later, pass ``after`` to the method that returned it."""

    def __init__(self, after: str, cause: object) -> None:
        self.after = after
        super().__init__(f"the stream was interrupted: {cause}")


class BatchError(Exception):
    """Only the first calls of a long list were accepted. ``__cause__`` is the error of the batch that failed."""

    def __init__(self, ids: list[str], cause: object) -> None:
        self.ids = ids
        """The ids of the accepted tasks, in the order of their calls."""
        super().__init__(f"after {len(ids)} calls were accepted: {cause}")


class NotSent(ConnectionError):
    """A request has certainly not reached a server. If ``hopeless``, a repeat cannot help."""

    def __init__(self, cause: object) -> None:
        is_untrusted = isinstance(cause, ssl.SSLError)
        self.hopeless = is_untrusted or isinstance(cause, socket.gaierror)
        self.advice = "Start a Windrow server there, or set WINDROW_SERVER"
        if is_untrusted:
            self.advice = "Set WINDROW_TLS_CA to the file with the certificate authority of the cluster"
        super().__init__(str(cause))
