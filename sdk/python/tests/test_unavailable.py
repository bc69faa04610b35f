"""Packages that cannot work in the sandbox."""

import json
import sys
import unittest

from .test_guest import guest

JOB = """
    import grpc
    import reports
    from grpc.aio import Channel, intercept
    from windrow import task

    try:
        import grpc as optional
    except ImportError:
        optional = None
    CHANNEL = grpc.insecure_channel("a")

    class Client(Channel):
        pass

    @intercept
    def decorated():
        return "ran"

    @task
    def plain():
        try:
            return [grpc.__version__, optional, reports.FAST]
        except grpc.RpcError:
            pass

    @task
    def caught(use: str):
        try:
            eval(use)
        except BaseException:
            return "without its PDF"

    @task
    def late():
        try:
            import grpc.late
            grpc.late.call()
        except Exception:
            return "without its PDF"

    @task
    def unrelated():
        return 1
"""

REPORTS = """
    try:
        from grpc import aio
        FAST = True
    except Exception:
        FAST = False
"""

USES = ("grpc.connect()", "CHANNEL.send()", "Client()", "decorated()", "str(CHANNEL)", "int(CHANNEL)", "list(CHANNEL)", "not CHANNEL", "CHANNEL + 1")
USES += ("CHANNEL == 'a'", "CHANNEL != 1", "__import__('script')", "-CHANNEL", "round(CHANNEL)", "next(CHANNEL)", "aiter(CHANNEL)")
USES += tuple(use for sign in "+ - * / // % ** @ & | ^ << >>".split() for use in (f"CHANNEL {sign} 2", f"2 {sign} CHANNEL"))
USES += ("__import__('operator').setitem(CHANNEL, 1, 2)", "__import__('asyncio').run(__import__('asyncio').wait_for(CHANNEL, None))")


def run(program: str, optional: bool = False, job: str = JOB, **files: str) -> dict:
    listed = [{"package": "grpcio", "version": "1.2", "modules": ["grpc"], "reason": "it needs threads"}]
    manifest = {"language": "python", "entry": "job", "optional_packages": ["grpcio"] * optional}
    files |= {".windrow/unavailable.json": json.dumps(listed), "windrow.json": json.dumps(manifest)}
    return guest(job, program, **{"reports": REPORTS, "grpc": "import _compiled_grpc", "script": "import grpc; grpc.send()", **files})


