"""Which files and DAGs of a folder are loaded."""

import json
import os
import pathlib
import sys
import tempfile
import textwrap
import unittest
import zipfile

from tests.test_airflow import run

FILES = "a.py a_old.py eu/b.py eu/keep_old.py eu/old/c.py old/d.py older.py"

# The ignore files, and what find_path_from_directory of Airflow 3.4.1 leaves out with the syntax glob and with regexp.
IGNORED = [
    ({"": "old # retired"}, "eu/old/c.py old/d.py", "a_old.py eu/keep_old.py eu/old/c.py old/d.py older.py"),
    ({"": "/old\n"}, "old/d.py", "eu/old/c.py"),
    ({"": "old/"}, "eu/old/c.py old/d.py", "eu/old/c.py old/d.py"),
    ({"": "*_old.py\n!keep_*"}, "a_old.py", ""),
    ({"": r".*_old\.py$"}, "", "a_old.py eu/keep_old.py"),
    ({"": "eu/**/[a-c].py"}, "eu/b.py eu/old/c.py", ""),
    ({"": "eu/*\n!eu/b.py"}, "eu/keep_old.py eu/old/c.py", "eu/b.py eu/keep_old.py eu/old/c.py"),
    ({"": "eu\n!eu/b.py"}, "eu/b.py eu/keep_old.py eu/old/c.py", "eu/b.py eu/keep_old.py eu/old/c.py"),
    ({"eu/": "^old\n/b.py"}, "eu/b.py", "eu/b.py"),
    ({"": "*_old.py", "eu/": "!keep_old.py\nold"}, "a_old.py eu/old/c.py", "eu/keep_old.py eu/old/c.py"),
]

LIST = """
    import json, sys
    from windrow.airflow import _ignore
    print(json.dumps([[_ignore.files(root, syntax) for syntax in ("glob", "regexp")] for root in %r]))
"""

LOAD = """
    import os
    os.environ.update(%r)
    try:
        _entry.load("windrow.airflow", %r)
        print(*sorted(flow["name"] for flow in _manifest.manifest()["workflows"]))
    except Exception as e:
        print(e)
"""

UPLOAD = """
import json, sys
from windrow._sandbox import _run
from windrow._tasks import _host
print(json.dumps(_entry.load_dags(%r, {"folder": "dags"}, %r).manifest()))
"""


def dag(name: str, options: str = "") -> str:
    return f"from airflow import DAG\nfrom airflow.operators.empty import EmptyOperator\nwith DAG({name!r}{options}):\n    EmptyOperator(task_id='a')\n"


