"""Which files and DAGs of a folder are loaded."""

import json
import os
import pathlib
import sys
import tempfile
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
        with zipfile.ZipFile(os.path.join(folder, "packed.zip"), "w") as archive:
            archive.writestr("packed.py", dag("packed"))
        self.assertIn("packed.zip: Windrow cannot load DAGs from a zip file", run(LOAD % (regexp, folder)))
