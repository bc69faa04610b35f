"""The table of the differential test: tasks, and questions about them. Celery's answers are the expected ones."""

import atexit
import datetime
import decimal
import importlib
import json
import os
import sys
import threading
import time
import uuid
import zlib

import celery
from application import SYSTEM, VARIANT, Recorded, app, record, redis
from celery import chain, chord, current_task, group
from celery.exceptions import Ignore, Reject, SoftTimeLimitExceeded
from celery.result import GroupResult, allow_join_result

PATIENCE = int(os.environ.get("PATIENCE", 120))  # seconds

CASES = {}

ALL = "plain hooks settings django"


def case(variants=ALL, since=(5, 3)):
    """Adds a question for some variants of the application. Before the version ``since``, Celery's worker answers differently."""

    def add(ask):
        if VARIANT in variants.split() and celery.VERSION[:2] >= since:
            CASES[ask.__name__] = ask
        return ask

    return add


def get(result):
    return result.get(timeout=PATIENCE, interval=0.05)


def outcome(result):
    """Returns the last state of a task, with its result or the class and arguments of its exception."""
    value = result.get(timeout=PATIENCE, interval=0.05, propagate=False)
    return result.state, (type(value), value.args) if isinstance(value, BaseException) else value


def raised(function, *args, **kwargs):
    try:
        return function(*args, **kwargs)
    except Exception as e:
        return type(e)


def until(condition):
    end = time.monotonic() + PATIENCE
    while not (found := condition()):
        assert time.monotonic() < end, "it has not happened"
        time.sleep(0.05)
    return found


def key():
    return f"{SYSTEM}:{uuid.uuid4()}"


def wait_for(key):
    """Returns when a task or the program has called release."""
    assert redis("BLPOP", key, PATIENCE).startswith(b"*2")


def release(key):
    redis("RPUSH", key, 1)


@app.task(name="echo")
def echo(*args, **kwargs):
    return [*args, kwargs] if kwargs else args[0] if len(args) == 1 else list(args)


@app.task(name="add", base=Recorded)
def add(x, y):
    return x + y


@app.task(name="describe")
def describe(value):
    return repr(value)


@app.task(name="signal")
def signal(*args):
    release(args[-1])


@app.task(name="blocked", bind=True)
def blocked(self, started, released, state=None, meta=None):
    if state:
        self.update_state(state=state, meta=meta)
    release(started)
    wait_for(released)


class Order:
    class DoesNotExist(Exception):
        pass


class WithAVeryLongNameThatIsLongerThanTheTypeOfAnErrorCanBeInWindrowError(Exception):
    pass


ERRORS = {
    "simple": lambda: KeyError("tea"),
    "empty": lambda: ValueError(),
    "nested": lambda: Order.DoesNotExist("7"),
    "long name": lambda: WithAVeryLongNameThatIsLongerThanTheTypeOfAnErrorCanBeInWindrowError(1, 2),
    "rows": lambda: ValueError("invalid rows", [{"row": i, "field": "price"} for i in range(40)]),
    "huge": lambda: ValueError("ü" * 100_000),
    "nan": lambda: ValueError(float("inf")),
    "os": lambda: FileNotFoundError(2, "missing"),
}


@app.task(name="fail", base=Recorded, throws=(KeyError,))
def fail(*args):
    raise ERRORS[args[-1]]()


@app.task(name="caught")
def caught(request, error, traceback, key):
    record(request.id if request.task == "hangs" else None, "errback", request.task, type(error).__name__)
    release(key)


# Hooks


class ForTenant(app.Task):
    def apply_async(self, args=None, kwargs=None, **options):
        before = current_task.request.kwargs.get("schema") if current_task else None
        return super().apply_async(args, {**(kwargs or {}), "schema": f"after {before}" if before else "acme"}, **options)


@app.task(name="where", base=ForTenant)
def where(*before, schema="public"):
    return [*before, schema]


@app.task(name="tenant", bind=True)
def tenant(self, *before):
    return [*before, self.request.get("tenant")]


@case()
def own_apply_async():
    canvases = [where.s(), group(where.s(), where.s()), where.s() | where.s(), chord([where.s()], where.s())]
    return [get(canvas.delay()) for canvas in canvases]


