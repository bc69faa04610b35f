"""The place of a call in a graph. It stands for what Celery's messages say of their canvas."""

from __future__ import annotations

from typing import Any, NamedTuple

from celery.exceptions import ChordError

GRAPH = "windrow_graph"
"""The header of each call in a canvas that was submitted as a whole. It is true, or a Chord."""

SENT_ON = "windrow_sent_on"
"""The header of a call whose result Celery would put into the next message as it is."""

Reference = int | str
"""The number of a task in its run, or the id that the program has chosen."""


class Chord(NamedTuple):
    """The innermost chord whose header contains a call."""

    end: int
    """The number of the header's last task or callback."""
    member: Reference | None
    """The task with the result of the call's member, or None if the header contains groups."""
    body: Reference | None
    """None for a group, whose tasks get the member's own exception."""
    is_immutable: bool
    """Whether the body's arguments lack the results of the header."""


def id_of(reference: Reference | None, beside: str) -> str | None:
    """Returns the id of a task. ``beside`` is the server's id of another one in its run."""
    return beside[:-8] + f"{reference:08x}" if isinstance(reference, int) else reference


def chord_between(failed: dict[str, Any], later: str) -> Chord | None:
    """Returns the chord through which the failure of a task reaches a later one, or the task that their run has replaced."""
    if not isinstance(place := (failed.get("headers") or {}).get(GRAPH), list):
        return None
    chord = Chord(*place)
    return chord if later[:-8] != failed["id"][:-8] or int(later[-8:], 16) > chord.end else None


def chord_error(chord: Chord, failed: dict[str, Any], error: BaseException) -> BaseException:
    """Returns the exception of a chord's body, as with Celery's backend for Redis."""
    if chord.body is None:
        return error
    found: BaseException = ChordError(
        f"Dependency {id_of(chord.member, failed['id'])} raised {error!r}" if chord.member else f"Join error: {error!r}"
    )
    found.__cause__ = error if chord.member else None
    return found
