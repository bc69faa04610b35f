"""Runs parts of a test suite, and reports each test to the harness.

The same file is a program for an ordinary Python, and a task.
"""

import importlib
import io
import json
import linecache
import logging
import os
import random
import re
import socket
import sys
import tempfile
import traceback
import unittest
import warnings
import zipfile

import _pytest.config
import pytest

from windrow import task

HERE = os.path.dirname(os.path.abspath(__file__))
UNUSED = ("cacheprovider", "faulthandler", "pastebin", "threadexception", "unraisableexception")
OPTIONS = ["-qq", "--tb=line", "--capture=sys", "--assert=plain", "--disable-plugin-autoload", "--continue-on-collection-errors"]
OPTIONS += [f"-pno:{name}" for name in UNUSED] + ["-Wignore::pytest.PytestWarning"]

# Attempts start with everything that this file has imported.
with open(os.path.join(HERE, "imports.txt")) as file:
    for name in [f"_pytest.{plugin}" for plugin in _pytest.config.default_plugins if plugin not in UNUSED] + file.read().split():
        importlib.import_module(name)


class Cache(dict):
    """Stands in for pytest's cache, in which psycopg's suite notes crashes."""

    set = dict.__setitem__


class Job:
    """Receives the files of a suite, selects tests, and sends a line of JSON before and after each."""

    def __init__(self, job):
        self.socket = socket.create_connection(("127.0.0.1", job["report"]))
        self.size = job["size"]
        self.done, self.only = set(job["done"] or ()), set(job["only"] or ())
        self.left_out = job["left_out"]
        self.cases = int(job["cases"] or 0)
        self.dumps = json.dumps  # tests replace parts of modules
        self.folder = self.part = self.outcome = self.message = ""

    def receive_files(self, folder):
        self.folder = folder
        with self.socket.makefile("rb") as stream, zipfile.ZipFile(io.BytesIO(stream.read(self.size))) as files:
            files.extractall(folder)
        importlib.invalidate_caches()

    def selects(self, test):
        if test in self.done or self.left_out and re.search(self.left_out, test):
            return False
        return not self.only or test in self.only or self.part in self.only

    def sample(self, cases, seed, factor=1):
        """Returns a part of a list. It is the same in each run."""
        if not 0 < self.cases * factor < len(cases):
            return cases
        return [cases[i] for i in sorted(random.Random(seed).sample(range(len(cases)), self.cases * factor))]

    def send(self, test, outcome, message=""):
        self.socket.sendall(self.dumps({"part": self.part, "test": test, "outcome": outcome, "message": message}).encode() + b"\n")

    def start(self, test):
        self.outcome, self.message = "passed", ""
        self.send(test, "started")

    def note(self, outcome, message, code=""):
        """Notes the outcome of a step of the running test. Its first failure decides."""
        if self.outcome != "failed":
            message = re.sub("at 0x[0-9a-f]+", "at 0x", message)  # so that the harness can compare two runs
            self.outcome, self.message = outcome, message[:400] + (f" <- {code.strip()}" if code else "")

    def finish(self, test):
        self.send(test, self.outcome, self.message)


class Plugin:
    """Connects pytest with a job."""

    def __init__(self, job):
        self.job = job

    def pytest_configure(self, config):
        config.cache, config.option.lf = Cache(), False

    @pytest.hookimpl(wrapper=True)
    def pytest_generate_tests(self, metafunc):
        """Takes a sample after each parameter, because creating all combinations would take longer than the tests."""
        parametrize = metafunc.parametrize

        def sampled(argnames, *args, **options):
            parametrize(argnames, *args, **options)
            metafunc._calls = self.job.sample(metafunc._calls, f"{metafunc.definition.nodeid} {argnames}")

        metafunc.parametrize = sampled
        return (yield)

    @pytest.hookimpl(trylast=True)
    def pytest_collection_modifyitems(self, items):
        items[:] = [item for item in items if self.job.selects(item.nodeid)]
        self.job.send("", "loaded")

    def pytest_collectreport(self, report):
        if report.failed:
            self.job.send(report.nodeid, "failed", str(report.longrepr).strip().splitlines()[-1])
        elif report.skipped:
            self.job.send(report.nodeid, "skipped", report.longrepr[2])

    def pytest_runtest_logstart(self, nodeid):
        self.job.start(nodeid)

    def pytest_runtest_logreport(self, report):
        if report.passed:
            return
        if crash := getattr(report.longrepr, "reprcrash", None):
            self.job.note(report.outcome, crash.message, linecache.getline(crash.path, crash.lineno))
        else:
            self.job.note(report.outcome, str(report.longrepr[2] if isinstance(report.longrepr, tuple) else report.longrepr))

    def pytest_runtest_logfinish(self, nodeid):
        self.job.finish(nodeid)


