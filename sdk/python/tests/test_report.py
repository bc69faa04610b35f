"""Tests what ``windrow import`` says about a project."""

import importlib
import os
import pathlib
import subprocess
import sys
import tempfile
import textwrap
import unittest

_READ = """
import json, sys
from windrow import _report
sys.path.insert(0, sys.argv[2])
_report.load(sys.argv[1])
print(json.dumps(_report.manifest()))
"""


def report(entry: str, files: dict[str, str]):
    """Returns the report about a project. Its import changes the interpreter, so it has a process of its own."""
    import json

    with tempfile.TemporaryDirectory() as folder:
        for name, text in files.items():
            pathlib.Path(folder, name).write_text(textwrap.dedent(text))
        paths = os.pathsep.join([os.getcwd(), *filter(None, sys.path)])
        done = subprocess.run(
            [sys.executable, "-B", "-c", _READ, entry, folder],
            capture_output=True,
            text=True,
            env={**os.environ, "PYTHONPATH": paths},
        )
        if done.returncode:
            raise AssertionError(done.stderr)
        return json.loads(done.stdout.replace(folder + os.sep, ""))


@unittest.skipUnless(importlib.util.find_spec("celery"), "celery is not installed")
@unittest.skipIf(sys.platform == "wasi", "a sandbox cannot start programs")
class Celery(unittest.TestCase):
    def test_tasks_and_schedules(self):
        found = report(
            "shop:app",
            {
                "shop.py": """\
                    import nowhere
                    from celery import Celery

                    app = Celery("shop")
                    app.conf.windrow_connections = ["warehouse"]
                    app.conf.beat_schedule = {
                        "nightly": {"task": "shop.add", "schedule": 60},
                        "lost": {"task": "shop.nothing", "schedule": 60},
                    }
                    seen = []

                    @app.task
                    def add():
                        seen.append(1)

                    @app.task(serializer="unknown")
                    def pdf(): ...
                    """,
            },
        )
        parts = {part["name"]: part["faults"] for part in found["parts"]}
        self.assertEqual((parts["shop.add"], parts["nightly"]), ([], []))
        self.assertIn("shop.py:16: task shop.pdf needs the serializer unknown", parts["shop.pdf"][0])
        self.assertIn("no task shop.nothing", parts["lost"][0])
        self.assertEqual(found["packages"], {"nowhere": "shop.py:1"})
        self.assertEqual(found["connections"], ["warehouse"])
        self.assertIn("shop.py:14: seen loses this value", found["warnings"][-1])

    def test_what_would_succeed_with_another_result(self):
        found = report(
            "shop:app",
            {
                "shop.py": """\
                    import asyncio, os, socket
                    from celery import Celery, Task

                    os.environ["FLASK_DATABASE"] = "postgresql+psycopg://db.example.com/shop"
                    app = Celery("shop")
                    try:
                        socket.create_connection(("127.0.0.1", 1))
                    except OSError:
                        pass

                    class Awaiting(Task):
                        def __call__(self):
                            return asyncio.run(self.run())

                    @app.task(ignore_result=True)
                    async def never(): ...

                    @app.task(base=Awaiting)
                    async def runs(): ...
                    """,
            },
        )
        parts = {part["name"]: part["faults"] for part in found["parts"]}
        self.assertEqual(parts["shop.runs"], [])
        self.assertIn("shop.py:15: task shop.never is an async def", parts["shop.never"][0])
        self.assertRegex("".join(found["warnings"]), "^shop.py:7: this connects during the import")
        self.assertEqual([service["host"] for service in found["services"]], ["db.example.com"])

    def test_one_try_finds_all_that_is_missing(self):
        found = report(
            "shop:app",
            {
                "shop.py": """\
                    import os, nowhere
                    import settings
                    from celery import Celery

                    app = Celery("shop")

                    @app.task
                    def add(): ...
                    """,
                "settings.py": """\
                    import os
                    SHOP_DATABASE_URL = os.environ["SHOP_DATABASE_URL"]
                    HOSTS = os.getenv("SHOP_HOSTS").split(",")
                    OPTIONAL = os.getenv("SHOP_OPTIONAL", "")
                    import other.inner
                    """,
            },
        )
        self.assertEqual(found["packages"], {"nowhere": "shop.py:1", "other": "settings.py:5"})
        (fault,) = found["faults"]
        self.assertEqual(fault.splitlines()[2:], ['SHOP_DATABASE_URL = ""  # settings.py:2', 'SHOP_HOSTS = ""  # settings.py:3'])
        self.assertEqual(found["services"], [{"type": "postgres", "place": "settings.py:2", "variable": "SHOP_DATABASE_URL"}])
        self.assertEqual(found["inventory"]["items"]["tasks"], ["shop.add"])


if __name__ == "__main__":
    unittest.main()
