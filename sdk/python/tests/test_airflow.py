"""DAG files, in a process of its own for each. What Airflow does too is compared in internal/e2e/python/testdata/airflow."""

import importlib.util
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import textwrap
import unittest

IMPORTS = """
import json
from windrow import _entry, testing
from windrow._sandbox import _manifest
from windrow._tasks import _host

def one_run(results={}, **fields):
    "Answers the questions of attempts about their run, and about the results of its steps."
    from windrow.airflow import _runs
    run = {"id": "r1", "type": "manual", "state": "running", "created_at": "2027-01-31T02:00:00Z", **fields}
    def ask(operation, step=None, **request):
        steps = [{"step": step, "task": step, "state": "success", "result": results[step]}] if step in results else []
        return json.dumps([run] if operation == _host.RUNS else {"steps": steps, "more": False})
    _runs.ask = ask
"""


def run(program: str, **files: str) -> str:
    """Runs a program in a folder with DAG files, and returns what it prints."""
    if not importlib.util.find_spec("croniter"):
        raise unittest.SkipTest("needs Airflow's providers: go test ./internal/e2e/python -run TestAirflowSDK")
    paths = [str(pathlib.Path(__file__).parent.parent), *os.environ.get("PYTHONPATH", "").split(os.pathsep)]
    with tempfile.TemporaryDirectory() as folder:
        for name, text in files.items():
            pathlib.Path(folder, name + ".py").write_text(textwrap.dedent(text))
        done = subprocess.run(
            [sys.executable, "-c", IMPORTS + textwrap.dedent(program)],
            env={"PYTHONPATH": os.pathsep.join(filter(None, paths)), "PYTHONPYCACHEPREFIX": sys.pycache_prefix or folder + "/.compiled"},
            cwd=folder,
            capture_output=True,
            text=True,
            timeout=60,
        )
    if done.returncode:
        raise AssertionError(done.stderr)
    return done.stdout


DESCRIBE = """
    import json
    _entry.load("windrow.airflow", ".")
    print(json.dumps({flow["name"]: flow for flow in _manifest.manifest()["workflows"]}))
"""


def workflows(**files: str) -> dict:
    return json.loads(run(DESCRIBE, **files))


