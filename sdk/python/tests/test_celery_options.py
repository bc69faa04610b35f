"""Each setting and option of Celery has a row in the differential test, or docs/guides/celery.md says that it is refused or has no meaning."""

import ast
import fnmatch
import importlib.util
import inspect
import re
import unittest
from pathlib import Path

if importlib.util.find_spec("celery") is None:
    raise unittest.SkipTest("celery is not installed")

from celery import Celery, Task
from celery.app import autoretry, defaults
from celery.app.amqp import AMQP
from kombu import Producer

ROOT = Path(__file__).parents[3]


def tested():
    """Returns the keywords and keys that the applications of the tests use."""
    found = set()
    data = ROOT / "test/e2e/python/testdata"
    for file in (data / "celerydiff/application.py", data / "celerydiff/cases.py", data / "celery/proj/tasks.py"):
        for node in ast.walk(ast.parse(file.read_text())):
            if isinstance(node, ast.keyword):
                found.add(node.arg)
            elif isinstance(node, ast.Dict):
                found.update(key.value for key in node.keys if isinstance(key, ast.Constant))
    return found


def documented():
    """Returns the names and patterns in the table of options."""
    section = (ROOT / "docs/guides/celery.md").read_text().partition("### Settings and options\n")[2].partition("\n#")[0]
    return [name for row in section.splitlines() if row.startswith("|") for name in re.findall(r"`([\w*]+)`", row.split("|")[1])]


def parameters(*functions):
    found = (parameter for function in functions for parameter in inspect.signature(function).parameters.values())
    return {parameter.name for parameter in found if parameter.default is not parameter.empty}


class Options(unittest.TestCase):
    def check(self, names):
        self.assertGreater(len(names), 20)
        patterns = documented()
        missing = [name for name in sorted(names - tested()) if not any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns)]
        self.assertEqual(missing, [], "add a row to celerydiff/cases.py, or the name to 'Settings and options' in docs/guides/celery.md")

    def test_settings(self):
        self.check(set(defaults.DEFAULTS))

    def test_options_of_tasks(self):
        attributes = {name for name, value in vars(Task).items() if not (callable(value) or hasattr(value, "__get__"))}
        attributes = {name for name in attributes if not name.startswith("_")} - {"abstract", "from_config", "request_stack"}
        retries = set(re.findall(r"options\.get\(\s*'(\w+)'", inspect.getsource(autoretry)))
        self.check(attributes | retries | parameters(Celery._task_from_fun) | {"backend"})

    def test_options_of_calls(self):
        source = ast.parse(Path(inspect.getfile(Celery)).read_text())  # windrow.celery replaces the method
        (send_task,) = (node for node in ast.walk(source) if isinstance(node, ast.FunctionDef) and node.name == "send_task")
        names = {argument.arg for argument in send_task.args.args} | parameters(Task.apply_async, AMQP.as_task_v2, Producer.publish)
        self.check(names - {"self", "args", "kwargs", "callbacks", "errbacks", "create_sent_event", "now", "task_type"})  # Celery sets them
