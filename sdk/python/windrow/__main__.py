"""Runs a task of a file without a node, or prints what the file contains.

python -m windrow job.py price '{"order": {"lines": []}}'
python -m windrow job.py
"""

from __future__ import annotations

import json
import pathlib
import sys

from . import _entry, testing
from ._errors import DefinitionError
from ._sandbox import _manifest


def main(arguments: list[str]) -> int:
    if not 1 <= len(arguments) <= 3 or arguments[0].startswith("-"):
        print(__doc__, file=sys.stderr)
        return 2
    file = pathlib.Path(arguments[0])
    sys.path.insert(0, str(file.parent.resolve()))
    try:
        _entry.load(file.stem, str(file.parent))
        manifest = _manifest.manifest()
    except DefinitionError as e:
        print(e, file=sys.stderr)
        return 1
    if len(arguments) == 1:
        print(json.dumps(manifest, indent=2, ensure_ascii=False))
        return 0
    if arguments[1] not in [task["name"] for task in manifest["tasks"]]:
        print(f"{file} has no task {arguments[1]}", file=sys.stderr)
        return 2
    node = testing.Node(echo=sys.stderr)
    given = arguments[2:]
    outcome = node.run_input(arguments[1], json.loads(given[0])) if given else node.run(arguments[1])
    if outcome.error:
        print(outcome.error, file=sys.stderr)
        return 1
    print(json.dumps(outcome.result, ensure_ascii=False))
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