@unittest.skipIf(sys.platform == "wasi", "a sandbox cannot start processes")
class Airflow(unittest.TestCase):
    maxDiff = None

    def test_dependencies(self):
        nodes = workflows(
            graph="""
                from airflow import DAG
                from airflow.models.baseoperator import chain, cross_downstream
                from airflow.operators.empty import EmptyOperator
                from airflow.utils.edgemodifier import Label
                from airflow.utils.task_group import TaskGroup

                with DAG("graph"):
                    a, b, c, d, e = (EmptyOperator(task_id=name) for name in "abcde")
                    a >> Label("yes") >> [b, c] >> d
                    with TaskGroup("load") as load:
                        EmptyOperator(task_id="x") >> EmptyOperator(task_id="y")
                    chain(d, load, e)
                    cross_downstream([a, b], [e])
            """
        )["graph"]["tasks"]
        after = {name: node.get("after", []) for name, node in nodes.items()}
        self.assertEqual(
            after,
            {
                "a": [],
                "b": ["a"],
                "c": ["a"],
                "d": ["b", "c"],
                "load--x": ["d"],
                "load--y": ["load--x"],
                "e": ["a", "b", "load--y"],
            },
        )

    def test_schedules_and_options(self):
        found = workflows(
            times="""
                from datetime import datetime, timedelta
                from airflow.datasets import Dataset
                from airflow.decorators import dag, task
                from airflow.operators.latest_only import LatestOnlyOperator

                def make(name, schedule):
                    @dag(name, schedule=schedule, start_date=datetime(2027, 1, 1), catchup=False, default_args={"retries": 2, "retry_delay": timedelta(minutes=1)})
                    def create():
                        LatestOnlyOperator(task_id="latest") >> work()
                    create()

                @task(trigger_rule="all_done", outlets=[Dataset("s3://shop/day.csv")], depends_on_past=True)
                def work(): ...

                make("cron", "@daily")
                make("delta", timedelta(hours=4))
                make("assets", Dataset("a") | (Dataset("b") & Dataset("c")))
                make("none", None)
            """
        )
        last_tick = {"catchup": True, "misfire": "once", "start_paused": True}
        self.assertEqual(found["cron"]["schedule"], {"cron": "0 0 * * *", "timezone": "UTC", "start": "2027-01-02T00:00:00+00:00", **last_tick})
        self.assertEqual(found["delta"]["schedule"]["every"], "14400s")
        self.assertEqual(found["assets"]["schedule"], {"assets": {"any": ["a", {"all": ["b", "c"]}]}})
        self.assertNotIn("schedule", found["none"])
        work = found["none"]["tasks"]["work"]
        self.assertEqual(work["retry"], {"max": 2, "backoff": "60s", "factor": 1})
        self.assertEqual((work["trigger_rule"], work["outlets"]), ("all_done", ["s3::shop:day.csv"]))
        self.assertTrue(work["wait_for_past"])  # with depends_on_past, the task would fail like the one before

    def test_groups_callbacks_and_asset_functions(self):
        found = workflows(
            more="""
                from datetime import timedelta
                from airflow.sdk import DAG, AsyncCallback, DeadlineAlert, DeadlineReference, asset, task, task_group

                def tell(context): ...

                late = DeadlineAlert(reference=DeadlineReference.DAGRUN_QUEUED_AT, interval=timedelta(hours=1), callback=AsyncCallback(tell))
                with DAG("more", on_failure_callback=tell, deadline=late):
                    @task
                    def numbers(): ...

                    @task
                    def add(n, m): ...

                    @task_group
                    def work(n, m):
                        add(n, m)

                    work.partial(m=2).expand(n=numbers())

                @asset(uri="s3://shop/prices", schedule="@daily")
                def prices(): ...
            """
        )
        flow = found["more"]
        self.assertEqual((flow["deadline"], flow["on_failure"]), ("3600s", [{"task": ".more.dag---on_failure"}]))
        self.assertEqual(flow["tasks"]["work--add"]["map"]["over"], '${tasks["work--add---items"].result}')
        self.assertEqual(flow["tasks"]["work--add---items"]["after"], ["numbers"])
        self.assertEqual(found["prices"]["tasks"]["prices"]["outlets"], ["s3::shop:prices"])

    def test_default_args(self):
        files = {
            "job": """
                from airflow.models import BaseOperator
                from airflow.sdk import DAG, task

                class Copy(BaseOperator):
                    def __init__(self, task_id: str, conn_id: str, table: str):
                        super().__init__(task_id=task_id)
                        self.conn_id, self.table = conn_id, table

                    def execute(self, context):
                        return f"{self.conn_id}.{self.table} {self.owner}"

                with DAG("job", default_args={"owner": "ann", "retries": 2, "conn_id": "lake"}) as dag:
                    @task
                    def double(n):
                        return n * 2

                    double.expand(n=[1, 2])
                    double.override(retries=1).partial().expand_kwargs([{"n": 1}])
                    Copy(task_id="one", table="a")
                    Copy.partial(task_id="each").expand(table=["a", "b"])
                Copy.partial(task_id="outside", dag=dag, default_args={"retries": 3}).expand(table=["a"])
            """
        }
        nodes = workflows(**files)["job"]["tasks"]
        retries = {name: node["retry"]["max"] for name, node in nodes.items()}
        self.assertEqual(retries, {"double": 2, "double__1": 1, "one": 2, "each": 2, "outside": 3})
        out = run(
            """
                _entry.load("job", ".")
                one_run()
                print(testing.run("job.one").result)
                for name in ("each", "outside"):
                    print(testing.run("job." + name, index=int(name == "each"), count=2).result)
            """,
            **files,
        )
        self.assertEqual(out.splitlines(), ["lake.a ann", "lake.b ann", "lake.a ann"])

    def test_time_zones(self):
        zones = """
            from datetime import datetime, timedelta, timezone
            from zoneinfo import ZoneInfo
            from airflow import DAG
            from airflow.operators.empty import EmptyOperator
            from airflow.timetables.trigger import CronTriggerTimetable

            berlin = datetime(2027, 1, 1, tzinfo=ZoneInfo("Europe/Berlin"))

            def make(name, schedule, **options):
                with DAG(name, schedule=schedule, **options):
                    EmptyOperator(task_id="a")

            make("cron", "0 2 * * *", start_date=berlin)
            make("defaults", "@daily", default_args={"start_date": berlin})
            make("own", CronTriggerTimetable("@daily", timezone="Asia/Tokyo"), start_date=berlin)
            make("none", "@daily", start_date=datetime(2027, 1, 1))
            make("every", timedelta(hours=1), start_date=berlin)
        """
        found = {name: flow["schedule"].get("timezone") for name, flow in workflows(zones=zones).items()}
        berlin = "Europe/Berlin"
        self.assertEqual(found, {"cron": berlin, "defaults": berlin, "own": "Asia/Tokyo", "none": "UTC", "every": None})
        offset = zones.replace('ZoneInfo("Europe/Berlin")', "timezone(timedelta(hours=1))")
        with self.assertRaisesRegex(AssertionError, "DAG cron: a schedule cannot use the time zone .01:00"):
            workflows(zones=offset)

    def test_paused_dags(self):
        program = """
            import json, os
            os.environ["AIRFLOW__CORE__DAGS_ARE_PAUSED_AT_CREATION"] = "%s"
            _entry.load("windrow.airflow", ".")
            print([flow["name"] for flow in _manifest.manifest()["workflows"] if flow["schedule"].get("start_paused")])
        """
        job = """
            from airflow import DAG
            from airflow.operators.empty import EmptyOperator

            for name, paused in {"default": None, "yes": True, "no": False}.items():
                with DAG(name, schedule="@daily", is_paused_upon_creation=paused):
                    EmptyOperator(task_id="a")
        """
        self.assertEqual(run(program % "False", job=job).strip(), "['yes']")
        self.assertEqual(run(program % "True", job=job).strip(), "['default', 'yes']")

    def test_limits(self):
        nodes = workflows(
            job="""
                from datetime import timedelta
                from airflow.sdk import DAG, task

                with DAG("job"):
                    @task(max_active_tis_per_dag=2)
                    def slow(): ...

                    @task(execution_timeout=timedelta(minutes=1))
                    def quick(): ...

                    slow(), quick()
            """
        )["job"]["tasks"]
        self.assertEqual((nodes["slow"]["timeout"], nodes["quick"]["soft_timeout"]), ("max", "60s"))
        self.assertEqual(nodes["slow"]["concurrency_key"], {"key": "job.slow", "limit": 2})

    def test_commands_share_the_execution_timeout(self):
        out = run(
            """
                import time
                _entry.load("job", ".")
                one_run()
                commands = []
                time.monotonic = lambda: 40.0 * len(commands)
                node = testing.Node(tasks={"windrow.bash": lambda **call: commands.append(call) or {"exit_code": 0, "output": ""}})
                print(node.run("job.slow").error.type, len(commands))
            """,
            job="""
                from datetime import timedelta
                from airflow.providers.standard.hooks.subprocess import SubprocessHook
                from airflow.sdk import DAG, task

                with DAG("job"):
                    @task(execution_timeout=timedelta(minutes=1))
                    def slow():
                        for _ in range(3):
                            SubprocessHook().run_command(["sleep", "40"])

                    slow()
            """,
        )
        self.assertEqual(out.split(), ["AirflowTaskTimeout", "2"])

    def test_retry_policy(self):
        out = run(
            """
                _entry.load("job", ".")
                for error in ("KeyError", "OSError", "ValueError"):
                    one_run(params={"error": error}, given=["error"])
                    found = testing.run("job.call").error
                    print(found.type, found.retry, found.after, found.message)
                one_run(params={"error": "TimeoutError"}, given=["error"])
                busy = testing.run("job.call")
                print(busy.error.type, busy.waits)
            """,
            job="""
                import builtins
                from datetime import timedelta
                from airflow.sdk import DAG, ChainRetryPolicy, ExceptionRetryPolicy, RetryAction, RetryRule, task

                policy = ChainRetryPolicy([
                    ExceptionRetryPolicy([RetryRule("no.such.Error", RetryAction.FAIL), RetryRule(KeyError, RetryAction.FAIL, reason="wrong")]),
                    ExceptionRetryPolicy([
                        RetryRule("builtins.TimeoutError", RetryAction.RESCHEDULE, timedelta(minutes=1), max_reschedules=3),
                        RetryRule(OSError, retry_delay=timedelta(seconds=7)),
                    ]),
                ])
                with DAG("job"):
                    @task(retries=2, retry_policy=policy)
                    def call(params):
                        raise getattr(builtins, params["error"])("x")

                    call()
            """,
        )
        self.assertEqual(
            out.splitlines(),
            [
                "KeyError False None 'x' (wrong)", "OSError True 7s x", "ValueError None None x", "TimeoutError [60.0, 60.0, 60.0]",
            ],
        )  # fmt: skip

    def test_asset_events(self):
        files = {
            "job": """
                from airflow.sdk import DAG, Asset, AssetAlias, Metadata, task

                sales, alias = Asset("s3://shop/sales"), AssetAlias("found")
                with DAG("job", schedule=[alias]):
                    @task(outlets=[sales, alias])
                    def load(outlet_events, inlet_events):
                        outlet_events[alias].add(Asset("s3://shop/new"), extra={"n": 1})
                        yield Metadata(sales, {"rows": len(inlet_events[sales])})
                        return [event.asset.uri for event in inlet_events[alias]]

                    load()
            """
        }
        flow = workflows(**files)["job"]
        self.assertEqual(flow["schedule"], {"assets": ["alias:found"]})
        self.assertNotIn("outlets", flow["tasks"]["load"])
        out = run(
            """
                _entry.load("job", ".")
                earlier = {"s3::shop:sales": [None], "alias:found": [{"asset": {"name": "a", "uri": "s3://a"}, "extra": {}}]}
                one_run()
                done = testing.Node(events=earlier).run("job.load")
                print(done.result)
                for name, extra in done.events.items():
                    print(name, extra)
            """,
            **files,
        )
        self.assertEqual(
            out.splitlines(),
            [
                "['s3://a']",
                "s3::shop:sales [{'rows': 1}]",
                "s3::shop:new [{'n': 1}]",
                "alias:found [{'asset': {'name': 's3://shop/new', 'uri': 's3://shop/new'}, 'extra': {'n': 1}}]",
            ],
        )

    def test_loop(self):
        files = {
            "job": """
                from airflow.sdk import LoopDecision, dag, task, task_group

                @dag()
                def job():
                    @task
                    def start():
                        return 10

                    @task_group
                    def grow(begin):
                        @task
                        def step(begin, *, loop):
                            return (loop.previous or begin) + loop.index

                        @task
                        def double(value, *, loop):
                            return value * 2

                        double(step(begin))

                    @task
                    def end(value):
                        return value

                    end(grow.partial(begin=start()).loop(max_iterations=5, until=lambda loop: LoopDecision(loop.result > 40)))

                job()
            """
        }
        nodes = workflows(**files)["job"]["tasks"]
        self.assertEqual(list(nodes), ["start", "grow", "end"])
        self.assertEqual(nodes["grow"]["after"], ["start"])
        self.assertEqual((nodes["grow"]["loop"]["until"], nodes["grow"]["loop"]["max"]), ("result.stop", 5))
        out = run(
            """
                _entry.load("job", ".")
                one_run({"start": 10})
                last = None
                while not last or not last["stop"]:
                    last = testing.run("job.grow", iteration=last).result
                    print(last)
            """,
            **files,
        )
        self.assertEqual(
            out.splitlines(),
            ["{'index': 1, 'value': 22, 'stop': False}", "{'index': 2, 'value': 48, 'stop': True}"],
        )

    def test_timetable(self):
        files = {
            "job": """
                from datetime import datetime, timedelta, timezone
                from airflow.sdk import DAG
                from airflow.operators.empty import EmptyOperator
                from airflow.timetables.base import DagRunInfo, Timetable

                class Fridays(Timetable):
                    def next_dagrun_info(self, *, last_automated_data_interval, restriction):
                        last = last_automated_data_interval
                        start = last.end if last else restriction.earliest
                        return DagRunInfo.interval(start=start, end=start + timedelta(days=7))

                with DAG("job", schedule=Fridays(), start_date=datetime(2027, 1, 1, tzinfo=timezone.utc)):
                    EmptyOperator(task_id="a")
            """
        }
        self.assertEqual(workflows(**files)["job"]["schedule"], {"next": {"task": ".job.schedule---next"}})
        out = run(
            """
                _entry.load("job", ".")
                node = testing.Node()
                for last in (None, "2027-01-08T00:00:00Z"):
                    print(node.run("job.schedule---next", schedule="job", last_tick=last, now="2027-01-08T00:00:01Z").result)
            """,
            **files,
        )
        self.assertEqual(out.splitlines(), ["2027-01-08T00:00:00Z", "2027-01-15T00:00:00Z"])

    def test_callbacks_of_killed_attempts(self):
        """They run for each item of a map, for the tasks in a loop, and before another attempt."""
        out = run(
            """
                from windrow._tasks import _task
                _entry.load("job", ".")
                nodes = {flow["name"]: flow for flow in _manifest.manifest()["workflows"]}["job"]["tasks"]
                print(*(name for name, node in nodes.items() if "link_error" in node))
                for name in ("load", "price", "again--inner"):
                    print(name, *sorted(_task.tasks[f"job.{name}"].describe().keys() & {"on_failure", "on_retry"}))
                one_run()
                for name, kind in (("failed", "ValueError"), ("failed", "out_of_memory"), ("up_for_retry", "timeout")):
                    failed = {"id": "t1", "error": {"type": kind, "message": "m"}, "kwargs": {"index": 1}, "retries": 2}
                    print(testing.run(f"job.price---{name}", failed).log, end="")
            """,
            job="""
                from airflow.sdk import DAG, task, task_group

                def alert(context):
                    ti = context["ti"]
                    print(ti.task_id, ti.map_index, ti.try_number, ti.state, ti.log_url, repr(context["exception"]))

                with DAG("job", default_args={"on_failure_callback": alert, "on_retry_callback": alert, "retries": 5}):
                    @task
                    def load(): ...

                    @task
                    def price(n): ...

                    @task_group
                    def again():
                        @task
                        def inner(): ...
                        return inner()

                    load() >> price.expand(n=[1, 2]) >> again.loop(max_iterations=2)
            """,
        )
        self.assertEqual(
            out.splitlines(),
            [
                "load again", "load on_retry", "price on_failure on_retry", "again--inner on_failure on_retry",
                "price 1 3 failed /#/tasks/t1 AirflowException('out_of_memory: m')",
                "price 1 3 up_for_retry /#/tasks/t1 AirflowTaskTimeout('timeout: m')",
            ],
        )  # fmt: skip

    def test_triggering_events(self):
        out = run(
            """
                _entry.load("job", ".")
                one_run(type="asset", events=[{"asset": "s3::lake:sales", "number": 2, "at": "2027-01-31T00:00:00Z", "extra": {"rows": 3}}])
                print(testing.run("job.read").result)
            """,
            job="""
                from airflow.sdk import DAG, Asset, task

                sales, prices = Asset("s3://lake/sales"), Asset("s3://lake/prices")
                with DAG("job", schedule=(sales | prices)):
                    @task(inlets=[prices])
                    def read(triggering_asset_events, inlet_events):
                        found = {asset.uri: [event.extra for event in events] for asset, events in triggering_asset_events.items()}
                        return [found, triggering_asset_events[prices], prices in inlet_events]

                    read()
            """,
        )
        self.assertEqual(out.strip(), "[{'s3://lake/sales': [{'rows': 3}]}, [], True]")

    def test_waiting_needs_no_slot(self):
        out = run(
            """
                _entry.load("job", ".")
                one_run()
                for name in ("rescheduled", "deferred"):
                    done = testing.run("job." + name)
                    print(done.result, [round(seconds) for seconds in done.waits])
            """,
            job="""
                import asyncio
                from airflow.sdk import DAG, BaseOperator, PokeReturnValue, task
                from airflow.triggers.base import BaseTrigger, TriggerEvent

                class Third(BaseTrigger):
                    def serialize(self):
                        return "job.Third", {}

                    async def run(self):
                        for _ in range(2):
                            await asyncio.sleep(30)
                        yield TriggerEvent("found")

                class Waits(BaseOperator):
                    def execute(self, context):
                        self.defer(trigger=Third(), method_name="end", kwargs={"given": 1})

                    def end(self, context, event, given):
                        return [event, given]

                with DAG("job"):
                    @task.sensor(mode="reschedule", poke_interval=600)
                    def rescheduled(task_reschedule_count):
                        return PokeReturnValue(task_reschedule_count == 2, "done")

                    rescheduled(), Waits(task_id="deferred")
            """,
        )
        self.assertEqual(out.splitlines(), ["done [600, 600]", "['found', 1] [0, 30, 30]"])

    def test_runs_without_a_date(self):
        out = run(
            """
                _entry.load("job", ".")
                for fields in ({"type": "asset"}, {"undated": True}):
                    one_run(**fields)
                    print(testing.run("job.read").result, "--date" in testing.run("job.need").error.message)
            """,
            job="""
                from airflow.sdk import DAG, Asset, task

                with DAG("job", schedule=Asset("a")):
                    task(lambda dag_run, ds=None: [ds, dag_run.logical_date], task_id="read")()
                    task(lambda day: day, task_id="need")("{{ ds }}")
            """,
        )
        self.assertEqual(out, "[None, None] True\n" * 2)

    def test_names_of_old_versions_and_unknown_names(self):
        out = run("""
            import importlib, windrow.airflow, airflow
            from airflow.operators.dummy_operator import DummyOperator
            from airflow.operators.postgres_operator import PostgresOperator
            from airflow.operators.python_operator import PythonOperator
            print(DummyOperator.__name__, PythonOperator.__module__, PostgresOperator(task_id="a", sql="").conn_id, airflow.utils.dates.days_ago(1).hour)
            for line in ("import airflow.utils.typo", "from airflow.utils.email import typo", "import airflow.providers.typo"):
                try:
                    exec(line)
                except ImportError:
                    print("refused")
        """)
        self.assertEqual(out.splitlines(), ["EmptyOperator airflow.providers.standard.operators.python postgres_default 0", *["refused"] * 3])

    def test_maps_refuse_unknown_arguments_at_the_upload(self):
        start = """
            from airflow.operators.bash import BashOperator
            from airflow.operators.postgres_operator import PostgresOperator
            from airflow.sdk import DAG, task
            with DAG("job"):
        """
        out = run(f"""
            import windrow.airflow
            from windrow.airflow import _compile, _file
            for line in (
                "task(lambda x: x, task_id='a', typo=1).expand(x=[1])",
                "task(lambda x: x, task_id='a').expand(typo=[1])",
                "task(lambda x: x, task_id='a').partial(typo=1).expand(x=[1])",
                "BashOperator.partial(task_id='a', typo=1).expand(bash_command=['true'])",
                "BashOperator.partial(task_id='a').expand_kwargs([dict(bash_command='true', typo=1)])",
                "PostgresOperator.partial(task_id='a', postgres_conn_id='db', priority_weight=2).expand(sql=['select 1'])",
            ):
                try:
                    _file.forget()
                    exec({textwrap.dedent(start)!r} + "    " + line)
                    _compile.finish()
                    print("accepted")
                except windrow.DefinitionError as e:
                    print("typo" in str(e))
        """)
        self.assertEqual(out.split(), [*["True"] * 5, "accepted"])

    def test_times_of_pendulum_2(self):
        out = run("""
            import os, pendulum, windrow.airflow, airflow
            os.environ["AIRFLOW_VERSION"] = "2.7.3"
            day = airflow.DAG("job", start_date=pendulum.datetime(2027, 1, 31)).start_date
            print(f"{day} {day.start_of('week')}")
            try:
                day.day_of_week
            except windrow.Fatal as e:
                print("isoweekday" in str(e))
        """)
        self.assertEqual(out.split(), ["2027-01-31T00:00:00+00:00", "2027-01-25T00:00:00+00:00", "True"])

    def test_returned_assets_are_outlets(self):
        out = run(
            """
                _entry.load("job", ".")
                one_run()
                print(testing.run("job.write").events)
            """,
            job="""
                from airflow.sdk import DAG, Asset, task

                with DAG("job"):
                    task(lambda: Asset("s3://lake/sales"), task_id="write")()
            """,
        )
        self.assertIn("s3::lake:sales", out)

    def test_settings_for_pods(self):
        pod = """
            from airflow.sdk import DAG, task
            from types import SimpleNamespace as Model

            def pod(**fields):
                return {"pod_override": Model(spec=Model(volumes=None, init_containers=None, containers=[Model(name="base", **fields)]))}

            with DAG("job"):
                @task(executor_config=pod(FIELDS))
                def load(): pass
                load()
        """
        limits = 'image=None, resources=Model(limits={"memory": "512Mi"})'
        self.assertEqual(workflows(job=pod.replace("FIELDS", limits))["job"]["tasks"]["load"]["memory"], "512MiB")
        refused = {'image="mine"': "an image", "image=None, env=[1]": "environment variables", "image=None, env_from=[1]": "environment variables"}
        for fields, what in refused.items():
            with self.assertRaisesRegex(AssertionError, f"job.py:11: Windrow cannot run a task with {what} in its pod_override"):
                workflows(job=pod.replace("FIELDS", f"{fields}, resources=None"))

    def test_retry_callback_after_lost_workers(self):
        out = run(
            """
                _entry.load("job", ".")
                one_run()
                import job, windrow
                node = testing.Node()
                for delivery in (2, 2, 4):
                    type(windrow.context).redelivered, type(windrow.context).delivery = True, delivery
                    print(node.run("job.load", index=0, count=1).result, len(job.seen))
                print(*set(job.seen))
            """,
            job="""
                from airflow.sdk import DAG, task

                seen = []
                with DAG("job"):
                    task(lambda n: n, task_id="load", retries=3, on_retry_callback=lambda c: seen.append(c["ti"].state.value)).expand(n=[7])
            """,
        )
        self.assertEqual(out.splitlines(), ["7 1", "7 1", "7 3", "up_for_retry"])

    def test_lost_workers_use_tries(self):
        out = run(
            """
                _entry.load("job", ".")
                one_run()
                import job, windrow
                for delivery in (2, 3, 4):
                    type(windrow.context).redelivered, type(windrow.context).delivery = True, delivery
                    print(testing.run("job.load").error.retry, *job.seen)
            """,
            job="""
                from airflow.sdk import DAG, task

                seen = []
                with DAG("job"):
                    task(lambda ti: seen.append(ti.try_number) or 1 / 0, task_id="load", retries=2, on_failure_callback=lambda c: seen.append("end"))()
            """,
        )
        self.assertEqual(out.splitlines(), ["None 2", "False 2 3 end", "False 2 3 end end"])

    def test_state_changes_only_with_success(self):
        out = run(
            """
                _entry.load("job", ".")
                one_run()
                for name in ("pushes", "stores", "succeeds"):
                    outcome = testing.run("job." + name)
                    print(outcome.state, bool(outcome.shared_state), "state.commit()" in str(outcome.error and outcome.error.message))
            """,
            job="""
                from airflow.sdk import DAG, task
                from windrow import state

                with DAG("job"):
                    task(lambda ti=None: [state.set("n", 1), ti.xcom_push("a", 1), 1 / 0], task_id="pushes")()
                    task(lambda **c: [state.set("n", 1), c["task_state_store"].set("a", 1)], task_id="stores")()
                    task(lambda ti=None: [state.set("n", 1), ti.xcom_push("a", 1)], task_id="succeeds")()
            """,
        )
        self.assertEqual(out.splitlines(), ["{} True False", "{} False True", "{'n': 1} False False"])

    def test_placeholder_passes_sockets_only_in_logins(self):
        auth = b"*3\r\n$4\r\nAUTH\r\n$3\r\nann\r\n$15\r\nPW\r\n"
        messages = {auth: "sent", b"p\0\0\0\x14PW\0": "sent", auth + b"*2\r\n$3\r\nGET\r\n$15\r\nPW\r\n": "refused", b"Q\0\0\0\x1dselect 'PW'\0": "refused"}
        out = run(f"""
            import socket, windrow
            from windrow.airflow import _placeholder
            password, (near, far) = _placeholder.PLACEHOLDER.encode(), socket.socketpair()
            _placeholder.check_requests()
            for message in {list(messages)}:
                try:
                    print(near.sendall(message.replace(b"PW", password)) or "sent")
                except windrow.Fatal:
                    print("refused")
        """)
        self.assertEqual(out.split(), list(messages.values()))

    def test_once_and_without_retries(self):
        out = run(
            """
                _entry.load("job", ".")
                [flow], node = _manifest.manifest()["workflows"], testing.Node()
                print(flow["schedule"]["start_paused"], flow["tasks"]["a"]["max_deliveries"])
                for _ in range(2):
                    print(node.run("job.schedule---next", schedule="job", last_tick=None, now="2027-01-08T00:00:00Z").result)
            """,
            job="""
                from datetime import datetime
                from airflow.sdk import DAG, task

                with DAG("job", schedule="@once", start_date=datetime(2020, 1, 1)):
                    task(lambda: 1, task_id="a")()
            """,
        )
        self.assertEqual(out.split(), ["True", "1", "2020-01-01T00:00:00Z", "None"])

    def test_refuses_listeners_and_other_versions(self):
        for text, error in {
            "class Tell(AirflowPlugin): listeners = [print]": "calls no listeners",
            "def f(): ...\nwith DAG('job'): task.virtualenv(f, requirements=['six==0.9'])()": "pins six 0.9",
            "def f(): ...\nwith DAG('job'): task.virtualenv(f, python_version='3.8')()": "asks for Python 3.8",
        }.items():
            with self.assertRaisesRegex(AssertionError, error):
                workflows(job="from airflow.sdk import DAG, task\nfrom airflow.plugins_manager import AirflowPlugin\n" + text)

    def test_url_of_a_hook_counts_as_its_password(self):
        out = run("""
            from windrow.airflow import _placeholder
            from airflow.providers.common.sql.hooks.sql import DbApiHook
            _host.ask = lambda *_: json.dumps({"type": "postgres", "hidden": ["password"]})
            hook = type("Hook", (DbApiHook,), {"conn_name_attr": "conn_id"})("db")
            print(_placeholder.is_read(), _placeholder.PLACEHOLDER in hook.get_uri(), _placeholder.is_read())
        """)
        self.assertEqual(out.split(), ["False", "True", "True"])

    def test_scripts_that_can_read_anything(self):
        unknown = ["F=$(echo /a); echo $F; cat $F", "cd `dirname /a/b`; ls", "bash a", "/a/b.sh ", "cd /a && ./b", ". /a", "echo a | xargs cat", "cat a | sh"]
        known = ["#!/bin/bash\n/bin/cat \\\n /a", "F=$(mktemp); cat $F", "F=$(date); echo > $F; cat $F", "awk '{print $1}' /a | grep $(date)", "jq . /a"]
        known += ["for f in /a/*; do cat $f; done", "for n in $(seq 3); do echo $n; done", "bash -c 'echo a'", "sha256sum /a"]
        out = run(f"""
            from windrow.airflow._script import can_read_anything
            print(json.dumps([script for script in {unknown + known} if can_read_anything(script, dict())]))
        """)
        self.assertEqual(json.loads(out), unknown)

    def test_files_of_scripts(self):
        scripts = {
            'F="$DATA/a"; touch $F; echo x >> "${F}"': ["/data/a"],
            "cd $DATA && n=$(cat count || echo 0); ls -l old": ["/data/count", "/data/old/*"],
            "echo x | tee -a log-$(date +%F).txt": ["/start/log-*.txt"],
            "wc -l /a /b-$(date); read n </c; find /d; cp /e /f; sort /g -o /h": ["/a", "/b-*", "/c", "/d/*", "/e", "/g"],
            "F=/a/`date`; echo x > $F; echo y >> $F": [],
            "F=$(mktemp); echo x >> $F; mv $F /a; echo it is in /b": [],
            "rm -rf /a; mkdir /a; echo x >> /a/b; for f in /c/*; do :; done": ["/c/*"],
        }
        out = run(f"""
            from windrow.airflow._script import uses
            print(json.dumps([[use.pattern for use in uses(script, dict(DATA="/data"), "/start") if use.is_first] for script in {list(scripts)}]))
        """)
        self.assertEqual(json.loads(out), list(scripts.values()))


if __name__ == "__main__":
    unittest.main()
