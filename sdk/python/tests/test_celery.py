"""Celery applications, with Celery's own package and a stand-in for the host. A node runs them in test/e2e."""

import http.server
import importlib.util
import json
import logging
import os
import subprocess
import sys
import tempfile
import threading
import types
import unittest
from pathlib import Path
from unittest import mock

if importlib.util.find_spec("celery") is None:
    raise unittest.SkipTest("celery is not installed")

from celery import Celery, beat, chain, chord, group, signals
from celery.canvas import xstarmap
from celery.exceptions import Ignore, ImproperlyConfigured
from celery.result import ResultSet
from celery.schedules import crontab
from kombu.exceptions import OperationalError

from windrow import Fatal, _duration
from windrow._standins import _refusal
from windrow._tasks import _host
from windrow.celery import _attempt, _backend, _beside, _failure, _manifest, _patch, _place, _plan, _sandbox, _server, _store

app = Celery("proj", set_as_current=False)
app.conf.windrow_beat = True
NO_UPLOADS = app.windrow_uploaded = (float("inf"), {})  # a list that is never read again


@app.task(name="proj.tasks.add", queue="numbers", rate_limit="10/m", time_limit=60, acks_late=True)
def add(x, y):
    return x + y


@app.task(name="double", bind=True, max_retries=1, throws=(KeyError,))
def double(self, n):
    if isinstance(n, list):
        n.append("seen")
        raise self.retry()
    if n < 0:
        raise self.retry(args=(-n,), countdown=2)
    return {"n": 2 * n, "retries": self.request.retries, "trace": (self.request.headers or {}).get("trace")}


@app.task(name="proj.fails", connections=["shop"])
def fails():
    raise KeyError("tea", 3)


@app.task(name="stops", bind=True)
def stops(self, state, meta):
    if state:
        self.update_state(state=state, meta=meta)
    raise Ignore("no longer needed")


class Wrapped(app.Task):
    def __call__(self, *args, **kwargs):
        return super().__call__(*args, **kwargs)


@app.task(name="wrapped", base=Wrapped, bind=True)
def wrapped(self):
    return len(self.request_stack)  # a second request would get the task's children and changes


@app.task(name="tells", bind=True)
def tells(self, value):
    return [self.request.argsrepr, self.request.kwargsrepr, value]


@app.task(name="peeks", bind=True)
def peeks(self, name):
    return getattr(self.request, name)


def stop(task):
    task.request.chain = None


@app.task(name="leaves", bind=True)
def leaves(self):
    stop(self)


def short(form):
    """Returns a canvas without what each call has."""
    if isinstance(form, list):
        return [short(part) for part in form]
    if "task" in form:
        return [form["task"], *form["args"]]
    if "chord" in form:
        return {"chord": short(form["chord"]["header"]), "body": short(form["chord"]["body"])}
    return {kind: short(parts) for kind, parts in form.items()}


