"""Replaces the file of the same name in Celery's integration tests: the worker is a Windrow node."""

import os
import re
import time
import urllib.request

import pytest
from celery import Celery
from celery.contrib.testing.manager import Manager as CeleryManager
from t.integration.tasks import get_redis_connection
from t.integration.windrow_app import app as the_app

from windrow.celery import _server

TEST_BACKEND = "redis://"  # the tests skip some parts for other backends
TIMEOUT = float(os.environ.get("CELERY_TESTS_TIMEOUT", 30))

EXCEPTIONS = {
    "receives signals of a worker in the process of the test": """
        test_replaced_task_nesting_level_0 test_replaced_task_nesting_level_1 test_replaced_task_nesting_chain
        test_each_instance_receives test_disconnect_leaves_other_instance_connected
        test_other_instance_receives_after_garbage_collection test_stamping_workflow
        test_task_received_has_access_to_stamps test_all_tasks_of_canvas_are_stamped test_replace_merge_stamps
        test_linking_stamped_sig test_err_linking_stamped_sig test_stamps_remain_on_task_retry""",
    "reads the log of a worker": "test_task_success test_task_failed",
    "keeps values in the memory of a worker": """
        test_retry test_revoked_by_headers_simple_canvas test_revoked_by_headers_complex_canvas""",
    "shares a file with a worker": "test_generator",
    "writes to the broker itself": "test_task_sent_event_respects_publish_retry_limit",
    "reads or writes the data of the result backend itself": """
        test_revoke_keeps_state_of_task_started_elsewhere test_asyncresult_forget_cancels_subscription
        test_asyncresult_get_cancels_subscription test_redis_subscribed_channels_leak test_chord_on_error
        test_join_native_timeout_zero_returns_results_that_are_ready""",
    "asks about the process of a worker or of beat": """
        test_clock test_stats test_report test_conf test_hello_stamps_received_revoked_ids_locally
        test_a_ticking_beat_keeps_answering test_a_wedged_scheduler_falls_silent""",
}
"""Tests that cannot pass, by the reason. docs/guides/celery.md lists them, too."""


def pytest_collection_modifyitems(items):
    reasons = {name: reason for reason, names in EXCEPTIONS.items() for name in names.split()}
    for item in items:
        if reason := reasons.get(item.originalname):
            item.add_marker(pytest.mark.skip(reason=reason))


def get_active_redis_channels():
    return get_redis_connection().execute_command("PUBSUB CHANNELS")


def check_for_logs(caplog, message, **_):
    """Searches the logs of the newest tasks."""
    tasks = _server.request(the_app, "GET", "/v1/tasks?limit=50")["items"]
    for task in tasks:
        with urllib.request.urlopen(f"{os.environ['WINDROW_SERVER']}/v1/tasks/{task['id']}/logs") as log:
            if re.search(message, log.read().decode()):
                return True
    return False


def flaky(test):
    return test


class SuccessfulRequests:
    """Stands for what a worker remembers."""

    def __contains__(self, id):
        return _server.task(the_app, id)["state"] == "success"


class WorkerState:
    successful_requests = SuccessfulRequests()


class Manager(CeleryManager):
    def wait_until_idle(self):
        """Waits until no task runs. Others may wait for their time."""
        end = time.monotonic() + TIMEOUT
        while (
            time.monotonic() < end
            and _server.request(the_app, "GET", "/v1/tasks?state=received,started&limit=1&consistency=linearizable")[
                "items"
            ]
        ):
            time.sleep(0.05)

    def join(self, result, propagate=False, max_retries=10, **_):
        return result.get(propagate=propagate, timeout=TIMEOUT)


def _patient(await_count):
    """Some tests expect 42 errbacks within a second after the first. They still must get exactly their counts."""

    def await_redis_count(expected_count, redis_key="redis-count", **options):
        end = time.monotonic() + TIMEOUT
        while expected_count and get_redis_connection().get(redis_key) is None and time.monotonic() < end:
            time.sleep(0.1)
        await_count(expected_count, redis_key, **options)

    return await_redis_count


@pytest.fixture
def manager(request, monkeypatch):
    request.module.TIMEOUT = TIMEOUT
    if hasattr(request.module, "await_redis_count"):
        monkeypatch.setattr(request.module, "await_redis_count", _patient(request.module.await_redis_count))
    if hasattr(request.module, "worker_state"):
        request.module.worker_state = WorkerState
    if hasattr(request.module, "NODENAME"):
        request.module.NODENAME = next(iter(the_app.control.inspect().ping()))
        for task in (request.module.add, request.module.sleeping):  # the tests expect the default priority of Redis
            monkeypatch.setattr(the_app.tasks[task.name], "_exec_options", {**task._get_exec_options(), "priority": 0})
    get_redis_connection().flushdb()
    the_app.set_current()
    return Manager(the_app)


@pytest.fixture(scope="session")
def celery_session_app():
    return the_app


@pytest.fixture
def celery_app():
    return the_app


@pytest.fixture
def app(request):
    """Tests of beat change the settings, so each one has its own application."""
    if "beat" not in request.module.__name__:
        return the_app
    own = Celery("t.integration", set_as_current=False)
    own.conf.update(*(mark.kwargs for mark in request.node.iter_markers("celery")))
    return own


@pytest.fixture(scope="session")
def celery_session_worker():
    return None
