"""Workflows and HTTP clients in windrow.testing, and the hints for type checkers."""

import contextlib
import dataclasses
import datetime
import importlib.util
import io
import json
import pathlib
import unittest
from unittest import mock

from windrow import InvalidArguments, Task, _replay, context, http, testing, workflow
from windrow._schema import _options
from windrow._tasks import _hints, _task
from windrow._tasks._workflow import Workflow, workflows
from windrow.testing import _server

from . import flows, shop
from .node import needs_node

HERE = pathlib.Path(__file__).parent


@needs_node
class Workflows(unittest.TestCase):
    def test_end_as_in_the_sandbox(self):
        for name, want in json.loads((HERE / "../testdata/flows.json").read_text()).items():
            with self.subTest(name):
                run = testing.Node(logical_date=datetime.date(2026, 3, 1)).run(getattr(flows, name))
                self.assertEqual(run.state, want["state"])
                self.assertEqual({name: step.state for name, step in run.steps.items()}, want["steps"])
                self.assertEqual(run.result if run.state == "success" else None, want["result"])

    def test_answers_and_other_modules(self):
        sent = []
        steps = {"report": {"sum": 3, "rows": 2}, "approve": {"approved": True}}
        run = testing.Node(steps=steps, tasks={"mail.send": lambda *args: sent.append(args)}).run(shop.shop, limit=3)
        self.assertEqual((run.steps["price"].result, sent), ([0, 1, 2], [("ann", steps["report"])]))
        with self.assertRaisesRegex(LookupError, 'steps={"approve"'):
            testing.Node(steps={"report": steps["report"]}).run(shop.shop, limit=1)
        with self.assertRaisesRegex(LookupError, "has no step aprove: its steps are approve, "):
            testing.Node(steps={"aprove": 1}).run(shop.shop)
        self.assertIn("state='success'", repr(run))
        with self.assertRaisesRegex(InvalidArguments, "limit"):
            testing.run(shop.shop, limit="many")
        with self.assertRaisesRegex(AssertionError, "step bad.*ZeroDivisionError"):
            _ = testing.run(flows.rules).result

    def test_retries_and_waits_without_pauses(self):
        def flaky(n):
            if context.attempt < 3:
                raise ConnectionError("try again")
            return context.attempt

        def function():
            return workflow.wait("24h") >> flows.ratio(1).set(retry=5, backoff="1h", countdown="1h")

        self.assertEqual(testing.Node(tasks={"ratio": flaky}).run(Workflow(function, {"name": "flow"})).result, 3)

    def test_stand_ins_keep_the_order_and_can_fail(self):
        def broken(*_):
            raise OSError("no mail server")

        def function():
            shop.mail(flows.double(workflow.signal("paid").after(flows.same(1))))

        node = testing.Node(steps={"paid": 1, "double": 7}, tasks={"mail.send": broken})
        run = node.run(Workflow(function, {"name": "flow"}))
        self.assertEqual((run.state, run.error["type"], run.steps["double"].result), ("failed", "OSError", 7))
        blocked = testing.Node(steps={"double": 7}, tasks={"same": broken, "mail.send": print})
        self.assertEqual(blocked.run(Workflow(function, {"name": "flow"})).steps["double"].state, "upstream_failed")

    def test_data_interval_and_variables(self):
        def function():
            flows.same([workflow.run.data_interval_start.strftime("%d"), workflow.vars.region])

        node = testing.Node(logical_date=datetime.date(2026, 3, 2), variables={"region": "eu"})
        self.assertEqual(node.run(Workflow(function, {"name": "flow", "schedule": "@daily"})).result, ["01", "eu"])

    def test_large_values_name_the_limit(self):
        for size in (300_000, 2_000_000):
            node = testing.Node(tasks={"double": lambda size=size: "a" * size})
            self.assertIn("use less data", node.run(Workflow(lambda: flows.same(flows.double()), {"name": "flow"})).error["message"])


class WithoutBinary(unittest.TestCase):
    def test_names_the_fix(self):
        with mock.patch.dict("os.environ", WINDROWD="/missing"), self.assertRaisesRegex(RuntimeError, "set WINDROWD"):
            _server.url.__wrapped__()


