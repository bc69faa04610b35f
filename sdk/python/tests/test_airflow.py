"""DAG files, in a process of its own for each: they have their own tasks and workflows."""

import json
import pathlib
import subprocess
import sys
import tempfile
import textwrap
import unittest

IMPORTS = "from windrow import _entry, testing\nfrom windrow._sandbox import _manifest\n"


def run(program: str, **files: str) -> str:
    """Runs a program in a folder with DAG files, and returns what it prints."""
    with tempfile.TemporaryDirectory() as folder:
        for name, text in files.items():
            pathlib.Path(folder, name + ".py").write_text(textwrap.dedent(text))
        done = subprocess.run(
            [sys.executable, "-B", "-c", IMPORTS + textwrap.dedent(program)],
            env={"PYTHONPATH": str(pathlib.Path(__file__).parent.parent)},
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
                "load__x": ["d"],
                "load__y": ["load__x"],
                "e": ["load__y", "a", "b"],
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
                    @dag(name, schedule=schedule, start_date=datetime(2027, 1, 1), default_args={"retries": 2, "retry_delay": timedelta(minutes=1)})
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
        self.assertEqual(found["cron"]["schedule"], {"cron": "@daily", "start": "2027-01-01T00:00:00Z"})
        self.assertEqual(found["delta"]["schedule"]["every"], "14400s")
        self.assertEqual(found["assets"]["schedule"], {"assets": {"any": ["a", {"all": ["b", "c"]}]}})
        self.assertNotIn("schedule", found["none"])
        work = found["none"]["tasks"]["work"]
        self.assertEqual(work["retry"], {"max": 2, "backoff": "60s", "factor": 1})
        self.assertEqual((work["trigger_rule"], work["outlets"]), ("all_done", ["s3:shop-day.csv"]))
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
        self.assertEqual((flow["deadline"], flow["on_failure"]), ("3600s", [{"task": ".more.on_failure"}]))
        each = {"name": "more.work", "params": {"n": "${item}", "m": 2}}
        self.assertEqual(flow["tasks"]["work"]["map"], {"over": "${tasks.numbers.result}", "do": {"workflow": each}})
        self.assertEqual(flow["tasks"]["work"]["after"], ["numbers"])
        self.assertEqual(list(found["more.work"]["tasks"]), ["add"])
        self.assertEqual(found["prices"]["tasks"]["prices"]["outlets"], ["s3:shop-prices"])

    def test_what_cannot_run_is_listed_with_its_lines(self):
        with self.assertRaises(AssertionError) as caught:
            workflows(
                old="""
                    from airflow.sdk import DAG
                    from airflow.providers.standard.sensors.filesystem import FileSensor
                    from airflow.providers.google.cloud.operators.bigquery import BigQueryInsertJobOperator

                    with DAG("old"):
                        one = FileSensor(task_id="one", filepath="a.csv")
                        one >> FileSensor(task_id="two", filepath="b.csv") >> BigQueryInsertJobOperator(task_id="three")
                """
            )
        text = str(caught.exception)
        self.assertIn("old.py:7, 8: Windrow cannot run FileSensor", text)
        self.assertIn("old.py:8: Windrow cannot run BigQueryInsertJobOperator", text)

    def test_attempts(self):
        out = run(
            """
                _entry.load("job", ".")
                when = {"id": "r1", "logical_date": "2027-01-31T02:00:00Z"}
                node = testing.Node()
                print(node.run("job.pushes", run=when, params={"n": 2}).result)
                print(node.run("job.pulls", run=when, results={"pushes": 20}).result)
                print(node.run("job.each", run=when, item=1, index=1).result)
                print(node.run("job.choose", run=when).result)
                print(node.run("job.skips", run=when).error.type)
            """,
            job="""
                from airflow.exceptions import AirflowSkipException
                from airflow.models import BaseOperator
                from airflow.operators.python import PythonOperator
                from airflow.sdk import DAG, task

                class Skips(BaseOperator):
                    def execute(self, context):
                        raise AirflowSkipException(context["ds"])

                def pushes(factor, params, ti, **context):
                    ti.xcom_push("day", context["ds"])
                    return params["n"] * factor

                with DAG("job"):
                    @task
                    def pulls(total, ti=None):
                        return [total, ti.xcom_pull("pushes"), ti.xcom_pull(task_ids="pushes", key="day"), ti.xcom_pull("each")]

                    @task(max_active_tis_per_dag=2, doc="joins")
                    def each(queue, suffix):
                        return queue + suffix

                    @task.branch
                    def choose():
                        return "skips"

                    first = PythonOperator(task_id="pushes", python_callable=pushes, op_kwargs={"factor": 10}, params={"n": 1})
                    pulls(first.output)
                    each.partial(suffix="!").expand(queue=["a", "b"])
                    choose() >> Skips(task_id="skips")
            """,
        )
        self.assertEqual(out.splitlines(), ["20", "[20, 20, '2027-01-31', []]", "b!", "['skips']", "skipped"])

    def test_bash(self):
        out = run(
            """
                _entry.load("job", ".")
                def bash(command, env, check):
                    print("call", command, env["DAY"], env["AIRFLOW_CTX_DAG_ID"], check)
                    return {"exit_code": 99 if "skip" in command else 3 if "bad" in command else 0, "output": "first\\nlast"}
                node = testing.Node(tasks={"windrow.bash": bash})
                when = {"id": "r1", "logical_date": "2027-01-31T02:00:00Z"}
                done = node.run("job.good", run=when)
                print(done.result, done.log.split())
                for name in ("skips", "fails", "made"):
                    done = node.run("job." + name, run=when)
                    print(done.error.type + " " + done.error.message if done.error else done.result)
            """,
            job="""
                from airflow.operators.bash import BashOperator
                from airflow.sdk import DAG, task

                with DAG("job", default_args={"env": {"DAY": "31"}}):
                    BashOperator(task_id="good", bash_command="echo", cwd="/tmp/a b", append_env=True)
                    BashOperator(task_id="skips", bash_command="skip")
                    BashOperator(task_id="fails", bash_command="bad")

                    @task.bash
                    def made(ds):
                        print("once")
                        return "echo " + ds

                    made()
            """,
        )
        self.assertEqual(
            out.splitlines(),
            [
                "call cd '/tmp/a b' || exit", "echo 31 job False", "last ['first', 'last']",
                "call skip 31 job False", "skipped the command has ended with exit code 99, which skips the task",
                "call bad 31 job False", "AirflowException the command has failed with exit code 3: last",
                "call echo 2027-01-31 31 job False", "last",
            ],
        )  # fmt: skip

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
                when = {"id": "r1", "logical_date": "2027-01-31T02:00:00Z"}
                print(testing.run("job.one", run=when).result)
                for name in ("each", "outside"):
                    print(testing.run("job." + name, run=when, index=1, item=int(name == "each")).result)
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
        self.assertEqual(found, {"cron": berlin, "defaults": berlin, "own": "Asia/Tokyo", "none": None, "every": None})
        offset = zones.replace('ZoneInfo("Europe/Berlin")', "timezone(timedelta(hours=1))")
        with self.assertRaisesRegex(AssertionError, "DAG cron: a schedule cannot use the time zone UTC.01:00"):
            workflows(zones=offset)

    def test_logical_dates(self):
        job = """
            from datetime import timedelta
            from airflow.sdk import DAG, task
            from airflow.timetables.interval import CronDataIntervalTimetable

            timetables = {"cron": "@daily", "interval": CronDataIntervalTimetable("@daily", "UTC"), "delta": timedelta(days=1)}
            for name, schedule in timetables.items():
                with DAG(name, schedule=schedule):
                    @task
                    def day(ds, yesterday_ds, tomorrow_ds_nodash, next_ds=None):
                        return [ds, yesterday_ds, tomorrow_ds_nodash, next_ds]

                    day()
        """
        program = """
            import os
            os.environ["AIRFLOW__SCHEDULER__CREATE_CRON_DATA_INTERVALS"] = "%s"
            _entry.load("job", ".")
            run = {"id": "r", "data_interval_start": "2027-01-30T00:00:00Z", "data_interval_end": "2027-01-31T00:00:00Z"}
            for name in ("cron", "interval", "delta"):
                print(name, *testing.run(name + ".day", run=run | {"logical_date": "2027-01-31T00:00:00Z"}).result)
            print("by hand", *testing.run("interval.day", run=run | {"logical_date": "2027-01-31T09:00:00Z"}).result)
        """
        by_end, by_start = "2027-01-31 2027-01-30 20270201 None", "2027-01-30 2027-01-29 20270131 2027-01-31"
        for setting, cron in {"False": by_end, "True": by_start}.items():
            self.assertEqual(
                run(program % setting, job=job).splitlines(),
                [f"cron {cron}", f"interval {by_start}", f"delta {by_end}", f"by hand {by_end}"],
            )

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
        self.assertEqual((nodes["slow"]["timeout"], nodes["quick"]["timeout"]), ("max", "60s"))
        self.assertEqual(nodes["slow"]["concurrency_key"], {"key": "job.slow", "limit": 2})

    def test_unknown_classes_in_functions_are_refused(self):
        files = {
            "job": """
                from airflow.providers.amazon.aws.hooks.s3 import S3Hook
                from airflow.providers.slack.hooks.slack import SlackHook as Slack
                from airflow.sdk import DAG, task

                with DAG("job"):
                    @task
                    def load(unused: S3Hook | None = None):
                        from airflow.providers.http.hooks.http import HttpHook
                        Slack().call("x")
                        HttpHook(http_conn_id="api").run("/")

                    load()
            """
        }
        with self.assertRaises(AssertionError) as caught:
            workflows(**files)
        text = str(caught.exception)
        self.assertIn("job.py:10: Windrow cannot run SlackHook of airflow.providers.slack.hooks.slack", text)
        self.assertIn("job.py:11: Windrow cannot run HttpHook of airflow.providers.http.hooks.http: use requests", text)
        self.assertNotIn("S3Hook", text)

    def test_retry_policy(self):
        out = run(
            """
                _entry.load("job", ".")
                when = {"id": "r1", "logical_date": "2027-01-31T02:00:00Z"}
                for error in ("KeyError", "OSError", "ValueError"):
                    found = testing.run("job.call", run=when, params={"error": error}).error
                    print(found.type, found.retry, found.after, found.message)
                node = testing.Node(checkpoint={"try": 1, "count": 1, "since": 0})
                busy = node.run("job.call", run=when, params={"error": "TimeoutError"})
                print(busy.error.type, busy.waits, busy.checkpoint["count"])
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
                "KeyError False None 'x' (wrong)", "OSError True 7s x", "ValueError None None x", "TimeoutError [60.0, 60.0] 3",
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
                earlier = {"s3:shop-sales": [None], "alias:found": [{"asset": {"name": "a", "uri": "s3://a"}, "extra": {}}]}
                done = testing.Node(events=earlier).run("job.load", run={"id": "r1", "logical_date": "2027-01-31T02:00:00Z"})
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
                "s3:shop-sales [{'rows': 1}]",
                "s3:shop-new [{'n': 1}]",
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
                call = {"run": {"id": "r1", "logical_date": "2027-01-31T02:00:00Z"}, "results": {"start": 10}}
                last = None
                while not last or not last["stop"]:
                    last = testing.run("job.grow", **call, iteration=last).result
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
        self.assertEqual(workflows(**files)["job"]["schedule"], {"next": {"task": ".job.next_run"}})
        out = run(
            """
                _entry.load("job", ".")
                node = testing.Node()
                for last in (None, "2027-01-08T00:00:00Z"):
                    print(node.run("job.next_run", schedule="job", last_tick=last, now="2027-01-08T00:00:01Z").result)
            """,
            **files,
        )
        self.assertEqual(out.splitlines(), ["2027-01-08T00:00:00Z", "2027-01-15T00:00:00Z"])

    def test_settings_for_pods(self):
        pod = """
            from airflow.sdk import DAG, task
            from kubernetes.client import models as k8s

            def pod(**fields):
                return {"pod_override": k8s.V1Pod(spec=k8s.V1PodSpec(containers=[k8s.V1Container(name="base", **fields)]))}

            with DAG("job"):
                @task(executor_config=pod(FIELDS))
                def load(): pass
                load()
        """
        limits = 'resources=k8s.V1ResourceRequirements(limits={"memory": "512Mi"})'
        self.assertEqual(workflows(job=pod.replace("FIELDS", limits))["job"]["tasks"]["load"]["memory"], "512MiB")
        with self.assertRaises(AssertionError) as caught:
            workflows(job=pod.replace("FIELDS", 'image="mine"'))
        self.assertIn("job.py:11: Windrow cannot run a task with an image in its pod_override", str(caught.exception))


if __name__ == "__main__":
    unittest.main()