@case()
def publish_chain():
    canvases = [tenant.s() | tenant.s() | tenant.s(), chord([tenant.s(), tenant.s()], tenant.s()), tenant.s() | group(tenant.s(), tenant.s())]
    return [get(canvas.delay()) for canvas in canvases]


@app.task(name="stop", bind=True)
def stop(self, attribute):
    seen = len(getattr(self.request, attribute) or ())
    self.request.chain = self.request.callbacks = None
    return seen


@case()
def stop_chain():
    chained, linked = (stop.s("chain") | echo.s() | echo.s()).delay(), stop.apply_async(["callbacks"], link=echo.s())
    return get(chained.parent.parent), get(linked), get(echo.delay(1)), chained.parent.state, chained.state


@app.task(name="place", bind=True)
def place(self):
    return self.request.group is not None, self.request.group_index, (self.request.chord or {}).get("task")


@case()
def place_in_canvas():
    return get(place.delay()), get(group(place.s(), place.s()).delay()), get(chord([place.s(), place.s()], echo.s()).delay())


@app.task(name="grow", bind=True)
def grow(self):
    self.add_to_chord(echo.s(2))
    return 2


@case("plain hooks")
def add_to_chord():
    return get(chord([grow.s()], echo.s()).delay())


@case("hooks")
def own_json():
    return get(describe.delay({3, 1, 2})), get((echo.s(decimal.Decimal("1.10")) | describe.s()).delay())


@app.task(name="pickled", serializer="pickle")
def pickled(value):
    return repr(value)


@case("hooks settings")
def other_serializers():
    return get(pickled.delay({1})), get(describe.apply_async([(1, 2)], serializer="pickle")), get((echo.s(1) | pickled.s()).delay())


@case("plain settings")
def arguments_that_cannot_be_sent():
    return raised(echo.delay, lambda: 1), raised(echo.apply_async, "text"), raised(add.delay, 1)


# Canvases


@case()
def canvases():
    pair = group(add.s(1), add.s(2))
    return [
        get(canvas.delay())
        for canvas in [
            add.s(1, 1) | add.s(2) | add.si(3, 3),
            group(add.s(n, n) for n in range(3)),
            chord([add.s(1, 1), add.s(2, 2) | add.s(1)], echo.s()),
            add.s(1, 1) | pair | echo.s() | describe.s(),
            chord([chord([add.s(1, 1), add.s(1, 2)], echo.s()), add.s(2, 2)], echo.s()),
            chord([], echo.s()),
            add.chunks([(1, 1), (2, 2), (3, 3)], 2),
            add.starmap([(1, 2), (3, 4)]),
            echo.map([1, 2]),
        ]
    ]


@case("plain hooks settings")
def chord_with_groups_in_its_header():
    return get(chord([add.s(1, 1) | group(add.s(1), add.s(2)), add.s(5, 5)], echo.s()).delay())


@case("cache")
def results_in_the_cache():
    return outcome(add.delay(1, 2)), outcome(fail.delay("nested")), get(chord([add.s(1, 1), add.s(2, 2)], echo.s()).delay())


@case("old")
def protocol_1():
    done = key()
    (echo.s(1) | echo.s() | signal.s(done)).delay()
    wait_for(done)
    return get(slow.delay()), get(slow.delay()), add.delay(1, 2).ignored


@case()
def callbacks():
    linked, failed, by_id = key(), key(), key()
    add.apply_async((1, 2), link=signal.s(linked), link_error=signal.s(failed))
    fail.apply_async(["nested"], link=signal.s(linked), link_error=[caught.s(failed), signal.si(by_id)])
    for done in (linked, failed, by_id):
        wait_for(done)


@case()
def failure_in_a_chain():
    done = key()
    last = (add.s(1, 1) | fail.s("simple") | echo.s()).on_error(caught.s(done)).delay()
    wait_for(done)
    return raised(get, last), outcome(last.parent), outcome(last)


@case()
def failure_in_a_chord():
    done = key()
    body = chord([add.s(1, 1), fail.s("simple")], echo.s().on_error(caught.s(done))).delay()
    wait_for(done)
    until(body.parent.ready)
    return raised(get, body), outcome(body)


@app.task(name="examines")
def examines(request, error, traceback, key):
    record(None, "errback", request.task, request.args, request.retries, request.get("trace"), type(error).__name__, repr(error.__cause__))
    release(key)


