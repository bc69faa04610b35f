"""No argument of Airflow is ignored without a word, and no two of its ids get the same name."""

import datetime
import itertools
import json
import pathlib
import random
import re
import sys
import unittest

from tests.test_airflow import run
from windrow import _duration
from windrow.airflow import _ids, _options

ROOT = pathlib.Path(__file__).parent.parent.parent.parent

# A parameter is refused if no function of ours takes it. It is used if that function does more than to store it, or if other code reads it.
IGNORED = """
    import ast, inspect, pathlib, pkgutil, textwrap, windrow.airflow
    from windrow.airflow import _refused

    trees = [ast.parse(file.read_text()) for file in pathlib.Path(windrow.airflow.__file__).parent.glob("*.py")]
    read = {node.attr for tree in trees for node in ast.walk(tree) if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Load)}
    read |= {f"on_{event}_callback" for event in ("retry", "skipped")} | {"email_on_retry", "email_on_failure"}  # with getattr

    def is_used(function, name):
        nodes = list(ast.walk(ast.parse(textwrap.dedent(inspect.getsource(function)))))
        stored = {
            id(value): target.attr
            for node in nodes if isinstance(node, ast.Assign)
            for target, value in zip(*(getattr(side, "elts", [side]) for side in (node.targets[0], node.value)))
            if isinstance(target, ast.Attribute)
        }
        uses = [node for node in nodes if isinstance(node, ast.Name) and node.id == name]
        return any(id(use) not in stored or stored[id(use)] in read for use in uses)

    ignored = set(" ".join(_refused.WITHOUT_EFFECT.values()).split())
    for path, names in RECORDED:
        own = pkgutil.resolve_name(path.replace(":TaskInstance.", ":RuntimeTaskInstance."))
        functions = [vars(kind)["__init__"] for kind in own.__mro__[:-1] if "__init__" in vars(kind)] if isinstance(own, type) else [own]
        for name in names.split():
            taker = next((one for one in map(inspect.unwrap, functions) if name in inspect.signature(one).parameters), None)
            if taker and taker.__module__.startswith("windrow.") and taker.__code__.co_filename != "<string>" and not is_used(taker, name):
                ignored.add(name)
            elif not taker and name not in ignored and name not in getattr(own, "_renamed_arguments", ()):
                print("refused", path, name)
    print(*sorted(ignored - {"default_args"}))  # the metaclass uses it
"""


@unittest.skipIf(sys.platform == "wasi", "a sandbox cannot start processes")
class Arguments(unittest.TestCase):
    maxDiff = None

    def test_docs_list_the_arguments_without_effect(self):
        files = sorted((ROOT / "test/e2e/python/testdata/airflow").glob("signatures-*.json"))
        recorded = [pair for file in files for pair in json.loads(file.read_text()).items()]
        *refused, ignored = run(IGNORED.replace("RECORDED", repr(recorded))).splitlines()
        listed = (ROOT / "docs/guides/airflow.md").read_text().partition("no effect on results:")[2].partition("\n\n")[0]
        self.assertEqual(len(files), 2)
        self.assertEqual(sorted(re.findall(r"`(\w+)`", listed)), ignored.split())
        self.assertTrue(refused)

    def test_other_arguments_are_refused(self):
        job = """
            from airflow.sdk import DAG, task
            with DAG("job", shedule="@daily"):
                task(print, retrys=1)()
        """
        with self.assertRaisesRegex(AssertionError, "(?s)no argument shedule of DAG.*no argument retrys"):
            run("_entry.load('job', '.'); _manifest.manifest()", job=job)


class Names(unittest.TestCase):
    def test_different_ids_have_different_valid_names(self):
        short = ["".join(letters) for size in range(1, 6) for letters in itertools.product("a1_-./:", repeat=size)]
        rare = ["ä", "ö", "a b", "a" * 200, "a" * 201, "a." * 54 + "b", *(f"s3://{text}" for text in short[:3000])]
        for translate, valid in ((_ids.workflow, r"\w[\w.-]*"), (_ids.step, r"[A-Za-z_][\w-]*"), (_ids.asset, r"\w[\w.:-]*")):
            names = {translate(text) for text in [*short, *rare]}
            self.assertEqual(len(names), len(short) + len(rare))
            self.assertEqual([name for name in names if len(name) > 111 or not re.fullmatch(valid, name, re.ASCII)], [])
            self.assertFalse(names & {_ids.helper(name, "items") for name in names})

    def test_durations_keep_their_length(self):
        numbers = random.Random(1)
        for _ in range(1000):
            span = datetime.timedelta(milliseconds=numbers.randrange(1, 10 ** numbers.randrange(1, 12)))
            self.assertRegex(_options.span(span), r"^(\d+(\.\d+)?[a-z]+)+$")
            self.assertAlmostEqual(_duration.seconds(_options.span(span)), span.total_seconds(), places=4)


if __name__ == "__main__":
    unittest.main()
