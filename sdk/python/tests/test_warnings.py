"""Tests what an upload says about code that behaves differently in a sandbox."""

import importlib.util
import pathlib
import sys
import tempfile
import textwrap
import unittest
from unittest import mock

from windrow._checks import _reachable, _unimported, _warnings
from windrow._standins import _site


def load(text: str):
    """Imports a file of a user."""
    with tempfile.TemporaryDirectory() as folder:
        path = pathlib.Path(folder, "usercode.py")
        path.write_text(textwrap.dedent(text))
        spec = importlib.util.spec_from_file_location("usercode", path)
        module = sys.modules["usercode"] = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(module)
        return module


def lines(text: str) -> list[int]:
    """Returns the lines about which the upload of a function called job warns."""
    return [int(warning.split(":")[1]) for warning in _warnings.warnings([load(text).job])]


class Warnings(unittest.TestCase):
    def setUp(self):
        own = mock.patch.object(_site, "warnings", [])  # in a sandbox, the upload of these tests has warnings, too
        own.start()
        self.addCleanup(own.stop)

    def tearDown(self):
        sys.modules.pop("usercode", None)

    def test_values_that_differ_from_linux(self):
        self.assertEqual(
            lines("""\
            import errno, socket

            def job(e):
                a = e.errno == 2
                b = e.errno in (104, 111)
                c = e.errno == errno.ENOENT
                d = e.errno == 1062  # of MySQL
                return socket.gethostname()
            """),
            [4, 5, 8],
        )

    def test_values_in_the_process(self):
        self.assertEqual(
            lines("""\
            cache, seen, count, names = {}, [], 0, {"a": 1}

            def job(x):
                global count
                count += 1
                cache[x] = 1
                seen.append(x)
                names[x] = 2
                own = {}
                own[x] = cache
                return helper()

            def helper():
                cache.update(a=1)

            def unused():
                cache.update(b=1)
            """),
            [5, 6, 7, 14],
        )

    def test_files_that_nothing_imports(self):
        load("")
        with tempfile.TemporaryDirectory() as folder:
            for name in ("entry.py", "usercode.py", "billing/flows.py", "site-packages/other.py", "notes.txt"):
                pathlib.Path(folder, name).parent.mkdir(exist_ok=True)
                pathlib.Path(folder, name).write_text("from windrow import workflow\n@workflow\ndef nightly(): ...")
            pathlib.Path(folder, "web.py").write_text("from windrow import Result")
            (line,) = _unimported.warnings("entry", folder)
        self.assertIn('"import billing.flows" at the end of entry', line)

    def test_counters(self):
        self.assertEqual(
            lines("""\
            stats = {"n": 0}

            class Jobs:
                n = 0

                def run(self, order):
                    stats["n"] += 1
                    Jobs.n += 1
                    self.attempt = getattr(self, "attempt", 0) + 1
                    self.client = object()
                    order.total += 1
                    Counter().add()

            class Counter:
                def add(self):
                    self.n += 1

            job = Jobs().run
            """),
            [7, 8, 9],
        )

    def test_values_that_are_created_once(self):
        self.assertEqual(
            lines("""\
            client = None

            def job():
                global client
                if client is None:
                    client = object()
                return client
            """),
            [],
        )

    def test_variables_that_tasks_read(self):
        module = load("""\
            import os
            from os import getenv

            NAME = "SHOP_C"

            def job():
                os.environ["SHOP_WRITTEN"] = "1"
                return os.environ.get("SHOP_A", "default"), getenv("SHOP_B"), os.environ[NAME], os.getenv("SHOP_SET")
            """)
        with mock.patch.dict("os.environ", SHOP_SET="1"):
            (found,) = _warnings.warnings([module.job])
        self.assertRegex(found, ": SHOP_A, SHOP_B, SHOP_C$")

    def test_lazy_objects_stay_as_they_are(self):
        """Django's querysets and settings would otherwise ask the database."""
        module = load("""\
            class Lazy:
                loaded = False
                def __getattr__(self, name): Lazy.loaded = True
                def __len__(self): Lazy.loaded = True; return 0

            rows = Lazy()

            def job():
                rows.append(1)
            """)
        self.assertEqual(_warnings.warnings([module.job]), [])
        self.assertFalse(module.Lazy.loaded)

    def test_obstacles_belong_to_the_tasks_that_reach_them(self):
        module = load("""\
            import socket

            class Invoice:
                def total(self): ...
                def to_pdf(self):
                    socket.gethostname()

            def total():
                return Invoice().total()

            def send(invoice):
                from usercode import attach
                attach(invoice)

            def attach(invoice):
                invoice.to_pdf()
            """)
        self.assertEqual(_warnings.warnings([module.total]), [])
        (send,) = _warnings.warnings([module.total, module.send])
        self.assertIn("usercode.py:6: the host name", send)

    def test_imports_in_functions_run_once(self):
        module = load("def job():\n    helper()\ndef helper():\n    import no_such_module\n    from xml import dom\n")
        sys.modules.pop("xml.dom", None)
        vars(sys.modules.get("xml", module)).pop("dom", None)
        _reachable.Graph([module.job], load=True)
        self.assertIn("xml.dom", sys.modules)

    def test_long_names(self):
        name = "ä" * 500
        (found,) = _warnings.warnings([load(f"{name} = []\ndef job():\n    {name}.append(1)\n").job])
        self.assertLessEqual(len(found.encode()), 500)

    def test_many(self):
        text = "seen = []\ndef job():\n" + "    seen.append(1)\n" * 30
        found = _warnings.warnings([load(text).job])
        self.assertEqual(len(found), 21)
        self.assertIn("10 more", found[-1])


if __name__ == "__main__":
    unittest.main()
