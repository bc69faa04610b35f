"""The parts of the package import each other in one direction, as DESIGN.md says."""

import ast
import graphlib
import pathlib
import re
import sys
import unittest
from collections.abc import Iterator

FOLDER = pathlib.Path(__file__).parent.parent
ADAPTERS = {"airflow", "celery", "django"}


def part(module: str) -> str:
    """Returns the folder or file at the top of the package that contains a module."""
    return [*module.split("."), "__init__"][1]


def imported(node: ast.AST, package: str) -> Iterator[tuple[str, str]]:
    """Yields the modules that a node imports, each with a name in it."""
    if isinstance(node, ast.Import):
        yield from ((alias.name, "") for alias in node.names)
    elif isinstance(node, ast.ImportFrom):
        parents = [package.rsplit(".", node.level - 1)[0]] if node.level else []
        yield from ((".".join(filter(None, [*parents, node.module])), alias.name) for alias in node.names)
    elif isinstance(node, ast.Call) and ast.unparse(node.func).endswith("import_module") and isinstance(node.args[0], ast.Constant):
        yield node.args[0].value, ""


def imports() -> dict[str, set[str]]:
    """Returns the modules of the package that each one imports, anywhere in its file."""
    files = {".".join(file.relative_to(FOLDER).with_suffix("").parts): file for file in (FOLDER / "windrow").rglob("*.py")}
    found: dict[str, set[str]] = {name.removesuffix(".__init__"): set() for name in files}
    for name, file in files.items():
        for node in ast.walk(ast.parse(file.read_text(encoding="utf-8"))):
            for module, member in imported(node, name.rpartition(".")[0]):
                if module in found:
                    found[name.removesuffix(".__init__")].add(f"{module}.{member}" if f"{module}.{member}" in found else module)
    return found


@unittest.skipIf(sys.platform == "wasi", "the sandbox has no DESIGN.md")
class Imports(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.imports = imports()
        table = (FOLDER / "DESIGN.md").read_text(encoding="utf-8").partition("## Layers")[2].partition("\n## ")[0]
        rows = re.findall(r"^\| (`.*?) \|", table, re.MULTILINE)
        cls.levels = {name: level for level, row in enumerate(rows) for name in re.findall(r"`(\w+)`", row)}

    def test_table_lists_all_parts(self):
        self.assertEqual(set(self.levels), set(map(part, self.imports)))

    def test_parts_import_in_one_direction(self):
        def is_allowed(user: str, used: str) -> bool:
            if user != used and {user, used} <= ADAPTERS:
                return (user, used) == ("celery", "django")
            return self.levels[used] <= self.levels[user]

        pairs = [(user, used) for user, all_used in self.imports.items() for used in sorted(all_used)]
        self.assertEqual([f"{user} imports {used}" for user, used in pairs if not is_allowed(part(user), part(used))], [])

    def test_no_cycles(self):
        self.assertIn("windrow._tasks._client", self.imports["windrow._tasks._children"], "imports in functions must count")
        graphlib.TopologicalSorter(self.imports).prepare()  # raises CycleError, with the modules
