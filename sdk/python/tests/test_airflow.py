"""DAG files, in a process of its own for each. What Airflow does too is compared in test/e2e/python/testdata/airflow."""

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
        raise unittest.SkipTest("needs Airflow's providers: go test ./test/e2e/python -run TestAirflowSDK")
    paths = [str(pathlib.Path(__file__).parent.parent), *os.environ.get("PYTHONPATH", "").split(os.pathsep)]
    with tempfile.TemporaryDirectory() as folder:
        for name, text in files.items():
            pathlib.Path(folder, name + ".py").write_text(textwrap.dedent(text))
        done = subprocess.run(
            [sys.executable, "-c", IMPORTS + textwrap.dedent(program)],
            env={
                "PYTHONPATH": os.pathsep.join(filter(None, paths)),
                "PYTHONPYCACHEPREFIX": sys.pycache_prefix or folder + "/.compiled",
            },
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
class VariableTest(unittest.TestCase):
    def test_setdefault_keeps_the_value_of_a_faster_task(self):
        printed = run("""
            from windrow.airflow._settings import Variable
            stored = []
            def ask(operation, data):
                if operation == _host.SET_VARIABLE:
                    change = json.loads(data)
                    stored.append("rival" if change.get("if_absent") else change["value"])
                return json.dumps(stored[-1]).encode() if stored else b""
            _host.ask = ask
            print(Variable.setdefault("owner", "me"))
        """)
        self.assertEqual(printed.strip(), "rival")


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
        self.assertEqual(
            out.splitlines(),
            ["EmptyOperator airflow.providers.standard.operators.python postgres_default 0", *["refused"] * 3],
        )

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
        refused = {
            'image="mine"': "an image",
            "image=None, env=[1]": "environment variables",
            "image=None, env_from=[1]": "environment variables",
        }
        for fields, what in refused.items():
            with self.assertRaisesRegex(
                AssertionError, f"job.py:11: Windrow cannot run a task with {what} in its pod_override"
            ):
                workflows(job=pod.replace("FIELDS", f"{fields}, resources=None"))

    def test_placeholder_passes_sockets_only_in_logins(self):
        auth = b"*3\r\n$4\r\nAUTH\r\n$3\r\nann\r\n$15\r\nPW\r\n"
        messages = {
            auth: "sent",
            b"p\0\0\0\x14PW\0": "sent",
            auth + b"*2\r\n$3\r\nGET\r\n$15\r\nPW\r\n": "refused",
            b"Q\0\0\0\x1dselect 'PW'\0": "refused",
        }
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

    def test_refuses_listeners_and_other_versions(self):
        for text, error in {
            "class Tell(AirflowPlugin): listeners = [print]": "calls no listeners",
            "def f(): ...\nwith DAG('job'): task.virtualenv(f, requirements=['six==0.9'])()": "pins six 0.9",
            "def f(): ...\nwith DAG('job'): task.virtualenv(f, python_version='3.8')()": "asks for Python 3.8",
        }.items():
            with self.assertRaisesRegex(AssertionError, error):
                workflows(
                    job="from airflow.sdk import DAG, task\nfrom airflow.plugins_manager import AirflowPlugin\n" + text
                )

    def test_url_of_a_hook_counts_as_its_password(self):
        out = run("""
            from windrow.airflow import _placeholder
            from airflow.providers.common.sql.hooks.sql import DbApiHook
            _host.ask = lambda *_: json.dumps({"type": "postgres", "hidden": ["password"]})
            hook = type("Hook", (DbApiHook,), {"conn_name_attr": "conn_id"})("db")
            print(_placeholder.is_read(), _placeholder.PLACEHOLDER in hook.get_uri(), _placeholder.is_read())
        """)
        self.assertEqual(out.split(), ["False", "True", "True"])

    def test_a_hook_gets_no_default_for_a_secret_extra(self):
        out = run("""
            import copy, windrow.airflow
            from airflow.providers.common.sql.hooks.sql import DbApiHook
            _host.ask = lambda *_: json.dumps({"type": "postgres", "hidden": ["extra.escape_word_format"]})
            hook = type("Hook", (DbApiHook,), {"conn_name_attr": "conn_id"})("db")
            print(copy.deepcopy(hook.connection), hook.placeholder)
            try:
                print(hook.escape_word_format)
            except windrow.Fatal:
                print("refused")
        """)
        self.assertEqual(out.split(), ["db", "%s", "refused"])

    def test_providers_declare_default_settings(self):
        out = run("""
            import types
            from windrow.airflow import _providers
            from airflow.configuration import conf
            declared = {"config": {"kubernetes_executor": {"options": {"tcp_keep_idle": {"default": "120"}, "other": {"default": None}}}}}
            _providers._installed = lambda: {"kubernetes": types.SimpleNamespace(data=declared)}
            print([conf.getint("kubernetes_executor", key, fallback=1) for key in ("tcp_keep_idle", "other")])
        """)
        self.assertEqual(json.loads(out), [120, 1])


if __name__ == "__main__":
    unittest.main()