def run_pytest(job, args):
    status = pytest.main([*OPTIONS, "--rootdir=.", *args, job.part], plugins=[Plugin(job)])
    if status not in (pytest.ExitCode.OK, pytest.ExitCode.TESTS_FAILED, pytest.ExitCode.NO_TESTS_COLLECTED):
        raise RuntimeError(f"pytest has ended with {status!r}")


class Result(unittest.TestResult):
    """Connects unittest with a job."""

    def __init__(self, job):
        super().__init__()
        self.job, self.running = job, False

    def name(self, test):
        return f"{self.job.part}::{test.id()}"

    def note(self, test, *outcome):
        if self.running:
            return self.job.note(*outcome)
        self.startTest(test)  # for a fixture of a class or module
        self.job.note(*outcome)
        self.stopTest(test)

    def startTest(self, test):
        self.running = True
        self.job.start(self.name(test))

    def stopTest(self, test):
        self.running = False
        self.job.finish(self.name(test))

    def addError(self, test, error):
        lines = [frame.line for frame in traceback.extract_tb(error[2]) if frame.filename.startswith(self.job.folder)]
        self.note(test, "failed", f"{error[0].__name__}: {error[1]}", lines[-1] if lines else "")

    addFailure = addError

    def addSubTest(self, test, subtest, error):
        if error:
            self.addError(test, error)

    def addSkip(self, test, reason):
        self.note(test, "skipped", reason)

    def addExpectedFailure(self, test, error):
        self.note(test, "skipped", "it is expected to fail")


def flatten(suite):
    for test in suite:
        yield from flatten(test) if isinstance(test, unittest.TestSuite) else [test]


def run_unittest(job):
    try:
        module = importlib.import_module(job.part.removeprefix("src/").removesuffix(".py").replace("/", "."))
        tests = module.test_suite() if hasattr(module, "test_suite") else unittest.defaultTestLoader.loadTestsFromModule(module)
    except Exception as error:
        return job.send(job.part, "skipped" if isinstance(error, unittest.SkipTest) else "failed", repr(error))
    job.send("", "loaded")
    result = Result(job)
    unittest.TestSuite(test for test in flatten(tests) if job.selects(result.name(test))).run(result)


def prepare_python(job):
    from test import support
    from test.support import threading_helper

    support.use_resources, support.verbose = {}, 0  # as regrtest does. This leaves out tests that need minutes or the internet
    # CPython would skip these tests, because other platforms with the name wasi have no threads or sockets.
    threading_helper.can_start_thread = support.has_socket_support = True
    logging.getLogger().handlers.clear()  # those of the SDK, as test_logging expects


def prepare_lxml(job):
    for name in ("lxml", "lxml.html"):  # the tests are parts of these packages, and read ../../../doc
        importlib.import_module(name).__path__.append(os.path.abspath(os.path.join("src", *name.split("."))))


def prepare_cryptography(job):
    """Takes a sample of each file with vectors, because single tests loop over thousands."""
    from tests import utils

    load = utils.load_vectors_from_file

    def sampled(filename, *args, **options):
        vectors = load(filename, *args, **options)
        if not isinstance(vectors, list):
            return vectors
        return vectors[:1] + job.sample(vectors[1:], filename, factor=10)  # some tests know the first one

    utils.load_vectors_from_file = sampled


def prepare_pymysql(job):
    with open("pymysql/tests/databases.json", "w") as file:
        file.write(os.environ["DATABASES"])


def prepare_django(job):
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
def run(settings: dict) -> None:
    job = Job(settings)
    os.environ.update(settings["env"] or {})
    folder = os.path.dirname(pytest.__path__[0]) if settings["in_package"] else tempfile.mkdtemp()
    job.receive_files(folder)
    os.chdir(folder)
    sys.path.insert(0, folder)
    if settings["prepare"]:
        with warnings.catch_warnings(action="ignore"):
            globals()["prepare_" + settings["prepare"]](job)
    for job.part in settings["parts"]:
        if job.part not in job.done:
            job.send(job.part, "started")
            if settings["unittest"]:
                run_unittest(job)
            else:
                run_pytest(job, settings["args"] or ())
            job.send("", "finished")
    job.send("", "ended")


if __name__ == "__main__":
    run(json.load(sys.stdin))
    os._exit(0)  # without waiting for threads that tests have left