@case("plain", since=(5, 7))
def what_errbacks_receive():
    good, bad, done, found = lambda: echo.si(1), lambda: fail.si("simple"), key(), []
    for canvas in [
        good() | group(good(), bad()) | echo.s() | describe.s(),
        chord([bad() | good(), good()], echo.s()),
        chord([good() | group(bad(), good()), good()], echo.s()),
        good() | flaky.si(3).set(headers={"trace": 1}),
        good() | bad().on_error(examines.s(done)),
    ]:
        found.append(outcome(canvas.on_error(examines.s(done)).delay()))
        wait_for(done)
    return found, outcome(good().apply_async(countdown=0.3, expires=0.1, link_error=examines.s(done)))


@case("plain", since=(5, 7))
def callbacks_of_each_member():
    done = key()
    (echo.s(1) | group(echo.s(), echo.s())).apply_async(link=signal.s(done))
    (echo.s(1) | group(fail.s("simple"), fail.s("simple"))).on_error(caught.s(done)).delay()
    for _ in range(4):
        wait_for(done)


@case("plain")
def id_of_a_group():
    frozen, id = group(echo.s(1), echo.s(2)), str(uuid.uuid4())
    return frozen.freeze().id == frozen.delay().id, group(echo.s(1), echo.s(2)).apply_async(task_id=id).id == id


@app.task(name="replaced", bind=True)
def replaced(self, *args):
    return self.replace({"task": tenant.s(), "chain": tenant.s() | tenant.s(), "group": group(tenant.s(1), tenant.s(2))}[args[-1]])


@case()
def replace():
    found = [get(replaced.delay(kind)) for kind in ("task", "chain", "group")]
    return found, get((replaced.s("chain") | tenant.s()).delay()), get(chord([replaced.s("task"), replaced.s("chain")], echo.s()).delay())


@app.task(name="large")
def large(size):
    return "x" * size


@app.task(name="length")
def length(value):
    return len(json.dumps(value))


@app.task(name="starts_large")
def starts_large():
    return length.delay("y" * 300_000).id


@case()
def large_values():
    through_canvases = get((large.s(300_000) | length.s()).delay()), get(chord([large.s(100_000), large.s(5000)], length.s()).delay())
    return through_canvases, get(app.AsyncResult(get(starts_large.delay())))


@case("plain", since=(5, 7))
def errbacks_of_large_arguments():
    for canvas in (large.s(3_000_000) | fail.s("simple"), chord([large.s(3_000_000), fail.s("simple")], echo.s())):
        canvas.on_error(signal.si(done := key())).delay()
        wait_for(done)


# Retries


class InOrder(Recorded):
    """Lets a retry wait for the run before it. In Celery, the state RETRY could otherwise replace the last one."""

    def before_start(self, task_id, args, kwargs):
        super().before_start(task_id, args, kwargs)
        if self.request.retries:
            wait_for(f"retried:{task_id}")

    def on_retry(self, exc, task_id, args, kwargs, einfo):
        super().on_retry(exc, task_id, args, kwargs, einfo)
        release(f"retried:{task_id}")


@app.task(name="flaky", bind=True, base=InOrder, max_retries=2, default_retry_delay=0)
def flaky(self, *args, options=None):
    if self.request.retries < args[-1]:
        raise self.retry(exc=KeyError(self.request.retries), **(options or {}))
    return self.request.retries, self.request.get("tenant"), self.request.delivery_info["routing_key"], self.request.get("step")


@case()
def retries():
    calls = [flaky.s(2), flaky.s(3), flaky.s(1, options={"queue": "slow"}), flaky.s(1, options={"headers": {"step": 1}})]
    return [outcome(call.delay()) for call in calls], get((flaky.s(1) | tenant.s()).delay())


@app.task(name="batch", bind=True, base=InOrder)
def batch(self, rows):
    if self.request.retries < 2:
        raise self.retry(args=[rows[1:]], countdown=0)
    return len(rows)


@case()
def retry_large():
    return get(batch.delay(["x" * 100] * 2000))


