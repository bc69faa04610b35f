"""Prepares well-known libraries that a module has imported. Each attempt would otherwise repeat what they do at their first use."""

from __future__ import annotations

import contextlib
import encodings.utf_8
import importlib
import io
import logging
import sys
from typing import Any

from . import _project

_ROUNDS = 20  # after which the interpreter has adapted the code


def preload() -> None:
    """Runs the parts of a connect, a request or a conversion that need no server."""
    for name, prepare, rounds in (
        ("psycopg2", _psycopg2, _ROUNDS),
        ("psycopg", _psycopg, _ROUNDS),
        ("requests", _requests, _ROUNDS),
        ("markdown", _markdown, 1),
        ("arrow", _arrow, 1),
        ("django_redis", _django_redis, 1),
        ("sqlalchemy", _database_url, 1),
    ):
        if name in sys.modules and not _project.owns(getattr(sys.modules[name], "__file__", None)):
            with contextlib.suppress(Exception):  # another version can differ
                for _ in range(rounds):
                    prepare(sys.modules[name])


def _database_url(sqlalchemy: Any) -> None:
    sqlalchemy.engine.url.make_url("postgresql://a@b/c")


def _arrow(arrow: Any) -> None:
    for text in ("2020-01-02", "2020-01-02T03:04:05+00:00", "2020-01-02T03:04:05.678+00:00"):
        arrow.get(text)


def _django_redis(_: Any) -> None:
    for name in ("serializers.pickle", "compressors.identity"):
        importlib.import_module(f"django_redis.{name}")


def _markdown(markdown: Any) -> None:
    """Loads the usual extensions. Finding one by its name reads the metadata of all packages."""
    text = "# A\n\n*b* `c` [d](https://example.com) <i>e</i>\n\n- f\n\n> g"
    markdown.markdown(text, extensions=["extra", "nl2br", "sane_lists"])


def _psycopg2(driver: Any) -> None:
    driver.extensions.make_dsn("dbname=a", host="b")
    encodings.utf_8.decode(b"a")


def _psycopg(driver: Any) -> None:
    conninfo = driver.conninfo
    params = conninfo.conninfo_to_dict("dbname=a", host="127.0.0.1")
    conninfo.timeout_from_conninfo(params)
    conninfo.make_conninfo("", **conninfo.conninfo_attempts(params)[0])
    driver._conninfo_utils.is_ip_address("b")
    driver.capabilities.has_used_gssapi()
    driver.adapt.AdaptersMap(driver.adapters)
    for query, values in (("SELECT %s, %s", (1, "a")), ("SELECT %(a)s", {"a": 1.5})):
        driver._queries.PostgresQuery(driver.adapt.Transformer()).convert(query, values)


class _Socket:
    """Answers each request without a network."""

    def makefile(self, *_: Any) -> io.BytesIO:
        return io.BytesIO(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}")

    def sendall(self, *_: Any) -> None:
        pass

    settimeout = close = sendall


def _requests(requests: Any) -> None:
    urllib3, connection = sys.modules["urllib3"], sys.modules["urllib3.connection"].HTTPConnection
    shortcuts = (requests.get, requests.post, requests.api.request)
    steps = (*shortcuts, requests.Session.request, requests.Session.send, requests.adapters.HTTPAdapter.send)
    below = (urllib3.HTTPConnectionPool.urlopen, connection.__base__.putrequest, connection.__base__.getresponse)
    if not all(_project.is_from(step, ("requests", "urllib3", "http")) for step in (*steps, *below)):
        return  # Sentry and others wrap them, and would record these requests
    connect, connection._new_conn = connection._new_conn, lambda _: _Socket()
    quiet = logging.root.manager.disable
    logging.disable()
    try:
        requests.get("http://example/a", params={"b": 1}, timeout=1).json()
        requests.post("http://example/a", json={"b": 1}).raise_for_status()
    finally:
        connection._new_conn = connect
        logging.disable(quiet)
