"""Runs a task with local code, for ``windrow task replay --live``, which passes the path of a JSON file.

WINDROW_CONNECTION_NAME can have the URL of a connection, and WINDROW_SECRET_NAME the value of a secret.
WINDROW_HEADERS_NAME can have the headers of a connection, one on each line, such as "X-Api-Key: 123".
"""

from __future__ import annotations

import functools
import json
import os
import pathlib
import re
import sys
import urllib.request
from collections.abc import Iterable, Iterator
from typing import Any

from . import _entry, testing
from ._errors import DefinitionError
from ._sandbox import _manifest
from ._schema._declared import DATABASE_TYPES
from ._tasks._connection import Connection
from ._tasks._http import Response
from ._tasks._task import tasks


def main(path: str) -> int:
    job = json.loads(pathlib.Path(path).read_text(encoding="utf-8"))
    stored = {each["name"]: each for each in job.get("connections", ())}
    for name, each in stored.items():  # before the import, which can call connection()
        if each["type"] in ("http", *DATABASE_TYPES) and not _missing_variable(each):
            os.environ.setdefault(_variable("connection", name), _url(each))
    if _load(job["entry"], job["folder"]) is None:
        return 1
    return _run(job["task"], job["arguments"], debug=True, connections=stored, **job["settings"])


def _load(entry: str, folder: str) -> dict[str, Any] | None:
    """Imports a module and returns its manifest, or prints its error."""
    sys.path.insert(0, os.path.abspath(folder))
    try:
        _entry.load(entry, folder)
        return _manifest.manifest()
    except DefinitionError as e:
        print(e, file=sys.stderr)
        return None


def _run(name: str, arguments: dict[str, Any], **settings: Any) -> int:
    if name not in tasks:
        print(f"the code has no task {name}", file=sys.stderr)
        return 2
    urls = _from_environment("connection")
    http = {host: functools.partial(_forward, host, url) for host, url in urls.items() if re.match("https?:", url)}
    advice = list(_advice(tasks[name].capabilities, settings.get("connections", {})))
    for line in advice:
        print(line, file=sys.stderr)
    node = testing.Node(echo=sys.stderr, http=http, secrets=_from_environment("secret"), **settings)
    outcome = node._run(tasks[name], arguments)
    if outcome.error:
        missing = [line for line in advice if ": set " in line]  # again, because a long traceback hides them
        print(outcome.error, *missing, sep="\n", file=sys.stderr)
        return 1
    print(json.dumps(outcome.result, ensure_ascii=False))
    return 0


def _variable(kind: str, name: str) -> str:
    return re.sub(r"\W", "_", f"windrow_{kind}_{name}").upper()


def _url(stored: dict[str, Any]) -> str:
    """Returns the address of a connection of the cluster."""
    password = "PASSWORD" if stored.get("password") else ""
    parts = Connection(
        stored.get("host", ""), stored.get("port"), stored.get("login", ""), password, stored.get("schema", "")
    )
    return stored.get("base_url") or parts.url(stored["type"])


def _missing_variable(stored: dict[str, Any]) -> str:
    """Returns the kind of variable without which a connection of the cluster does not work here, or ""."""
    if stored.get("extra") or "${" in json.dumps(
        [stored.get(field) for field in ("base_url", "host", "login", "schema")]
    ):
        return "connection"
    if stored["type"] != "http":
        return "connection" if stored.get("password") else ""
    has_login = any(stored.get(field) for field in ("login", "password", "token", "headers"))
    return "headers" if has_login and _variable("headers", stored["name"]) not in os.environ else ""


def _advice(capabilities: Iterable[str], stored: dict[str, Any]) -> Iterator[str]:
    """Says which real systems a task uses, and what it lacks on this machine."""
    for kind, _, name in (capability.partition(":") for capability in capabilities):
        variable, known = _variable(kind, name), stored.get(name)
        value = os.environ.get(variable)
        if kind == "secret" and not value:
            yield f"the secret {name} is missing on this machine: set {variable} to its value"
        if kind != "connection":
            continue
        driver = "" if known and known["type"] == "http" else ". Drivers find it only through windrow.connection()"
        if known and value == _url(known):
            yield f"the connection {name} is the real one, at {value}; {variable} can name another{driver}"
        elif known and not value and _missing_variable(known) == "headers":
            headers = " and ".join(f'"{header}: …"' for header in known.get("headers") or ["Authorization"])
            yield f"the credentials of the connection {name} stay in the cluster: set {_variable('headers', name)} to {headers}"
        elif not value:
            yield f"the connection {name} is missing on this machine: set {variable} to its URL{f', such as {_url(known)}' if known else ''}{driver}"


def _from_environment(kind: str) -> dict[str, str]:
    """Returns the values for the connections or secrets that the tasks name."""
    names = [
        name.partition(":")[2] for task in tasks.values() for name in task.capabilities if name.startswith(f"{kind}:")
    ]
    return {name: value for name in names if (value := os.environ.get(_variable(kind, name)))}


def _forward(connection: str, url: str, request: testing.Request) -> Response:
    headers = {
        name: value
        for name, value in request.headers.items()
        if name not in ("Host", "Accept-Encoding", "Transfer-Encoding")
    }
    variable = _variable("headers", connection)
    for name, colon, value in (line.partition(":") for line in os.environ.get(variable, "").splitlines()):
        if not colon:
            raise ValueError(f'{variable}: write each header as "NAME: VALUE"')
        headers[name.strip().title()] = value.strip()
    opener = urllib.request.OpenerDirector()  # it follows no redirects, and raises no errors for a status
    for handler in (urllib.request.HTTPHandler(), urllib.request.HTTPSHandler()):
        opener.add_handler(handler)
    url = url.rstrip("/") + request._target
    with opener.open(urllib.request.Request(url, request.body or None, headers, method=request.method)) as got:
        if got.status in (401, 403):
            print(
                f'to log in to {connection} from this machine, set {variable} to a header such as "Authorization: Bearer …"',
                file=sys.stderr,
            )
        return Response(got.status, dict(got.headers), got.read())


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