class Canvases(unittest.TestCase):
    def test_forms(self):
        one, two = ["proj.tasks.add", 1, 1], ["proj.tasks.add", 2, 2]
        a, b, d = add.s(1, 1), add.s(2, 2), double.s()
        for canvas, want in [
            (a, one),
            (chain(a, d), {"chain": [one, ["double"]]}),
            (group(a, b), {"group": [one, two]}),
            (group(a, group(b)), {"group": [one, two]}),
            (chain(a), one),
            (chain(group(a), d), {"chain": [one, ["double"]]}),
            (chord([a, b], d), {"chord": [one, two], "body": ["double"]}),
            (group(a, b) | d, {"chord": [one, two], "body": ["double"]}),
        ]:
            with self.subTest(str(canvas)):
                self.assertEqual(short(_plan.Plan(app).part(canvas).form), want)
        chunks = _plan.Plan(app).part(add.chunks([(1, 2), (3, 4)], 1)).form
        self.assertEqual([call["task"] for call in chunks["group"]], ["proj.celery.starmap"] * 2)

    def test_body_as_argument(self):
        with mock.patch.object(_patch._server, "submit", return_value="01940000-0000-7000-8000-000000000000") as submit:
            chord([add.s(1, 1), add.s(2, 2)])(double.s())
        self.assertEqual(
            short(submit.call_args[0][1]),
            {"chord": [["proj.tasks.add", 1, 1], ["proj.tasks.add", 2, 2]], "body": ["double"]},
        )

    def test_options(self):
        call = add.s(1, 1).set(countdown=3, priority=12, headers={"trace": "1"}, link=double.s(), link_error=fails.si())
        form = _plan.Plan(app).part(call).form
        self.assertIn("eta", form["headers"])
        del form["headers"]["eta"]
        self.assertEqual(
            {name: form[name] for name in ("countdown", "priority", "queue", "timeout", "headers")},
            {
                "countdown": 3,
                "priority": 9,
                "queue": "numbers",
                "timeout": 60,
                "headers": {"trace": "1", "timelimit": [60, None]},
            },
        )
        self.assertEqual(
            [callback["task"] for callback in form["link"] + form["link_error"]], ["double", "proj.windrow.errback"]
        )

    def test_module_with_another_name_than_the_application(self):
        """The module of Flask's pattern is called make_celery, its application like the project."""
        shop = Celery("shop", set_as_current=False)
        modules = [
            {"name": "other", "tasks": [{"name": "rest.add"}]},
            {"name": "make_celery", "tasks": [{"name": "rest.add", "full_name": True}]},
        ]
        call = shop.signature("rest.add", link_error=shop.signature("rest.caught"))
        starmap = xstarmap(call, [(1, 2)], app=shop)
        with mock.patch.object(_server._client, "request", return_value={"items": modules}) as request:
            names = [_plan.Plan(shop).part(starmap).form["task"] for _ in range(2)]
        self.assertEqual(names, ["make_celery.celery.starmap"] * 2)
        request.assert_called_once()

    def test_results(self):
        with mock.patch.object(_patch._server, "submit", return_value="01940000-0000-7000-8000-000000000000"):
            result = chain(add.s(1, 1), group(double.s(), double.s()), add.s(1)).delay()
        self.assertEqual(result.id[-2:], "04")
        self.assertEqual([member.id[-2:] for member in result.parent.results], ["02", "03"])
        self.assertEqual(result.parent.parent.id[-2:], "01")

    def sent(self, canvas):
        """Returns the calls that a program sends as messages. It fails for a graph."""
        with mock.patch.object(_server, "request", return_value={"id": "1"}) as request:
            canvas.delay()
        self.assertNotIn("/v1/canvas?reuse_ids=true", [call.args[2] for call in request.call_args_list])
        return [json.loads(call.args[3]) for call in request.call_args_list if call.args[2].startswith("/v1/tasks")]

    def test_program_with_hooks_sends_only_the_first_steps(self):
        def trace(headers, **_):
            headers["trace"] = "7"

        signals.before_task_publish.connect(trace)
        self.addCleanup(signals.before_task_publish.disconnect, trace)
        calls = self.sent(group(add.s(1, 1), add.s(2, 2)) | double.s())
        self.assertEqual([(call["args"], call["headers"]["trace"]) for call in calls], [([1, 1], "7"), ([2, 2], "7")])
        self.assertEqual(calls[0]["kwargs"]["__celery__"]["embedded"]["chord"]["task"], "double")

    def test_hooks_that_only_the_upload_has_count_too(self):
        with mock.patch.object(_server, "uploaded", return_value={"double": _server.Uploaded("proj", step_by_step=True)}):
            self.assertEqual([call["task"] for call in self.sent(add.s(1, 1) | double.s())], ["proj.tasks.add"])

    def test_other_tasks_than_those_of_celery_get_no_rest_of_a_canvas(self):
        with self.assertRaisesRegex(Exception, "no uploaded Celery application has the task go.resize"):
            self.sent((app.signature("go.resize") | double.s()).set(unknown_option=1))

    def test_id_of_a_canvas(self):
        with mock.patch.object(_patch._server, "submit", return_value="01940000-0000-7000-8000-000000000000") as submit:
            result = chain(add.s(1, 1), double.s()).apply_async(task_id="mine")
        self.assertEqual((result.id, submit.call_args[0][1]["chain"][1]["id"]), ("mine", "mine"))

    def test_ids_chosen_by_the_program(self):
        call = add.s(1, 1)
        id = call.freeze().id
        part = _plan.Plan(app).part(chain(call, double.s()))
        self.assertEqual([step.get("id") for step in part.form["chain"]], [id, None])
        self.assertEqual(part.results("01940000-0000-7000-8000-000000000000").parent.id, id)
        self.assertEqual(_plan.Plan(app, inside=True).part(call).form["id"], id)
        replacement = _plan.Plan(app, inside=True, replaces=True).part(call).form
        self.assertNotIn("id", replacement)  # self.replace sets the id of the running task

    def test_arguments_of_the_call_reach_the_first_tasks(self):
        self.assertEqual(
            short(
                _plan.Plan(app).part(_plan.with_arguments(chain(group(add.s(1), add.s(2)), double.s()), (5,), {})).form
            ),
            {"chord": [["proj.tasks.add", 5, 1], ["proj.tasks.add", 5, 2]], "body": ["double"]},
        )

    def test_chord_called_with_its_body(self):
        header = [add.s(1, 1), add.s(2, 2)]
        with mock.patch.object(_patch._server, "submit", return_value="01940000-0000-7000-8000-000000000000") as submit:
            chord(header)(double.s())
            chord(header)(body=double.s())
        for call in submit.call_args_list:
            self.assertEqual(
                short(call.args[1]),
                {"chord": [["proj.tasks.add", 1, 1], ["proj.tasks.add", 2, 2]], "body": ["double"]},
            )
            self.assertEqual(call.args[1]["chord"]["header"][0]["kwargs"], {})


