"""The children of results, with a stand-in for the server."""

import importlib.util
import json
import unittest
import uuid
from unittest import mock

if importlib.util.find_spec("celery") is None:
    raise unittest.SkipTest("celery is not installed")

from tests.test_celery import app
from windrow.celery import _attempt, _backend, _children, _server

RUN = "01940000-0000-7000-8000-0000"


class Children(unittest.TestCase):
    def stored(self, children, progress=None):
        """Returns the children as a program reads them from the report of their parent."""
        report = _children.report(children, progress or {})
        self.assertLessEqual(len(report), 4096)
        task = {"state": "success", "progress": json.loads(report)}
        with mock.patch.object(_server, "task", return_value=task), mock.patch.object(_attempt, "current", None):
            return app.AsyncResult("parent", backend=_backend.Backend(app=app)).children

    def test_single_tasks(self):
        for count in (1, 100):
            ids = [str(uuid.uuid4()) for _ in range(count)]
            self.assertEqual([child.id for child in self.stored([app.AsyncResult(id) for id in ids])], ids)

    def test_group_of_thousand(self):
        ids = [f"{RUN}{n:08x}" for n in range(1000)]
        (group,) = self.stored([app.GroupResult("all", [app.AsyncResult(id) for id in ids])])
        self.assertEqual([member.id for member in group.results], ids)

    def test_chain_is_longer_than_the_limit_of_recursion(self):
        last = None
        for n in range(1100):
            last = app.AsyncResult(f"{RUN}{n:08x}", parent=last)
        self.assertEqual([child.id for child in self.stored([last])], [f"{RUN}00000000"])

    def test_too_many_are_not_left_out_silently(self):
        with self.assertRaisesRegex(NotImplementedError, "return their ids"):
            self.stored([app.AsyncResult(str(uuid.uuid4())) for _ in range(1000)])

    def test_report_keeps_the_progress_bar(self):
        report = _children.report([app.AsyncResult("a")], {"state": "PROGRESS", "meta": "x" * 5000, "done": 3, "total": 3})
        self.assertEqual(json.loads(report), {"done": 3, "total": 3, "note": "started other tasks", "celery_children": [["a"]]})
