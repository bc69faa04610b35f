"""Transfers bytes as fast as Python can. It uses no driver, so that only the way of the bytes counts.

The same file is a program for an ordinary Python, and a module.
"""

import json
import socket
import sys
import time

from windrow import task


@task(connections=["system"], timeout="1h")
def transfer(job: dict) -> float:
    """Logs in, and returns the seconds that one request and its answer take."""
    buffer = memoryview(bytearray(1 << 20))
    with socket.create_connection(("127.0.0.1", job["port"])) as system:
        if job["login"]:
            system.sendall(job["login"].encode("latin-1"))
            answer = b""
            while not answer.endswith(job["logged_in"].encode()):
                answer += system.recv(4096) or sys.exit(f"the login has failed: {answer!r}")
        began = time.perf_counter()
        system.sendall(job["request"].encode("latin-1"))
        for _ in range(job["upload"] // len(buffer)):
            system.sendall(buffer)
        left = job["download"]
        while left > 0:
            left -= system.recv_into(buffer) or sys.exit(f"{left} bytes are missing: {bytes(buffer[:200])!r}")
        return time.perf_counter() - began


if __name__ == "__main__":
    print(transfer(json.load(sys.stdin)))
