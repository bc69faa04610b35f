"""Programs that submit tasks, against a stand-in for a server."""

import http.server
import json
import os
import pathlib
import sys
import tempfile
import threading
import unittest
from unittest import mock

from tests import shop
from windrow import RunError, chain, external, send_signal
from windrow._schema import _form
from windrow._tasks import _client
from windrow._tasks._client import APIError
from windrow._tasks._result import Result


class Server(http.server.BaseHTTPRequestHandler):
    """Answers from a list, and records the requests."""

    protocol_version = "HTTP/1.1"
    answers: list = []
    seen: list = []
    read = staticmethod(json.loads)

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.seen.append(
            (self.command, self.path.partition("?")[0], self.read(body or "null"), self.headers.get("Idempotency-Key"))
        )
        status, answer = self.answers.pop(0)
        text = json.dumps(answer).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST

    def log_message(self, *_):
        pass


class WithServer(unittest.TestCase):
    def setUp(self):
        Server.answers, Server.seen = [], []
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Server)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        patch = mock.patch.dict(os.environ, WINDROW_SERVER=f"http://127.0.0.1:{server.server_port}")
        patch.start()
        self.addCleanup(patch.stop)
        self.addCleanup(_client.client().close)


@unittest.skipIf(sys.platform == "wasi", "a sandbox cannot run a server")
class Client(WithServer):
    def test_task(self):
        Server.answers = [
            (202, {"id": "7"}),
            *((200, {"state": state}) for state in ("pending", "received", "started", "retry", "deferred")),
            (200, {"state": "success", "result": [{"item": "tea", "count": 1}]}),
        ]
        result = shop.orders.apply_async((None,), queue="fast")
        self.assertEqual(result.get(), [shop.Order("tea")])
        self.assertEqual(
            Server.seen[0][:3], ("POST", "/v1/tasks", {"task": "windrow-tasks.orders", "args": [None], "queue": "fast"})
        )
        self.assertEqual([path for _, path, _, _ in Server.seen[1:]], ["/v1/tasks/7"] * 6)

    def test_workflow(self):
        Server.answers = [(202, {"id": "7"}), (200, {"id": "7"}), (200, {"id": "7"}), (200, {"state": "success", "result": 3})]
        run = shop.shop.delay("2027-01-31", limit=5)
        send_signal(run.id, "paid", False)
        send_signal(run.id, "sent")
        self.assertEqual(run.get(), 3)
        self.assertEqual(
            [(path, body) for _, path, body, _ in Server.seen],
            [
                ("/v1/workflows/shop/runs", {"params": {"day": "2027-01-31", "limit": 5}}),
                ("/v1/runs/7/signals/paid", False),
                ("/v1/runs/7/signals/sent", {}),
                ("/v1/runs/7", None),
            ],
        )

    def test_signal_to_a_task_is_true_without_content(self):
        Server.answers = [(404, {"code": "not_found"}), (200, {"id": "7"})]
        send_signal("7", "paid")
        self.assertEqual(Server.seen[1][1:3], ("/v1/tasks/7/signals/paid", True))

    def test_ready(self):
        states = ("started", "success", "failure", "revoked", "running", "failed")
        Server.answers = [(200, {"state": state}) for state in states for _ in range(2)]
        found = [(Result("7").ready(), Result("7").successful()) for _ in states]
        self.assertEqual([ready for ready, _ in found], [False, True, True, True, False, True])
        self.assertEqual([successful for _, successful in found], [False, True, False, False, False, False])

    def test_canvas(self):
        Server.answers = [
            (202, {"id": "8"}),
            (200, {"state": "failed", "error": {"type": "NoStock", "message": "none"}}),
            (200, {}),
        ]
        run = chain(shop.price.s(shop.Order("tea")), external("mail.send").s()).delay()
        with self.assertRaisesRegex(RunError, "none") as caught:
            run.get(timeout=5)
        self.assertEqual(caught.exception.error_type, "NoStock")
        self.assertEqual([call["task"] for call in Server.seen[0][2]["chain"]], ["windrow-tasks.price", "mail.send"])
        run.revoke()
        self.assertEqual(Server.seen[2][1], "/v1/runs/8/cancel")

    def test_module_name(self):
        texts = {
            "checkout/pyproject.toml": '[project]\nname = "My.Shop"',
            "named/pyproject.toml": '[project]\nname = "shop"\n[tool.windrow]\nname = "own"',
        }
        with tempfile.TemporaryDirectory() as folder:
            for files, module, want in (
                (("job.py",), "job", "job"),
                (("shop/tasks.py",), "shop.tasks", "shop"),
                (("site/tasks.py", "site/requirements.txt"), "tasks", "site"),
                (("web/src/app/tasks.py", "web/pyproject.toml"), "app.tasks", "web"),
                (("checkout/tasks.py", "checkout/pyproject.toml"), "tasks", "my-shop"),
                (("named/tasks.py", "named/pyproject.toml"), "tasks", "own"),
            ):
                for file in files:
                    path = pathlib.Path(folder, file)
                    path.parent.mkdir(parents=True, exist_ok=True)
                    path.write_text(texts.get(file, ""))
                names = {"__name__": module}
                exec(compile("def f(): pass", str(pathlib.Path(folder, files[0])), "exec"), names)
                self.assertEqual(_form.module(names["f"]), want)

    def test_repeats_with_the_same_key(self):
        Server.answers = [(503, {"code": "no_leader"}), (202, {"id": "9"})]
        self.assertEqual(shop.price.delay(shop.Order("tea")).id, "9")
        self.assertEqual(Server.seen[0], Server.seen[1])
        self.assertTrue(Server.seen[0][3])

    def test_errors(self):
        Server.answers = [
            (400, {"code": "invalid_field", "detail": "args[0].item: is required"}),
            (200, {"state": "pending"}),
        ]
        with self.assertRaisesRegex(APIError, r"args\[0\]\.item: is required") as caught:
            shop.price.delay({})
        self.assertEqual(caught.exception.code, "invalid_field")
        with self.assertRaises(TimeoutError):
            Result("1").get(timeout=0)

    def test_waits_for_a_server_that_restarts(self):
        Server.answers = [(502, {}), *[(503, {"code": "no_leader"})] * 5, (200, {"state": "success", "result": 1})]
        with mock.patch("time.sleep"):
            self.assertEqual(Result("7").get(), 1)

    def test_no_server(self):
        with (
            mock.patch.dict(os.environ, WINDROW_SERVER="http://127.0.0.1:1"),
            mock.patch.object(_client, "_FIRST_RETRY_FOR", 0),
            self.assertRaisesRegex(ConnectionError, "WINDROW_SERVER"),
        ):
            shop.price.delay({})


if __name__ == "__main__":
    unittest.main()
