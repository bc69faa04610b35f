"""Tasks of django.tasks, if Django 6 is installed."""

import datetime
import os
import tempfile
import types
import unittest
from unittest import mock

from tests import test_client
from windrow import DefinitionError, testing
from windrow._checks import _environment
from windrow._tasks import _host, _task

try:
    import django

    if django.VERSION < (6,):
        raise ImportError("this Django has no tasks")
    from django.conf import settings
except ImportError:
    django = None

if django:
    settings.configure(
        USE_TZ=True,
        DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "HOST": "db.example.com"}},
        TASKS={"default": {"BACKEND": "windrow.django.Backend", "QUEUES": [], "OPTIONS": {"module": "shop"}}},
    )
    django.setup()
    from django.tasks import task
    from django.tasks.exceptions import TaskResultDoesNotExist

    from windrow.django import _databases, _project
    from windrow.django._backend import priority

    @task(queue_name="reports", priority=100)
    def add(a: datetime.date, b=1):
        return a + b

    @task(takes_context=True)
    async def attempts(context, of):
        return [of, context.attempt, context.task_result.id]

    @task
    def parent():
        return add.enqueue(1).id


class Environment(unittest.TestCase):
    def test_variables_of_the_project(self):
        missing = mock.patch.dict(_environment._missing)  # in a sandbox, PORT is added
        with missing, mock.patch.dict(os.environ, HERE="kept", KEY="placeholder"):
            _environment.load({"HERE": "new", "PORT": "5432", "KEY": "${secrets.key}"}, {"KEY": "value"})
            self.assertEqual([os.environ[name] for name in ("HERE", "PORT", "KEY")], ["kept", "5432", "value"])


@unittest.skipIf(django is None, "Django 6 is not installed")
class Backend(test_client.WithServer):
    NAME = "tests.test_django.add"

    def described(self, **fields):
        created = {"id": "7", "task": f"shop.{self.NAME}", "created_at": "2026-12-23T20:00:00Z", "args": [1, 2]}
        return (200, {**created, **fields})

    def test_enqueue(self):
        test_client.Server.answers = [(202, {"id": "7"}), (202, {"id": "8"})]
        found = add.enqueue(1, b=2)
        self.assertEqual((found.id, found.status, found.is_finished), ("7", "READY", False))
        later = datetime.datetime(2027, 1, 1, tzinfo=datetime.timezone.utc)
        add.using(run_after=later, queue_name="slow", priority=0).enqueue(1)
        first, second = (call[2] for call in test_client.Server.seen)
        self.assertEqual(
            first, {"task": f"shop.{self.NAME}", "args": [1], "kwargs": {"b": 2}, "queue": "reports", "priority": 9}
        )
        self.assertEqual((second["queue"], second["eta"][:10]), ("slow", "2027-01-01"))
        self.assertNotIn("priority", second)

    def test_results(self):
        trace = "Traceback (most recent call last):\n  ...\ndecimal.InvalidOperation: no"
        failed = {"error": {"type": "InvalidOperation", "message": "no", "trace": trace}}
        for fields, status, error in (
            ({"state": "pending"}, "READY", None),
            ({"state": "started", "attempt": 2}, "RUNNING", None),
            ({"state": "success", "attempt": 1, "result": 3}, "SUCCESSFUL", None),
            ({"state": "failure", "attempt": 1, **failed}, "FAILED", "decimal.InvalidOperation"),
            (
                {"state": "failure", "error": {"type": "KeyError", "trace": "KeyError: 1"}},
                "FAILED",
                "builtins.KeyError",
            ),
            ({"state": "revoked", "error": {"type": "expired", "message": "late"}}, "FAILED", "windrow.RunError"),
        ):
            with self.subTest(fields):
                test_client.Server.answers = [self.described(**fields)]
                found = add.get_result("7")
                self.assertEqual((found.status, found.attempts), (status, fields.get("attempt", 0)))
                self.assertEqual([e.exception_class_path for e in found.errors], [error] if error else [])
                if status == "SUCCESSFUL":
                    self.assertEqual(found.return_value, 3)

    def test_result_of_a_child(self):
        run = {"id": "7", "kind": "task", "tasks": {"task": {"task_id": "9"}}}
        test_client.Server.answers = [(404, {}), (200, run), self.described(id="9", state="success")]
        self.assertEqual(add.get_result("7").id, "7")

    def test_unknown_results(self):
        for answers in ([(404, {}), (404, {})], [(404, {}), (200, {"kind": "chain"})], [(200, {"task": "other.task"})]):
            test_client.Server.answers = answers
            with self.subTest(answers), self.assertRaises(TaskResultDoesNotExist):
                add.get_result("7")


@unittest.skipIf(django is None, "Django 6 is not installed")
class InTask(unittest.TestCase):
    def setUp(self):
        patch = mock.patch.dict(_task.tasks, clear=True)
        patch.start()
        self.addCleanup(patch.stop)
        _project._add_tasks()
        self.tasks = {name.rpartition(".")[2]: task for name, task in _task.tasks.items()}

    def test_arguments_are_json(self):
        self.assertEqual(testing.run(self.tasks["add"], 1).result, 2)  # although the type hint says date
        self.assertEqual(self.tasks["add"].defaults, {"queue": "reports", "priority": 9})
        error = testing.run(self.tasks["add"], 1, 2, 3).error
        self.assertEqual(error.type, "invalid_arguments")

    def test_context(self):
        found = testing.Node(attempt=2).run(self.tasks["attempts"], "x").result
        self.assertEqual(found[:2], ["x", 2])

    def test_child(self):
        found = testing.run(self.tasks["parent"])
        self.assertEqual(len(found.runs), 1)

    def test_results_of_others(self):
        with mock.patch.object(_host, "call", lambda *_: b""), self.assertRaisesRegex(RuntimeError, "windrow.chain"):
            add.get_result("7")


@unittest.skipIf(django is None, "Django 6 is not installed")
class Project(unittest.TestCase):
    def test_priorities(self):
        self.assertEqual([priority(n) for n in (-100, -50, -1, 0, 1, 50, 100)], [0, 2, 4, 5, 6, 7, 9])

    def test_settings(self):
        with tempfile.NamedTemporaryFile("w+") as file:
            with self.assertRaisesRegex(DefinitionError, "pyproject.toml"):
                _project._settings(file.name)
            file.write("os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings')")
            file.flush()
            self.assertEqual(_project._settings(file.name), "shop.settings")

    def test_hosts(self):
        def hosts(**database):
            with mock.patch("django.db.connections", types.SimpleNamespace(settings={"default": database})):
                _databases.prepare()
            return _databases.hosts

        self.assertEqual(hosts(ENGINE="django.db.backends.mysql", HOST="db.example.com"), ["db.example.com"])
        for host in ("", "/var/run/postgresql"):
            with self.assertRaisesRegex(DefinitionError, "has no HOST"):
                hosts(ENGINE="django.db.backends.postgresql", HOST=host)