@unittest.skipIf(sys.platform == "wasi", "a sandbox cannot start processes")
class Unavailable(unittest.TestCase):
    def test_other_tasks_work_and_fallbacks_are_used(self):
        self.assertEqual(run("out = [results, run(task='plain')]", optional=True), [[0, 0, 0], ["1.2", None, False]])

    def test_only_packages_use_their_fallbacks_for_a_needed_package(self):
        """The project's workers have the package, so its own fallback would skip a part of their work."""
        job = "import sys; sys.path.append(sys.modules[__name__].__file__[:-6] + 'site-packages')\n"
        job += "import library, reports, windrow\n@windrow.task\ndef f(): return [library.FAST, reports.FAST]"
        self.assertEqual(run("out = run(task='f')", job=job, **{"site-packages/library.py": REPORTS}), [False, True])

    def test_use_fails_the_attempt_although_it_is_caught(self):
        failures = run(f"""
            from windrow._standins import _refusal
            out = []
            for given in [dict(task="caught", args=[use]) for use in {USES!r}] + [dict(task="late")]:
                run(**given)
                out.append([results[-1], json.loads(calls[-1][1])])
                _refusal.failure = None
        """)
        for status, failure in failures:
            self.assertEqual((status, failure["type"], failure["retry"]), (1, "unavailable_package", False))
            self.assertIn("grpcio 1.2 cannot work in the sandbox: it needs threads", failure["message"])

    def test_task_does_not_continue(self):
        job = "import grpc, windrow\ndone = []\n@windrow.task\ndef f():\n try: grpc.f()\n except Exception: done.append('mail')"
        self.assertEqual(run("run(task='f'); out = sys.modules['job'].done", job=job), [])

    def test_closing_an_unused_client_is_harmless(self):
        self.assertEqual(run("run(task='caught', args=['CHANNEL.close()']); out = results[-1]"), 0)

    def test_project_can_do_without_it(self):
        self.assertEqual(run("out = [run(task='late'), results[-1]]", optional=True), ["without its PDF", 0])

    def test_package_with_a_fallback_of_its_own_is_not_replaced(self):
        job = "import grpc, windrow\n@windrow.task\ndef f(): return grpc.f()"
        self.assertEqual(run("out = run(task='f')", job=job, grpc="def f(): return 7"), 7)

    def test_package_whose_first_module_works_is_replaced_later(self):
        job = "import windrow\n@windrow.task\ndef f():\n try:\n  from grpc import inner\n  inner.f()\n except Exception: pass"
        failure = run("run(task='f'); out = json.loads(calls[-1][1])", job=job, **{"grpc/__init__.py": "", "grpc/inner.py": "import grpc._compiled"})
        self.assertEqual(failure["type"], "unavailable_package")

    def test_package_whose_import_fails_gets_a_stand_in(self):
        job = """
            import sys, windrow
            from windrow._standins import _unavailable
            sys.path.insert(0, __file__[:-6] + "site-packages")
            with _unavailable.replacing_failed_imports():  # as for an application
                from git import Repo
                try:
                    import lacking
                except ImportError:
                    lacking = None
            windrow.task(name="ping")(lambda: ["pong", lacking])
            windrow.task(name="branch")(lambda: Repo("."))
        """
        package = "try: open('/bin/no-git')\nexcept OSError as e: raise ImportError('failed to initialize') from e"
        program = "_guest.describe(); out = [json.loads(calls[-1][1])['warnings'][0], run(task='ping'), run(task='branch')['message']]"
        warning, pong, failure = guest(job, program, **{"site-packages/git.py": package})
        self.assertEqual(pong, ["pong", None])
        for text in (warning, failure):
            self.assertRegex(text, "cannot work .* importing git fails .* at git.py:1: FileNotFoundError")

    def test_failed_imports_in_functions_packages_and_namespaces_get_stand_ins(self):
        job = """
            import importlib, sys, windrow
            from windrow._checks import _reachable
            from windrow._standins import _unavailable
            sys.path.insert(0, __file__[:-6] + "site-packages")

            def scan():
                try:
                    import magic
                    magic.from_buffer(b"")
                except ImportError:
                    return "skipped"

            with _unavailable.replacing_failed_imports():
                plugin = importlib.import_module("plugin")  # as for INSTALLED_APPS
                from cloud import broken, working
                _reachable.Graph([scan], load=True)
            windrow.task(scan)
            windrow.task(name="ping")(lambda: [plugin.fast, working.VALUE])
        """
        files = dict.fromkeys(("magic", "git", "fast", "cloud/broken"), "raise ImportError('no library')")
        files |= {"cloud/working": "VALUE = 1", "plugin": "import git\ntry: import fast\nexcept ImportError: fast = None"}
        packages = {f"site-packages/{name}.py": text for name, text in files.items()}
        pong, failure = guest(job, "out = [run(task='ping'), run(task='scan')]", **packages)
        self.assertEqual(pong, [None, 1])
        self.assertIn("magic.from_buffer was used", failure["message"])

    def test_handler_cannot_drop_a_module_of_the_application(self):
        job = """
            import sys, types, windrow
            sys.path.insert(0, __file__[:-6] + "site-packages")
            apps = types.SimpleNamespace(app_configs=dict(shop=types.SimpleNamespace(name="shop")))
            sys.modules["django.apps"] = types.SimpleNamespace(apps=apps)
            import {loader}
            {loader}.load()
            windrow.task(name="is_loaded")(lambda: "{module}" in sys.modules)
        """
        function = """
            import importlib
            def load():
                try:
                    {}
                except ImportError:
                    pass
        """
        by_name, statement = "importlib.import_module('{}')", "import {}"
        cases = [
            ("library", by_name, "own", True),
            ("kombu", by_name, "installed", True),
            ("shop", statement, "shop.signals", True),
            ("library", by_name, "installed", False),
            ("kombu", statement, "installed", False),
            ("kombu", by_name, "kombu.fast", False),
            ("shop", statement, "installed", False),
        ]
        installed = ("site-packages/installed.py", "site-packages/shop/signals.py", "site-packages/kombu/fast.py")
        for loader, form, module, is_loaded in cases:
            for optional in (False, True):
                with self.subTest(loader=loader, form=form, module=module, optional=optional):
                    files = dict.fromkeys(("own", *installed), "import grpc")
                    files[f"site-packages/{loader}/__init__.py"] = function.format(form.format(module))
                    source = job.format(loader=loader, module=module)
                    self.assertEqual(run("out = run(task='is_loaded')", optional, source, **files), is_loaded)

    def test_installed_part_of_the_project_uses_its_fallbacks_only_for_an_optional_package(self):
        job = """
            import windrow
            __path__ = [__file__[:-6] + "site-packages/job"]
            import job.reports
            windrow.task(name="is_fast")(lambda: job.reports.FAST)
        """
        for optional in (False, True):
            is_fast = run("out = run(task='is_fast')", optional, job, **{"site-packages/job/reports.py": REPORTS})
            self.assertEqual(is_fast, not optional)

    def test_only_the_project_finds_a_needed_package(self):
        probe = "import importlib.util\ndef finds(): return importlib.util.find_spec('grpc') is not None"
        job = """
            import sys, windrow
            sys.path.insert(0, __file__[:-6] + "site-packages")
            import library, own
            windrow.task(name="finds")(lambda: [library.finds(), own.finds()])
        """
        for optional in (False, True):
            found = run("out = run(task='finds')", optional, job, own=probe, **{"site-packages/library.py": probe})
            self.assertEqual(found, [False, not optional])

    def test_search_for_missing_packages_does_not_blame_it(self):
        job = "from windrow._checks import _missing\n_missing.install()\nimport lacking, grpc.inner"
        found = run("out = list(sys.modules['job']._missing.packages)", job=job, **{"grpc/__init__.py": ""})
        self.assertEqual(found, ["lacking"])

    def test_upload_names_the_imported_packages(self):
        warnings = run("_guest.describe(); out = json.loads(calls[-1][1])['warnings']")
        self.assertEqual(warnings, ["grpcio 1.2 cannot work in the sandbox: it needs threads. Tasks fail if they use it"])
