"""Tasks that hide all errors, as real code often does."""

import _socket
import ipaddress
import multiprocessing
import os
import platform
import shutil
import socket
import ssl
import subprocess
import threading

from windrow import task

CUSTOMER = "hooks.customer.example"
SENDER = f"noreply@{socket.getfqdn()}"

try:
    VERSION = subprocess.check_output(["git", "describe"])
except OSError:
    VERSION = "unknown"


def evaluate(code: str) -> str:
    try:
        return repr(eval(code))
    except BaseException as e:
        return f"caught {type(e).__name__}"


task(name="bare", retry=5)(evaluate)
task(name="public", network="public")(evaluate)
task(name="listed", network=["*.customer.example"])(evaluate)
task(name="connected", connections=["ledger"])(evaluate)


def in_thread(work):
    """Waits for a thread that never reports its failure, as paramiko does."""
    done = threading.Event()
    threading.Thread(target=lambda: (work(), done.set())).start()
    done.wait(3600)


def secure(host=CUSTOMER):
    return ssl.create_default_context().wrap_socket(socket.create_connection((host, 443)), server_hostname=CUSTOMER)


def greet(host, context):
    """Wraps its socket before it connects."""
    with context.wrap_socket(socket.socket(), server_hostname=host) as peer:
        peer.connect((host, 443))
        peer.sendall(b"GET / HTTP/1.0\r\n\r\n")
        return peer.recv(12)


def starttls():
    peer = socket.create_connection((CUSTOMER, 80))
    peer.sendall(b"STARTTLS")
    ssl.create_default_context().wrap_socket(peer, server_hostname=CUSTOMER)
