"""What the upload of a Celery application does with its version, signals and relative schedules."""

import datetime
import functools
import importlib.util
import unittest
from unittest import mock

if importlib.util.find_spec("celery") is None:
    raise unittest.SkipTest("celery is not installed")

import celery
from celery import signals
from celery.exceptions import ImproperlyConfigured
from celery.schedules import crontab, schedule

from tests.test_celery import app
from windrow import DefinitionError
from windrow.celery import _hooks, _manifest, _sandbox, _signals, _version


class Version(unittest.TestCase):
    def use(self, major, minor):
        return mock.patch.multiple(celery, VERSION=celery.VERSION._replace(major=major, minor=minor), __version__=f"{major}.{minor}.1")

    def test_installed_one_is_tested(self):
        """If this fails after an upgrade of the tests' Celery, run `make celery-tests` and extend the range."""
        self.assertEqual(_version.check(), "")

    def test_upload_warns_of_untested_ones(self):
        empty = celery.Celery("empty", set_as_current=False)
        self.enterContext(mock.patch.multiple(_sandbox, _app=empty, sdk_tasks={}))
        self.enterContext(mock.patch.object(_manifest, "tasks", return_value=[]))
        for minor in (8, 9):
            with self.use(5, minor):
                self.assertRegex(_sandbox.manifest()["warnings"][0], f'not tested with Celery 5.{minor}.1.*"celery>=5.3,<5.8"')

    def test_others_are_refused(self):
        for version in ((4, 4), (5, 2), (6, 0)):
            with self.use(*version), self.assertRaisesRegex(ImproperlyConfigured, "does not work with Celery"):
                _version.check()


class Signals(unittest.TestCase):
    def connect(self, signal, receiver, **options):
        signal.connect(receiver, **options)
        self.addCleanup(signal.disconnect, receiver, sender=options.get("sender"))

    def setUp(self):
        self.enterContext(mock.patch.object(_signals, "_failures", []))

    def test_import_sends_those_of_the_start(self):
        seen = []

        def fails(**_):
            raise KeyError("DSN")

        def hears(signal, conf=None, **_):
            seen.append((signal, conf))

        def named(**_):
            seen.append("another worker")

        self.connect(signals.celeryd_init, fails)
        self.connect(signals.celeryd_init, hears)
        self.connect(signals.celeryd_init, named, sender="mail@host")
        self.connect(signals.worker_init, functools.partial(hears), weak=False)
        _signals.start(app)
        self.assertEqual(seen, [(signals.celeryd_init, app.conf), (signals.worker_init, None)])
        (warning,) = _signals.warnings()
        self.assertRegex(warning, r"test_celery_upload.py:\d+: the receiver of celeryd_init has failed: KeyError")

    def test_upload_says_what_hooks_miss(self):
        for names, count in (((), 0), (app.tasks, 1)):
            with mock.patch.object(_hooks, "step_by_step", set(names)):
                self.assertEqual(sum("miss a revoke" in warning for warning in _manifest.warnings(app)), count)

    def test_receivers_that_nothing_calls_are_named(self):
        def ready(**_):
            pass

        self.connect(signals.worker_ready, ready)
        (warning,) = _signals.warnings()
        self.assertRegex(warning, r"test_celery_upload.py:\d+: Windrow does not send the signal worker_ready")


class Backends(unittest.TestCase):
    def test_those_of_the_project_stay_in_use(self):
        for name, overrides, want in [
            ("db+postgresql://db/shop", {}, False),
            ("db+postgresql://db/shop", {"db": "shop.results:Backend"}, True),
            ("redis://cache/0", {"db": "shop.results:Backend"}, False),
            ("shop.results:Backend+redis://cache/0", {}, True),
            ("celery.backends.redis:RedisBackend+redis://cache/0", {}, False),
        ]:
            own = celery.Celery("own", set_as_current=False, backend=name)
            own.loader.override_backends = overrides
            self.assertEqual(_hooks.keeps_backend(own), want, name)


class Schedules(unittest.TestCase):
    def test_those_with_code_of_their_own_are_refused(self):
        class OnWorkdays(schedule):
            def is_due(self, last_run_at): ...

        class Named(crontab):
            pass

        self.assertIn("OnWorkdays has its own is_due", _manifest.entry_fault(app, "a", {"task": "double", "schedule": OnWorkdays(60)}))
        elsewhere = crontab(0, 9, nowfun=lambda: datetime.datetime.now(datetime.timezone(datetime.timedelta(hours=5))))
        self.assertIn("nowfun is not used", _manifest.entry_fault(app, "a", {"task": "double", "schedule": elsewhere}))
        self.assertEqual(_manifest.entry_fault(app, "a", {"task": "double", "schedule": Named(0, 9, nowfun=app.now)}), "")

    def test_relative_intervals_are_due_at_full_units(self):
        for given, want in [
            ({"schedule": schedule(86400, relative=True)}, "0 0 * * *"),
            ({"schedule": schedule(7200, relative=True)}, "0 */2 * * *"),
            ({"schedule": 900, "relative": True}, "*/15 * * * *"),
            ({"schedule": 10, "relative": True}, None),
            ({"schedule": 900}, None),
        ]:
            with self.subTest(str(given)):
                self.assertEqual(_manifest.entry(app, "sum", {"task": "double", **given}).get("cron"), want)
        with self.assertRaisesRegex(DefinitionError, "use crontab"):
            _manifest.entry(app, "sum", {"task": "double", "schedule": schedule(7 * 60, relative=True)})