@app.task(
    name="automatic",
    autoretry_for=(LookupError, ValueError),
    dont_autoretry_for=(ValueError,),
    retry_kwargs={"max_retries": 1},
    retry_backoff=True,
    retry_backoff_max=1,
    retry_jitter=False,
)
def automatic(kind):
    raise ERRORS[kind]()


@case("plain hooks")
def automatic_retries():
    return outcome(automatic.delay("simple")), outcome(automatic.delay("empty"))


# Names, values and exceptions


@app.task(name="billing:charge", bind=True)
def charge(self):
    return self.name, self.request.task, self.request.id, self.request.delivery_info["routing_key"]


@app.task(name="celery.своя задача", queue="{celery}", bind=True)
def odd(self, *_):
    return self.request.task, self.request.delivery_info["routing_key"]


@case()
def names():
    queues = [get(charge.apply_async(queue=name)) for name in ("Mail:High", "{celery}", "очередь 1", "default")]
    chosen = [get(charge.apply_async(task_id=f"{id}{uuid.uuid4()}")) for id in ("a/b ", "ü", "x" * 200)]
    return queues, chosen, get((charge.s() | odd.s()).delay())


VALUES = [
    {"mean": float("nan"), "rows": [float("-inf"), 1.0, 1e22, 2**80, True]},
    {"__celery__": {"content_type": "text/plain", "content_encoding": "utf-8", "text": "no wrapper"}},
    "\ud800 \x00 <ü>",
    {1: 2, None: 3},
]


@case("plain hooks settings")
def values():
    return [(get(echo.delay(value)), get((echo.s(value) | describe.s()).delay())) for value in VALUES]


@app.task(name="value")
def value(n):
    return VALUES[n]


@case("plain settings")
def values_that_steps_return():
    day = datetime.datetime(2027, 1, 31, tzinfo=datetime.timezone.utc)
    marked = get((echo.s(day, decimal.Decimal("1.50"), b"\xff") | describe.s()).delay())
    return marked, get((value.s(0) | describe.s()).delay()), get(chord([value.s(n) for n in range(len(VALUES))], describe.s()).delay())


@case()
def exceptions():
    found = [outcome(fail.delay(kind)) for kind in ERRORS]
    return [(state, kind, args if len(str(args)) < 200 else zlib.crc32(repr(args).encode())) for state, (kind, args) in found]


@app.task(name="unencodable")
def unencodable():
    return lambda: 1


@case("plain hooks")
def result_that_cannot_be_stored():
    state, (kind, _) = outcome(unencodable.delay())
    return state, kind


# Options


@app.task(name="request", bind=True)
def request(self, names, *_):
    def read(name):
        name, _, member = name.partition(".")
        found = self.request.get(name)
        return found.get(member) if member else found is not None if name in ("eta", "expires") else found

    return [read(name) for name in names.split()]


@case("plain hooks settings")
def options_of_a_call():
    soon = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=0.1)
    return [
        get(request.apply_async([names], **options))
        for names, options in [
            ("eta expires retries is_eager called_directly parent_id shadow", {}),
            ("eta expires", dict(countdown=0.1, expires=100)),
            ("eta expires", dict(eta=soon, expires=soon + datetime.timedelta(seconds=100))),
            ("expires", dict(expires=soon.replace(tzinfo=None) + datetime.timedelta(hours=1))),
            ("delivery_info.routing_key delivery_info.priority", dict(queue="slow", priority=3)),
            ("timelimit", dict(time_limit=100, soft_time_limit=90)),
            ("shadow trace", dict(shadow="other name", headers={"trace": {"id": 1}})),
            ("trace", dict(headers={"trace": "long" * 9})),
            ("argsrepr kwargsrepr origin", dict(argsrepr="hidden", kwargsrepr="too", origin="here")),
            ("retries root_id parent_id group group_index", dict(retries=2, root_id="r", parent_id="p", group_id="g", group_index=1)),
            ("stamps stamped_headers", dict(stamped_headers=["customer"], customer="7")),
            ("properties.app_id properties.own correlation_id", dict(app_id="shop", own=1, correlation_id="c")),
            ("replaced_task_nesting", dict(replaced_task_nesting=1, add_to_parent=False, compression="gzip", retry=False)),
            ("task", dict(route_name="routed", router=app.amqp.router, chain=None, chord=None)),
        ]
    ]


class Loud(app.AsyncResult):
    def get(self, **options):
        return super().get(**options).upper()