class Programs(unittest.TestCase):
    def test_always_eager_needs_no_server(self):
        eager = Celery("eager", broker="windrow://127.0.0.1:1/proj", set_as_current=False)
        eager.conf.task_always_eager = True

        @eager.task(name="triple", bind=True)
        def triple(self, n):
            self.update_state(state="PROGRESS", meta={"current": 1})
            return 3 * n

        self.assertEqual(triple.delay(2).get(), 6)
        self.assertEqual((_server.module(eager, "triple"), _server.module(app, "double")), ("proj", "proj"))


class Results(unittest.TestCase):
    def test_extended_results(self):
        task = {
            "id": "1",
            "state": "success",
            "result": 3,
            "task": "add",
            "args": [1, 2],
            "kwargs": {},
            "queue": "sums",
            "worker": "n1",
        }
        shop = Celery("shop", set_as_current=False)
        for extended, want in ((True, ("add", [1, 2], {}, "sums", "n1")), (False, (None,) * 5)):
            shop.conf.result_extended = extended
            with mock.patch.object(_server, "task", return_value=task):
                result = _backend.Backend(app=shop).get_task_meta("1", cache=False)
            self.assertEqual(tuple(result.get(name) for name in ("name", "args", "kwargs", "queue", "worker")), want)


class Control(unittest.TestCase):
    def test_inspect_replies_as_with_a_broker(self):
        """Programs get the reply of the one worker that they name. The command `celery` prints what its callback gets."""
        workers = {"items": [{"id": "n1"}, {"id": "n2"}]}
        with mock.patch.object(_patch._server, "request", return_value=workers):
            printed = []
            self.assertEqual(len(app.control.inspect(callback=printed.append).ping()), 2)
            self.assertEqual(printed, [{"n1": {"ok": "pong"}}, {"n2": {"ok": "pong"}}])
            self.assertEqual(app.control.inspect("n2").ping(), {"ok": "pong"})
            self.assertEqual(app.control.inspect(["n2"]).ping(), {"n2": {"ok": "pong"}})
            self.assertIsNone(app.control.inspect("n3").ping())
            self.assertEqual(app.control.ping("n2"), [{"n2": {"ok": "pong"}}])


