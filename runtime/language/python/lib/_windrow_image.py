"""Prepares the interpreter for an image of its memory."""

import importlib
import os
import sys

import _windrow_system

_warm = False

# The host signs requests to AWS with the credentials and the region of the connection. But boto3 sends none without these.
# PostgreSQL's drivers need not ask the host for TLS, which saves a round trip. Errors of pydantic have a line for each
# problem, without addresses of its documentation. joblib works without processes if it is told to.
_ENVIRONMENT = {
    "HOME": "/tmp",
    "JOBLIB_MULTIPROCESSING": "0",
    "PGSSLMODE": "disable",
    "PYDANTIC_ERRORS_INCLUDE_URL": "0",
    "AWS_ACCESS_KEY_ID": "windrow",
    "AWS_SECRET_ACCESS_KEY": "windrow",
    "AWS_DEFAULT_REGION": "from-connection",
    "AWS_EC2_METADATA_DISABLED": "true",
}


def prepare():
    """Called by windrow_load after it has mounted files, and before the SDK imports any. Returns 0."""
    global _warm
    if not _warm:
        _windrow_system.install()
        sys.stdout.reconfigure(line_buffering=True)  # so that the log has lines in order, also of killed attempts
        os.environ.update(_ENVIRONMENT)
        _warm_up()
        _warm = True
    importlib.invalidate_caches()
    if os.path.isdir("/app"):
        os.chdir("/app")
    return 0


def _warm_up():
    """Imports what tasks often import when they run, and runs once what is slow at first."""
    import base64, collections, contextlib, copy, csv, decimal, email.message, enum, functools, hashlib, hmac, io
    import inspect, itertools, math, operator, pathlib, random, secrets, statistics, string, struct, tempfile, textwrap
    import typing, urllib.parse, urllib.request, uuid, zlib

    import _windrow_loader, asyncio, concurrent.futures.thread, dataclasses, datetime, json, logging, re, traceback

    try:
        raise ValueError("é")
    except ValueError as e:
        traceback.format_exception(e)
        logging.Formatter("%(asctime)s %(message)s").format(
            logging.LogRecord("", logging.ERROR, "", 1, "", (), (ValueError, e, e.__traceback__))
        )
    json.loads(json.dumps({"a": [1, 2.5, None, "é"]}, indent=1))
    datetime.datetime.strptime("2026-01-02 03:04", "%Y-%m-%d %H:%M").strftime("%c")
    datetime.datetime.fromisoformat("2026-01-02T03:04:05+01:00")
    re.sub(r"(\w+) (?P<b>[a-z]*)", r"\2", "a b")
    dataclasses.asdict(dataclasses.make_dataclass("A", [("a", int)])(1))
    "host".encode("idna")  # sockets do this with each name; its first time takes 10 ms
    random.random(), uuid.uuid4(), decimal.Decimal("1.10") + 1, hashlib.sha256(b"").hexdigest()

    async def wait():
        await asyncio.gather(asyncio.sleep(0), asyncio.sleep(0.0001))

    asyncio.run(wait())
