"""Tests how packages are compiled before a module imports them."""

import importlib.machinery
import os
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from windrow._sandbox import _packages
from windrow._standins import _site

_FILES = {
    "shapes/__init__.py": "from typing import TYPE_CHECKING\nfrom .round import Circle\nif TYPE_CHECKING:\n    from . import types\n",
    "shapes/round.py": "class Circle:\n    from ._area import area\n",
    "shapes/_area.py": "def area(self):\n    from . import late\n    return 3\n",
    "shapes/late.py": "",
    "shapes/types.py": "",
    "other.py": "",
    "old.py": "print 1",
}


class Packages(unittest.TestCase):
    def setUp(self):
        loader = importlib.machinery.SourceFileLoader
        self.patch(mock.patch.object(loader, "get_code", loader.get_code))
        self.patch(mock.patch.dict(_packages._bytecode, clear=True))
        self.patch(mock.patch.dict(sys.modules))

    def patch(self, patcher):
        patcher.start()
        self.addCleanup(patcher.stop)

    def install(self, files):
        """Writes files into a folder of packages, and returns it."""
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        for name, text in files.items():
            Path(folder.name, name).parent.mkdir(parents=True, exist_ok=True)
            Path(folder.name, name).write_text(text)
        self.patch(mock.patch.object(_packages, "FOLDER", folder.name))
        self.patch(mock.patch.object(sys, "path", [folder.name, *sys.path]))
        return folder.name

    def test_attempts_import_other_files_without_compiling(self):
        folder = self.install({"kit/__init__.py": "", "kit/late.py": "VALUE = 1", "kit/edited.py": "VALUE = 1"})
        _packages.compile_all(["kit"])
        _packages.use()
        _packages.end_import()
        Path(folder, "kit/edited.py").write_text("VALUE = 2")
        with mock.patch("builtins.compile", wraps=compile) as compiler:
            self.assertEqual(importlib.import_module("kit.late").VALUE, 1)
            compiler.assert_not_called()
            self.assertEqual(importlib.import_module("kit.edited").VALUE, 2)

    def test_files_that_the_import_has_changed_are_compiled_again(self):
        folder = self.install({"kit/__init__.py": "", "kit/early.py": "VALUE = 1", "kit/late.py": "VALUE = 1"})
        _packages.compile_all(["kit.early", "kit.late"])
        _packages.use()
        for name in ("early", "late"):
            Path(folder, f"kit/{name}.py").write_text("VALUE = 2")
        early = importlib.import_module("kit.early")
        _packages.end_import()
        self.assertEqual([early.VALUE, importlib.import_module("kit.late").VALUE], [2, 2])

    def test_bytecode_is_limited_and_begins_near_the_imports(self):
        names = ["kit/__init__.py", "kit/near.py", "kit/deep/far.py", "kit/tests/a.py", "unused/__init__.py"]
        folder = self.install(dict.fromkeys(names, "VALUE = 1\n"))
        with mock.patch.object(_packages, "_MAX_PACKAGE_SOURCE", 25):
            _packages.compile_all(["kit"])
        stored = {str(Path(file).relative_to(folder)) for file in _packages._bytecode}
        _packages.end_import()
        self.assertEqual(stored, {"kit/near.py", "kit/deep/far.py"})

    def test_compiles_what_an_import_needs(self):
        with tempfile.TemporaryDirectory() as folder, mock.patch.object(_packages, "FOLDER", folder):
            for name, text in _FILES.items():
                path = Path(folder, name)
                path.parent.mkdir(exist_ok=True)
                path.write_text(text)
            _packages.compile_all(["shapes", "old", "json"])
            found = {str(Path(file).relative_to(folder)) for file in _packages._codes}
            self.assertEqual(found, {"shapes/__init__.py", "shapes/round.py", "shapes/_area.py"})
            sys.path.insert(0, folder)
            try:
                _packages.use()
                with mock.patch("builtins.compile", wraps=compile) as compiler:
                    import shapes  # type: ignore[import-not-found]

                compiler.assert_not_called()
                self.assertEqual(shapes.Circle().area(), 3)
            finally:
                _packages.end_import()
                sys.path.remove(folder)

    def test_runs_what_python_runs_at_its_start(self):
        files = {
            "a.pth": "# a note\nnested\nmissing\nimport os; os.environ['STARTED'] = 'a'\n",
            "b.pth": "import os; os.environ['STARTED'] += 'b'\nimport nowhere\nimport os; os.environ['STARTED'] += 'c'\n",
            ".hidden.pth": "import os; os.environ['STARTED'] = '?'\n",
            "sitecustomize.py": "import os\nos.environ['STARTED'] += 's'\n1 / 0\n",
        }
        with tempfile.TemporaryDirectory() as folder, mock.patch.dict(os.environ), mock.patch.dict(sys.modules):
            Path(folder, "nested").mkdir()
            for name, text in files.items():
                Path(folder, name).write_text(text)
            sys.modules.pop("sitecustomize", None)
            with mock.patch.object(sys, "path", [folder]), mock.patch.object(_site, "warnings", []):
                _site.run(folder)
                self.assertEqual((sys.path, os.environ["STARTED"]), ([folder, os.path.join(folder, "nested")], "abs"))
                self.assertRegex(
                    "\n".join(_site.warnings),
                    r"^\S+/b.pth has failed .* named 'nowhere'\n\S+/sitecustomize.py .* ZeroDivisionError",
                )


if __name__ == "__main__":
    unittest.main()