class Loader(unittest.TestCase):
    """CELERY_LOADER, in programs whose first call reads the settings of the application."""

    CALLS = ("app.send_task('add')", "app.AsyncResult('1').state", "app.control.ping()", "chain(a, a).delay()")

    def setUp(self):
        class Refuses(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_error(403, "reached Windrow")

            do_POST = do_GET

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Refuses)
        self.addCleanup(self.server.server_close)
        threading.Thread(target=self.server.serve_forever).start()
        self.addCleanup(self.server.shutdown)

    def run_program(self, call, *path):
        sdk = Path(__file__).parent.parent
        program = f"""if True:
            from celery import Celery, chain
            app = Celery("web", broker="memory://", backend="cache+memory://")
            a = app.signature("add")
            {call}"""
        path = [*map(str, path), str(sdk), *sys.path]
        env = {"PYTHONPATH": os.pathsep.join(path), "CELERY_LOADER": "windrow.celery.Loader"}
        env["WINDROW_SERVER"] = f"http://127.0.0.1:{self.server.server_port}"
        return subprocess.run([sys.executable, "-B", "-c", program], env=env, capture_output=True, text=True).stderr

    def check_calls(self, text, plugins):
        """Makes each call in a program of its own. Plugins are those that pip finds in pyproject.toml."""
        with tempfile.TemporaryDirectory() as site:
            info = Path(site) / "windrow_tasks-0.dist-info"
            info.mkdir()
            (info / "METADATA").write_text("Metadata-Version: 2.1\nName: windrow-tasks\nVersion: 0\n")
            (info / "entry_points.txt").write_text(plugins)
            for call in self.CALLS:
                with self.subTest(call):
                    self.assertIn(text, self.run_program(call, site))

    @unittest.skipIf(sys.version_info < (3, 11), "needs tomllib")
    def test_first_call_uses_windrow(self):
        import tomllib

        project = tomllib.loads((Path(__file__).parent.parent / "pyproject.toml").read_text())["project"]
        (group, plugins), *_ = project["entry-points"].items()
        lines = [f"{name} = {place}" for name, place in plugins.items()]
        self.check_calls("the response is not from Windrow", "\n".join([f"[{group}]", *lines]))

    def test_call_that_would_reach_the_broker_fails(self):
        self.check_calls("add `import windrow.celery`", "")


