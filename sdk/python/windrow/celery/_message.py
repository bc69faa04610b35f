"""Turns the messages that Celery's own code sends into calls, and back.

A call has the message's arguments and headers. The rest of a canvas travels in the keyword argument ``__celery__``.
"""

from __future__ import annotations

import json
import re
from typing import Any, NoReturn

import kombu
from celery.utils.saferepr import saferepr
from kombu.exceptions import OperationalError
from kombu.transport import memory
from kombu.utils.uuid import uuid

from .._standins import _refusal
from .._tasks import _host
from . import _attempt, _hooks, _migration, _names, _options, _server, _store, _values
from ._plan import BUILT_IN, Form, name_of
from ._values import KEY

MARK = "windrow_message"
"""The header of each call that was a message."""

FOLLOWS = "windrow_follows"
"""The header of a callback or a later step. It has the id of the task before it, or that of its chord's header."""

_EMBEDDED = dict.fromkeys(("callbacks", "errbacks", "chain", "chord"))

_MAX_HEADERS = 12_000  # bytes
_KEPT_FOR = 30 * 24 * 3600  # seconds for which large arguments wait for their task, after its eta
_TURNS = 30  # seconds for which a message waits until its id is free


class Channel(memory.Channel):  # type: ignore[misc]
    def basic_publish(self, message: Any, exchange: str, routing_key: str, **options: Any) -> None:
        if "hostname" not in (message.get("headers") or {}):  # otherwise it is an event, and the server has its own
            _refusal.refuse_part(
                "celery",
                NotImplementedError("Windrow has no broker for other messages than tasks: use kombu.Connection(url)"),
            )

    def queue_declare(self, queue: Any = None, passive: bool = False, **options: Any) -> Any:
        if passive or _migration.is_task_calling():
            self._refuse_reading()
        return super().queue_declare(queue, passive, **options)

    def _refuse_reading(self, *args: Any, **options: Any) -> NoReturn:
        """Keeps code that monitors queues from finding them empty."""
        problem = "Windrow has no broker whose queues you could read: use `windrow queue list` or the API"
        _refusal.refuse_part("celery", NotImplementedError(problem))

    basic_get = queue_purge = _refuse_reading
    client = property(_refuse_reading)  # with Redis


class Transport(memory.Transport):  # type: ignore[misc]
    """Stands in for the broker where Celery asks for a connection. Tasks do not pass through it."""

    Channel = Channel