@app.task(name="own_backend", backend=app.backend)
def own_backend():
    return "stored"


@case("plain hooks")
def results_of_other_classes():
    return get(app.send_task("echo", ["loud"], result_cls=Loud)), get(own_backend.delay())


@case("plain hooks")
def large_headers():
    return len(get(request.apply_async(["trace"], headers={"trace": "x" * 50_000}))[0])


@case("plain hooks")
def options_of_a_canvas():
    def where_it_runs():
        return request.si("delivery_info.routing_key trace eta")

    first, second = (chain(where_it_runs(), where_it_runs()) for _ in range(2))
    results = [
        first.apply_async(queue="slow", headers={"trace": 1}),
        second.set(queue="slow", countdown=0.1).delay(),
        chord([where_it_runs()], where_it_runs()).apply_async(queue="slow", headers={"trace": 1}),
        (where_it_runs() | group(where_it_runs(), where_it_runs()).set(queue="slow")).delay(),
    ]
    return [(get(result), get(result.parent)) for result in results]


@app.task(name="routed", bind=True)
def routed(self, n):
    return self.request.delivery_info["routing_key"], VARIANT == "plain" and self.request.delivery_info["priority"]


@case("plain hooks")
def routes():
    return get(routed.delay(1)), get(routed.delay(2)), get((add.s(1, 1) | routed.s()).delay()), get(app.send_task("routed", [2]))


@app.task(name="child", bind=True)
def child(self):
    return request.delay("delivery_info.priority parent_id root_id").id


@app.task(name="starts_chain")
def starts_chain():
    return (echo.s(1) | request.si("root_id")).delay().id


@case("plain")
def root_of_later_steps():
    first = starts_chain.delay()
    return get(app.AsyncResult(get(first))) == [first.id]


@case("settings")
def queues_and_priorities():
    by_topic = request.apply_async(["delivery_info.routing_key delivery_info.exchange"], queue="reports", exchange="topics", routing_key="report.daily")
    parent = child.apply_async(priority=6)
    priority, *origin = get(app.AsyncResult(get(parent)))
    usual = get(request.delay("delivery_info.routing_key delivery_info.priority timelimit"))
    return get(by_topic), raised(echo.apply_async, queue="unknown"), usual, priority, origin == [parent.id] * 2, echo.max_retries


class Wrapped(app.Task):
    def __call__(self, *args, **kwargs):
        return super().__call__(*args, **kwargs)


@app.task(name="wrapped", base=Wrapped, bind=True)
def wrapped(self):
    echo.delay(1)


@case("plain hooks")
def task_class_that_calls_super():
    result = wrapped.delay()
    get(result)
    return [get(child) for child in result.children]


class Named(app.Task):
    def shadow_name(self, args, kwargs, options):
        return f"named {len(args)}"


@app.task(name="named", base=Named, bind=True, typing=False, trail=False, expires=100, priority=4, time_limit=99, acks_late=True)
def named(self, *_):
    echo.delay(1)
    return self.request.shadow, self.request.expires is not None, self.request.delivery_info["priority"], len(self.request.children)


@case("plain hooks")
def options_of_a_task():
    return get(named.delay()), get((echo.s(1) | named.s()).delay())


@app.task(name="slow", rate_limit="0.5/s" if VARIANT == "plain" else "0.7/h", ignore_result=False)
def slow():
    return 1


@case("plain")
def rate_fraction():
    return get(slow.delay())


@app.task(name="quiet", ignore_result=True)
def quiet(kind, done):
    release(done)
    if kind:
        raise ERRORS[kind]()


@app.task(name="loud", ignore_result=True, store_errors_even_if_ignored=True)
def loud():
    raise KeyError("stored")


@case(since=(5, 7))
def ignored_results():
    done = key()
    ids = [quiet.delay(kind, done).id for kind in (None, None if VARIANT == "settings" else "simple")]
    for _ in ids:
        wait_for(done)
    stored = app.AsyncResult(loud.delay().id)
    until(stored.ready)
    return [app.AsyncResult(id).state for id in ids], stored.state, get(quiet.apply_async((None, done), ignore_result=False))


@app.task(name="unstored", ignore_result=True)
def unstored(value):
    return value