class SideBySide(unittest.TestCase):
    """Some tasks have moved, and the others use a broker."""

    def setUp(self):
        self.app = Celery("side", broker="memory://", backend="cache+memory://", set_as_current=False)
        self.app.conf.windrow_tasks, self.app.windrow_uploaded = ["moved_*"], NO_UPLOADS
        self.app.conf.beat_schedule = {"hourly": {"task": "stays", "schedule": 3600}}

        def same(n):
            return n

        self.stays = self.app.task(name="stays", serializer="pickle", shared=False)(same)
        self.one, self.two = (self.app.task(name=f"moved_{n}", shared=False)(same) for n in (1, 2))
        self.sent = []

        def request(app, method, path, body=None, **options):
            self.sent.append((method, path, body))
            if path.partition("?")[0] in ("/v1/tasks", "/v1/canvas"):
                return {"id": "01940000-0000-7000-8000-000000000000"}
            if path.startswith("/v1/tasks/chosen"):
                return {"id": "1", "state": "success", "result": 7}
            raise _server._client.APIError(404, {})

        self.enterContext(mock.patch.object(_attempt, "current", None))
        self.enterContext(mock.patch.object(_server, "request", request))

    def on_broker(self):
        with self.app.connection_for_read() as connection:
            queue = connection.SimpleQueue("celery")
            found = [queue.get_nowait().headers["task"] for _ in range(queue.qsize())]
            queue.clear()
            return found

    def test_each_canvas_runs_in_one_place(self):
        one, two, stays = self.one, self.two, self.stays
        for canvas, moves in [
            (one.s(1), True),
            (stays.s(1), False),
            (one.s(1) | two.s(), True),
            (one.s(1) | stays.s(), False),
            (group(one.s(1), two.s(2)), True),
            (group(one.s(1), stays.s(2)), False),
            (one.s(1).set(link=two.s()), True),
            (one.s(1).set(link_error=stays.s()), False),
            (one.chunks([(1,), (2,)], 1), True),
            (stays.chunks([(1,), (2,)], 1).group(), False),
            (one.s(1).set(root_id="x"), False),  # a worker continues a canvas
        ]:
            with self.subTest(str(canvas)):
                self.sent.clear()
                canvas.delay()
                submitted = [path for method, path, _ in self.sent if method == "POST"]
                self.assertEqual((len(submitted), bool(self.on_broker())), (int(moves), not moves))

    def test_results_of_both(self):
        self.assertEqual(self.app.AsyncResult("chosen by the program").get(), 7)
        self.app.backend.store_result("kept", 8, "SUCCESS")
        self.assertEqual(self.app.AsyncResult("kept").get(), 8)
        self.assertEqual(self.app.AsyncResult("unknown").state, "PENDING")

    def test_revoke_reaches_both(self):
        with mock.patch("celery.app.control.Control.broadcast") as broadcast:
            self.app.control.revoke("chosen")
        self.assertIn(("POST", "/v1/tasks/chosen/revoke", {"terminate": False}), self.sent)
        broadcast.assert_called_once()

    def test_missing_or_malformed_list_moves_nothing(self):
        for settings in ({}, {"windrow_tasks": "reports.*"}, {"windrow_tasks": [add]}, {"WINDROW_TASK": []}, {"windrow_tasks": [], "windrow_beat": True}):
            other = Celery("other", broker="redis://broker", set_as_current=False)
            other.conf.update(settings)
            with self.subTest(settings), self.assertRaisesRegex(ImproperlyConfigured, "windrow_tasks"):
                other.send_task("billing.charge")
        self.assertEqual(self.sent, [])

    def test_priorities_keep_the_order_of_the_broker(self):
        for broker, want in {"redis://broker": [9, 9, 6, 0], "amqp://broker": [0, 0, 3, 9]}.items():
            other = Celery("other", broker=broker, set_as_current=False)
            other.conf.update(windrow_tasks=["*"], windrow_beat=True)
            for priority in (None, 0, 3, 9):
                other.send_task("double", priority=priority)
            self.assertEqual([json.loads(body)["priority"] for _, _, body in self.sent[-4:]], want)

    def test_ids_lead_to_moved_tasks(self):
        self.assertEqual(ResultSet([self.app.AsyncResult("chosen")], app=self.app).get(timeout=5), [7])
        with mock.patch.object(_backend.Backend, "_forget") as forget:
            self.app.AsyncResult("chosen").forget()
        forget.assert_called_once_with("chosen")

    def test_settings_count_until_the_first_call(self):
        other = Celery("other", set_as_current=False)
        other.control.inspect()
        other.conf.update(broker_url="memory://", windrow_tasks=["moved_*"])
        other.send_task("stays")
        self.assertEqual((self.on_broker(), self.sent), (["stays"], []))

    def test_state_in_the_old_backend_does_not_hide_a_result(self):
        self.app.backend.store_result("chosen and marked", None, "SENT")
        self.assertEqual(self.app.AsyncResult("chosen and marked").state, "SUCCESS")
        self.assertEqual(self.app.AsyncResult("chosen and marked").get(timeout=5), 7)

    def test_wait_finds_a_task_that_windrow_reports_later(self):
        self.enterContext(mock.patch.object(_beside, "_TURN", 0.001))
        self.enterContext(mock.patch.object(_server, "exists", side_effect=[False] * 9 + [True] * 9))
        self.assertEqual(self.app.AsyncResult("chosen").get(timeout=5, interval=0.001), 7)

    def test_beat_stops_if_the_upload_has_its_schedules(self):
        self.app.windrow_uploaded = (float("inf"), {"stays": _server.Uploaded("side", False, frozenset(["hourly"]))})
        with self.assertRaisesRegex(SystemExit, "pushed with windrow_beat"):
            signals.beat_init.send(sender=mock.Mock(app=self.app))

    def test_upload_names_doubtful_settings(self):
        self.app.conf.update(windrow_tasks=["moved"], task_always_eager=True, task_queue_max_priority=100)
        self.assertRegex(" ".join(_manifest.warnings(self.app)), "'moved' in windrow_tasks.*task_always_eager.*up to 100")

    def test_earlier_calls_can_be_with_celery_after_all_tasks_have_moved(self):
        self.app.conf.update(broker_url="redis://broker", windrow_tasks=["*"])
        self.enterContext(mock.patch.object(_attempt, "current", _attempt.Attempt("own")))
        self.enterContext(mock.patch.object(_refusal, "failure", None))
        self.assertRaisesRegex(Fatal, "revokes task old.*windrow_beat", self.app.control.revoke, "old")

    def test_inspect_lists_both(self):
        self.enterContext(mock.patch("celery.app.control.Control.broadcast", return_value=[{"old": []}]))
        self.enterContext(mock.patch.object(_beside.Inspect, "_request", return_value={"new": []}))
        self.assertEqual(self.app.control.inspect().active(), {"old": [], "new": []})

    def test_revoke_reaches_the_broker_while_windrow_is_down(self):
        self.addCleanup(self.on_broker)
        self.enterContext(mock.patch.object(_server, "request", side_effect=OperationalError))
        with mock.patch("celery.app.control.Control.broadcast") as broadcast:
            (self.stays.s(1) | self.one.s()).delay().revoke()
            self.assertRaises(OperationalError, self.app.control.revoke, "may have moved")
        self.assertEqual(broadcast.call_count, 2)

    def test_beat_does_not_wait_for_windrow(self):
        has_sent_own, has_sent_moved = threading.Event(), threading.Event()
        self.enterContext(mock.patch.object(self.one, "apply_async", lambda *_, **__: has_sent_own.wait(10) and has_sent_moved.set()))
        scheduler = beat.Scheduler(self.app, lazy=True)
        signals.beat_init.send(sender=mock.Mock(app=self.app, scheduler=scheduler))
        for name in ("moved_1", "stays"):
            scheduler.apply_entry(scheduler.Entry(name, name, schedule=3, args=[1], app=self.app))
        self.assertEqual(self.on_broker(), ["stays"])
        has_sent_own.set()
        self.assertTrue(has_sent_moved.wait(10))

    def test_only_one_system_runs_periodic_tasks(self):
        other = Celery("other", set_as_current=False)  # its broker and its list can depend on variables that the upload lacks
        other.conf.beat_schedule = {"hourly": {"task": "double", "schedule": 3600}}
        self.assertEqual(_manifest.schedules(other), [])
        self.assertIn("windrow_beat = True", "".join(_manifest.warnings(other)))
        with self.assertRaisesRegex(SystemExit, "run twice"):
            signals.beat_init.send(sender=mock.Mock(app=app))

    def test_moved_task_cannot_use_one_that_stays(self):
        self.enterContext(mock.patch.object(_attempt, "current", _attempt.Attempt("own")))
        self.enterContext(mock.patch.object(_refusal, "failure", None))
        _attempt.current.in_function = True
        for use, problem in [
            (self.stays.s(1).set(parent_id="own").delay, "starts stays"),
            (self.app.AsyncResult("old").forget, "forgets task old"),
            (lambda: self.app.GroupResult.restore("old", app=self.app), "restores group old"),
            (lambda: self.app.backend.store_result("old", 1, "PROGRESS"), "stores a state for task old"),
            (self.stays.s(1).delay, "starts stays"),
            ((self.one.s(1) | self.stays.s()).delay, "starts stays"),
            (lambda: self.app.AsyncResult("old").state, "reads task old"),
            (lambda: self.app.control.revoke("old"), "revokes task old"),
            (lambda: self.app.control.inspect().active(), "inspects"),
        ]:
            self.assertRaisesRegex(Fatal, problem, use)
        self.assertEqual(self.app.AsyncResult("chosen").state, "SUCCESS")

    def test_upload(self):
        names = {task["name"] for task in _manifest.tasks(self.app)}
        self.assertLessEqual({"moved_1", "stays"}, names)
        self.assertEqual(_manifest.schedules(self.app), [])


