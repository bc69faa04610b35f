"""Runs a part of a driver's test suite with pytest, and reports each test to the harness.

The same file is a program for an ordinary Python, and a task.
"""

import importlib
import json
import os
import socket
import sys
import tempfile
import warnings
import zipfile
from unittest import mock

import _pytest.config
import pytest

from windrow import task

HERE = os.path.dirname(os.path.abspath(__file__))
UNUSED = ("cacheprovider", "faulthandler", "pastebin", "threadexception", "unraisableexception")
OPTIONS = ["-qq", "--tb=line", "--capture=sys", "--assert=plain", "--disable-plugin-autoload", "--continue-on-collection-errors"]
OPTIONS += [f"-pno:{name}" for name in UNUSED] + ["-Wignore::pytest.PytestWarning"]

# Suites import these for a few tests. Without them, only those tests should fail.
for name in ("ctypes", "ctypes.util", "faulthandler"):
    try:
        importlib.import_module(name)
    except ImportError:
        sys.modules[name] = mock.NonCallableMock(side_effect=OSError(f"there is no {name}"))
if not hasattr(os, "getuid"):
    os.getuid = lambda: -1  # the fixture tmp_path calls it, and ignores this value

# Attempts start with everything that this file has imported.
with open(os.path.join(HERE, "imports.txt")) as file:
    for name in [f"_pytest.{plugin}" for plugin in _pytest.config.default_plugins if plugin not in UNUSED] + file.read().split():
        importlib.import_module(name)


class Cache(dict):
    """Stands in for pytest's cache, in which psycopg's suite notes crashes."""

    set = dict.__setitem__


class Reporter:
    """Selects tests, and sends a line of JSON before and after each."""

    def __init__(self, job):
        self.job = job
        self.send_all = socket.create_connection(("127.0.0.1", job["report"])).sendall
        self.dumps = json.dumps  # tests replace parts of modules
        self.outcome = self.message = ""

    def send(self, test, outcome, message=""):
        self.send_all(self.dumps({"test": test, "outcome": outcome, "message": message[:400]}).encode() + b"\n")

    def pytest_configure(self, config):
        config.cache = Cache()

    @pytest.hookimpl(trylast=True)
    def pytest_collection_modifyitems(self, items):
        done, only = set(self.job["done"] or ()), set(self.job["only"] or ())
        items[:] = [item for item in items if item.nodeid not in done and (not only or item.nodeid in only)]

    def pytest_collectreport(self, report):
        if report.failed:
            self.send(report.nodeid, "failed", str(report.longrepr).strip().splitlines()[-1])

    def pytest_runtest_logstart(self, nodeid):
        self.outcome, self.message = "passed", ""
        self.send(nodeid, "started")

    def pytest_runtest_logreport(self, report):
        if self.outcome == "failed" or report.passed:
            return
        self.outcome = report.outcome
        if crash := getattr(report.longrepr, "reprcrash", None):
            self.message = crash.message
        else:
            self.message = str(report.longrepr[2] if isinstance(report.longrepr, tuple) else report.longrepr)

    def pytest_runtest_logfinish(self, nodeid):
        self.send(nodeid, self.outcome, self.message)


def prepare_pymysql():
    import pymysql

    pymysql.__path__.append(os.path.abspath("pymysql"))  # the tests are a part of the package
    with open("pymysql/tests/databases.json", "w") as file:
        file.write(os.environ["DATABASES"])


def prepare_django():
    """Does what Django's runtests.py does, but uses databases that exist."""
    import django
    from django.conf import settings

    databases = json.loads(os.environ["DATABASES"])
    if databases["default"]["ENGINE"].endswith("mysql"):
        importlib.import_module("pymysql").install_as_MySQLdb()
    if __name__ != "__main__":
        for database in databases.values():
            database["HOST"] = database["NAME"]  # the name of its connection
    sys.path.insert(0, os.path.abspath("tests"))
    apps = ["django.contrib.contenttypes", "backends"]
    settings.configure(DATABASES=databases, INSTALLED_APPS=apps, USE_TZ=False, SECRET_KEY="tests", MIGRATION_MODULES={"contenttypes": None})
    django.setup()
    from django.core.management import call_command
    from django.db import connections

    for alias in databases:
        call_command("migrate", database=alias, run_syncdb=True, verbosity=0, skip_checks=True)
        connections[alias].creation.mark_expected_failures_and_skips()


@task(connections=["report", "db", "other", "postgres", "mysql", "redis", "http", "smtp"])
def run(job: dict) -> int:
    reporter = Reporter(job)
    os.environ.update(job["env"] or {})
    with tempfile.TemporaryDirectory() as folder, zipfile.ZipFile(os.path.join(HERE, "suite.zip")) as files:
        files.extractall(folder)
        os.chdir(folder)
        if job["prepare"]:
            with warnings.catch_warnings(action="ignore"):
                globals()["prepare_" + job["prepare"]]()
        status = int(pytest.main([*OPTIONS, "--rootdir=.", *job["args"]], plugins=[reporter]))
        os.chdir(HERE)
    reporter.send("", "ended", str(status))
    return status


if __name__ == "__main__":
    run(json.load(sys.stdin))
    os._exit(0)  # without waiting for threads that tests have left
