"""Lets the host start TLS on a stream that it does not protect yet, such as one to the public internet. See docs/abi.md."""

from __future__ import annotations

import ssl
from typing import Any

import _windrow

_REQUEST, _ANSWER = b"\x16windrow-tls ", b"\x17windrow-tls "

_wrap_socket = ssl.SSLContext.wrap_socket


def install() -> None:
    """Replaces the parts of the runtime's module ssl that refuse such streams."""
    ssl.SSLContext.wrap_socket = wrap_socket  # type: ignore[method-assign, assignment]
    ssl.SSLObject.do_handshake = do_handshake  # type: ignore[method-assign]


def wrap_socket(
    self: Any,
    sock: Any,
    server_side: bool = False,
    do_handshake_on_connect: bool = True,
    suppress_ragged_eofs: bool = True,
    server_hostname: Any = None,
    session: Any = None,
) -> Any:
    if server_side or _windrow.is_secure(sock.fileno()):
        return _wrap_socket(self, sock, server_side, server_hostname=server_hostname)
    timeout = sock.gettimeout()
    secure: Any = ssl.SSLSocket(sock.family, sock.type, sock.proto, sock.detach())
    secure.context, secure.server_hostname = self, server_hostname
    try:
        secure.settimeout(timeout or None)
        secure.sendall(_request(self, server_hostname))
        answer = bytearray()
        while not _is_complete(answer) and (byte := secure.recv(1)):  # what follows is the server's
            answer += byte
        _check(answer, server_hostname)
        secure.settimeout(timeout)
    except BaseException:
        secure.close()
        raise
    return secure


def do_handshake(self: Any) -> None:
    """Is called again until it raises no SSLWantReadError. The caller sends and receives the bytes."""
    if not hasattr(self, "_answer"):
        if _windrow.is_host_secure(self.server_hostname or ""):
            return
        self._answer = bytearray()
        self._outgoing.write(_request(self.context, self.server_hostname))
    while not _is_complete(self._answer) and not self._incoming.eof:
        if not self._incoming.pending:
            raise ssl.SSLWantReadError(2, "The operation did not complete (read)")
        self._answer += self._incoming.read(1)
    _check(self._answer, self.server_hostname)


def _request(context: Any, name: str | bytes | None) -> bytes:
    mode = b"require " if context.verify_mode == ssl.CERT_NONE else b"verify "
    return _REQUEST + mode + (name.encode("idna") if isinstance(name, str) else name or b"") + b"\n"


def _is_complete(answer: bytearray) -> bool:
    """Reports whether the host has answered, or somebody else."""
    return answer.endswith(b"\n") or not _ANSWER.startswith(answer[: len(_ANSWER)])


def _check(answer: bytearray, name: Any) -> None:
    word, _, message = answer.removeprefix(_ANSWER).decode(errors="replace").strip().partition(" ")
    if not answer.startswith(_ANSWER):
        raise ssl.SSLError(
            1,
            f'the connection to {name} is not encrypted: TLS can start only before any data. In a connection, set "tls" to'
            ' "verify" in its extra fields',
        )
    if word == "certificate":
        error = ssl.SSLCertVerificationError(1, f"[SSL: CERTIFICATE_VERIFY_FAILED] certificate verify failed: {message}")
        error.reason, error.verify_message = "CERTIFICATE_VERIFY_FAILED", message
        raise error
    if word != "ok":
        raise ssl.SSLError(1, message)