class Manifest(unittest.TestCase):
    def test_tasks(self):
        found = {task["name"]: task["defaults"] for task in _manifest.tasks(app)}
        self.assertEqual(list(found)[:3], ["double", "leaves", "peeks"])
        wanted = {"queue": "numbers", "rate_limit": "10/m", "timeout": 60, "ack": "late"}
        self.assertEqual({**found["proj.tasks.add"], **wanted}, found["proj.tasks.add"])
        params = {task["name"]: task.get("params", {}) for task in _manifest.tasks(app)}
        self.assertEqual((params["proj.tasks.add"]["required"], params["double"]["required"]), (["x", "y"], ["n"]))
        self.assertIs(params["double"]["x-windrow-check"], False)  # Celery leaves the types to the task
        capabilities = {task["name"]: task.get("capabilities") for task in _manifest.tasks(app)}
        self.assertEqual(
            [capabilities[name] for name in ("double", "proj.fails", "windrow.errback")],
            [["api:tasks"], *[["api:tasks", "connection:shop"]] * 2],
        )
        self.assertEqual((found["double"]["ack"], found["double"]["expected_errors"]), ("early", ["KeyError"]))

    def test_what_cannot_run_is_left_out_with_its_line(self):
        other = Celery("other", set_as_current=False)
        line = sys._getframe().f_lineno + 2

        @other.task(name="unknown", serializer="unknown", shared=False)
        def one(): ...

        @other.task(name="two words", serializer="pickle", shared=False)
        def two(): ...

        (found,) = (task for task in _manifest.tasks(other) if task["name"].startswith("two-words--"))
        self.assertEqual(found["params"]["x-windrow-celery"], {"name": "two words"})
        self.assertRegex("\n".join(_manifest.left_out(other)), rf"test_celery.py:{line}: task unknown needs the serializer unknown")

    def test_periodic_canvas_is_left_out(self):
        self.assertIn("a canvas cannot be an entry", _manifest.entry_fault(app, "both", {**(add.s(1, 1) | double.s()), "schedule": 60}))

    def test_results_that_never_expire_and_late_ticks(self):
        other = Celery("other", set_as_current=False)
        other.windrow_uploaded = NO_UPLOADS
        other.conf.update(result_expires=None, beat_cron_starting_deadline=60)
        self.assertGreater(_manifest.tasks(other)[0]["defaults"]["result_ttl"], 50 * 365 * 86400)
        self.assertEqual(_manifest.entry(other, "night", {"task": "double", "schedule": crontab(0, 3)})["misfire_grace"], 60)

    def test_entry_with_hooks_is_sent_by_a_task(self):
        entry = {"task": "double", "schedule": 60, "args": [float("nan")]}
        self.assertEqual(_manifest.entry(app, "odd", entry)["task"], ".windrow.beat")

    def test_schedules(self):
        app.conf.beat_schedule = {
            "every 5 minutes": {"task": "double", "schedule": 300, "args": (1,)},
            "friday, 13th": {"task": "double", "schedule": crontab(0, 7, "fri", 13), "options": {"queue": "slow"}},
        }
        every, cron = _manifest.schedules(app)
        self.assertEqual(
            (every["name"][:-12], every["every"], every["task"], every["args"]), ("every-5-minutes--", 300, "double", [1])
        )
        self.assertEqual(
            (cron["cron"], cron["days"], cron["timezone"], cron["queue"]), ("0 7 13 * 5", "both", "UTC", "slow")
        )


