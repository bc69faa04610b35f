"""Translates Celery's canvases to those of the HTTP API."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any

from celery import VERSION, canvas

from . import _callbacks, _children, _names, _options, _place, _server
from ._callbacks import Errback
from ._group import GroupResult
from ._values import NeedsMessage

Form = dict[str, Any]
Results = Callable[[str], Any]

_REPEATING = ("celery.map", "celery.starmap")
"""Tasks that call another one for each item."""

ERRBACK = "windrow.errback"
"""The task that calls errbacks as Celery does."""

ENDED = "windrow.ended"
"""The task that does what a worker does after a task was killed or revoked."""

BEAT = "windrow.beat"
"""The task that sends periodic tasks as beat does."""

BUILT_IN = (
    "celery.accumulate", "celery.backend_cleanup", "celery.chord_unlock", "celery.map", "celery.starmap", ERRBACK, ENDED, BEAT,
)  # fmt: skip
"""Tasks that each module with an application has."""

_OF_PARTS = _options.OF_BROKERS | _options.OF_RESULTS | _options.FROZEN
"""The options that a chain can have in a graph."""

_OF_GROUPS = _OF_PARTS | {"countdown", "eta"}


def name_of(app: Any, task: str, called: str, inside: bool) -> str:
    """Returns the name of a task for the server. Some tasks of Celery call another one, whose module has both.

    ``inside`` says whether the call comes from the uploaded module.
    """
    if task not in BUILT_IN:
        return _names.task(task)  # in the newest version, as with workers that were restarted
    return f".{task}" if inside else f"{_server.module(app, called)}.{task}"


class Part:
    """A translated canvas."""

    def __init__(self, form: Form, last: int, results: Results, members: Iterable[Part] = ()) -> None:
        self.form = form
        self.members = list(members)
        """Those of a group."""
        self.last = last
        """The number of the task that ends it."""
        self.numbers = range(0)
        """The numbers of its tasks and callbacks."""
        self.results = results
        """Returns Celery's result objects for the id of the run."""


