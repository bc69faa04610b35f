"""HTTP/1.1 without input and output, for both clients. With http.client, a request would need three times the processor time."""

from __future__ import annotations

import re
from urllib.parse import SplitResult

from ._cluster import Attempt

PART = 1 << 16
"""The number of bytes to read from a connection at once. It also limits a head, and the line with the size of a chunk."""

_STATUS = re.compile(r"HTTP/1\.([01]) (\d{3})\b", re.ASCII)
_SIZE = re.compile(rb"(?:\r\n)?([0-9A-Fa-f]{1,15})[ \t]*(?:;.*)?\r\n")  # the line break ends the chunk before
_NOT_IN_TARGET = re.compile(r"[^!-~]")


def port(url: SplitResult) -> int:
    """Returns the port of a server."""
    return url.port or (443 if url.scheme == "https" else 80)


def request(attempt: Attempt, url: SplitResult) -> bytes:
    """Returns the bytes of a request."""
    target = (url.path or "/") + (f"?{url.query}" if url.query else "")
    if _NOT_IN_TARGET.search(target):
        raise ValueError(f"the path {target!r} has characters that an address cannot have: use urllib.parse.quote")
    headers = "".join([f"{name}: {value}\r\n" for name, value in attempt.headers.items()])
    body = attempt.body or b""
    if body or attempt.method != "GET":
        headers += f"Content-Length: {len(body)}\r\n"
    host = url.netloc if url.netloc.isascii() else url.netloc.encode("idna").decode()
    head = f"{attempt.method} {target} HTTP/1.1\r\nHost: {host}\r\nAccept-Encoding: identity\r\n{headers}\r\n"
    return head.encode("latin-1") + body


class Response:
    """A response that arrives in parts. Its methods raise ConnectionError if it is not valid, or was cut off."""

    def __init__(self, attempt: Attempt) -> None:
        self.status = 0
        """0 until the head has arrived."""
        self.headers: dict[str, str] = {}
        self.has_ended = False
        self.can_continue = True
        """Whether the connection can serve another request after the end."""
        self._attempt = attempt
        self._received = bytearray()  # not decoded yet
        self._body = bytearray()
        self._is_chunked = False
        self._left: int | None = 0  # bytes of the body or its chunk; None if the body ends with the connection

    @property
    def is_stream(self) -> bool:
        """Whether the caller reads the body line by line."""
        return self._attempt.stream and 0 < self.status < 300

    @property
    def text(self) -> bytes:
        return bytes(self._body)

    def receive(self, data: bytes) -> None:
        """Adds the next bytes of the connection. No bytes mean that it has ended."""
        if not data:
            if self._left is not None:
                raise ConnectionError(
                    "the response was cut off" if self.status else "the server has closed the connection"
                )
            self.has_ended = True
            return
        self._received += data
        while not self.has_ended and (self._read_body() if self.status else self._read_head()):
            pass
        if self.has_ended and self._received:
            self.can_continue = False

    def next_line(self) -> bytes | None:
        """Removes a line from the body. It returns None if more must be received first, and no bytes after the last line."""
        end = self._body.find(b"\n") + 1
        if not end:
            return b"" if self.has_ended else None
        line = bytes(self._body[:end])
        del self._body[:end]
        return line

    def _read_head(self) -> bool:
        """Decodes the head if it is complete, and reports whether it was."""
        end = self._received.find(b"\r\n\r\n")
        if not b"HTTP/1.".startswith(self._received[:7]) or (end < 0 and len(self._received) > PART):
            raise ConnectionError(f"not a response: {bytes(self._received[:80])!r}")
        if end < 0:
            return False
        first, *lines = self._received[:end].decode("latin-1").split("\r\n")
        del self._received[: end + 4]
        found = _STATUS.match(first)
        if not found:
            raise ConnectionError(f"not a response: {first[:80]!r}")
        if int(found[2]) >= 200:  # it can follow after others, such as 103
            for line in lines:
                name, _, value = line.partition(":")
                self.headers[name.lower()] = value.strip()
            self.status = int(found[2])
            self.can_continue = found[1] == "1" and self.headers.get("connection", "").lower() != "close"
            self._find_length()
        return True

    def _find_length(self) -> None:
        length = self.headers.get("content-length")
        if self.status in (204, 304) or self._attempt.method == "HEAD":
            self.has_ended = True
        elif self.headers.get("transfer-encoding", "").lower() == "chunked":
            self._is_chunked = True
        elif length is None:
            self._left, self.can_continue = None, False
        elif length.isdecimal() and len(length) < 20:
            self._left = int(length)
        else:
            raise ConnectionError(f"the response has the length {length[:80]!r}")

    def _read_body(self) -> bool:
        """Decodes a part of the body, and reports whether there can be more."""
        if self._is_chunked and not self._left:
            return self._read_size()
        part = self._received[: self._left]
        del self._received[: self._left]
        self._body += part
        if self._left is not None:
            self._left -= len(part)
            self.has_ended = not self._left and not self._is_chunked
        return bool(self._received)

    def _read_size(self) -> bool:
        """Decodes the size of the next chunk if it has arrived, and reports whether it has."""
        found = _SIZE.match(self._received)
        if not found:
            if self._received.find(b"\n", 2) >= 0 or len(self._received) > PART:
                raise ConnectionError(f"not the size of a chunk: {bytes(self._received[:80])!r}")
            return False
        size, end = int(found[1], 16), found.end()
        if not size:  # more headers can follow after the last chunk
            end = self._received.find(b"\r\n\r\n", end - 2) + 4
            if end < 4:
                return False
        del self._received[:end]
        self._left, self.has_ended = size, not size
        return True
