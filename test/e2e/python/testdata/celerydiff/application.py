"""The application of the differential test. The variable VARIANT chooses its settings and hooks."""

import decimal
import json
import os
import socket

from celery import Celery, Task, current_task, signals
from celery.schedules import crontab
from kombu import Exchange, Queue, serialization

VARIANT = os.environ["VARIANT"]
SYSTEM = os.environ.get("SYSTEM", "windrow")
IN_PROGRAM = "PROGRAM" in os.environ
REDIS = ("127.0.0.1", int(os.environ["REDIS_PORT"]))
PASSWORD = os.environ.get("REDIS_PASSWORD", "unused")

QUEUES = ["celery", "main", "default", "slow", "Mail:High", "{celery}", "очередь 1", "reports"]


def by_argument(name, args, kwargs, options, task=None, **_):
    return {"queue": "slow"} if name == "routed" and list(args) == [2] else None


SETTINGS = {
    "plain": {"task_routes": {"routed": {"queue": "slow", "priority": 3}}},
    "hooks": {"task_routes": [by_argument], "accept_content": ["json", "pickle"], "result_extended": True},
    "settings": {
        "accept_content": ["json", "pickle"],
        "enable_utc": False,
        "imports": ["cases"],
        "result_accept_content": ["pickle"],
        "result_cache_max": 10,
        "result_expires": None,
        "result_serializer": "pickle",
        "task_acks_late": True,
        "task_allow_error_cb_on_chord_header": True,
        "task_annotations": {"echo": {"rate_limit": "999.5/s", "max_retries": 7}},
        "task_compression": "gzip",
        "task_create_missing_queues": False,
        "task_default_exchange": "main",
        "task_default_exchange_type": "direct",
        "task_default_priority": 2,
        "task_default_queue": "main",
        "task_default_routing_key": "main",
        "task_inherit_parent_priority": True,
        "task_queues": [Queue(name, Exchange(name), name) for name in QUEUES[:-1]]
        + [Queue("reports", Exchange("topics", type="topic"), "report.#")],
        "task_remote_tracebacks": True,
        "task_repr_maxlevels": 3,
        "task_send_sent_event": True,
        "task_serializer": "pickle",
        "task_soft_time_limit": 200,
        "task_store_errors_even_if_ignored": True,
        "task_time_limit": 300,
        "task_track_started": True,
        "timezone": "Asia/Tokyo",
        "worker_deduplicate_successful_tasks": True,
    },
    "old": {
        "task_default_rate_limit": "1/h",
        "task_ignore_result": True,
        "task_protocol": 1,
        "windrow_step_by_step": True,
        "worker_disable_rate_limits": True,
    },
    "django": {
        "beat_max_loop_interval": 1,
        "beat_sync_every": 1,
        "beat_schedule": {"in the code": {"task": "note", "schedule": crontab(0, 0, 1, 1, 1), "args": ["code"]}},
        "result_backend": "django-db",
        "result_extended": True,
        "timezone": "Asia/Tokyo",
    },
    "cache": {"result_backend": "django-cache", "cache_backend": "results", "result_chord_retry_interval": 0.2},
    "side": {"windrow_tasks": ["new.*"], "windrow_beat": False, "include": ["side_cases"]},
}

if VARIANT in ("django", "cache"):
    os.environ["DJANGO_SETTINGS_MODULE"] = "site_settings"


def redis(*words):
    """Sends a command, and returns the first line of the answer. The package redis would double the time of an upload."""
    with socket.create_connection(REDIS) as server, server.makefile("rb") as answers:
        for command in (("AUTH", PASSWORD), words):
            parts = [str(word).encode() for word in command]
            server.sendall(b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%s\r\n" % (len(part), part) for part in parts))
            answer = answers.readline()
        return answer


def record(id, *event):
    """Adds an event to the journal. The test compares the order of those with the same id, in the same run of a task."""
    if VARIANT == "side":  # Windrow refuses some of its tasks
        return
    if id and current_task and current_task.request.id == id and current_task.name != "hangs":
        id = f"{id} {current_task.name} {current_task.request.retries}"  # the next one can start before this one has ended
    redis("RPUSH", f"journal:{SYSTEM}", json.dumps([id, " ".join(str(word)[:60] for word in event)]))


class Recorded(Task):
    """Records the calls of its handlers."""

    def before_start(self, task_id, args, kwargs):
        record(task_id, "before_start")

    def on_success(self, retval, task_id, args, kwargs):
        record(task_id, "on_success")

    def on_retry(self, exc, task_id, args, kwargs, einfo):
        record(task_id, "on_retry", repr(exc))

    def on_failure(self, exc, task_id, args, kwargs, einfo):
        record(task_id, "on_failure", type(exc).__name__)

    def after_return(self, status, retval, task_id, args, kwargs, einfo):
        record(task_id, "after_return", status)


url = f"redis://:{PASSWORD}@127.0.0.1:{REDIS[1]}/0"
broker = url if SYSTEM == "celery" else url.removesuffix("0") + "1"  # side by side, each system has a worker
app = Celery("diff", broker=broker, include=["cases"])
app.conf.update(windrow_tasks=["*"], windrow_beat=True)
app.conf.update({"result_backend": broker, "windrow_connections": ["redis"], **SETTINGS[VARIANT]})


@signals.task_prerun.connect
def prerun(task_id, task, **_):
    if not task.name.startswith("celery.") and task.name != "note":
        record(task_id, "prerun", task.name, task.request.get("tenant"))


@signals.task_postrun.connect
def postrun(task_id, task, state, **_):
    if state and not task.name.startswith("celery.") and task.name != "note":
        record(task_id, "postrun", state)


@signals.task_success.connect
def success(sender, **_):
    if not sender.name.startswith("celery.") and sender.name != "note":
        record(sender.request.id, "success")


@signals.task_retry.connect
def retry(sender, request, **_):
    if not sender.name.startswith("celery."):
        record(request.id, "retry")


@signals.task_failure.connect
def failure(task_id, exception, **_):
    record(task_id, "failure", type(exception).__name__)


def record_publish(event, name):
    sender = current_task.request if current_task else None
    if sender and sender.chord:  # any member can be the one that sends the body
        record(None, event, name, "by a member of a chord")
    else:
        record(sender and sender.id, event, name, "by", current_task.name if sender else "program" if IN_PROGRAM else "worker")


if VARIANT == "hooks":

    @signals.before_task_publish.connect
    def add_tenant(sender, headers, **_):
        headers["tenant"] = current_task.request.get("tenant") if current_task else "acme" if IN_PROGRAM else None
        record_publish("before_publish", sender)

    @signals.after_task_publish.connect
    def published(sender, **_):
        record_publish("after_publish", sender)

    @signals.task_revoked.connect
    def revoked(sender, request, terminated, expired, **_):
        if sender.name != "note":  # Celery sends the signal at the eta, Windrow at once
            record(None, "revoked", sender.name, terminated, expired)

    def encode(value):
        return json.dumps(value, default=lambda other: {"own": str(other) if isinstance(other, decimal.Decimal) else sorted(other)})

    def decode(text):
        return json.loads(text, object_hook=lambda found: ("decoded", found["own"]) if found.keys() == {"own"} else found)

    serialization.register("json", encode, decode, "application/json", "utf-8")