class Plan:
    """Translates one canvas. Tasks are numbered in the order of the document: the id of a task is that of its run with the
    number at the end.
    """

    def __init__(self, app: Any, inside: bool = False, replaces: bool = False) -> None:
        self.app = app
        self.inside = inside
        """Whether the canvas comes from the uploaded module, which has Celery's own tasks."""
        self.replaces = replaces
        """Whether the canvas replaces a task, whose id Celery gives to the last task. Here, the replaced task keeps it."""
        self.tasks = 0
        self.groups = 0
        self.names: list[str] = []
        """The names of all tasks, with their callbacks."""
        self.calls: dict[int, Form] = {}
        """The calls by their numbers, without errbacks."""
        self._chords: dict[int, _place.Chord] = {}  # by the numbers in their headers
        self._sent_on: set[int] = set()
        self.is_exact = True
        """Whether the translation has all options of the canvas."""
        self.passes_results = False
        """Whether a task can receive the result of another one."""

    def id(self, run: str, number: int) -> str:
        return run[:-8] + f"{number:08x}"

    def _check(self, options: dict[str, Any], known: frozenset[str]) -> None:
        try:
            _options.check(options, known)
        except NeedsMessage:
            self.is_exact = False

    def mark_steps(self) -> None:
        """Tells each task its place, and that its request lacks the canvas."""
        for number, call in self.calls.items():
            call["headers"] = {**call.get("headers", {}), _place.GRAPH: self._chords.get(number, True)}
            if number in self._sent_on:
                call["headers"][_place.SENT_ON] = True

    def _note_next(self, part: Part, next: Part) -> None:
        """Notes whether a result becomes an argument. Those of a group pass through the result backend first."""
        if not _ends_with_group(part.form) and not all("immutable" in call for call in first_calls(next.form)):
            self._sent_on.add(part.last)

    def _reference(self, number: int) -> _place.Reference:
        return str(self.calls.get(number, {}).get("id", "")) or number

    def part(self, signature: Any, outer: list[Errback] | None = None) -> Part:
        """Translates a canvas. Inside the header of a chord, ``outer`` has the errbacks of that chord."""
        first = self.tasks + 1
        part = self._translate(signature, outer)
        part.numbers = range(first, self.tasks + 1)
        return part

    def _translate(self, signature: Any, outer: list[Errback] | None) -> Part:
        signature = canvas.maybe_signature(signature, self.app)
        if signature["task"] == "celery.chunks":  # a clone has lost its class
            signature = canvas.chunks.from_dict(signature, self.app).group().set(**signature.options)
        if isinstance(signature, (canvas._chain, canvas._chord)) and (signature.args or signature.kwargs.get("kwargs")):
            self.is_exact = False  # a clone with arguments
        if isinstance(signature, canvas._chain):
            return self._chain(signature)
        if isinstance(signature, canvas._chord):
            return self._chord(signature, outer or [])
        if isinstance(signature, canvas.group):
            return self._group(signature)
        return self._call(signature)

    def _call(self, signature: Any) -> Part:
        self.tasks += 1
        repeated = signature.kwargs.get("task") if signature["task"] in _REPEATING else None
        called = (repeated or signature)["task"]
        self.names.append(called)
        number = self.tasks
        form: Form = {
            "task": name_of(self.app, signature["task"], called, self.inside),
            "args": list(signature.args or ()),  # without them, a result would become the task's input
            "kwargs": dict(signature.kwargs or {}),
        }
        self.calls[number] = form
        try:
            form.update(_options.of(self.app, signature))
        except NeedsMessage:
            self.is_exact = False
        if signature.immutable:
            form["immutable"] = True
        chosen = None if self.replaces else signature.options.get("task_id")
        if _names.task(called) != called or (chosen and _names.id(chosen) != chosen):
            self.is_exact = False  # only a message tells the task its name and id in Celery
        if chosen:
            form["id"] = chosen
        part = Part(form, number, lambda run: result_of(self.app, chosen or self.id(run, number)))
        return self._linked(part, signature)

    def _linked(self, part: Part, signature: Any) -> Part:
        """Adds the callbacks and errbacks of a signature to its translation."""
        if _has_callbacks(signature) and _ends_with_group(part.form):  # Celery calls them for each member
            self.is_exact = False
        callbacks = [self.part(callback) for callback in _options.signatures(signature.options.get("link"), self.app)]
        for errback in _options.signatures(signature.options.get("link_error"), self.app):
            self._add_errback(part.form, errback, part.form.get("id"))
        if not callbacks:
            return part
        self.passes_results = True
        for callback in callbacks:
            self._note_next(part, callback)
        part.form.setdefault("link", []).extend(callback.form for callback in callbacks)

        def results(run: str) -> Any:
            result = part.results(run)
            for callback in callbacks:
                _children.follow(result, callback.results(run))
            return result

        return Part(part.form, part.last, results)

    def _add_errback(self, form: Form, errback: Any, id: str | None) -> None:
        self.tasks += 1
        self.names.append(errback["task"])
        call = {"task": name_of(self.app, ERRBACK, errback["task"], self.inside), "args": [dict(errback), id]}
        form.setdefault("link_error", []).append(call)

    def _members(
        self,
        signatures: Iterable[Any],
        options: dict[str, Any],
        errbacks: list[Errback] | None = None,
        chosen: str | None = None,
    ) -> tuple[list[Part], int, Results]:
        """Translates the members of a group. A group in a group is part of it, and an empty chain vanishes, as in Celery."""
        self._check(options, _OF_GROUPS)
        self.groups += 1
        number = 0xF0000000 + self.groups
        waiting, members = list(signatures), []
        delay = {name: options[name] for name in ("countdown", "eta") if options.get(name) is not None}
        while waiting:
            member = canvas.maybe_signature(waiting.pop(0), self.app)
            if isinstance(member, canvas.group):
                self._check(member.options, _OF_PARTS - {"link", "link_error"})
                waiting[:0] = list(member.tasks)
            elif not (isinstance(member, canvas._chain) and not member.tasks):
                members.append(with_options(member, delay) if delay else member)
        parts = [self.part(member, errbacks) for member in members]
        last = max((part.last for part in parts), default=self.tasks)
        return (
            parts,
            last,
            lambda run: GroupResult(
                chosen or self.id(run, number), [part.results(run) for part in parts], app=self.app
            ),
        )

    def _group(self, signature: Any) -> Part:
        members, last, results = self._members(
            signature.tasks, signature.options, chosen=signature.options.get("task_id")
        )

        def unpacked(run: str) -> Any:
            """Returns the inner group of a group whose only member ends with one, as Celery does."""
            result = results(run)
            return result[0] if len(result) == 1 and isinstance(result[0], GroupResult) else result

        return self._linked(Part({"group": [member.form for member in members]}, last, unpacked, members), signature)

    def _chord(self, signature: Any, outer: list[Errback]) -> Part:
        header, self.passes_results = signature.tasks, True
        options = {**getattr(header, "options", {}), **signature.options}
        tasks = header.tasks if isinstance(header, canvas.group) else header
        errbacks = _callbacks.errbacks_of(signature.body, self.app)
        if VERSION < (5, 5) and (errbacks or outer):  # older versions call other errbacks
            self.is_exact = False
        parts, _, results = self._members(tasks, options, errbacks + outer)
        members = [part.form for part in parts]
        # Chord.link_error also links the chords in the header, but a failure calls the errback only once.
        own = [errback for errback in errbacks if not _callbacks.is_among(errback.signature, outer)]
        if own == errbacks and not (own and _has_parts(signature.body, self.app)):
            body = self.part(signature.body, outer)
            form: Form = {"chord": {"header": members, "body": body.form}}
        else:  # the server would call other errbacks for a failed header
            form = {"chain": [{"group": members}]}
            for errback in own:
                self._add_errback(form["chain"][0], errback.signature, None if self.replaces else errback.id)
            body = self.part(signature.body, outer)
            form["chain"].append({"chain": [body.form]})  # inside it, errbacks ignore the group before
        self._note_header(parts, body)
        return self._linked(Part(form, body.last, lambda run: _after(body.results(run), results(run))), signature)

    def _note_header(self, members: list[Part], body: Part) -> None:
        """Notes what the failure of a member means for the body."""
        has_groups = any(_ends_with_group(member.form) for member in members)
        first = body.numbers.start if "chain" in body.form else body.last
        target, is_immutable = (
            None if "group" in body.form else self._reference(first),
            "immutable" in self.calls.get(first, ()),
        )
        for member in members:
            chord = _place.Chord(
                members[-1].numbers.stop - 1, None if has_groups else self._reference(member.last), target, is_immutable
            )
            for number in member.numbers:
                self._chords.setdefault(number, chord)

    def _chain(self, signature: Any) -> Part:
        self._check(signature.options, _OF_PARTS)
        parts, self.passes_results = [], True
        for step in signature.tasks:
            step = canvas.maybe_signature(step, self.app)
            if isinstance(step, canvas.group):
                step = canvas.maybe_unroll_group(step)
            if not _is_empty_group(step):
                parts.append(self.part(step))
        if not parts:
            return Part({"group": []}, self.tasks, lambda run: GroupResult(run, [], app=self.app))
        for before, part in zip(parts, parts[1:]):  # Celery makes a chord of a group and the next step
            self._note_header(before.members, part)
            self._note_next(before, part)
        if signature.options.get("link_error") and any(
            map(_has_callbacks, signature.tasks)
        ):  # Celery merges them into those of each step
            self.is_exact = False
        form = parts[0].form if len(parts) == 1 else {"chain": [part.form for part in parts]}

        def results(run: str) -> Any:
            before = None
            for part in parts:
                result = part.results(run)
                before = _after(result, before) if before else result
            return before

        return self._linked(Part(form, parts[-1].last, results), signature)


