"""Plausible mistakes in workflows, options and tests work as they seem to, or name their fix."""

import dataclasses
import datetime
import pathlib
import random
import tempfile
import time
import unittest
import uuid
from decimal import Decimal
from unittest import mock

from windrow import DefinitionError, Retry, chord, context, group, http, schedule, task, testing, workflow
from windrow._checks import _unimported
from windrow._sandbox import _manifest
from windrow._tasks import _schedule, _task
from windrow._tasks._workflow import Workflow, workflows

from .node import needs_node


@task
def plus(a: int, b: int = 100) -> int:
    return a + b


@task(queue="slow")
def told(x: object = None):
    return context.queue if x is None else x


@task
def dated(day: datetime.date) -> None: ...


def flow(function, **options):
    return Workflow(function, {"name": "flow", **options})


def piped():
    told(1) | told(2)


def signed():
    plus.s(1)


def without_with():
    workflow.when(plus(1) > 0)


def assigned():
    plus(1).trigger_rule = "all_done"


@task
def balances(rate=None) -> dict[int, Decimal]: ...


@task
def balance() -> Decimal: ...


@dataclasses.dataclass
class Answer:
    approved: bool
    note: str


def caught():
    try:
        plus(1)
    except ValueError:
        told()


def swallowed(text: str):
    try:
        number = int(text)
    except Exception:
        number = 0
    told(number)


def frozen(day: datetime.date = datetime.date.today()):
    dated(day)