@app.task(name="becomes_unstored", bind=True)
def becomes_unstored(self, value):
    return self.replace(unstored.s(value))


@case("plain hooks")
def ignored_results_are_passed_on():
    firsts = [unstored.s(1), echo.s(2).set(ignore_result=True), becomes_unstored.s(3), group(unstored.s(4), unstored.s(5))]
    return [get((first | echo.s()).delay()) for first in firsts]


@app.task(name="kept_when_eager", store_eager_result=True)
def kept_when_eager():
    return "kept"


@case("plain hooks")
def eager():
    app.conf.update(task_always_eager=True, task_eager_propagates=True, task_store_eager_result=True)
    try:
        return echo.delay(1).get(), raised(unencodable.apply_async, [1]), app.AsyncResult(kept_when_eager.delay().id).result
    finally:
        app.conf.update(task_always_eager=False, task_eager_propagates=False, task_store_eager_result=False)


# States and control


@app.task(name="tracked", track_started=True)
def tracked(started, released):
    release(started)
    wait_for(released)


@case()
def states_of_a_running_task():
    found = []
    for task, args, want in [(tracked, (), "STARTED"), (blocked, ("STEP", {"n": float("inf")}), "STEP"), (blocked, ("BIG", "x" * 70_000), "BIG")]:
        started, released = key(), key()
        result = task.delay(started, released, *args)
        wait_for(started)
        until(lambda: result.state == want)  # noqa: B023
        found.append(sorted(result.info) if task is tracked else str(result.info)[-20:])
        release(released)
        found.append(outcome(result))
    return found


@app.task(name="ends", bind=True)
def ends(self, how, state=None, meta=None):
    if state:
        self.update_state(state=state, meta=meta)
    raise {"ignore": Ignore(), "reject": Reject("no", requeue=False)}[how]


@case()
def ignore():
    found = []
    for state, meta in [("PAUSED", {"rows": 3}), ("PAUSED", "x" * 9000), ("SUCCESS", 7), ("FAILURE", {"exc_type": "KeyError", "exc_module": "builtins", "exc_message": [1]})]:
        result = ends.delay("ignore", state, meta)
        until(lambda: result.state == state)  # noqa: B023
        found.append(repr(result.result)[:40])
    return found


@case("plain")
def ignore_ends_a_chain():
    last = (ends.s("ignore", "SUCCESS", 7) | echo.s()).delay()
    return outcome(last.parent), get(echo.delay(1)), last.state


@app.task(name="exits")
def exits():
    sys.exit(0)


@case("plain django", since=(5, 7))
def exit_is_no_success():
    state, (kind, _) = outcome((exits.s() | echo.s()).delay())
    return state, kind


@app.task(name="leaves_work")
def leaves_work(how, done):
    if how == "collected":  # as clients do that send events in batches
        flush = threading.Event()
        thread = threading.Thread(target=lambda: (flush.wait(0.5), release(done)), daemon=True)
        atexit.register(lambda: (flush.set(), thread.join()))
    else:
        thread = threading.Thread(target=lambda: (redis("BLPOP", key(), 0.1), release(done)), daemon=how == "daemon")
    thread.start()
    raise KeyError(how)


@case("plain hooks")
def work_that_is_left_to_threads():
    for how in ("thread", "daemon", "collected"):
        leaves_work.delay(how, done := key())
        wait_for(done)


@case(since=(5, 7))
def reject():
    state, (kind, _) = outcome(ends.delay("reject"))
    return state, kind


@case()
def mark_sent():
    unknown, result = str(uuid.uuid4()), echo.apply_async([1], countdown=1000)
    app.backend.store_result(result.id, None, "SENT")
    app.backend.mark_as_done(unknown, {"by": "program"})
    return result.state, outcome(app.AsyncResult(unknown))


@case()
def forget():
    unknown, known = app.AsyncResult(str(uuid.uuid4())), echo.delay(1)
    started = app.AsyncResult(get(child.delay()))
    get(known), get(started)
    return [(result.forget(), app.AsyncResult(result.id).state) for result in (unknown, known, started)]


@app.task(name="reads_states")
def reads_states(ids):
    if SYSTEM == "celery":  # its worker stores the result a moment after it has sent the callback
        until(lambda: all(app.AsyncResult(id).ready() for id in ids))
    return [app.AsyncResult(id).state for id in ids]


