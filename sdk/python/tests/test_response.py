"""The clients' reader of HTTP responses."""

import contextlib
import random
import socket
import sys
import threading
import unittest
from urllib.parse import urlsplit

from windrow.client import APIError, Client, _http
from windrow.client._cluster import Attempt

GET = Attempt("GET", "", {}, None, 1, False)
OK = b"HTTP/1.1 200 OK\r\n"
CHUNKED = OK + b"Transfer-Encoding: chunked\r\n\r\n"

VALID = [  # bytes, status, body, whether the connection can be used again
    (OK + b"Content-Length: 3\r\n\r\ntea", 200, b"tea", True),
    (OK + b"content-length:0\r\n\r\n", 200, b"", True),
    (OK + b"Connection: close\r\nContent-Length: 3\r\n\r\ntea", 200, b"tea", False),
    (OK + b"\r\nuntil the end", 200, b"until the end", False),
    (b"HTTP/1.0 502 Bad Gateway\r\nContent-Length: 1\r\n\r\n!", 502, b"!", False),
    (b"HTTP/1.1 204\r\n\r\n", 204, b"", True),
    (b"HTTP/1.1 103 Early Hints\r\nContent-Length: 9\r\n\r\n" + OK + b"Content-Length: 1\r\n\r\n1", 200, b"1", True),
    (CHUNKED + b"2\r\n\r\n\r\nA;x=y\r\n0123456789\r\n0\r\n\r\n", 200, b"\r\n0123456789", True),
    (CHUNKED + b"1\r\na\r\n0\r\nDigest: 1\r\n\r\n", 200, b"a", True),
]


def read(data, size, attempt=GET):
    """Returns the response in bytes that arrive in parts of a size."""
    response = _http.Response(attempt)
    while not response.has_ended:
        response.receive(data[:size])
        data = data[size:]
    return response


class Responses(unittest.TestCase):
    def test_parts_of_any_size(self):
        for data, *want in VALID:
            for size in range(1, len(data) + 1):
                found = read(data, size)
                self.assertEqual([found.status, found.text, found.can_continue], want, (data, size))

    def test_cut_off(self):
        for data, _, _, can_continue in VALID:
            for length in range(len(data) if can_continue else 0):
                self.assertRaises(ConnectionError, read, data[:length], 7)

    def test_not_valid(self):
        for data in (b"SSH-2.0\r\n", b"HTTP/1.1 ok\r\n\r\n", OK + b"Content-Length: -1\r\n\r\n", CHUNKED + b"x\r\n", OK + b"a" * 70000):
            self.assertRaises(ConnectionError, _http.Response(GET).receive, data)

    def test_more_bytes_end_the_connection(self):
        self.assertFalse(read(VALID[0][0] + OK, 1000).can_continue)

    def test_random_changes_raise_nothing_else(self):
        dice = random.Random(1)
        for _ in range(5000):
            data = bytearray(dice.choice(VALID)[0])
            for _ in range(dice.randint(1, 3)):
                data[dice.randrange(len(data))] = dice.choice(b"\r\n:; 09f-\xb2")
            with contextlib.suppress(ConnectionError):
                read(bytes(data), dice.randint(1, 40))

    def test_lines_of_a_stream(self):
        response = _http.Response(GET._replace(stream=True))
        response.receive(CHUNKED + b"5\r\na\nb\nc\r\n")
        self.assertTrue(response.is_stream)
        self.assertEqual([response.next_line() for _ in range(3)], [b"a\n", b"b\n", None])
        response.receive(b"0\r\n\r\n")
        self.assertEqual(response.next_line(), b"")

    def test_path_cannot_add_a_request(self):
        self.assertRaises(ValueError, _http.request, GET, urlsplit("http://a/v1/tasks/7 HTTP/1.1"))

    def test_host_is_ascii(self):
        self.assertIn(b"Host: xn--e1afmkfd.example:8080\r\n", _http.request(GET, urlsplit("http://пример.example:8080/")))
        self.assertRaises(ValueError, Client, "a:99999")

    @unittest.skipIf(sys.platform == "wasi", "a sandbox cannot run a server")
    def test_refusal_before_the_end_of_the_body(self):
        def refuse():
            with server.accept()[0] as connection:
                connection.recv(1000)
                connection.sendall(b"HTTP/1.1 413 Too Large\r\nContent-Length: 0\r\n\r\n")

        with socket.create_server(("127.0.0.1", 0)) as server, Client(f"127.0.0.1:{server.getsockname()[1]}", retry_for=0) as client:
            threading.Thread(target=refuse, daemon=True).start()
            with self.assertRaises(APIError) as caught:
                client.submit({"task": "a.main", "input": "x" * (30 << 20)})
        self.assertEqual(caught.exception.status, 413)
