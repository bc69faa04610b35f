"""The entry points, in a process of its own with a stand-in for the module _windrow."""

import json
import os
import pathlib
import subprocess
import sys
import tempfile
import textwrap
import unittest

_PATH = [str(pathlib.Path(__file__).parent.parent), *filter(None, sys.path)]

STAND_IN = """
    import asyncio, json, os, sys, types
    asyncio.run(asyncio.sleep(0))  # as the runtime does
    host = types.ModuleType("_windrow")
    host.HostError = type("HostError", (OSError,), {})
    calls, envelope = [], b""
    def call(operation, data=b""):
        calls.append((operation, bytes(data)))
        return b"1000" if operation == 5 else b""
    host.call, host.read, host.make_immortal = call, lambda: envelope, lambda: None
    host.set_timer = lambda *_: None
    sys.modules["_windrow"] = host
    from windrow import _guest, testing
    results = [_guest.load()]
    sys.stdout = sys.stderr = testing._stream()
    _guest._SOURCE = os.environ["SOURCE"]
    sys.path.append(os.path.dirname(_guest._SOURCE))
    results.append(_guest.load())
    def run(**given):
        global envelope
        envelope = json.dumps(given).encode()
        del calls[:]
        results.append(_guest.run())
        return next((json.loads(data) for operation, data in calls if operation in (1, 2)), None)
"""


def guest(source: str, program: str, entry: str = "job", **others: str) -> dict:
    """Runs a program after the import of a module, and returns what it writes to ``out``."""
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "windrow.json").write_text(json.dumps({"language": "python", "entry": entry}))
        for name, text in {entry: source, **others}.items():
            path = pathlib.Path(folder, name if "." in name else name + ".py")
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(textwrap.dedent(text))
        program = textwrap.dedent(STAND_IN) + textwrap.dedent(program) + "\nsys.__stdout__.write(json.dumps(out))"
        done = subprocess.run(
            [sys.executable, "-B", "-c", program],
            env={"SOURCE": folder + "/windrow.json", "PYTHONPATH": os.pathsep.join(_PATH)},
            capture_output=True,
            text=True,
            timeout=60,
        )
    if done.returncode:
        raise AssertionError(done.stderr)
    return json.loads(done.stdout.splitlines()[-1])  # the lines before it are the log