class Workflows(unittest.TestCase):
    def test_refusals(self):
        for function, fix in (
            (lambda: [workflow.approve("?"), told()] and None, "answer.approved"),
            (lambda: [workflow.short_circuit(plus(1) > 0), told()] and None, ">>"),
            (lambda: [workflow.wait("1h"), told()] and None, ">>"),
            (lambda: workflow.branch(told() > 1, plus(1) >> told(), told()), "plus would run on both sides"),
            (lambda: workflow.map(plus.s(5), [1]), "workflow.item"),
            (lambda: plus.map([1], b=1), "workflow.item"),
            (lambda: plus.expand(a=[1]), "workflow.item"),
            (lambda: told().set(labels={"n": plus(1)}), "use a constant"),
            (lambda: told("{{ ds }}"), "f-string"),
            (lambda: told(datetime.date.today()), "at the upload"),
            (lambda: told(uuid.uuid4()), "at the upload"),
            (lambda: told(context.task_id), "workflow.run"),
            (lambda: dated(workflow.run.logical_date), r"\.date\(\)"),
            (lambda: workflow.state(told()) == "failed", "'failure'"),
            (lambda: told().set_downstream(told()), "after"),
            (lambda: (told(), plus(1)), "dict with these keys"),
            (lambda: told(f"{workflow.run.logical_date:%W}"), "in a task"),
            (lambda: balances(balance()), "each Decimal .* give rate a full type hint"),
            (lambda: balances(rate=balances()), "each int key"),
            (lambda: balances.map([Decimal(1)]), "each Decimal"),
            (lambda: workflow.short_circuit(balance.s()) >> told(), "return a bool"),
            (lambda: workflow.short_circuit(flow(lambda: balance())()) >> told(), "condition to Decimal"),
            (lambda: told(workflow.branch(plus(1) > 1, plus(2), plus(3))), "neither side"),
            (lambda: workflow.branch(plus(1) > 1, plus(2), plus(3)) >> told(), "neither side"),
            (lambda: told(0 if (n := plus(1).when(told())) is None else n), "apply `is`"),
            (lambda: told(plus(1).set(ignore_result=True)), "remove its ignore_result"),
            (lambda: workflow.approve("?", timeout=1, default={"n": plus(1)}), "must be a constant"),
            (lambda: told().set(link=plus.s(plus(1))), "use a constant"),
            (lambda: told(random.randint(1, 6)), "at the upload"),
            (lambda: time.sleep(0), "workflow.wait"),
            (lambda: told(f"{told()}" or "nobody"), "a condition"),
            (lambda: told("%5s" % plus(1)), "a width"),
            (lambda: told("{:>5}".format(f"{plus(1)}")), "a format"),
            (lambda: told(hasattr(told(), "total")), "hasattr"),
            (lambda: told(", ".join(told.map(["a"]))), "apply join .* a task that builds the string"),
            (lambda: told(eval("x is None", {"x": told()})), r"cannot call eval\(\)"),
            (lambda: exec("told()"), r"cannot call exec\(\)"),
            (lambda: plus(plus.map([1])), r"a has the type int, but would receive a list: .* plus\.map"),
            (lambda: plus(1, b=balances()), "b has the type int, but would receive a dict: select"),
            (lambda: told().when(workflow.approve("?").aproved), "no field aproved: use .approved"),
            (lambda: told(workflow.approve("?")["note"]), "no field note: .* form="),
            (caught, "one_failed"),
            (swallowed, "cannot apply int"),
            (frozen, r"today\(\) would keep"),
            (piped, ">>"),
            (signed, "call the task itself"),
            (without_with, "`with`"),
            (assigned, r"set\(trigger_rule"),
        ):
            with self.subTest(fix), self.assertRaisesRegex(DefinitionError, fix):
                flow(function).describe()

    @needs_node
    def test_rejection_skips_steps_that_ignore_it(self):
        for function, state in (
            (lambda: workflow.approve("?") >> told(), "skipped"),
            (lambda: told(workflow.approve("?", form=Answer).note), "skipped"),
            (lambda: told(workflow.approve("?")), "success"),
        ):
            for approved in (True, False):
                outcome = testing.Node(steps={"approve": {"approved": approved, "note": ""}}).run(flow(function))
                self.assertEqual(outcome.steps["told"].state, "success" if approved else state)

    @needs_node
    def test_fstring_with_a_value_that_has_no_hint(self):
        for function, message in (
            (lambda: told(f"{told(['a'])}"), "a list or a dict: format it in a task"),
            (lambda: told(f"{told({'a': 1})}"), "a list or a dict: format it in a task"),
            (lambda: told(f"{told([1]):.2f}"), "not an int or a float"),
        ):
            self.assertIn(message, testing.run(flow(function)).error["message"])
        self.assertEqual(
            testing.run(flow(lambda: told(f"{told(-1.5)} {told(0)} {told('[a]')} {told(-2):.1f}"))).result,
            "-1.5 0 [a] -2.0",
        )

    def test_mock_needs_the_full_name_of_an_external_task(self):
        with self.assertRaisesRegex(LookupError, '"windrow.mail"'):
            testing.Node(tasks={"no_such_task": print}).run(plus, 1)

    @needs_node
    def test_right_uses(self):
        flow(lambda: workflow.approve("?", form=dataclasses.make_dataclass("Form", [("n", int)])) >> told()).describe()
        flow(lambda: told(workflow.approve("?"))).describe()
        self.assertIsNone(testing.Node(steps={"approve": False}).run(flow(lambda: told().when(workflow.approve("?")))).result)
        self.assertEqual(testing.run(flow(lambda: {"told": told(), "plus": plus(1)})).result, {"told": "slow", "plus": 101})
        self.assertIn("compare it", testing.run(flow(lambda: workflow.branch(told(2), last := plus(1), None) >> last)).error["message"])
        self.assertEqual(chord(group(plus.s(1)), told.s()).form, chord([plus.s(1)], told.s()).form)

    def test_parameters_accept_only_what_expressions_keep(self):
        def function(rates: list[Decimal], dry=False):
            told()

        params = flow(function).describe()["params"]["properties"]
        self.assertEqual((params["rates"]["items"]["type"], params["dry"]["type"]), (["integer", "string"], "boolean"))

    def test_options(self):
        for define, fix in (
            (lambda: flow(piped, schedule="@daily", catchup="false"), "True or False"),
            (lambda: flow(piped, schedule="1d", timezone="Europe/Berlin"), "cron"),
            (lambda: flow(piped, on_failure=told.s("x")), "first parameter"),
            (lambda: flow(piped, retries=3), "defaults"),
            (lambda: task(concurrency_key="c-{customer}")(lambda customer: 1), "apply_async"),
            (lambda: task(redact=["kwargs.pasword"])(lambda password: 1), "parameters, password"),
            (lambda: Retry(countdown=1), "after=60"),
        ):
            with self.subTest(fix), self.assertRaisesRegex(TypeError, fix):
                define()
        self.assertEqual(flow(lambda: told(), defaults={"queue": "all"}).describe()["tasks"]["told"]["queue"], "slow")
        fields = flow(piped, tags="abc", schedule=datetime.datetime(2027, 2, 1, 9), timezone="Europe/Berlin").fields
        self.assertEqual((fields["tags"], fields["schedule"]["at"]), (["abc"], "2027-02-01T09:00:00+01:00"))

    @mock.patch.dict(workflows, clear=True)
    @mock.patch.dict(_task.tasks, clear=True)
    @mock.patch.object(_manifest, "clashes", [])
    @mock.patch.object(_schedule, "schedules", [])
    def test_upload(self):
        login = task(name="login", redact="password")(lambda password: 1)
        workflow(name="one")(lambda word: login(word))
        self.assertIn("show their parameter word", _manifest.manifest()["warnings"][0])
        workflow(name="one")(lambda: login("a"))
        self.assertRaisesRegex(DefinitionError, "two workflows", _manifest.manifest)
        schedule("one", "@daily", login.s("a"))
        with mock.patch("sys.platform", "wasi"):
            self.assertRaisesRegex(DefinitionError, "two schedules", schedule, "one", "@daily", login.s("b"))

    def test_flows_beside_tasks(self):
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder, "flows.py").write_text("from windrow import workflow\n@workflow\ndef nightly(): ...")
            pathlib.Path(folder, "workflows.py").write_text("import other")
            self.assertEqual([list(_unimported.beside(entry, folder)) for entry in ("tasks", "job")], [["flows"], []])


class Tests(unittest.TestCase):
    @needs_node
    def test_settings(self):
        self.assertEqual(testing.Node(tasks={"plus": lambda a: -a}).run(flow(lambda: plus.map([1]))).result, [-1])
        daily = flow(lambda: told(workflow.run.logical_date.astimezone("America/New_York").date()), schedule="@daily", timezone="America/New_York")
        self.assertEqual(testing.Node(logical_date=datetime.date(2027, 2, 1)).run(daily).result, "2027-02-01")
        self.assertEqual(testing.response(200, "a,b\n").text, "a,b\n")

    def test_refusals(self):
        for run, fix in (
            (lambda: testing.Node(http={"https://shop": print}), "without a scheme"),
            (lambda: testing.Node(secret={}), "did you mean secrets"),
            (lambda: testing.Node(tasks={"pluss": print}).run(told), "no task pluss"),
            (lambda: testing.run(told, attempt=2), r"Node\(attempt"),
            (lambda: told.submit(), "use task.delay"),
            (lambda: testing.run(told).logs, "use one of .*log"),
            (lambda: testing.Node(http={"shop": print}).run(_task.Task(lambda: http("shop").get("/"), {})).result, "add connections"),
        ):
            with self.subTest(fix), self.assertRaisesRegex(Exception, fix):
                run()