def result_of(app: Any, id: str) -> Any:
    """Returns the result object of a task on Windrow. The application can also have the result backend of a broker."""
    return app.AsyncResult(id, backend=getattr(app.backend, "windrow", app.backend))


def first_calls(form: Form) -> list[Form]:
    """Returns the calls of a canvas that run first. With a broker, a program sends only these."""
    if "chain" in form:
        return first_calls(form["chain"][0])
    if "chord" in form:
        return [call for member in form["chord"]["header"] for call in first_calls(member)]
    if "group" in form:
        return [call for member in form["group"] for call in first_calls(member)]
    return [form]


def _ends_with_group(form: Form) -> bool:
    if "chain" in form:
        return _ends_with_group(form["chain"][-1])
    return _ends_with_group(form["chord"]["body"]) if "chord" in form else "group" in form


def _has_callbacks(signature: Any) -> bool:
    return bool(signature["options"].get("link") or signature["options"].get("link_error"))


def _after(result: Any, parent: Any) -> Any:
    """Sets the result of the step before. A result that has parents already, such as that of a chain, begins after it."""
    _children.follow(parent, result)
    first = result
    while first.parent:
        first = first.parent
    first.parent = parent
    return result


def _has_parts(body: Any, app: Any) -> bool:
    """Reports whether the parts of a chord's body can have errbacks for the header."""
    return isinstance(canvas.maybe_signature(body, app), (canvas.group, canvas._chord))


