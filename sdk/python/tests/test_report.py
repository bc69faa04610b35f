"""Tests what ``windrow import`` says about a project."""

import importlib.util
import json
import sys
import unittest

from .test_guest import guest

_DESCRIBE = """
    if results[-1] == 0:
        _guest.describe()
    out = json.loads(calls[-1][1].decode().replace(os.path.dirname(_guest._SOURCE) + os.sep, ""))
"""


def report(entry: str, files: dict[str, str], **settings) -> dict:
    """Returns the manifest of a project with the report, or the error of its upload."""
    source = {"language": "python", "entry": entry, "report": True, **settings}
    return guest("", _DESCRIBE, **files, **{"windrow.json": json.dumps(source)})


@unittest.skipUnless(importlib.util.find_spec("celery"), "celery is not installed")
@unittest.skipIf(sys.platform == "wasi", "a sandbox cannot start programs")
class Celery(unittest.TestCase):
    def test_report_only_adds_to_the_upload(self):
        files = {
            "shop.py": """\
                from celery import Celery

                app = Celery("shop")
                app.conf.windrow_connections = ["warehouse"]
                app.conf.windrow_beat = True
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
        }
        found = report("shop:app", files)
        self.assertEqual(found.pop("report")["connections"], ["warehouse"])
        self.assertEqual(found.pop("inventory")["items"]["tasks"], ["shop.add", "shop.pdf"])
        self.assertEqual(found, report("shop:app", files, report=False))
        self.assertEqual([schedule["name"] for schedule in found["schedules"]], ["nightly"])
        for text in ("shop.py:16: task shop.pdf needs the serializer unknown", "no task shop.nothing", "shop.py:14: seen loses this value"):
            self.assertIn(text, "".join(found["warnings"]))

    def test_hosts_behind_helpers_and_in_loaded_settings(self):
        files = {
            "flask.py": "class Flask: config = {}",
            "shop.py": """\
                import flask, os
                from urllib.request import urlopen
                from celery import Celery

                app, site = Celery("shop"), flask.Flask()
                site.config.update(MAIL_SERVER="mail", STORE="redis" + "://cache")
                DATABASE_URL = os.environ["DATABASE_URL"]

                def download(url):
                    return urlopen(url)

                def link():
                    return "https://docs.example.com/"

                @app.task
                def update(id):
                    return download(f"https://api.example.com/{id}"), link()
                """,
        }
        found = report("shop:app", files, env={"DATABASE_URL": "${secrets.database}"})["report"]
        self.assertEqual(found["hosts"], ["api.example.com"])
        self.assertEqual(found["services"][0], {"type": "postgres", "place": "shop.py:7", "variable": "DATABASE_URL"})
        self.assertEqual([service["host"] for service in found["services"][1:]], ["cache", "mail"])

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
        self.assertEqual(found["tasks"][0]["name"], "shop.runs")
        self.assertIn("shop.py:15: task shop.never is an async def", found["warnings"][0])
        self.assertIn("shop.py:7: this connects during the import", found["warnings"][1])
        self.assertEqual([service["host"] for service in found["report"]["services"]], ["db.example.com"])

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
        lines = found["message"].splitlines()
        self.assertEqual(lines[:2], ["shop.py:1: No module named 'nowhere'", "settings.py:5: No module named 'other'"])
        self.assertEqual(lines[4:], ['SHOP_DATABASE_URL = ""  # settings.py:2', 'SHOP_HOSTS = ""  # settings.py:3'])


if __name__ == "__main__":
    unittest.main()
