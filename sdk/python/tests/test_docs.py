"""Runs the Python examples in docs/guides/python.md, docs/guides/testing.md and docs/guides/workflows.md."""

import contextlib
import importlib.util
import io
import os
import pathlib
import re
import sys
import types
import unittest

from windrow import external, testing, workflow

PAGE = pathlib.Path(__file__).parent / "../../../docs/guides/python.md"


@unittest.skipUnless(PAGE.exists(), "the documentation is not here")
class Docs(unittest.TestCase):
    def test_examples(self):
        blocks = re.findall(r"```python\n(.*?)```", PAGE.read_text() + PAGE.with_name("testing.md").read_text(), re.DOTALL)
        self.assertGreater(len(blocks), 8)
        modules = {}
        sys.modules.setdefault("psycopg", types.ModuleType("psycopg"))  # not everybody has it
        for i, block in enumerate(blocks):
            if any(not importlib.util.find_spec(name) for name in re.findall(r"(?:import|from) (pandas|pydantic)", block)):
                continue
            module = types.ModuleType("job" if "PRICES" in block else f"example{i}")
            sys.modules[module.__name__] = module
            exec(compile(block, f"{PAGE}#{i}", "exec"), vars(module))
            modules.update({name: getattr(module, name) for name in vars(module) if not name.startswith("_")})
            for name, value in list(vars(module).items()):
                needs_node = "@workflow" in block
                if name.startswith("test_") and (os.environ.get("WINDROWD") or not needs_node):
                    with contextlib.redirect_stdout(io.StringIO()):
                        value()
        self.assertEqual(testing.run(modules["greet"], "Ada").result, "Hello, Ada!")
        self.assertEqual(testing.run(modules["total"], [1, 2, 3]).result, 14)
        self.assertEqual(testing.run(modules["fourth"], 3).result, 81)
        node = testing.Node(http={"github": lambda request: {"followers": len(request.path)}})
        self.assertEqual(node.run(modules["followers"], "ada").result, 10)
        stored = []
        sys.modules[modules["load"].function.__module__].store = stored.extend
        self.assertEqual(testing.Node(checkpoint=1000).run(modules["load"], [{}] * 1500).checkpoint, 2000)
        self.assertEqual(len(stored), 500)
        del sys.modules["job"]

    def test_workflows_have_the_steps_of_their_yaml(self):
        page = PAGE.with_name("workflows.md")
        blocks = re.findall(r"```(python|yaml)\n(.*?)```", page.read_text(), re.DOTALL)
        following = [text if language == "yaml" else "" for language, text in blocks[1:]] + [""]
        pairs = [(text, yaml) for (language, text), yaml in zip(blocks, following) if language == "python"]
        self.assertGreater(len(pairs), 10)
        for i, (block, yaml) in enumerate(pairs):
            with self.subTest(block):
                module = sys.modules[f"workflows{i}"] = types.ModuleType(f"workflows{i}")
                # Most examples leave out their imports and tasks.
                tasks = {name: external(f"etl.{name}") for name in re.findall(r"task: etl\.(\w+)", page.read_text())}
                vars(module).update(tasks, workflow=workflow)
                exec(compile(block, f"{page}#{i}", "exec"), vars(module))
                steps = list(getattr(module, re.findall(r"def (\w+)", block)[-1]).describe()["tasks"])
                if yaml:
                    self.assertCountEqual(steps, re.findall(r"^  (\w+):", yaml.partition("tasks:\n")[2], re.MULTILINE))
                else:
                    self.assertEqual(steps, ["shops", "import_orders", "count_orders", "approve", "mail"])


if __name__ == "__main__":
    unittest.main()