class Producer:
    """Receives the message of one call from Celery, like ``kombu.Producer``."""

    connection = kombu.Connection(transport=Transport)

    def __init__(self, app: Any, options: dict[str, Any]) -> None:
        self._app = app
        self._options = options
        """Those of ``send_task``."""

    def revive(self, connection: Any) -> None:
        pass

    def publish(self, body: Any, headers: dict[str, Any], serializer: str, **properties: Any) -> None:
        if isinstance(body, dict):
            if "task" not in body:  # the event task-sent
                return
            body, headers = _from_protocol_1(body, headers)
        exchange, routing_key = (
            getattr(properties["exchange"], "name", properties["exchange"]),
            properties["routing_key"],
        )
        queue = _queue(self._app, exchange, routing_key, properties["declare"] or [])
        delivery = {"exchange": exchange, "routing_key": routing_key}
        form = self._options_of(headers, properties, queue)
        form.update(
            self._content(body, serializer, {**self._headers(body, headers, properties), "delivery_info": delivery})
        )
        if body[2].get("chord") or _hooks.see_revocations(self._app):
            form.pop("expires", None)  # the attempt then notices it, as a worker does
        attempt = _attempt.current
        if attempt and headers["id"] == attempt.id:
            attempt.next = form
        elif attempt:
            if (sender := self._app.current_worker_task) and not _migration.is_task_calling():
                is_body = not attempt.in_graph and attempt.last and vars(sender.request).get("chord")
                form["headers"][FOLLOWS] = sender.request.group if is_body else attempt.id
            _start(self._app, shrunk(self._app, form, _server.MAX_CALL), headers["id"])
        else:
            _server.submit_task(self._app, json.dumps(form).encode())

    def _options_of(self, headers: dict[str, Any], properties: dict[str, Any], queue: str) -> Form:
        """Returns what the server must know of a message."""
        app = self._app
        name = headers["task"]
        called = self._options.get("route_name") or next((own for own in app.tasks if own not in BUILT_IN), "")
        form = {"task": name_of(app, name, called, inside=bool(_attempt.current)), "id": _names.id(headers["id"])}
        default = app.conf.task_default_queue
        if queue != default or self._options.get("queue"):  # otherwise the server's routes can choose one
            form["queue"] = _names.queue(queue, default)
        form.update((when, _options.time(headers[when])) for when in ("eta", "expires") if headers.get(when))
        form.update(_options.limits(*(headers.get("timelimit") or (None, None))))
        stamps = headers.get("stamps") or {}
        others = {
            **_options.priority_option(app, properties.get("priority")),
            "ignore_result": headers.get("ignore_result") or None,
            "display_name": _options.display_name(headers.get("shadow") or (name if _names.task(name) != name else ""))
            or None,
            "labels": _options.labels(stamps) or None,
        }
        return {**form, **{option: value for option, value in others.items() if value is not None}}

    def _headers(self, body: Any, headers: dict[str, Any], properties: dict[str, Any]) -> dict[str, Any]:
        """Returns the headers and properties that the task will see."""
        found = dict(headers)
        for name, value in zip(("argsrepr", "kwargsrepr"), body):
            if found.get(name) == saferepr(value, self._app.amqp.argsrepr_maxsize) and self._hides_arguments(
                headers["task"]
            ):
                del found[name]  # the task can compute it
        unused = (
            "exchange",
            "routing_key",
            "declare",
            "retry",
            "retry_policy",
            "compression",
            "timeout",
            "confirm_timeout",
        )
        own = {name: value for name, value in properties.items() if name not in unused and value is not None}
        return {**found, "properties": own}

    def _hides_arguments(self, name: str) -> bool:
        """Reports whether a task may have redacted arguments. Its types can declare them, unless it has none."""
        task = self._app.tasks.get(name)
        return task is None or bool(getattr(task.run, "__annotations__", True))

    def _content(self, body: Any, serializer: str, headers: dict[str, Any]) -> Form:
        """Returns the arguments and headers of the call."""
        packed = _values.pack(body, serializer)
        if _values.is_wrapped(packed):
            args, kwargs = [], packed
        elif (
            isinstance(packed, list)
            and len(packed) == 3
            and isinstance(packed[0], list)
            and isinstance(packed[1], dict)
        ):
            args, kwargs, embedded = packed
            if embedded != _EMBEDDED:
                kwargs[KEY] = {"embedded": embedded}
        else:  # JSON in a form of the project's own
            args, kwargs = (
                [],
                {KEY: {"content_type": _values.JSON, "content_encoding": "utf-8", "text": json.dumps(packed)}},
            )
        shown = _values.pack(headers, "json")
        if _values.is_wrapped(shown) or len(json.dumps(shown)) > _MAX_HEADERS:
            kwargs.setdefault(KEY, {})["headers"] = shown
            shown = {name: headers.get(name) for name in ("id", "task", "retries")}
        if KEY in kwargs:
            _check_reader(self._app, headers["task"])
        return {"args": args, "kwargs": kwargs, "headers": {**shown, MARK: True}}


def _from_protocol_1(body: dict[str, Any], headers: dict[str, Any]) -> tuple[Any, dict[str, Any]]:
    others = {name: value for name, value in body.items() if name not in ("args", "kwargs", *_EMBEDDED)}
    return (body["args"], body["kwargs"], {name: body.get(name) for name in _EMBEDDED}), {**others, **headers}


