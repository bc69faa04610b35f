"""The table for a gradual move. Tasks called new.* run on Windrow, and those called old.* on a Celery worker beside it."""

import contextlib
import os
import socket
import subprocess
import sys
import threading
import urllib.request
import uuid

from application import SYSTEM, app, redis
from cases import PATIENCE, case, get, key, outcome, raised, release, until, wait_for
from celery import beat, chord, group, signals
from celery.result import ResultSet
from compare import running

side = case("side")


def in_both(function):
    """Defines the tasks old.NAME and new.NAME."""
    for place in ("old", "new"):
        app.task(name=f"{place}.{function.__name__}", bind=True)(function)


def s(name, *args):
    return app.tasks[name].s(*args)


def run(name, *args):
    return get(s(name, *args).delay())


@in_both
def evaluate(self, code):
    """Hides all errors, as real tasks often do."""
    try:
        return eval(code)
    except Exception as e:
        return f"caught {type(e).__name__}"


@in_both
def collect(self, *args):
    return args


@in_both
def count(self, name):
    return int(redis("INCR", name)[1:])


@in_both
def fail(self):
    raise ValueError("no")


@in_both
def again(self):
    if not self.request.retries:
        raise self.retry(countdown=0)
    return self.request.retries


def finished(name):
    result = s(name, 1).delay()
    get(result)
    return result.id


def waiting(name):
    return s(name).apply_async(countdown=1000).id


def check_refusal(code, in_celery, error):
    """Checks that code has a value on Celery, and fails a moved task with an error type."""
    result = s("new.evaluate", code).delay()
    value = result.get(timeout=PATIENCE, propagate=False)
    if SYSTEM == "celery":
        assert value == in_celery, (code, value)
    else:
        assert result.failed() and type(value).__name__ == error, (code, value)


@side
def only_listed_tasks_move():
    in_worker = run("old.evaluate", "s('new.evaluate', 'sys.platform').delay().id")
    platforms = {run("new.evaluate", "sys.platform"), get(app.AsyncResult(in_worker))}
    assert platforms == {"wasi" if SYSTEM == "windrow" else sys.platform}, platforms
    return run("old.evaluate", "sys.platform")


@side
def mixed_canvases():
    new, old = app.tasks["new.collect"], app.tasks["old.collect"]
    canvases = [
        new.s(1) | old.s(2) | new.s(3),
        chord([new.s(1), old.s(2)], new.s(3)),
        chord([new.s(1), new.s(2)], new.s(3)),
        group(new.s(1), old.s(2)),
        new.chunks([(1,), (2,)], 1),
    ]
    return [get(canvas.delay()) for canvas in canvases]


@side
def mixed_callbacks():
    for name, option in (("new.collect", "link"), ("new.fail", "link_error")):
        done = key()
        s(name).apply_async(**{option: app.tasks["old.evaluate"].si(f"release({done!r})")})
        wait_for(done)


@side
def retries_in_both():
    return run("new.again"), run("old.again")


@side
def program_revokes_in_both():
    ids = [waiting("new.collect"), waiting("old.collect")]
    app.control.revoke(ids)
    return until(lambda: all(id in str(app.control.inspect().revoked()) for id in ids))


@side
def old_task_uses_new_ones():
    started, revoked = run("old.evaluate", "s('new.collect', 1).delay().id"), waiting("new.collect")
    run("old.evaluate", f"app.control.revoke({revoked!r})")
    until(lambda: revoked in str(app.control.inspect().revoked()))
    return get(app.AsyncResult(started)), run("old.evaluate", f"app.AsyncResult({started!r}).state")


@side
def new_task_uses_new_ones():
    started = run("new.evaluate", "(s('new.collect', 1) | s('new.collect', 2)).delay().id")
    return get(app.AsyncResult(started)), run("new.evaluate", f"app.AsyncResult({started!r}).state")


@side
def new_task_cannot_use_old_ones():
    id = finished("old.collect")
    for code, value in [
        ("bool(s('old.collect').delay())", True),
        ("bool(s('old.collect').apply_async(root_id=self.request.id))", True),
        (f"app.control.revoke({waiting('old.collect')!r})", None),
        (f"app.AsyncResult({id!r}).state", "SUCCESS"),
        (f"self.update_state({id!r}, 'PROGRESS')", None),
        (f"app.AsyncResult({id!r}).forget()", None),
    ]:
        check_refusal(code, value, "task_not_moved")


@side
def set_from_ids():
    ids = [s(name, name).delay().id for name in ("new.collect", "old.collect")]
    return [get(ResultSet([app.AsyncResult(id) for id in some])) for some in (ids[:1], ids)]


