"""Tests what the table of cases in test/suite does not, for both kinds of clients."""

import asyncio
import gc
import inspect
import itertools
import sys
import unittest
import warnings
from unittest import mock

from tests.test_client import Server, WithServer
from windrow import api
from windrow.client import AsyncClient, BatchError, Client, StreamInterruptedError, UnreachableError
from windrow.client._cluster import Cluster, Request


class Both:
    """Calls both clients in the same way."""

    def __init__(self, kind, *args, **options):
        self._client = kind(*args, **options)
        self._loop = asyncio.new_event_loop()

    def __getattr__(self, name):
        async def call(*args, take=None, **options):
            found = getattr(self._client, name)(*args, **options)
            if inspect.isawaitable(found):
                return await found
            if not hasattr(found, "__anext__"):
                return list(itertools.islice(found, take)) if hasattr(found, "__next__") else found
            return [item async for item in found]

        return lambda *args, **options: self._loop.run_until_complete(call(*args, **options))


@unittest.skipIf(sys.platform == "wasi", "a sandbox cannot run a server")
class Clients(WithServer):
    def each(self, *args, **options):
        for kind in (Client, AsyncClient):
            Server.answers, Server.seen = [], []
            with self.subTest(kind.__name__):
                client = Both(kind, *args, **options)
                yield client
                client.close()
                client._loop.run_until_complete(asyncio.sleep(0))  # closes the connections
                client._loop.close()

    def test_connections_are_used_again(self):
        for client in self.each():
            Server.answers = [(200, {"state": "success"})] * 3
            for _ in range(3):
                self.assertEqual(client.task("7")["state"], "success")

    def test_approve_reject_and_dismiss(self):
        for client in self.each():
            Server.answers = [(200, {})] * 3
            urls = []
            with mock.patch.object(Server, "log_request", lambda request, *_, urls=urls: urls.append(request.path)):
                client.approve_node("7", "ask", fields={"comment": "ok"})
                client.reject_node("7", "ask")
                client.dismiss({"cause": "c1"})
            answer = "/v1/runs/7/tasks/ask/answer?approved="
            self.assertEqual(urls, [answer + "true", answer + "false", "/v1/tasks/dismiss"])
            self.assertEqual([seen[2] for seen in Server.seen], [{"comment": "ok"}, {}, {"cause": "c1"}])

    def test_event_loops_can_change(self):
        client = AsyncClient()
        Server.answers = [(200, {"leader": "n1"})] * 2
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", ResourceWarning)  # the connection of the first one
            for _ in range(2):
                self.assertEqual(asyncio.run(client.cluster())["leader"], "n1")
            client.close()
            gc.collect()

    def test_long_batches_are_split(self):
        call: api.Call = {"task": "a.main"}
        patch = mock.patch.object(
            Server, "read", staticmethod(len)
        )  # a body is not JSON, but has one call in each line
        patch.start()
        self.addCleanup(patch.stop)
        for client in self.each():
            Server.answers = [(202, {"ids": ["7"] * 10_000}), (400, {"code": "invalid_field", "line": 2})]
            with self.assertRaises(BatchError) as caught:
                client.submit_batch([call] * 10_002, idempotency_key="k")
            self.assertEqual((len(caught.exception.ids), caught.exception.__cause__.line), (10_000, 10_002))
            self.assertEqual([seen[3] for seen in Server.seen], ["k", "k-1"])

    def test_lists_have_pages(self):
        for client in self.each():
            Server.answers = [(200, {"items": [{"id": "1"}], "next_cursor": "a"}), (200, {"items": [{"id": "2"}]})]
            self.assertEqual([task["id"] for task in client.tasks(labels={"team": "a"})], ["1", "2"])

    def test_streams_say_where_they_stopped(self):
        for client in self.each(retry_for=0):
            Server.answers = [(200, {}), (503, {"code": "no_leader"})]
            with self.assertRaises(StreamInterruptedError) as caught:
                client.events(after="7-0")
            self.assertEqual(caught.exception.after, "7-0")

    def test_wrong_settings(self):
        for client in self.each(token="a\nb"):
            with self.assertRaisesRegex(ValueError, "Authorization cannot have a line break"):
                client.cluster()
        for client in self.each(["127.0.0.1:1", "http://127.0.0.1:2"], retry_for=0):
            with self.assertRaisesRegex(UnreachableError, "127.0.0.1:1, http://127.0.0.1:2.*WINDROW_SERVER"):
                client.cluster()
        for server in ("http://me:secret@host", "ftp://host", "http://"):
            with self.assertRaisesRegex(ValueError, "use http://HOST:PORT"):
                Client(server)


class Traces(unittest.TestCase):
    def test_requests_continue_the_active_trace(self):
        cluster, request = Cluster(None, None, None, False, 0), Request("GET", "/v1/cluster")
        self.assertNotIn("traceparent", cluster._headers(request, None))
        propagator = mock.Mock(inject=lambda headers: headers.update(traceparent="00-1-2-01"))
        package, names = {}, "opentelemetry.trace.propagation.tracecontext".split(".")
        for n in range(len(names)):
            package[".".join(names[: n + 1])] = mock.Mock(TraceContextTextMapPropagator=lambda: propagator)
        with mock.patch.dict(sys.modules, package):
            self.assertEqual(cluster._headers(request, None)["traceparent"], "00-1-2-01")


if __name__ == "__main__":
    unittest.main()
