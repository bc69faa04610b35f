"""Workflows and HTTP clients in windrow.testing, and the hints for type checkers."""

import contextlib
import dataclasses
import datetime
import importlib.util
import io
import json
import pathlib
import re
import unittest
from unittest import mock

from windrow import InvalidArguments, Task, _replay, http, testing, workflow
from windrow._schema import _options
from windrow._tasks import _hints, _task
from windrow._tasks._workflow import workflows
from windrow.testing import _expression

from . import flows, shop

HERE = pathlib.Path(__file__).parent
PAGE = HERE / "../../../docs/expressions.md"


class Workflows(unittest.TestCase):
    def test_end_as_on_a_node(self):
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
            testing.run(shop.shop, limit=1)
        with self.assertRaisesRegex(LookupError, "has no step aprove: its steps are approve, "):
            testing.Node(steps={"aprove": 1}).run(shop.shop)
        self.assertIn("state='success'", repr(run))
        with self.assertRaisesRegex(InvalidArguments, "limit"):
            testing.run(shop.shop, limit="many")
        with self.assertRaisesRegex(AssertionError, "step bad.*ZeroDivisionError"):
            _ = testing.run(flows.rules).result

    def test_refuses_what_needs_a_node(self):
        for text, function in (
            ("setup", lambda: flows.same().set(setup=True)),
            ("distinct", lambda: flows.same(flows.same([2, 1]).distinct())),
            ("data_interval", lambda: flows.same(workflow.run.data_interval_end)),
        ):
            with self.subTest(text), self.assertRaisesRegex(NotImplementedError, text):
                testing.run(type(flows.rules)(function, {"name": "flow", "schedule": "@daily"}))

    @unittest.skipUnless(PAGE.exists(), "the documentation is not here")
    def test_expressions_have_the_documented_values_or_none(self):
        page = PAGE.read_text().partition("\n## Errors")[0]
        names = json.loads(re.search(r"```json values\n(.*?)```", page, re.DOTALL)[1])
        for key in ("logical_date", "data_interval_start", "data_interval_end"):
            names["run"][key] = datetime.datetime.fromisoformat(names["run"][key].replace("Z", "+00:00"))
        names["tasks"]["my-step"]["result"] = None
        known = 0
        for language, block in re.findall(r"```(cel|js)\n(.*?)```", page, re.DOTALL):
            for code, want in re.findall(r"(.*?) +// (.*)", block):
                with self.subTest(code):
                    try:
                        tree = _expression.parse(code) if language == "cel" else _expression.parse_template(json.loads(code))
                        got = json.dumps(_expression.plain(_expression.evaluate(tree, names)))
                        self.assertEqual(got.replace(" ", ""), want.replace(" ", ""))  # a node keeps the spaces of stored JSON
                        known += 1
                    except _expression.Invalid:
                        self.assertRegex(want, "^error")
                    except NotImplementedError:
                        pass
        self.assertGreater(known, 40)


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
    def test_defaults_of_a_form(self):
        form = dataclasses.make_dataclass("Discount", [("percent", int, 5), ("days", int, 30)])
        with mock.patch.dict(workflows):

            @workflow
            def ask():
                workflow.approve("How much?", form=form)

        self.assertEqual(testing.Node(steps={"approve": {"days": 0}}).run(ask).result, dataclasses.asdict(form(days=0)))
        with self.assertRaisesRegex(LookupError, "no field day: its fields are percent, days"):
            testing.Node(steps={"approve": {"day": 0}}).run(ask)
        with self.assertRaisesRegex(ValueError, "does not match its form: .?days"):
            testing.Node(steps={"approve": {"days": "many"}}).run(ask)

    def test_fakes(self):
        get = Task(lambda: http("shop").get("/a?b=1").json(), {"connections": ["shop"]})
        self.assertEqual(testing.Node(http={"shop": lambda request: request.url}).run(get).result, "https://shop/a?b=1")
        self.assertEqual(testing.Node(http={"shop": lambda request: [request.path, request.params]}).run(get).result, ["/a", {"b": "1"}])
        self.assertIn("testing.response(", testing.Node(http={"shop": lambda request: (500, {})}).run(get).error.message)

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
