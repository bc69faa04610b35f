"""Where Celery puts the callbacks of a canvas, and which ones it calls if the header of a chord fails."""

from __future__ import annotations

from typing import Any, NamedTuple

from celery import canvas

from . import _options


class Errback(NamedTuple):
    """One call of an errback."""

    signature: Any
    id: str | None
    """The id of the task that it reports, if the program has chosen one."""


def copy(signature: Any) -> Any:
    """Returns a copy of a canvas and all its parts. Celery's ``clone`` shares the members of groups."""
    signature = canvas.maybe_signature(signature).clone()
    if isinstance(signature, canvas._chord):
        header = signature.tasks
        signature.kwargs["header"] = copy(header) if isinstance(header, canvas.Signature) else [copy(m) for m in header]
        if signature.body is not None:
            signature.kwargs["body"] = copy(signature.body)
    elif isinstance(signature, (canvas.group, canvas._chain)):
        signature.kwargs["tasks"] = [copy(part) for part in signature.tasks]
    return signature


def linked(signature: Any, options: dict[str, Any], app: Any) -> Any:
    """Returns a copy of a canvas with the callbacks in the options of ``apply_async``."""
    signature = copy(signature)
    for callback in _options.signatures(options.get("link"), app):
        signature.link(callback)
    for errback in _options.signatures(options.get("link_error"), app):
        _link_error(signature, errback)
    return signature


def _link_error(signature: Any, errback: Any) -> None:
    """Links an errback. Unlike the method ``link_error``, the option never reaches the header of a chord."""
    if isinstance(signature, canvas._chord):
        _link_error(signature.body, errback)
    elif isinstance(signature, canvas.group):
        for member in signature.tasks:
            _link_error(member, errback.clone())
    else:
        signature.link_error(errback)


def errbacks_of(body: Any, app: Any) -> list[Errback]:
    """Returns the errbacks of a chord's body. Each member of a group calls its own and those of the group, once each."""
    body = canvas.maybe_signature(body, app)
    own = _options.signatures(body.options.get("link_error"), app)
    if isinstance(body, canvas._chord):
        return _joined(own, errbacks_of(body.body, app))
    if isinstance(body, canvas.group):
        return [errback for member in body.tasks for errback in _joined(own, errbacks_of(member, app))]
    return [Errback(signature, body.options.get("task_id")) for signature in own]


def _joined(outer: list[Any], inner: list[Errback]) -> list[Errback]:
    """Adds the errbacks of a canvas to those of its part, unless the part has them already."""
    return inner + [Errback(signature, None) for signature in outer if not is_among(signature, inner)]


def is_among(signature: Any, errbacks: list[Errback]) -> bool:
    return any(signature == errback.signature for errback in errbacks)