def _is_empty_group(signature: Any) -> bool:
    """Reports whether a step of a chain has nothing to run. Only new versions of Celery have such a function."""
    return isinstance(signature, canvas.group) and isinstance(signature.tasks, (list, tuple)) and not signature.tasks


def with_arguments(signature: Any, args: Any, kwargs: Any) -> Any:
    """Returns a canvas with arguments for all tasks that run first."""
    args, kwargs = args or (), kwargs or {}
    if not args and not kwargs:
        return signature
    signature = signature.clone()
    if isinstance(signature, canvas._chain):
        steps = [canvas.maybe_signature(step) for step in signature.tasks]
        while len(steps) > 1 and (
            _is_empty_group(steps[0]) or (isinstance(steps[0], canvas._chain) and not steps[0].tasks)
        ):
            steps.pop(0)
        signature.tasks = [with_arguments(steps[0], args, kwargs), *steps[1:]] if steps else []
    elif isinstance(signature, (canvas.group, canvas._chord)):
        if isinstance(signature, canvas._chord) and "body" in kwargs:  # chord(header)(body)
            kwargs = dict(kwargs)
            signature.kwargs["body"] = kwargs.pop("body")
        header = signature.tasks
        members = [
            with_arguments(canvas.maybe_signature(member), args, kwargs)
            for member in (header.tasks if isinstance(header, canvas.group) else header)
        ]
        if isinstance(signature, canvas.group):
            signature.tasks = members
        else:
            signature.kwargs["header"] = canvas.group(members)
    else:
        return signature.clone(args, kwargs)
    return signature


def with_options(signature: Any, options: dict[str, Any]) -> Any:
    """Returns a canvas with options for all tasks that run first."""
    signature = signature.clone()
    if isinstance(signature, canvas._chain):
        if signature.tasks:
            signature.tasks = [with_options(canvas.maybe_signature(signature.tasks[0]), options), *signature.tasks[1:]]
    elif isinstance(signature, canvas.group):
        signature.tasks = [with_options(canvas.maybe_signature(member), options) for member in signature.tasks]
    elif isinstance(signature, canvas._chord):
        header = signature.tasks
        members = header.tasks if isinstance(header, canvas.group) else header
        signature.kwargs["header"] = canvas.group(with_options(canvas.maybe_signature(m), options) for m in members)
    else:
        signature.set(**options)
    return signature
