"""A tiny Wasm module whose tasks run in the test's process. It sends each attempt there by HTTP, and reports the answer.

So a real node runs the workflow, while its tasks see the test's mocks, and no Python runtime has to be compiled.
"""

from __future__ import annotations

import http.server
import json
import struct
from collections.abc import Callable
from typing import Any

from .._schema import _json
from .._tasks import _host

CONNECTION = "test-process"
"""The connection through which the module reaches the test."""

# The output of wat2wasm for the following module. docs/reference/abi.md describes its imports and exports.
#
#   (module
#     (import "windrow" "call" (func $call (param i32 i32 i32) (result i64)))
#     (import "windrow" "read" (func $read (param i32 i32) (result i32)))
#     (memory (export "memory") 64)
#     (func (export "windrow_describe") (result i32)
#       (drop (call $call (i32.const 1) (i32.const 1024) (i32.load (i32.const 512))))
#       (i32.const 0))
#     (func (export "windrow_run") (result i32) (local $end i32)
#       (if (i64.lt_s
#             (call $call (i32.const 11) (i32.const 896)
#               (i32.add (i32.const 128) (call $read (i32.const 1024) (i32.const 0x200000))))
#             (i64.const 0))
#         (then (drop (call $call (i32.const 2) (i32.const 0) (i32.const 512))) (return (i32.const 1))))
#       (local.set $end (i32.add (i32.const 1016) (call $read (i32.const 1024) (i32.const 0x200000))))
#       (drop (call $call
#         (i32.load offset=4 (local.get $end))
#         (i32.sub (local.get $end) (i32.load (local.get $end)))
#         (i32.load (local.get $end))))
#       (i32.sub (i32.load offset=4 (local.get $end)) (i32.const 1))))
_CODE = bytes.fromhex(
    "0061736d0100000001120360037f7f7f017e60027f7f017f6000017f021f020777696e64726f770463616c6c00000777696e64726f770472"
    "656164000103030202020503010040072b03066d656d6f727902001077696e64726f775f646573637269626500020b77696e64726f775f72"
    "756e00030a6e021200410141800841800428020010001a41000b5901017f410b418007418001418008418080800110016a10004200530440"
    "4102410041800410001a41010f0b41f807418008418080800110016a21002000280204200020002802006b200028020010001a2000280204"
    "41016b0b"
)

_MAX_ANSWER = (1 << 20) - 8  # bytes that a connection returns, without the trailer
_UNDELIVERED = {
    "type": "test_limit",
    "message": "in the test of a workflow, the arguments of a task can have up to 190 KiB, and its result 1 MiB: use less data",
    "retry": False,
}


def module(manifest: dict[str, Any]) -> bytes:
    """Returns the Wasm module with a manifest."""
    described = _json.encode_call(manifest)
    head = _json.encode({"connection": CONNECTION, "method": "POST", "path": "/"})
    memory = b"".join(
        [
            _json.encode(_UNDELIVERED).ljust(512),  # at address 0
            struct.pack("<I", len(described)).ljust(384),  # at 512
            head.ljust(127) + b"\n",  # at 896
            described,  # at 1024. In an attempt, the envelope and then the response replace it
        ]
    )
    segments = b"\x01\x00\x41\x00\x0b" + _sized(memory)  # one segment, at address 0
    return _CODE + b"\x0b" + _sized(segments)


def _sized(data: bytes) -> bytes:
    """Returns data after its length in the encoding LEB128."""
    length, encoded = len(data), bytearray()
    while length > 0x7F:
        encoded.append(length & 0x7F | 0x80)
        length >>= 7
    return bytes([*encoded, length]) + data


class Failed(Exception):
    """Fails an attempt. The argument is the failure, with ``type``, ``message`` and ``retry``."""


class Server(http.server.HTTPServer):
    """Runs the attempts that the module sends, one at a time, in the thread that calls ``serve_one``."""

    timeout = 0.005  # seconds for which serve_one waits
    request_queue_size = 128

    def __init__(self, attempt: Callable[[dict[str, Any]], Any]) -> None:
        """``attempt`` receives an envelope, and returns the result or raises Failed."""
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        self._attempt = attempt
        self._error: Exception | None = None

    def serve_one(self) -> bool:
        """Runs the next attempt, and reports whether there was one. It raises the errors of the test itself."""
        self._has_served = False
        self.handle_request()
        if self._error:
            raise self._error
        return self._has_served

    def answer(self, envelope: bytes) -> bytes:
        """Returns the data for an operation of the host, followed by its length and the number of the operation."""
        self._has_served = True
        try:
            operation, data = _host.OUTPUT, _json.encode(self._attempt(json.loads(envelope)))
        except Failed as e:
            operation, data = _host.FAIL, _json.encode(e.args[0])
        except Exception as e:
            self._error = e
            operation, data = _host.FAIL, b"{}"
        if len(data) > _MAX_ANSWER:
            operation, data = _host.FAIL, _json.encode(_UNDELIVERED)
        return data + struct.pack("<II", len(data), operation)


class _Handler(http.server.BaseHTTPRequestHandler):
    server: Server

    def do_POST(self) -> None:
        body = self.server.answer(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: Any) -> None:
        """Keeps requests out of the test's output."""
