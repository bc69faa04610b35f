"""Stands in for UDP sockets, which the sandbox lacks.

Clients for metrics and logs expect no answer, and UDP promises no delivery. So packets to an optional host are dropped, as if nothing
listened there. Sending to any other host is refused.
"""

from __future__ import annotations

import _socket
import errno
import os
import socket
from collections.abc import Iterable
from typing import Any, NoReturn

from . import _refusal

hosts: dict[str, str] = {}
"""The names of the addresses that the code has resolved."""


def _are_dropped(host: str) -> bool:
    """Reports whether the project can do without its packets to a name or an address."""
    names = (host, hosts.get(host, host))
    return _refusal.is_optional("package", "socket") or any(_refusal.is_optional("host", name) for name in names)


def check(address: Any) -> None:
    """Refuses the destination of a packet, unless its host is optional."""
    if address is None:
        raise OSError(errno.EDESTADDRREQ, os.strerror(errno.EDESTADDRREQ))
    host = os.fsdecode(address[0])
    if not _are_dropped(host):
        name = hosts.get(host, host)
        problem = f"a task cannot send UDP packets to {name}"
        _refusal.report("host", name, problem)
        raise PermissionError(errno.EACCES, problem)


class _Socket(socket.socket):
    """A UDP socket. Its descriptor is one end of an idle pair, so selectors find it writable and never readable."""

    def __init__(self, family: int = -1, type: int = -1, proto: int = -1, fileno: None = None) -> None:
        own, self._other_end = _socket.socketpair()
        super().__init__(socket.AF_INET if family == -1 else family, type, max(proto, 0), own.detach())
        self._peer: Any = None

    def close(self) -> None:
        self._other_end.close()
        super().close()

    def connect(self, address: Any) -> None:
        check(address)
        self._peer = address

    def connect_ex(self, address: Any) -> int:
        self.connect(address)
        return 0

    def getpeername(self) -> Any:
        if self._peer is None:
            raise OSError(errno.ENOTCONN, os.strerror(errno.ENOTCONN))
        return self._peer

    def sendto(self, data: Any, *flags_and_address: Any) -> int:
        check(flags_and_address[-1])
        return memoryview(data).nbytes

    def send(self, data: Any, flags: int = 0) -> int:
        return self.sendto(data, flags, self._peer)

    def sendall(self, data: Any, flags: int = 0) -> None:
        self.send(data, flags)

    def sendmsg(self, buffers: Iterable[Any], ancdata: Any = (), flags: int = 0, address: Any = None) -> int:
        return self.sendto(b"".join(buffers), flags, address or self._peer)

    def _unreachable(self, *args: Any, **options: Any) -> NoReturn:
        raise OSError(errno.ENETUNREACH, "a task cannot receive UDP packets, and has no address for them")

    getsockname = recv = recv_into = recvfrom = recvfrom_into = recvmsg = recvmsg_into = _unreachable


def _new(cls: Any, /, *args: Any, **options: Any) -> Any:
    return _socket.socket.__new__(_Socket if cls is socket.socket and _is_udp(*args, **options) else cls)


def _is_udp(family: int = -1, type: int = -1, proto: int = -1, fileno: int | None = None) -> bool:
    kind = type & ~(socket.SOCK_NONBLOCK | socket.SOCK_CLOEXEC)
    return kind == socket.SOCK_DGRAM and family in (-1, socket.AF_INET, socket.AF_INET6) and fileno is None


def install() -> None:
    """Lets socket.socket create such sockets."""
    socket.socket.__new__ = staticmethod(_new)  # type: ignore[method-assign, assignment]
