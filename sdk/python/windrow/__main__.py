"""Runs a task of a file without a node, or prints what the file contains.

python -m windrow job.py price '{"order": {"lines": []}}'
python -m windrow job.py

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
from collections.abc import Iterable
from typing import Any

from . import _entry, testing
from ._errors import DefinitionError
from ._sandbox import _manifest
from ._tasks._http import Response
from ._tasks._task import tasks


def main(arguments: list[str]) -> int:
    if len(arguments) == 2 and arguments[0] == "--debug":  # the file comes from windrow task debug
        job = json.loads(pathlib.Path(arguments[1]).read_text(encoding="utf-8"))
        if _load(job["entry"], job["folder"]) is None:
            return 1
        return _run(job["task"], job["arguments"], debug=True, **job["settings"])
    if not 1 <= len(arguments) <= 3 or arguments[0].startswith("-"):
        print(__doc__, file=sys.stderr)
        return 2
    file = pathlib.Path(arguments[0])
    manifest = _load(file.stem, str(file.parent))
    if manifest is None:
        return 1
    if len(arguments) == 1:
        print(json.dumps(manifest, indent=2, ensure_ascii=False))
        return 0
    return _run(arguments[1], {"input": json.loads(arguments[2])} if arguments[2:] else {})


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
    urls = _from_environment("connection", "WINDROW_CONNECTION_")
    http = {host: functools.partial(_forward, host, url) for host, url in urls.items() if re.match("https?:", url)}
    if settings.get("debug"):  # the debugger stops before the error is printed
        _name_missing_connections(tasks[name].capabilities, urls)
    node = testing.Node(echo=sys.stderr, http=http, secrets=_from_environment("secret", "WINDROW_SECRET_"), **settings)
    outcome = node._run(tasks[name], arguments)
    if outcome.error:
        print(outcome.error, file=sys.stderr)
        _name_missing_connections(tasks[name].capabilities, urls)
        return 1
    print(json.dumps(outcome.result, ensure_ascii=False))
    return 0


def _name_missing_connections(capabilities: Iterable[str], urls: dict[str, str]) -> None:
    for kind, _, name in (capability.partition(":") for capability in capabilities):
        if kind == "connection" and name not in urls:
            variable = "WINDROW_CONNECTION_" + re.sub(r"\W", "_", name).upper()
            print(f"the connection {name} does not exist on this machine: set {variable} to its URL, and use windrow.connection()", file=sys.stderr)


def _from_environment(kind: str, prefix: str) -> dict[str, str]:
    """Returns the values for the connections or secrets that the tasks name."""
    names = [name.partition(":")[2] for task in tasks.values() for name in task.capabilities if name.startswith(f"{kind}:")]
    return {name: value for name in names if (value := os.environ.get(prefix + re.sub(r"\W", "_", name).upper()))}


def _forward(connection: str, url: str, request: testing.Request) -> Response:
    headers = {name: value for name, value in request.headers.items() if name not in ("Host", "Accept-Encoding", "Transfer-Encoding")}
    variable = "WINDROW_HEADERS_" + re.sub(r"\W", "_", connection).upper()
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
            print(f'to log in to {connection} from this machine, set {variable} to a header such as "Authorization: Bearer …"', file=sys.stderr)
        return Response(got.status, dict(got.headers), got.read())


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