def pay(request):
    return testing.response(201, [request.method, request.path, request.params, request.json(), request.headers["x-key"]])


class Clients(unittest.TestCase):
    def check(self, function):
        got = testing.Node(http={"payments": pay}).run(Task(function, {"name": "pay", "connections": ["payments"]})).result
        self.assertEqual(got, [201, ["POST", "/charges", {"a": "1"}, {"n": 5}, "k"]])

    @unittest.skipUnless(importlib.util.find_spec("requests"), "needs requests: pip install requests")
    def test_requests(self):
        import requests

        def function():
            got = requests.post("https://payments/charges", params={"a": 1}, json={"n": 5}, headers={"X-Key": "k"})
            return got.status_code, got.json()

        self.check(function)

    @unittest.skipUnless(importlib.util.find_spec("httpx"), "needs httpx: pip install httpx")
    def test_httpx(self):
        import httpx

        async def function():
            options = {"url": "http://payments/charges?a=1", "json": {"n": 5}, "headers": {"X-Key": "k"}}
            async with httpx.AsyncClient() as client:
                return (await client.post(**options)).status_code, httpx.post(**options).json()

        self.check(function)


class Mistakes(unittest.TestCase):
    @needs_node
    def test_defaults_of_a_form(self):
        form = dataclasses.make_dataclass("Discount", [("percent", int, 5), ("days", int, 30)])
        with mock.patch.dict(workflows):

            @workflow
            def ask():
                workflow.approve("How much?", form=form)

        self.assertEqual(testing.Node(steps={"approve": {"days": 0}}).run(ask).result, dataclasses.asdict(form(days=0)))
        with self.assertRaisesRegex(ValueError, "step approve is invalid: .*day"):
            testing.Node(steps={"approve": {"day": 0}}).run(ask)
        with self.assertRaisesRegex(ValueError, "step approve is invalid: .*days"):
            testing.Node(steps={"approve": {"days": "many"}}).run(ask)

    def test_fakes(self):
        get = Task(lambda: http("shop").get("/a?b=1").json(), {"connections": ["shop"]})
        self.assertEqual(testing.Node(http={"shop": lambda request: request.url}).run(get).result, "https://shop/a?b=1")
        self.assertEqual(testing.Node(http={"shop": lambda request: [request.path, request.params]}).run(get).result, ["/a", {"b": "1"}])
        self.assertIn("testing.response(", testing.Node(http={"shop": lambda request: (500, {})}).run(get).error.message)

    @needs_node
    def test_missing_connection(self):
        def query():
            raise OSError("failed to resolve host 'db'")

        with mock.patch.dict(_task.tasks), mock.patch.dict(workflows):
            step = _task.task(connections=["db"])(query)

            @workflow
            def queries():
                step()

            for each in (step, queries):
                self.assertIn("WINDROW_CONNECTION_DB", repr(testing.run(each).error))

    def test_headers_for_debugging(self):
        with mock.patch("urllib.request.OpenerDirector.open") as send, mock.patch.dict("os.environ", WINDROW_HEADERS_SHOP="Key: a:b"):
            send.return_value.__enter__.return_value = mock.Mock(status=401, headers={}, read=bytes)
            with contextlib.redirect_stderr(io.StringIO()) as printed:
                _replay._forward("shop", "http://localhost", testing.Request("GET", "/a?b=1&b=2", {}, b""))
        self.assertEqual(send.call_args.args[0].headers, {"Key": "a:b"})
        self.assertEqual(send.call_args.args[0].full_url, "http://localhost/a?b=1&b=2")
        self.assertIn("set WINDROW_HEADERS_SHOP", printed.getvalue())


class Hints(unittest.TestCase):
    def test_name_all_options(self):
        self.assertEqual(_hints.TaskOptions.__annotations__.keys(), {*_options.TASK, *_options._BESIDE, *_task._DESCRIPTIVE})
        self.assertEqual(_hints.CallOptions.__annotations__.keys(), {*_options.CALL, *_options._BESIDE})