@unittest.skipIf(sys.platform == "wasi", "a sandbox cannot start processes")
class Guest(unittest.TestCase):
    maxDiff = None

    def test_files_in_src_keep_their_place(self):
        rates = "import pathlib\nTAX = (pathlib.Path(__file__).parents[1] / 'rates/tax.txt').read_text()"
        job = "import prices, windrow\n@windrow.task\ndef tax(): return prices.TAX"
        self.assertEqual(guest(job, "out = run(task='tax')", **{"src/prices.py": rates, "rates/tax.txt": "21"}), "21")

    def test_failed_import_names_the_hidden_connect(self):
        job = "import socket\ntry: socket.create_connection(('127.0.0.1', 1))\nexcept OSError:\n raise RuntimeError('no context') from None"
        self.assertIn("job.py:2 connects during the import", guest(job, "out = json.loads(calls[-1][1])['message']"))

    def test_describe_and_run(self):
        out = guest(
            """
            from windrow import task
            @task
            def add(x: int, y: int = 2) -> int:
                print("adding")
                return x + y
            """,
            """
            results.append(_guest.describe())
            manifest = json.loads(calls[-1][1])
            out = [[t["name"] for t in manifest["tasks"]], run(task="add", args=[1]), calls[0], run(task="add", args=["1"]), run(task="sub"), results]
            out[2] = out[2][1].decode()
            """,
        )
        self.assertEqual(out[:3], [["add"], 3, "adding\n"])
        self.assertEqual(out[3]["message"], "x: must be a whole number, not a string")
        self.assertEqual((out[4]["type"], out[5]), ("unknown_task", [0, 0, 0, 0, 1, 1]))

    def test_import_error_has_a_traceback(self):
        out = guest("import json\n1 / 0", "out = [results, json.loads(calls[-1][1])]")
        self.assertEqual((out[0], out[1]["type"]), ([0, 1], "ZeroDivisionError"))
        self.assertIn('job.py", line 2, in <module>', out[1]["trace"])
        self.assertNotIn("importlib", out[1]["trace"])

    def test_wrong_workflow_names_the_line(self):
        out = guest(
            """
            from windrow import task, workflow
            @task
            def count() -> int: ...
            @workflow
            def flow():
                if count() > 3:
                    count()
            """,
            "out = [results, _guest.describe(), json.loads(calls[-1][1])]",
        )
        self.assertEqual(out[:2], [[0, 0], 1])
        self.assertRegex(out[2]["message"], r"^workflow flow: .*job\.py:7: a workflow cannot use this value with if")

    def test_exit_is_a_failure(self):
        out = guest(
            """
            import os
            from windrow import task
            @task
            def leave():
                os._exit(0)
            """,
            "out = run(task='leave')",
        )
        self.assertRegex(out["message"], r"^os\._exit\(0\) cannot end a task")

    def test_syntax_error(self):
        out = guest("def f(:\n  pass", "out = [results, json.loads(calls[-1][1])]")
        self.assertEqual((out[0], out[1]["type"]), ([0, 1], "SyntaxError"))
        self.assertIn("def f(:", out[1]["trace"])

    def test_delay_during_the_import(self):
        source = """
            from windrow._tasks import _host
            from windrow import task
            call = _host.call
            def refuse(operation, data=b""):
                if operation == _host.SPAWN:
                    raise _host.HostError(_host.MOMENT, "not available while the module is loaded or described")
                return call(operation, data)
            _host.call = refuse
            @task
            def add(): ...
            add.delay()
            """
        out = guest(source, "out = json.loads(calls[-1][1])")
        self.assertIn("not while its module is imported", out["message"])

    def test_file_with_the_name_of_a_standard_module(self):
        source = """
            import queue
            from dataclasses import dataclass
            from windrow import task
            @dataclass
            class Size:
                limit: int
            @task
            def size(size: Size) -> int:
                return queue.Queue(size.limit).maxsize
            """
        self.assertEqual(guest(source, 'out = run(task="size", args=[{"limit": 3}])', entry="queue"), 3)

    def test_standard_module_hides_a_file(self):
        for source in ("from email import send", "import email\nemail.send()"):
            out = guest(source, "out = json.loads(calls[-1][1])", email="def send(): ...")
            self.assertRegex(out["message"], "rename email.py: Python has a standard module with the same name$")

    def test_tasks_with_the_same_name(self):
        """Tasks from the same line are different tasks, unless the module was loaded twice."""
        clash = """
            from windrow import task
            for n in "ab":
                @task
                def load(n=n): ...
            """
        twice = """
            import again, importlib
            importlib.reload(again)
            """
        describe = "out = [_guest.describe(), json.loads(calls[-1][1])]"
        out = guest(clash, describe)
        self.assertEqual(out[0], 1)
        self.assertRegex(out[1]["message"], r"two tasks are called load, both from .*job\.py:4")
        out = guest(twice, describe, again="from windrow import task\n@task\ndef load(): ...")
        self.assertEqual((out[0], [task["name"] for task in out[1]["tasks"]]), (0, ["load"]))

    def test_random_state_is_renewed(self):
        """Attempts from one image must not repeat random values, except those that the user has seeded."""
        out = guest(
            """
            import random
            from windrow import task
            free, fixed, later = random.Random(), random.Random(1), random.Random()
            later.seed(2)
            @task
            def draw():
                return [random.random(), free.random(), fixed.random(), later.random()]
            """,
            """
            import random, job
            def image():
                return [g.getstate() for g in (random._inst, job.free, job.fixed, job.later)]
            state, out = image(), []
            for _ in range(2):
                for g, s in zip((random._inst, job.free, job.fixed, job.later), state):
                    g.setstate(s)
                out.append(run(task="draw"))
            """,
        )
        first, second = out
        self.assertEqual([a == b for a, b in zip(first, second)], [False, False, True, True])

    def test_user_seeds_the_module(self):
        out = guest(
            """
            import random
            from windrow import task
            random.seed(7)
            @task
            def draw():
                return random.random()
            """,
            "import random; out = [run(task='draw'), random.Random(7).random()]",
        )
        self.assertEqual(out[0], out[1])

    def test_sentry_sends_events_in_the_attempt(self):
        out = guest(
            """
            import sentry_sdk
            from windrow import task

            sentry_sdk.capture("from the import")

            @task
            def fail():
                sentry_sdk.capture("from the task")
            """,
            """
            import sentry_sdk
            _guest.describe()
            manifest = json.loads(calls[-1][1])
            run(task="fail", id="1", attempt=1, args=[])
            out = [sentry_sdk.sent, manifest["tasks"][0]["capabilities"]]
            """,
            sentry_sdk="""
            import sys, types

            sent, collected = [], []

            class BackgroundWorker:
                def submit(self, send):
                    raise RuntimeError("this would wait forever")

            class Client:
                options = {"dsn": "https://key@sentry.example/1"}

                def flush(self):
                    while collected:
                        event = collected.pop()
                        BackgroundWorker().submit(lambda: sent.append(event))

            client = Client()
            get_client = lambda: client
            capture = collected.append
            worker = sys.modules["sentry_sdk.worker"] = types.ModuleType("sentry_sdk.worker")
            worker.BackgroundWorker = BackgroundWorker
            """,
        )
        self.assertEqual(out, [["from the task"], ["connection:sentry.example", "optional-host:sentry.example"]])

    def test_missing_environment_variables(self):
        out = guest(
            """
            import os
            from windrow import task

            os.environ.setdefault("MODE", "test")
            REGION = os.environ.get("REGION", "eu")
            COLOR = os.getenv("COLOR")

            @task
            def region():
                return REGION
            """,
            """
            _guest.describe()
            out = json.loads(calls[-1][1])["warnings"]
            """,
        )
        self.assertEqual(len(out), 1)
        self.assertRegex(out[0], r"job.py:6: tasks have no .*: REGION, COLOR$")
        out = guest(
            "import os; os.environ['SECRET_KEY']",
            "out = json.loads([data for operation, data in calls if operation == 2][0])['message']",
        )
        self.assertIn("Set SECRET_KEY", out)

    def test_missing_settings(self):
        settings = """
            class ValidationError(ValueError):
                def __str__(self):
                    return "5 validation errors for Settings, with a line for each"

                def errors(self):
                    places = [("secret_key",), ("db", "host"), ("mail",), ("TOKEN",)]
                    return [{"type": "missing", "loc": place} for place in places] + [{"type": "int_parsing", "loc": ("port",)}]

            class Field:
                def __init__(self, annotation=None, required=True):
                    self.annotation, self.is_required = annotation, lambda: required

            class Mail:
                model_fields = {"host": Field(), "port": Field(required=False)}

            class BaseSettings:  # of pydantic-settings
                def __init__(__pydantic_self__):
                    raise ValidationError

                def settings_customise_sources(cls): ...
            """
        source = """
            from stand_in import BaseSettings, Field, Mail
            from windrow import task

            class Settings(BaseSettings):
                model_config = {"env_prefix": "SHOP_", "env_nested_delimiter": "__"}
                model_fields = {"secret_key": ..., "db": ..., "mail": Field(Mail), "token": ..., "port": ...}

            @task
            def later():
                Settings()
            """
        expected = (
            "Settings needs environment variables. Tasks have neither those of your machine nor those in .env, so set"
            ' them in pyproject.toml:\n[tool.windrow.env]\nSHOP_SECRET_KEY = ""\nSHOP_DB__HOST = ""\nSHOP_MAIL__HOST = ""\nTOKEN = ""'
        )
        out = guest(source, "out = run(task='later', id='1', attempt=1, args=[])", stand_in=settings)
        self.assertEqual((out["type"], out["message"][-len(expected) :]), ("ValidationError", expected))
        out = guest(
            source + "\n            Settings()",
            "out = json.loads([data for operation, data in calls if operation == 2][0])",
            stand_in=settings,
        )
        self.assertEqual(out["type"], "SettingsError")
        self.assertTrue(out["message"].endswith(expected), out)
        self.assertNotIn("trace", out)

    def test_import_does_not_evaluate_lazy_objects(self):
        out = guest(
            """
            from windrow import task

            class Lazy:  # like Django's settings
                @property
                def __class__(self):
                    raise RuntimeError("not configured")

            lazy = [Lazy()]

            @task
            def one():
                return 1
            """,
            "out = [results, run(task='one', id='1', attempt=1, args=[])]",
        )
        self.assertEqual(out, [[0, 0, 0], 1])
