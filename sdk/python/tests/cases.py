"""Runs the cases of test/suite/cases.json with one of the clients. It reads them from its input, and prints the outcomes."""

import asyncio
import inspect
import itertools
import json
import sys

import windrow
from windrow import client


class Case:
    def __init__(self, client):
        self.client, self.previous, self.id = client, None, None

    async def step(self, call, args=(), options=None, take=None):
        given = {"$": self.previous, "$id": self.id}
        args = [given.get(arg, arg) if isinstance(arg, str) else arg for arg in args]
        options = {name: self.id if value == "$id" else value for name, value in (options or {}).items()}
        found = getattr(self.client, call)(*args, **options)
        if inspect.isawaitable(found):
            found = await found
        elif hasattr(found, "__anext__"):
            found = await self.items(found, take)
        elif hasattr(found, "__next__"):
            found = list(itertools.islice(found, take))
        self.previous = found
        if isinstance(found, dict):
            self.id = found.get("id", self.id)

    async def items(self, found, take):
        items = []
        async for item in found:
            items.append(item)
            if len(items) == take:
                break
        await found.aclose()
        return items


def describe(error):
    """Returns an error in the form of the table."""
    if isinstance(error, client.UnreachableError):
        return {"kind": "unreachable", "unknown": error.unknown}
    if isinstance(error, client.APIError):
        return {"kind": "refused", **{name: getattr(error, name) for name in ("status", "code", "field", "line", "id")}}
    if isinstance(error, windrow.RunError):
        return {"kind": "failed", "type": error.error_type}
    return {"kind": "other", "message": repr(error)}


async def main(kind, namespace):
    outcomes = []
    for each in json.load(sys.stdin):
        made = getattr(client, kind)(each["servers"], namespace=namespace, retry_for=each.get("retry_for", 15))
        case = Case(made)
        try:
            for step in each["steps"]:
                await case.step(**step)
            outcomes.append({"value": case.previous})
        except Exception as e:
            outcomes.append({"error": describe(e)})
        made.close()
    print(json.dumps(outcomes))


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
