"""The results of Celery's groups and chords, with a stand-in for the server."""

import importlib.util
import unittest
from unittest import mock

if importlib.util.find_spec("celery") is None:
    raise unittest.SkipTest("celery is not installed")

from celery import Celery, chord

from tests.test_celery import add, app
from windrow._tasks import _client
from windrow.celery import _attempt, _backend, _plan, _server, _store


class Groups(unittest.TestCase):
    """Results of a group. The first page of its run is complete at once, and one task of the second fails."""

    def setUp(self):
        self.enterContext(mock.patch.object(_store, "get", return_value=None))

    def test_few_requests_read_all_results(self):
        run = "01940000-0000-7000-8000-0000"
        done = {"state": "success", "finished_at": "2027-01-01T00:00:00Z"}
        tasks = {f"{run}{n:08x}": {**done, "result": n} for n in range(1, 5)}
        failed = f"{run}00000003"
        tasks[failed] = {
            "state": "failure",
            "finished_at": "2027-01-01T00:00:00Z",
            "error": {"type": "KeyError", "message": "tea"},
        }
        requests = []

        def request(app, method, path, body=None, **options):
            requests.append(path)
            if path.startswith("/v1/tasks/"):
                return tasks[path[10:46]]
            items = [{"task_id": id, **task} for id, task in tasks.items()]
            return {"items": items[2:]} if "cursor=2" in path else {"items": items[:2], "next_cursor": "2"}

        with mock.patch.object(_server, "request", request), mock.patch.object(_attempt, "current", None):
            backend = _backend.Backend(app=app)
            found = dict(backend.get_many(list(tasks)))
            self.assertEqual([found[id]["result"] for id in tasks if id != failed], [1, 2, 4])
            self.assertIsInstance(found[failed]["result"], KeyError)
            self.assertEqual(len(requests), 4)  # the last task, two pages, and the details of the failure
            tasks[failed] = {"state": "started"}
            with self.assertRaises(backend.TimeoutError):
                list(backend.get_many([failed, f"{run}00000004"], timeout=0.01))

    def test_similar_ids_of_the_program_are_not_those_of_a_run(self):
        def request(app, method, path, body=None, **options):
            self.assertRegex(path, "^/v1/tasks/order-")
            return {"state": "success", "result": path[10:22], "finished_at": "2027-01-01T00:00:00Z"}

        ids = ["order-000001", "order-000002"]
        with mock.patch.object(_server, "request", request):
            found = dict(_backend.Backend(app=app).get_many(ids))
        self.assertEqual([found[id]["result"] for id in ids], ids)

    def header_of_chord(self, size):
        """Returns the result of a chord's header, whose tasks have the numbers from 1."""
        plan = _plan.Plan(Celery("shop", set_as_current=False))
        return plan.part(chord([add.s(n, n) for n in range(size)], add.s(1))).results("01940000-0000-7000-8000-000000000000").parent

    def test_chord_of_a_deleted_run_is_pending(self):
        gone = _client.APIError(404, {})
        with mock.patch.object(_server, "request", side_effect=gone), mock.patch.object(_attempt, "current", None):
            self.header_of_chord(3).maybe_throw()

    def test_chord_finds_a_failure_after_a_page_of_unfinished_tasks(self):
        failed = {"task_id": "01940000-0000-7000-8000-000000000002", "state": "failure", "finished_at": "2027-01-01T00:00:00Z"}
        failed["error"] = {"type": "KeyError", "message": "tea"}

        def request(app, method, path, body=None, **options):
            if path.startswith("/v1/tasks/"):
                return failed if path.endswith("2") else {"state": "pending"}
            return {"items": [failed]} if "cursor=2" in path else {"items": [{"state": "pending"}], "next_cursor": "2"}

        with mock.patch.object(_server, "request", request), mock.patch.object(_attempt, "current", None):
            self.assertRaises(KeyError, self.header_of_chord(3).maybe_throw)

    def test_chord_looks_for_failures_with_few_requests(self):
        run = "01940000-0000-7000-8000-0000"
        tasks = {f"{run}{n:08x}": {"state": "pending"} for n in range(1, 101)}
        requests = []

        def request(app, method, path, body=None, **options):
            requests.append(path)
            return tasks[path[10:]] if path.startswith("/v1/tasks/") else {"items": [{"task_id": id, **tasks[id]} for id in tasks]}

        with mock.patch.object(_server, "request", request), mock.patch.object(_attempt, "current", None):
            header = self.header_of_chord(100)
            header.maybe_throw()
            self.assertEqual(len(requests), 2)
            error = {"type": "KeyError", "message": "tea"}
            tasks[f"{run}00000007"] = {"state": "failure", "finished_at": "2027-01-01T00:00:00Z", "error": error}
            self.assertRaises(KeyError, header.maybe_throw)