@unittest.skipIf(sys.platform == "wasi", "a sandbox cannot start processes")
class Folder(unittest.TestCase):
    def write(self, files: dict[str, str]) -> str:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        for name, text in files.items():
            pathlib.Path(folder.name, name).parent.mkdir(parents=True, exist_ok=True)
            pathlib.Path(folder.name, name).write_text(text)
        return folder.name

    def test_omitted_notes_are_counted(self):
        root = self.write({"dags/a.py": dag("a") + "from windrow.airflow import _compile\n_compile.notes.extend(map(str, range(30)))"})
        self.assertIn("there are 6 more lines like these", json.loads(run(UPLOAD % (root, {})))["warnings"])

    def test_ignore_files_as_in_airflow(self):
        roots = [
            self.write({**dict.fromkeys(FILES.split(), ""), **{folder + ".airflowignore": text for folder, text in files.items()}})
            for files, *_ in IGNORED
        ]
        for (files, *want), found in zip(IGNORED, json.loads(run(LIST % roots)), strict=True):
            self.assertEqual([" ".join(name for name in FILES.split() if name not in kept) for kept in found], want, files)

    def test_finds_what_airflow_finds(self):
        unused = "from airflow import DAG\nfrom airflow.operators.empty import EmptyOperator\n%s = DAG(%r)\nEmptyOperator(task_id='a', dag=%s)\n"
        folder = self.write(
            {
                ".airflowignore": "retired\n*_copy.py",
                "retired/daily.py": dag("retired"),
                "retired/shared.py": unused % ("old", "imported", "old") + "LIMIT = 5",
                "sales_copy.py": dag("copy"),
                "json.py": dag("standard_name") + "from retired.shared import LIMIT",
                "eu/__init__.py": dag("package"),
                "global.py": unused % ("one", "global", "one"),
                "off.py": dag("off", ", auto_register=False"),
                "src/factory.py": "def make(name):\n    " + dag("made").replace("'made'", "name").replace("\n", "\n    "),
                "made.py": "# an Airflow DAG\nfrom factory import make\nmake('made')",
                "native.py": "from windrow import task, workflow\n@task\ndef one(): ...\n@workflow\ndef native(): one()",
                "script.py": "raise ValueError",
            }
        )
        self.assertEqual(run(LOAD % ({}, folder)).split(), ["global", "made", "native", "package", "standard_name"])

    def test_refuses_what_is_unclear(self):
        folder = self.write({".airflowignore": "old", "sales.py": dag("sales"), "sales_old.py": dag("old")})
        self.assertRegex(run(LOAD % ({}, folder)), r"excludes sales_old.py in only one .* AIRFLOW__CORE__DAG_IGNORE_FILE_SYNTAX")
        regexp = {"AIRFLOW__CORE__DAG_IGNORE_FILE_SYNTAX": "regexp"}
        self.assertEqual(run(LOAD % (regexp, folder)), "sales\n")
        self.assertEqual(run(LOAD % ({"AIRFLOW_VERSION": "3.1"}, folder)), "old sales\n")
        with zipfile.ZipFile(os.path.join(folder, "packed.zip"), "w") as archive:
            archive.writestr("packed.py", "import packed_helper\n" + dag("packed"))
            archive.writestr("packed_helper.py", "")
        self.assertEqual(run(LOAD % ({"AIRFLOW_VERSION": "2.9"}, folder)), "packed sales\n")

    def upload(self, files: dict[str, str], variables: dict | None = None, then: str = "") -> list:
        """Returns the manifest of a project, and what a program prints after the import, as JSON."""
        home = self.write({name: textwrap.dedent(text) for name, text in files.items()})
        return [json.loads(line) for line in run(UPLOAD % (home, {"variables": variables or {}}) + textwrap.dedent(then)).splitlines()]

    def test_withheld_variables_have_no_default(self):
        reads = {
            "STAGE": "import os; os.getenv('STAGE', 'test')",
            "AIRFLOW_VAR_KEY": "from airflow.sdk import Variable; Variable.get('key', '')",
            "AIRFLOW__CORE__PARALLELISM": "from airflow.configuration import conf; conf.getint('core', 'parallelism')",
        }
        others = "import getpass, os; getpass.getuser(); os.getenv('OTHER')\nfrom airflow.sdk import Variable; Variable.get('set')"
        home = self.write({f"dags/{name}.py": f"{text}\n{dag(name)}" for name, text in {**reads, "others": others}.items()})
        program = UPLOAD.replace('"dags"', f'"dags", "withheld": {[*reads, "LOGNAME", "AIRFLOW_VAR_SET"]}')
        errors = json.loads(run(program % (home, {"variables": {"set": "a"}})))["import"]["errors"]
        self.assertEqual(sorted(e["message"].partition(",")[0] for e in errors), [f"your Airflow sets {name}" for name in sorted(reads)])

    def test_settings_are_the_defaults_of_dags_and_tasks(self):
        home = self.write({"lib/colorsys.py": "OWN = 1", "dags/a.py": "from colorsys import OWN\n" + dag("a").replace("'a')\n", "'a', on_success_callback=print)\n")})
        settings = {"MAX_ACTIVE_TASKS_PER_DAG": "2", "MAX_CONSECUTIVE_FAILED_DAG_RUNS_PER_DAG": "3", "DEFAULT_TASK_EXECUTION_TIMEOUT": "4"}
        env = {"PYTHONPATH": "lib", **{f"AIRFLOW__CORE__{name}": value for name, value in settings.items()}}
        [found] = json.loads(run(f"import os; os.environ.update({env})" + UPLOAD % (home, {})))["workflows"]
        self.assertEqual((found["max_active_tasks"], found["pause_after_failures"], found["tasks"]["a"]["soft_timeout"]), (2, 3, "4s"))

    def test_upload_reports_known_differences(self):
        job = """
            from airflow.sdk import DAG, task
            with DAG("job", schedule="@daily"):
                task(print, email="a@example.com").expand(end=["a"])
            """
        pod = job.replace('email="a@example.com"', 'executor_config={"KubernetesExecutor": {"image": "a"}}')
        [manifest] = self.upload({"dags/job.py": job, "dags/pod.py": pod.replace("job", "pod")})
        for part in ("smtp_default", "run twice", "worker is lost"):
            self.assertIn(part, str(manifest["warnings"]))
        self.assertIn("image in its executor_config", str(manifest["import"]["errors"]))

    def test_broken_files_do_not_affect_others(self):
        shared = "import helper\nhelper.TAGS.append(%r)\n"
        [manifest] = self.upload(
            {
                "plugins/helper.py": "TAGS = []\ndef fail():\n    raise ValueError('no')",
                "dags/a.py": shared % "a" + dag("a", ", tags=helper.TAGS"),
                "dags/b.py": shared % "b" + "import a\n" + dag("b", ", tags=helper.TAGS[:1]"),
                "dags/copy.py": dag("a") + dag("other"),
                "dags/exits.py": dag("exits") + "raise SystemExit(3)",
                "dags/fails.py": dag("fails") + "import helper\nhelper.fail()",
                "dags/syntax.py": dag("syntax") + "def",
                "dags/z.py": dag("fails"),
            }
        )
        self.assertEqual({w["name"]: w.get("tags") for w in manifest["workflows"]}, {"a": ["a"], "b": ["b"], "other": None, "fails": None})
        self.assertEqual(manifest["import"]["sources"]["b"]["file"], "dags/b.py")
        self.assertEqual(
            [(e["file"], e["line"], e.get("workflow"), e["message"]) for e in manifest["import"]["errors"]],
            [
                ("dags/copy.py", 3, "a", "another DAG has the id a, in dags/a.py: rename one of them"),
                ("dags/exits.py", 5, None, "SystemExit: 3"),
                ("dags/fails.py", 6, None, "plugins/helper.py:3: ValueError: no"),
                ("dags/syntax.py", 5, None, "SyntaxError: invalid syntax"),
            ],
        )

    @unittest.skipIf(sys.version_info < (3, 12), "older versions cannot observe calls, so all files are imported again")
    def test_observes_what_files_read(self):
        changing = [
            "from datetime import datetime as d; d.now()", "import datetime; datetime.date.today()", "import time; time.strftime('%Y')",
            "import pendulum; pendulum.yesterday()", "from airflow.utils.dates import days_ago; days_ago(1)", "import uuid; uuid.uuid4()",
            "import random; random.choice('ab')", "import glob; glob.glob('/tmp/*')", "open(__file__).close()", "import settings", "import settings  # again",
            "from airflow.sdk import Variable; Variable.get('_'.join('ab'), None)", "from airflow.sdk import Variable; Variable.set('a', 1)",
        ]  # fmt: skip
        fixed = [
            "import datetime; datetime.datetime(2024, 1, 1).strftime('%Y')", "import pendulum; pendulum.datetime(2024, 1, 1, tz='Europe/Berlin')",
            "def later():\n    import time; time.time()", "import os, logging; logging.getLogger(os.getenv('NAME'))",
        ]  # fmt: skip
        files = {f"dags/d{i}.py": f"{text}\n" + dag(f"d{i}") for i, text in enumerate(changing + fixed)}
        [manifest] = self.upload({**files, "dags/settings.py": "import time\nSTART = time.time()"})
        self.assertEqual((manifest["import"]["errors"], manifest["import"]["variables"]), ([], ["a_b"]))
        for i, text in enumerate(changing + fixed):
            self.assertEqual(bool(manifest["import"]["sources"][f"d{i}"]["digest"]), text in changing, text)

    def test_attempts_import_such_files_again(self):
        sales = """
            from datetime import datetime
            from airflow.sdk import DAG, Variable, task
            import settings

            with DAG("sales", start_date=datetime.now(), schedule=Variable.get("when")):
                task(lambda: settings.ENV, task_id="env")()
            """
        manifest, *seen = self.upload(
            {
                "dags/sales.py": sales,
                "dags/settings.py": "from airflow.sdk import Variable\nENV = Variable.get('env', 'dev')",
                "dags/unstable.py": "import time\n" + dag("unstable", ", max_active_runs=time.time_ns()"),
            },
            {"when": "@daily", "env": "prod"},
            """
            for variables in {"when": "@daily", "env": "test"}, {"when": "@hourly"}:
                _host.call = lambda operation, name: json.dumps(variables[name.decode()]).encode() if name.decode() in variables else b""
                try:
                    _run.find("sales.env")
                    print(json.dumps(sys.modules.pop("settings").ENV))
                except Exception as e:
                    print(json.dumps(str(e)))
            """,
        )
        self.assertEqual([w["name"] for w in manifest["workflows"]], ["sales"])
        self.assertRegex(manifest["import"]["errors"][0]["message"], "max_active_runs differs at each import, because .*reads the clock")
        self.assertEqual(seen[0], "test")
        self.assertRegex(seen[1], "DAG sales have changed since the upload.*dags/sales.py:6 reads the variable when")
