"""Makes the module socket give real answers or refuse.

The host connects by name, so the runtime gives each name a placeholder address. That is enough for code that only passes the address
to ``connect``. Other code gets the node's answer. The addresses of connections stay hidden: packages get the placeholder for them,
because drivers resolve a name before they connect, and the project's own code is refused.
"""

from __future__ import annotations

import _socket
import contextlib
import ipaddress
import json
import os
import socket
import sys
from typing import Any, NoReturn

from .. import _traceback
from .._tasks import _host
from . import _datagrams, _refusal

_CONNECTORS = ("socket", "urllib3.util.connection", "redis.connection", "psycopg._conninfo_attempts")
"""These modules only connect to the addresses that they resolve, so a placeholder saves them a host call."""

OWN_NAME = 'the host name in the sandbox is "windrow": if the result depends on it, read the name from a setting'

_LOOPBACK = "127.0.0.1"
_PLACEHOLDERS = ipaddress.ip_network("198.18.0.0/15")
_ONLY_TCP = "a task cannot use UDP, raw or Unix sockets: use TCP"
_AF_UNIX = 1
_HOST_NOT_FOUND = 1  # of h_errno

_names: dict[str, str] = {}
"""The names of resolved addresses, for tasks that may connect only to listed names."""

_getaddrinfo, _create, _connect = socket.getaddrinfo, socket.socket.__init__, socket.socket.connect


def install() -> None:
    """Replaces the functions, before packages import them."""
    for function in (getaddrinfo, gethostbyname, gethostbyname_ex, gethostbyaddr, getnameinfo, gethostname):
        setattr(socket, function.__name__, function)
    for method in (bind, connect, connect_ex, getpeername):
        setattr(socket.socket, method.__name__, method)
    socket.socket.__init__ = _checked_create  # type: ignore[method-assign]
    vars(socket)["AF_UNIX"] = _AF_UNIX  # or code would catch an AttributeError before it is refused


def _checked_create(self: socket.socket, family: int = -1, type: int = -1, proto: int = -1, fileno: Any = None) -> None:
    try:
        _create(self, family, type, proto, fileno)
    except OSError:
        kind = type & ~(socket.SOCK_NONBLOCK | socket.SOCK_CLOEXEC)
        if kind in (socket.SOCK_DGRAM, socket.SOCK_RAW) or family == socket.AF_UNIX:
            _refusal.report("package", "socket", _ONLY_TCP)
        elif family == socket.AF_INET6 and _project_line():
            _refusal.report("package", "socket", "a task cannot create IPv6 sockets: connect by name")
        raise


def bind(self: socket.socket, address: Any) -> None:
    if sys._getframe(1).f_code.co_name != "_has_ipv6":  # urllib3's probe
        _refusal.report(
            "package", "socket", "a task cannot listen on a port, or choose the address that it connects from"
        )
    _socket.socket.bind(self, address)


def _project_line() -> str:
    """Returns the project's line that has called the module socket, or "" if the caller is a package."""
    frame = sys._getframe(1)
    while frame.f_back and frame.f_globals.get("__name__") in (__name__, "socket"):
        frame = frame.f_back
    file = frame.f_code.co_filename
    return _traceback.position(file, frame.f_lineno) if _traceback.package(file) is None else ""


def getpeername(self: socket.socket) -> Any:
    address = _socket.socket.getpeername(self)
    is_projects = _traceback.package(sys._getframe(1).f_code.co_filename) is None  # repr calls it, too
    if is_projects and ipaddress.ip_address(address[0]) in _PLACEHOLDERS:
        problem = (
            "only the node knows the address that it has connected to: resolve the name, and connect to the result"
        )
        _refusal.refuse_part("socket", OSError(problem))
    return address


def gethostname() -> str:
    """Warns of settings that are derived from the name of the machine, such as the sender of mails."""
    if not _refusal.in_attempt and (line := _project_line()):
        _refusal.warnings.append(f"{line}: {OWN_NAME}")
    return _socket.gethostname()


def connect(self: socket.socket, address: Any) -> None:
    try:
        _connect(self, _by_name(address))
    except PermissionError:
        _refusal.stop_if_refused()
        raise


def connect_ex(self: socket.socket, address: Any) -> int:
    if code := _socket.socket.connect_ex(self, _by_name(address)):
        _refusal.stop_if_refused()
    return code


def _by_name(address: Any) -> Any:
    return (_names.get(address[0], address[0]), *address[1:]) if _names else address


