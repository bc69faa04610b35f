"""HTTP through connections."""

import dataclasses
import unittest
from unittest import mock

from windrow import http, task, testing
from windrow._tasks import _http


@dataclasses.dataclass
class Number:
    number: int


@task(connections=["shop"])
def order(item: str) -> int:
    shop = http("shop")
    if not shop.get("/items", params={"name": item}).ok:
        return 0
    answer = shop.post("/orders", json={"item": item}, headers={"X-Id": "7"}).raise_for_status()
    assert answer.headers["content-type"] == "text/x"
    return answer.json(Number).number


class Http(unittest.TestCase):
    def test_requests(self):
        seen = []

        def shop(request: testing.Request):
            seen.append((request.method, request.path, request.params, request.body))
            if request.method == "GET":
                return testing.response(200 if "tea" in request.params["name"] else 404)
            if request.json() == {"item": "tea x"}:
                return testing.response(500, b"broken")
            return testing.response(201, {"number": 4711}, {"Content-Type": "text/x"})

        node = testing.Node(http={"shop": shop})
        self.assertEqual(node.run(order, "tea").result, 4711)
        self.assertEqual(seen, [("GET", "/items", {"name": "tea"}, b""), ("POST", "/orders", {}, b'{"item":"tea"}')])
        self.assertEqual(node.run(order, "cup").result, 0)
        self.assertEqual(repr(node.run(order, "tea x").error), "http_status: status 500: broken")

    def test_an_error_names_the_connection_once(self):
        for message in ("unreachable", "connection shop: unreachable"):
            with mock.patch.object(_http._host, "ask", side_effect=_http._host.HostError(1, message)):
                self.assertEqual(repr(testing.run(order, "tea").error), "ConnectionError: connection shop: unreachable")

    def test_errors(self):
        self.assertEqual(testing.run(order, "tea").error.type, "ConnectionError")
        self.assertEqual(order.describe()["capabilities"], ["connection:shop"])


if __name__ == "__main__":
    unittest.main()
