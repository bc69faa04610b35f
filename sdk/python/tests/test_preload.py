"""Preloading changes no result. Each test compares a task in a preloaded process with the same task in a plain one."""

import importlib.util
import os
import pathlib
import subprocess
import sys
import tempfile
import textwrap
import unittest

_PROGRAM = """
import os, sys
import job
if sys.argv[1] == "preloaded":
    from windrow import _preload, _traceback
    _traceback.root = os.getcwd()
    assert _preload.run()
print(job.task())
"""

_DJANGO = """
import os, pathlib, sys
import django
from django.conf import settings
from django.template.loader import render_to_string
from django.utils import translation

def set_up(libraries={}, **others):
    options = {"libraries": libraries}
    engine = {"BACKEND": "django.template.backends.django.DjangoTemplates", "DIRS": ["first", "pages"], "OPTIONS": options}
    settings.configure(TEMPLATES=[engine], **others)
    django.setup()
"""

_JINJA = """
import itertools, os
import jinja2, jinja2.ext

def environment(**options):
    return jinja2.Environment(loader=jinja2.FileSystemLoader("pages"), **options)
"""


def needs(package):
    return unittest.skipUnless(importlib.util.find_spec(package), f"{package} is not installed")


@unittest.skipIf(sys.platform == "wasi", "a sandbox cannot start processes")
class Comparison(unittest.TestCase):
    prelude = ""

    def result(self, mode, job, files):
        """Returns what the function task of a module returns, as text."""
        with tempfile.TemporaryDirectory() as folder:
            for name, text in {"job.py": self.prelude + textwrap.dedent(job), **files}.items():
                path = pathlib.Path(folder, name)
                path.parent.mkdir(exist_ok=True)
                path.write_text(textwrap.dedent(text))
            paths = [str(pathlib.Path(__file__).parent.parent), os.environ.get("PYTHONPATH", "")]
            done = subprocess.run(
                [sys.executable, "-c", _PROGRAM, mode],
                cwd=folder,
                env={**os.environ, "PYTHONPATH": os.pathsep.join(paths)},
                capture_output=True,
                text=True,
                timeout=120,
            )
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout.splitlines()[-1]

    def check(self, job, files=None):
        self.assertEqual(self.result("preloaded", job, files or {}), self.result("plain", job, files or {}))


class Project(Comparison):
    def test_a_module_with_the_name_of_a_library_is_not_called(self):
        own = "calls = []\ndef markdown(text, extensions): calls.append(text)"
        self.check("import markdown\ndef task(): return markdown.calls", {"markdown.py": own})

    def test_the_search_path_can_have_other_values_than_text(self):
        self.check("import pathlib, sys\nsys.path.append(pathlib.Path())\ndef task(): pass")

    @needs("requests")
    def test_a_wrapper_of_requests_is_not_called(self):
        self.check("""
            import requests
            calls = []
            requests.get = lambda url, **_: calls.append(url)
            def task(): return calls
            """)


@needs("django")
class Django(Comparison):
    prelude = _DJANGO

    def test_templates_are_parsed_ahead(self):
        job = """
            set_up()
            def task():
                django.template.base.Parser.parse = None
                return render_to_string("mail.txt", {"a": 1})
            """
        files = {"pages/mail.txt": "{% extends 'base.txt' %}", "pages/base.txt": "{% load i18n %}{{ a }}"}
        self.assertEqual(self.result("preloaded", job, files), "1")

    def test_no_language_stays_active(self):
        self.check("""
            set_up(LANGUAGE_CODE="pt-BR", LANGUAGES=[("pt-br", "Português"), ("de", "Deutsch")])
            def task(): return translation.get_language()
            """)

    def test_the_language_of_the_import_stays_active(self):
        self.check("""
            set_up(LANGUAGES=[("fr", "Français"), ("de", "Deutsch")])
            translation.activate("fr")
            def task(): return translation.gettext("Yes")
            """)

    def test_a_task_can_choose_the_defaults(self):
        self.check("""
            set_up()
            def task():
                settings.TIME_ZONE, settings.LANGUAGE_CODE = "Asia/Tokyo", "de"
                return str(django.utils.timezone.get_default_timezone()), translation.gettext("Yes")
            """)

    def test_a_task_can_replace_a_template(self):
        for folder in ("pages", "first"):
            job = f"""
                set_up()
                def task():
                    os.makedirs("{folder}", exist_ok=True)
                    pathlib.Path("{folder}/mail.txt").write_text("downloaded")
                    return render_to_string("mail.txt")
                """
            with self.subTest(folder):
                self.check(job, {"pages/mail.txt": "placeholder"})

    def test_a_custom_tag_is_parsed_by_the_task(self):
        job = """
            register = django.template.Library()
            register.tag("sender", lambda parser, token: django.template.base.TextNode(os.environ.get("SENDER", "nobody")))
            set_up({"tags": "job"})
            def task():
                os.environ["SENDER"] = "Ada"
                return render_to_string("mail.txt")
            """
        self.check(job, {"pages/mail.txt": "{% load tags %}{% sender %}"})

    def test_no_module_of_the_project_is_imported(self):
        job = """
            set_up({"tags": "receivers"})
            def task(): return "receivers" in sys.modules
            """
        self.check(job, {"receivers.py": "import django.template\nregister = django.template.Library()"})