@app.task(name="lingers", after_return=lambda *_: redis("BLPOP", key(), 1))
def lingers():
    pass


@case("hooks")
def state_in_a_callback():
    first, *header = (lingers.si().set(task_id=str(uuid.uuid4())) for _ in range(3))
    body = reads_states.si([member.id for member in header])
    return get((first | reads_states.si([first.id])).delay()), get(chord(header, body).delay())


@case(since=(5, 7))
def saved_group():
    result = group(echo.s(1), echo.s(2)).delay()
    result.save()
    found = get(GroupResult.restore(result.id, app=app))
    result.delete()
    return found, GroupResult.restore(str(uuid.uuid4()), app=app)


@case("hooks django")
def extended_results():
    result = echo.delay(1, two=2)
    get(result)
    meta = app.backend.get_task_meta(result.id)
    return [meta.get(name) for name in ("name", "task_name", "args", "kwargs", "queue")]


@app.task(name="look")
def look(id):
    result = app.AsyncResult(id)
    with allow_join_result():
        return result.state, result.ready() and repr(result.get(propagate=False))


@app.task(name="waits")
def waits(id):
    return app.AsyncResult(id).get()


@case()
def state_in_task():
    good, bad = echo.delay(1), fail.delay("nested")
    outcome(good), outcome(bad)
    return [get(look.delay(id)) for id in (good.id, bad.id, "unknown")], outcome(waits.delay(good.id))[1][0]


@app.task(name="cancel")
def cancel(id):
    app.control.revoke(id)


@case(since=(5, 6))
def revoke():
    by_task, unknown = note.apply_async(["never"], countdown=1000, ignore_result=False), app.AsyncResult(str(uuid.uuid4()))
    get(cancel.delay(by_task.id))
    return outcome(by_task), unknown.revoke(terminate=True), outcome(unknown)


@case(since=(5, 6))
def revoke_a_later_step():
    started, released = key(), key()
    last = (blocked.s(started, released) | echo.s()).delay()
    wait_for(started)
    last.revoke()
    until(last.ready)
    release(released)
    return get(last.parent), outcome(last)


@case("plain hooks django", since=(5, 7))
def revoke_by_a_stamp():
    started, stamp = key(), key()
    call = blocked.s(started, key())
    call.stamp(orders=["long" * 100, stamp])
    result = call.delay()
    wait_for(started)
    until(lambda: result.id in str(app.control.inspect(timeout=0.3).active()))
    app.control.revoke_by_stamped_headers({"orders": stamp}, terminate=True)
    return outcome(result)[0]


@case()
def terminate():
    started = key()
    result = blocked.delay(started, key())
    wait_for(started)
    until(lambda: result.id in str(app.control.inspect(timeout=0.3).active()))
    result.revoke(terminate=True)
    return outcome(result)[0]


@case()
def expires():
    return outcome(echo.apply_async([1], countdown=0.3, expires=0.1)), outcome(echo.apply_async([1], expires=-1))


@case("hooks django")
def expired_member_of_a_chord():
    return outcome(chord([echo.s(1).set(expires=-1)], echo.s()).delay())


@app.task(name="inspects", bind=True)
def inspects(self):
    inspect = app.control.inspect(limit=1, timeout=PATIENCE)
    active = until(lambda: [task for tasks in inspect.active().values() for task in tasks if task["id"] == self.request.id])
    return active[0]["name"], active[0]["args"], ["billing:charge" in names for names in inspect.registered().values()]


@case()
def inspect_in_task():
    return get(inspects.delay())


@app.task(name="limited", soft_time_limit=1)
def limited(how):
    try:
        while how == "computes":
            pass
        wait_for(key())
    except SoftTimeLimitExceeded:
        return "cleaned up"


@case("plain hooks")
def soft_time_limit():
    return [get(result) for result in (limited.delay("computes"), limited.delay("waits"))]


@app.task(name="hangs", time_limit=2, soft_time_limit=None, base=Recorded)
def hangs():
    wait_for(key())


@case("plain hooks django", since=(5, 7))
def time_limit():
    done = key()
    result = hangs.apply_async(link_error=caught.s(done))
    wait_for(done)
    return outcome(result)


# Django