class Attempts(unittest.TestCase):
    """Attempts in a sandbox."""

    @classmethod
    def setUpClass(cls):
        sys.modules["celeryapp"] = module = types.ModuleType("celeryapp")
        module.app = app
        app._local.backend = None  # other tests have created that of a program
        _sandbox.load("celeryapp:app")

    @classmethod
    def tearDownClass(cls):
        del sys.modules["celeryapp"]
        _attempt.current = app._local.backend = None
        _sandbox._set_task_join_will_block(False)
        _sandbox.trace.reset_worker_optimizations(app)

    def test_task_class_that_calls_super_keeps_the_request(self):
        self.assertEqual(self.run_attempt("wrapped")[_host.OUTPUT], 1)

    def run_attempt(self, task, *args, checkpoint=b"", **call):
        """Returns the operations of an attempt that report something."""
        seen = {}

        def host(operation, data=b""):
            if operation == _host.KEPT:
                return checkpoint
            if operation == _host.API:
                return b"404\n{}"
            if operation == _host.REMAINING:
                return call["remaining"].encode()
            seen[operation] = json.loads(data or "null")
            return b"" if operation == _host.FAIL else b"01940000-0000-7000-8000-000000000000"

        with mock.patch.object(_host, "call", host):
            code = _sandbox.run(json.dumps({"task": task, "id": "1", "attempt": 1, "args": args, **call}).encode())
        self.assertEqual(code, int(_host.FAIL in seen))
        return seen

    def test_success(self):
        self.assertEqual(self.run_attempt("proj.tasks.add", 1, 2), {_host.OUTPUT: 3})
        self.assertEqual(self.run_attempt("proj.tasks.add", input={"x": 1, "y": 2}), {_host.OUTPUT: 3})

    def test_marked_types_and_descriptions_of_arguments(self):
        day = {"__type__": "date", "__value__": "2027-01-02"}
        self.assertEqual(self.run_attempt("tells", day)[_host.OUTPUT], ["(datetime.date(2027, 1, 2),)", "{}", day])
        self.assertEqual(self.run_attempt("tells", 1, headers={"argsrepr": "hidden"})[_host.OUTPUT], ["hidden", "{}", 1])
        for text in ("tea", 'q"\n', "thé"):
            self.assertEqual(self.run_attempt("proj.tasks.add", text, "s"), {_host.OUTPUT: text + "s"})

    def test_retry_with_other_arguments(self):
        seen = self.run_attempt("double", -2, headers={"trace": "7"})
        self.assertEqual(seen[_host.FAIL]["retry"], True)
        self.assertLessEqual(_duration.seconds(seen[_host.FAIL]["after"]), 2)
        checkpoint = json.dumps(seen[_host.KEEP]).encode()
        seen = self.run_attempt("double", -2, checkpoint=checkpoint, attempt=2, retries=1, headers={"trace": "7"})
        self.assertEqual(seen, {_host.OUTPUT: {"n": 4, "retries": 1, "trace": "7"}})

    def test_retry_with_arguments_that_the_task_has_changed(self):
        self.assertEqual(self.run_attempt("double", [1])[_host.KEEP]["args"], [[1, "seen"]])

    def test_ignore_keeps_the_last_state(self):
        skipped = {"type": "skipped", "message": "no longer needed"}
        self.assertEqual(self.run_attempt("stops", None, None), {_host.FAIL: skipped})
        seen = self.run_attempt("stops", "PAUSED", {"rows": 3})
        self.assertEqual(seen, {_host.PROGRESS: {"state": "PAUSED", "meta": {"rows": 3}}, _host.FAIL: skipped})
        self.assertEqual(self.run_attempt("stops", "SUCCESS", 7), {_host.OUTPUT: 7})
        failure = self.run_attempt("stops", "FAILURE", {"exc_type": "KeyError", "exc_message": ["tea", 3]})[_host.FAIL]
        self.assertEqual((failure["type"], failure["retry"]), ("KeyError", False))
        self.assertEqual(_failure.restore(failure, ["json"])[0]["exc_message"], ["tea", 3])
        task = {"id": "1", "state": "skipped", "finished_at": "2027-01-01T00:00:00Z"}
        for progress, want in (
            ({"state": "PAUSED", "meta": {"rows": 3}}, ("PAUSED", {"rows": 3})),
            (None, ("PENDING", None)),
        ):
            with mock.patch.object(_server, "task", return_value={**task, "progress": progress}) as read, mock.patch.object(_store, "get", return_value=None):
                backend = _backend.Backend(app=app)
                meta = backend.get_task_meta("1", cache=False)
                self.assertEqual((meta["status"], meta["result"]), want)
                read.reset_mock()
                with self.assertRaises(backend.TimeoutError):
                    backend.wait_for("1", timeout=0.1, interval=0.04)
                self.assertLess(read.call_count, 10)
                read.reset_mock()
                with self.assertRaises(backend.TimeoutError):
                    list(backend.get_many(["1"], timeout=0.1, interval=0.04))
                self.assertLess(read.call_count, 10)

    def test_exception_has_its_arguments_for_the_caller(self):
        with self.assertLogs("celery.app.trace", "ERROR"):
            failure = self.run_attempt("proj.fails")[_host.FAIL]
        self.assertEqual((failure["type"], failure["retry"]), ("KeyError", False))
        result = _failure.restore(failure, ["json"])[0]
        self.assertEqual(result, {"exc_type": "KeyError", "exc_module": "builtins", "exc_message": ["tea", 3]})

    def test_trace_names_the_python_version_if_the_standard_library_differs(self):
        for owner, is_named in ((json, True), (json.JSONDecoder(), True), (None, False), (app, False)):
            failure, _ = _failure.describe(AttributeError("no reader", obj=owner), {}, "Traceback\n")
            self.assertEqual("Python 3.14" in failure["trace"], is_named, owner)

    def test_step_of_a_graph_cannot_use_its_canvas_unnoticed(self):
        self.assertEqual(self.run_attempt("peeks", "chain"), {_host.OUTPUT: None})
        with self.assertLogs("celery.app.trace", "ERROR"):
            failure = self.run_attempt("peeks", "chain", headers={_place.GRAPH: True})[_host.FAIL]
        self.assertIn("windrow_step_by_step", failure["message"])

    def test_upload_finds_the_tasks_that_use_their_canvas(self):
        self.assertEqual(_sandbox._hooks.step_by_step, {"leaves"})

    def test_signals_configure_logging(self):
        seen = []

        def receive(signal, **options):
            seen.append((signal, options.get("logger")))

        with mock.patch.object(signals.after_setup_logger, "receivers", []):
            signals.after_setup_logger.connect(receive)
            _sandbox.load("celeryapp:app")
            self.assertEqual(seen, [(signals.after_setup_logger, logging.getLogger())])
            with mock.patch.object(signals.setup_logging, "receivers", []):
                signals.setup_logging.connect(receive)
                _sandbox.load("celeryapp:app")
        self.assertEqual(seen[1:], [(signals.setup_logging, None)])


if __name__ == "__main__":
    unittest.main()