@needs("jinja2")
class Jinja(Comparison):
    prelude = _JINJA

    def test_templates_are_compiled_ahead(self):
        job = """
            pages = environment(extensions=["jinja2.ext.do"], autoescape=jinja2.select_autoescape())
            pages.filters["twice"] = lambda text: text * 2
            def task():
                jinja2.Environment.compile = None
                return pages.get_template("a.txt").render(a="a")
            """
        self.assertEqual(self.result("preloaded", job, {"pages/a.txt": "{{ a|twice }}{{ 'b'|e|upper }}"}), "aaB")

    def test_code_of_the_project_runs_when_the_task_compiles(self):
        setups = {
            "filter": "pages = environment()\npages.filters['string'] = lambda _, n=itertools.count(): next(n)",
            "finalize": "pages = environment(finalize=lambda value: os.environ.get('MODE', '') + value)",
            "autoescape": "pages = environment(autoescape=lambda name: 'MODE' in os.environ)",
            "extension": "class Mode(jinja2.ext.Extension):\n"
            "    def preprocess(self, source, *_): return os.environ.get('MODE', '') + source\n"
            "pages = environment(extensions=[Mode])",
        }
        task = "\ndef task():\n    os.environ['MODE'] = 'x'\n    return pages.get_template('a.txt').render()"
        for name, setup in setups.items():
            with self.subTest(name):
                self.check(setup + task, {"pages/a.txt": "{% for _ in 'ab' %}{{ '<'|string }}{% endfor %}"})


@needs("sqlalchemy")
class SQLAlchemy(Comparison):
    def test_a_hook_for_aggregates_counts_only_if_there_are_some(self):
        aggregates = """
            from sqlalchemy import event, orm
            aggregated_attrs = {}
            event.listen(orm.Mapper, "after_configured", lambda: None)
            """
        job = """
            from sqlalchemy import Column, Integer, orm
            from sqlalchemy_utils import aggregates

            class Order(orm.declarative_base()):
                __tablename__ = "orders"
                id = Column(Integer, primary_key=True)

            def task(): return Order.__mapper__.configured
            """
        files = {"sqlalchemy_utils/__init__.py": "", "sqlalchemy_utils/aggregates.py": aggregates}
        self.assertEqual(self.result("preloaded", job, files), "True")
        self.check(job + "aggregates.aggregated_attrs[Order] = []", files)

    models = """
            import os
            from sqlalchemy import JSON, Column, ForeignKey, Integer, event, orm
            from sqlalchemy.ext.declarative import declarative_base

            class Order(declarative_base()):
                __tablename__ = "orders"
                id = Column(Integer, primary_key=True)
                parent = Column(ForeignKey("orders.id"))
                notes = Column(JSON)
            """

    def test_a_task_can_listen_to_the_configuration(self):
        job = """
            def task():
                from sqlalchemy.ext.mutable import MutableDict
                MutableDict.associate_with(JSON)
                ends = []
                event.listen(orm.Mapper, "after_configured", lambda: ends.append(1))
                return type(Order(notes={}).notes), ends
            """
        self.check(self.models + job)

    def test_functions_of_the_project_run_in_the_task(self):
        for use in (
            'event.listen(orm.Mapper, "mapper_configured", note)',
            "Order.parts = orm.relationship(Order, primaryjoin=note)",
            'Order.parts = orm.relationship(Order, backref=orm.backref("whole", remote_side=Order.id, order_by=note))',
        ):
            job = f"""
            seen = []
            def note(*_):
                seen.append("IN_TASK" in os.environ)
                return Order.id == Order.parent
            {use}
            def task():
                os.environ["IN_TASK"] = "1"
                Order()
                return seen
            """
            with self.subTest(use):
                self.check(self.models + job)

    def test_a_task_can_add_a_concrete_class(self):
        self.check("""
            from sqlalchemy import Column, Integer, orm, select
            from sqlalchemy.ext.declarative import AbstractConcreteBase

            class Event(AbstractConcreteBase, orm.declarative_base()):
                pass

            def define(name):
                options = {"polymorphic_identity": name, "concrete": True}
                return type(name, (Event,), {"__tablename__": name, "id": Column(Integer, primary_key=True), "__mapper_args__": options})

            Click = define("clicks")

            def task():
                View = define("views")
                orm.configure_mappers()
                return "views" in str(select(Event))
            """)


@needs("boto3")
class Botocore(Comparison):
    def test_sessions_share_no_models(self):
        self.check("""
            import sys
            import boto3, botocore.session
            import windrow.airflow._providers

            sys.modules["airflow.providers.amazon.aws.hooks.s3"] = botocore

            def task():
                models = (botocore.session.Session().get_service_data("s3") for _ in range(2))
                return [len(model.pop("operations")) for model in models], boto3.Session().get_available_services()
            """)