def getaddrinfo(host: Any, port: Any, family: int = 0, type: int = 0, proto: int = 0, flags: int = 0) -> list[Any]:
    if host and type == socket.SOCK_DGRAM:
        return [_udp_address(os.fsdecode(host), port)]
    if host and type == socket.SOCK_RAW:
        _refusal.report("package", "socket", _ONLY_TCP)
    if host and (family == socket.AF_INET6 or _is_public_ipv6(os.fsdecode(host))):
        _refusal.report("package", "socket", "a task cannot use IPv6 addresses: connect by name")
    placeholders = _getaddrinfo(host, port, family, type, proto, flags)  # this also checks the arguments
    if host is None or sys._getframe(1).f_globals.get("__name__") in _CONNECTORS:
        return placeholders
    *kind, address = placeholders[0]
    return [(*kind, (found, address[1])) for found in _addresses(host, int(address[1]))]


def _udp_address(host: str, port: Any) -> Any:
    """Returns an item of getaddrinfo with a placeholder. No packet leaves the sandbox, so clients need no real address."""
    if _project_line():
        _datagrams.check((host, port))
    address = _getaddrinfo(host, port, socket.AF_INET, socket.SOCK_STREAM)[0][4]
    _datagrams.hosts[str(address[0])] = host
    return socket.AF_INET, socket.SOCK_DGRAM, socket.IPPROTO_UDP, "", address


def gethostbyname(host: Any) -> str:
    address = _addresses(host)[0]
    _datagrams.hosts[address] = os.fsdecode(host)
    return address


def gethostbyname_ex(host: Any) -> tuple[str, list[str], list[str]]:
    return os.fsdecode(host), [], _addresses(host)


def gethostbyaddr(host: Any) -> tuple[str, list[str], list[str]]:
    host = os.fsdecode(host)
    if host in (_LOOPBACK, "localhost", _socket.gethostname()):
        return "localhost" if host == _LOOPBACK else host, [], [_LOOPBACK]
    address = host if _is_address(host) else _addresses(host)[0]
    answer = _resolve(address, 0) if ipaddress.ip_address(address).is_global else {}
    if not answer:
        _refuse(host, f"a task can look up the names of public addresses only, not that of {host}", socket.herror)
    if not answer["found"]:
        raise socket.herror(_HOST_NOT_FOUND, "Unknown host")
    return answer["found"][0], answer["found"][1:], [address]


def getnameinfo(sockaddr: Any, flags: int) -> tuple[str, str]:
    address, port, *_ = sockaddr
    if not _is_address(address):
        raise _unknown_name()
    service = str(port)
    if not flags & socket.NI_NUMERICSERV:
        with contextlib.suppress(OSError):  # most ports have no name
            service = socket.getservbyport(port, "tcp")
    try:
        return address if flags & socket.NI_NUMERICHOST else gethostbyaddr(address)[0], service
    except socket.herror:
        if flags & socket.NI_NAMEREQD:
            raise _unknown_name() from None
        return address, service


def _addresses(host: Any, port: int = 0) -> list[str]:
    """Returns the IPv4 addresses of a host."""
    name = os.fsdecode(host).encode("idna").decode()
    if name in ("", "localhost", _socket.gethostname()) or _is_address(name):
        return [_socket.gethostbyname(name)]
    answer = _resolve(name, port)
    if answer and not answer["found"]:
        raise _unknown_name()
    if found := [address for address in answer.get("found", ()) if ":" not in address]:
        if answer["by_name"]:
            _names.update(dict.fromkeys(found, name))
        return found
    if _traceback.package(sys._getframe(2).f_code.co_filename) is None:
        problem = (
            f"the address of {name} is not available: tasks see only those of public IPv4 hosts without a connection"
        )
        _refuse(name, f"{problem}. Connect by name instead", socket.gaierror)
    return [_socket.gethostbyname(name)]


def _resolve(host: str, port: int) -> dict[str, Any]:
    """Returns the node's answer. It is empty if the node does not tell."""
    try:
        answer: dict[str, Any] = json.loads(
            _host.call(_host.RESOLVE, json.dumps({"host": host, "port": port}).encode())
        )
    except _host.HostError as e:
        if e.args[0] == _host.UNREACHABLE:
            raise socket.gaierror(socket.EAI_AGAIN, "Temporary failure in name resolution") from None
        _refusal.stop_if_refused()
        return {}
    return {} if answer["hidden"] else answer


def _is_address(host: str) -> bool:
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return True


def _is_public_ipv6(host: str) -> bool:
    return ":" in host and _is_address(host) and ipaddress.ip_address(host).is_global


def _unknown_name() -> OSError:
    return socket.gaierror(socket.EAI_NONAME, "Name or service not known")


def _refuse(host: str, message: str, error: type[OSError]) -> NoReturn:
    _refusal.report("host", host, message)
    raise error(socket.EAI_NONAME, message)