@side
def saved_groups():
    code = "group(s('new.collect', 1), s('new.collect', 2)).delay().save().id"
    return [get(app.GroupResult.restore(run(name, code))) for name in ("old.evaluate", "new.evaluate")]


@side
def forget_by_id():
    id = finished("new.collect")
    app.AsyncResult(id).forget()
    return app.AsyncResult(id).state


@side
def marked_as_sent():
    id = str(uuid.uuid4())
    app.backend.store_result(id, None, "SENT")
    s("new.collect", 1).apply_async(task_id=id)
    return outcome(app.AsyncResult(id))


@side
def waits_by_id():
    id = str(uuid.uuid4())
    s("old.evaluate", f"s('new.collect', 1).apply_async(task_id={id!r}).id").apply_async(countdown=2)
    late = run("old.evaluate", "s('old.collect', 2).apply_async(countdown=5).id")
    return get(app.AsyncResult(id)), get(app.AsyncResult(late)), raised(app.AsyncResult("unknown").get, timeout=1.5)


@side
def active_tasks():
    done = key()
    result = s("new.evaluate", f"wait_for({done!r})").delay()
    until(lambda: result.id in str(app.control.inspect().active()))
    release(done)


@side
def order_of_priorities():
    def send():
        counter = key()
        return [s("new.count", counter).apply_async(queue="ordered", priority=n) for n in (3, 9, None, 6)]

    if SYSTEM == "celery":
        results = send()
        with running(os.environ, subprocess.DEVNULL, "worker", "--queues=ordered", "--pool=solo", "--hostname=ordered"):
            return [get(result) for result in results]
    from windrow.client import Client

    client = Client(os.environ["WINDROW_SERVER"])
    client.request("PUT", "/v1/queues/ordered", {"rate_limit": "1/3s"})  # one at a time
    client.request("POST", "/v1/queues/ordered/pause")
    results = send()
    client.request("POST", "/v1/queues/ordered/resume")
    return [get(result) for result in results]


@contextlib.contextmanager
def windrow_down():
    server, os.environ["WINDROW_SERVER"] = os.environ["WINDROW_SERVER"], "http://127.0.0.1:1"
    try:
        yield
    finally:
        os.environ["WINDROW_SERVER"] = server


def tick(*places):
    """Lets beat send one entry for each place, and returns the keys that their tasks release."""
    service = beat.Service(app)
    scheduler = service.scheduler = beat.Scheduler(app, lazy=True)
    signals.beat_init.send(sender=service)
    keys = [key() for _ in places]
    for place, done in zip(places, keys):
        scheduler.apply_entry(scheduler.Entry(place, f"{place}.evaluate", schedule=3, args=[f"release({done!r})"], app=app))
    return keys


@side
def beat_sends_to_both():
    for done in tick("new", "old"):
        wait_for(done)


@side
def celery_works_while_windrow_is_down():
    with windrow_down():
        result = (s("old.collect") | s("new.collect")).apply_async(countdown=1000)
        state = result.state
        result.revoke()
        wait_for(tick("new", "old")[1])
        until(lambda: result.id in str(app.control.inspect().revoked()))
        with running(os.environ, subprocess.DEVNULL, "worker", "--queues=alone", "--pool=solo", "--hostname=alone"):
            header = [s("old.collect", n).set(queue="alone") for n in (1, 2)]
            return state, get(chord(header, s("old.collect")).delay())


@side
def own_name():
    return run("new.evaluate", "socket.gethostbyaddr('127.0.0.1')[0]")


@side
def refusals_cannot_be_caught():
    server = os.environ["WINDROW_SERVER"]
    for code, value, error in [
        (f"urllib.request.urlopen('{server}/readyz').status", 200, "no_connection"),
        ("subprocess.check_output(['echo'], text=True)", "\n", "command_not_found"),
        (f"os.path.exists({os.__file__!r})", True, "local_file"),
        (f"os.access({os.__file__!r}, os.R_OK)", True, "local_file"),
        ("os.makedirs('/usr/bin', exist_ok=True) or bool(os.listdir('/usr/bin'))", True, "local_file"),
        ("threading.Thread(target=threading.Event().wait, args=[60], daemon=True).start()", None, "unfinished_thread"),
        ("app.control.rate_limit('old.fail', '100/s')", None, "unavailable_package"),
        ("app.connection_for_write().default_channel.client.llen('none')", 0, "unavailable_package"),
        ("threading.Thread(target=redis, args=['BLPOP', key(), 60], daemon=True).start()", None, "unfinished_thread"),
    ]:
        check_refusal(code, value, error)