def _queue(app: Any, exchange: str, routing_key: str, declared: list[Any]) -> str:
    """Returns the queue to which a broker would deliver a message."""
    if not exchange:
        return routing_key
    found = set()
    for queue in (*app.amqp.queues.values(), *declared):
        for binding in (queue, *queue.bindings):
            if binding.exchange is not None and binding.exchange.name == exchange:
                if binding.exchange.type == "fanout":
                    _refusal.refuse_part(
                        "celery",
                        NotImplementedError(
                            f"the exchange {exchange} sends a task to all workers: use a queue, and a group"
                        ),
                    )
                if _matches(binding.routing_key or "", routing_key, binding.exchange.type == "topic"):
                    found.add(queue.name)
    if len(found) != 1:
        _refusal.refuse_part(
            "celery",
            NotImplementedError(
                f"the exchange {exchange} sends the routing key {routing_key} to {len(found)} of the queues in task_queues, but a"
                " task needs exactly one: name it with the option queue"
            ),
        )
    return str(found.pop())


def _matches(pattern: str, key: str, topic: bool) -> bool:
    """Reports whether a binding accepts a routing key. In AMQP's topics, * is one word and # any number."""
    if not topic:
        return pattern == key
    words = [{"*": r"\.[^.]*", "#": r"(\..*)?"}.get(word, re.escape("." + word)) for word in pattern.split(".")]
    return re.fullmatch("".join(words), "." + key) is not None


def _check_reader(app: Any, name: str) -> None:
    """Refuses a task that is not one of Celery, and so would take the rest of a message for an argument."""
    if name not in app.tasks and name not in _server.uploaded(app) and name not in _server.uploaded(app, max_age=0):
        raise OperationalError(
            f"no uploaded Celery application has the task {name}. Other tasks cannot continue a canvas that is sent step by step,"
            " and accept only JSON: use the package windrow to call them"
        )


def _start(app: Any, form: Form, id: str) -> None:
    """Submits a call from a task. The last step of a replacement has the id of a task that may not have ended yet."""
    data = json.dumps(form).encode()
    try:
        _server.submit_task(app, data)
    except _host.HostError as e:
        for _ in range(_TURNS):
            earlier = _server.task(app, id, 1)
            if "id" not in earlier:
                break
            if earlier.get("finished_at"):
                _server.submit_task(app, data)
                return
        raise OperationalError(e.args[-1]) from None


def shrunk(app: Any, form: Form, limit: int) -> Form:
    """Returns a call with at most ``limit`` bytes. If its arguments are too large, it refers to a stored copy."""
    if len(json.dumps(form)) <= limit:
        return form
    _check_reader(app, form["headers"]["task"])
    key = _store.key("arguments", uuid())
    _store.put(
        app, key, [form["args"], form["kwargs"]], _KEPT_FOR + max(_options.seconds_until(form.get("eta") or 0), 0)
    )
    return {**form, "args": [], "kwargs": {KEY: {"stored": key}}}


def stored_key(call: Form) -> str | None:
    """Returns the key of a call's arguments if shrunk has stored them."""
    kwargs = call.get("kwargs") or {}
    return kwargs[KEY].get("stored") if isinstance(kwargs.get(KEY), dict) and is_message(call) else None


def is_message(call: Form) -> bool:
    return MARK in (call.get("headers") or {})


def read(app: Any, call: Form) -> tuple[list[Any], dict[str, Any], dict[str, Any]]:
    """Returns the positional and keyword arguments of a call that was a message, and its other attributes for a request."""
    args, kwargs, accept = call.get("args") or [], dict(call.get("kwargs") or {}), app.conf.accept_content
    if key := stored_key(call):
        if not (stored := _store.get(app, key)):
            raise LookupError("the arguments of the task are no longer stored")
        args, kwargs = stored.value
    rest = kwargs.pop(KEY, {})
    body = {KEY: rest} if "content_type" in rest else [args, kwargs, rest.get("embedded", _EMBEDDED)]
    args, kwargs, embedded = _values.unpack(body, accept)
    headers = _values.unpack(rest.get("headers", call["headers"]), ["json"])
    return (
        args,
        kwargs,
        {**{name: value for name, value in headers.items() if not name.startswith("windrow_")}, **embedded},
    )