@app.task(name="note", bind=True, ignore_result=True)
def note(self, key, *args, **kwargs):
    seen = [args, kwargs, self.request.delivery_info["routing_key"], self.request.get("periodic_task_name"), self.request.get("own")]
    redis("RPUSH", key, json.dumps(seen))


def interrupt_beat(instance, **_):
    """Ends Windrow's beat once between sending a task and storing that it has, as the loss of a node can."""
    is_sent = getattr(instance, "name", "") == "interrupted" and instance.total_run_count
    if is_sent and sys.platform == "wasi" and redis("INCR", "interruptions") == b":1\r\n":
        raise KeyboardInterrupt


if VARIANT == "django":
    importlib.import_module("django.db.models.signals").pre_save.connect(interrupt_beat)


@case("django")
def rows_of_results():
    from django_celery_results.models import GroupResult, TaskResult

    good, bad, both = add.delay(1, y=2), fail.delay("nested"), group(echo.s(1), echo.s(2)).delay()
    outcome(good), outcome(bad), both.save()
    fields = ("status", "result", "task_name", "task_args", "task_kwargs", "content_type")
    return [TaskResult.objects.values_list(*fields).get(task_id=one.id) for one in (good, bad)], GroupResult.objects.filter(group_id=both.id).count()


@case("django")
def periodic_tasks_in_the_database():
    import zoneinfo

    import redis as client
    from application import url
    from django.utils import timezone
    from django_celery_beat.models import ClockedSchedule, CrontabSchedule, IntervalSchedule, PeriodicTask

    server, now, second = client.from_url(url), timezone.now(), datetime.timedelta(seconds=1)
    often = IntervalSchedule.objects.create(every=1, period="seconds")

    def create(name, **fields):
        return PeriodicTask.objects.create(name=name, task="note", args=json.dumps([f"{SYSTEM}:{name}", 1]), **fields)

    def runs(name):
        return [json.loads(seen) for seen in server.lrange(f"{SYSTEM}:{name}", 0, -1)]

    def at(zone, **fields):
        """Returns a row that was due a minute ago in Kathmandu, and has last run before that."""
        local = (now - 60 * second).astimezone(zoneinfo.ZoneInfo("Asia/Kathmandu"))
        schedule = CrontabSchedule.objects.create(minute=local.minute, hour=local.hour, timezone=zone)
        return {"crontab": schedule, "last_run_at": now - 180 * second, **fields}

    repeated = create("repeated", interval=often, queue="slow", kwargs='{"a": 1}', headers='{"own": 2}')
    create("disabled", interval=often, enabled=False)
    create("later", interval=often, start_time=now + 3600 * second)
    create("started", interval=often, start_time=now + second, one_off=True)
    create("expired", interval=often, expires=now - second)
    create("clocked", clocked=ClockedSchedule.objects.create(clocked_time=now + second), one_off=True)
    create("interrupted", clocked=ClockedSchedule.objects.create(clocked_time=now), one_off=True)
    create("in its zone", **at("Asia/Kathmandu"))
    create("in another zone", **at("Asia/Kolkata"))
    until(lambda: len(runs("repeated")) >= 2 and all(map(runs, ("started", "clocked", "in its zone"))))
    repeated.refresh_from_db()
    repeated.args = json.dumps([f"{SYSTEM}:changed"])
    repeated.save(update_fields=["args"])
    until(lambda: runs("changed") and not PeriodicTask.objects.filter(one_off=True, enabled=True))
    until(lambda: PeriodicTask.objects.get(name="in its zone").total_run_count)
    rows = PeriodicTask.objects.exclude(name__in=("repeated", "expired")).order_by("name")
    found = [(row.name, row.enabled, row.total_run_count, runs(row.name)) for row in rows]
    return found, runs("repeated")[0], runs("changed")[0], runs("expired"), SYSTEM == "celery" or server.exists("interruptions") == 1, rows.get(name="in its zone").last_run_at > now


@app.task(name="hands_over")
def hands_over():
    return app.AsyncResult("other")


@case("plain")
def returned_async_result():
    first = hands_over.s
    canvases = [first(), first() | echo.s(), first() | echo.si(1), first().set(link=echo.s()), chord([first(), first()], echo.s())]
    return [outcome(canvas.delay()) for canvas in canvases]
