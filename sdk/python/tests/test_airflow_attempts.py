"""What the tasks of DAG files find in an attempt: templates, hooks, events and the context of callbacks."""

import importlib.util
import sys
import unittest

from tests.test_airflow import run, workflows


@unittest.skipIf(sys.platform == "wasi", "a sandbox cannot start processes")
class Attempts(unittest.TestCase):
    maxDiff = None

    @unittest.skipUnless(importlib.util.find_spec("jinja2"), "needs jinja2")
    def test_templates(self):
        out = run(
            """
                _entry.load("job", ".")
                node = testing.Node(connections={"warehouse": {"type": "postgres"}})
                for text in ("{{ conn.warehouse.host }} {{ var.value.limit }}", "{{ typo }}", "{{ var.value.none }}", "{{ params.no }}"):
                    call = {"run": {"id": "r", "logical_date": "2027-01-31T00:00:00Z"}, "vars": {"limit": 5, "none": None}}
                    done = node.run("job.show", **call, params={"text": text})
                    print(done.error or done.result)
            """,
            job="""
                from airflow.sdk import DAG, task, get_current_context

                with DAG("job"):
                    @task
                    def show(params, ti):
                        return ti.task.render_template(params["text"], get_current_context())

                    show()
            """,
        )
        lines = out.splitlines()
        self.assertEqual(lines[0], "warehouse 5")
        for line, name in zip(lines[1:], ("typo", "none", "no"), strict=True):
            self.assertIn("UndefinedError: ", line)
            self.assertIn(f"'{name}'", line)

    def test_operators_after_their_wait(self):
        out = run(
            """
                _entry.load("job", ".")
                node = testing.Node(tasks={"windrow.bash": lambda command, env, check: {"exit_code": 0, "output": command}})
                for name in ("changes", "loops"):
                    done = node.run("job." + name, run={"id": "r", "logical_date": "2027-01-31T00:00:00Z"})
                    print(done.error.type if done.error else done.result)
            """,
            job="""
                from airflow.operators.bash import BashOperator
                from airflow.sdk import DAG
                from windrow import context

                def change(given):
                    given["task"].bash_command = f"attempt {context.attempt}"  # as a template with the time does

                class Each(BashOperator):
                    def execute(self, given):
                        for self.bash_command in ("a", "b") if context.attempt == 1 else ("b", "a"):
                            super().execute(given)

                with DAG("job"):
                    BashOperator(task_id="changes", bash_command="", pre_execute=change)
                    Each(task_id="loops", bash_command="")
            """,
        )
        self.assertEqual(out.splitlines(), ["attempt 1", "changed_order"])

    def test_failure_callbacks_without_an_attempt(self):
        job = """
            from airflow.sdk import DAG, task

            def alert(context):
                print("alert", context["ti"].task_id, context["ds"], context["dag_run"].run_type, repr(context["exception"]))

            with DAG("job", default_args={"on_failure_callback": alert}):
                @task
                def load():
                    raise ValueError("x")

                load()
        """
        node = workflows(job=job)["job"]["tasks"]["load"]
        self.assertEqual(node["link_error"], [{"task": ".job.load.on_failure"}])
        out = run(
            """
                _entry.load("job", ".")
                call = {"run": {"id": "r", "logical_date": "2027-01-31T00:00:00Z", "type": "scheduled"}, "params": {}}
                print(testing.run("job.load", **call).log.splitlines()[0])
                for kind in ("ValueError", "timeout", "worker_lost"):
                    print(kind, testing.run("job.load.on_failure", {"id": "t", "error": {"type": kind, "message": "m"}, "kwargs": call}).log.strip())
            """,
            job=job,
        )
        context = "alert load 2027-01-31 scheduled"
        self.assertEqual(
            out.splitlines(),
            [
                f"{context} ValueError('x')", "ValueError ", f"timeout {context} AirflowTaskTimeout('timeout: m')",
                f"worker_lost {context} AirflowException('worker_lost: m')",
            ],
        )  # fmt: skip

    def test_callbacks_of_killed_attempts(self):
        """Callbacks run for each item of a map, for the tasks in a loop, and before another attempt."""
        out = run(
            """
                import json
                from windrow._tasks import _task
                _entry.load("job", ".")
                nodes = {flow["name"]: flow for flow in _manifest.manifest()["workflows"]}["job"]["tasks"]
                print(*(name for name, node in nodes.items() if "link_error" in node))
                for name in ("load", "price", "again.inner"):
                    print(name, *sorted(_task.tasks[f"job.{name}"].describe().keys() & {"on_failure", "on_retry"}))
                call = {"run": {"id": "r", "logical_date": "2027-01-31T00:00:00Z"}, "params": {}, "item": 1, "index": 1}
                failed = {"id": "t1", "error": {"type": "out_of_memory", "message": "m"}, "kwargs": call, "retries": 2}
                for name in ("job.price.on_failure", "job.price.on_retry"):
                    print(testing.run(name, failed).log.strip())
            """,
            job="""
                from airflow.sdk import DAG, task, task_group

                def alert(context):
                    ti = context["ti"]
                    print("alert", ti.task_id, ti.map_index, ti.try_number, ti.state, ti.log_url)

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
                "load again",
                "load on_retry",
                "price on_failure on_retry",
                "again.inner on_failure on_retry",
                "alert price 1 3 failed /#/tasks/t1",
                "alert price 1 3 up_for_retry /#/tasks/t1",
            ],
        )

    def test_conf_of_other_dags(self):
        nodes = workflows(
            job="""
                from airflow.operators.trigger_dagrun import TriggerDagRunOperator
                from airflow.sdk import DAG, task

                with DAG("job"):
                    @task
                    def count(): ...

                    TriggerDagRunOperator(task_id="fixed", trigger_dag_id="other", conf={"n": 1})
                    day = TriggerDagRunOperator(task_id="day", trigger_dag_id="other", conf={"day": "{{ ds }}", "n": count()}, trigger_rule="all_done")
                    day >> TriggerDagRunOperator(task_id="last", trigger_dag_id="other")
            """
        )["job"]["tasks"]
        self.assertEqual(nodes["fixed"]["workflow"], {"name": "other", "params": {"n": 1}})
        self.assertEqual(nodes["day"]["workflow"], {"name": "other", "params": "${tasks.day__conf.result}"})
        conf = nodes["day__conf"]
        self.assertEqual((conf["task"], conf["after"], conf["trigger_rule"]), (".job.day", ["count"], "all_done"))
        self.assertEqual((nodes["day"]["after"], nodes["last"]["after"]), (["day__conf"], ["day"]))

    def test_triggering_events(self):
        out = run(
            """
                _entry.load("job", ".")
                events = [{"asset": "s3:lake-sales", "number": 2, "at": "2027-01-31T00:00:00Z", "extra": {"rows": 3}}]
                print(testing.run("job.read", run={"id": "r", "logical_date": "2027-01-31T00:00:00Z", "events": events}).result)
            """,
            job="""
                from airflow.sdk import DAG, Asset, task

                sales, prices = Asset("s3://lake/sales"), Asset("s3://lake/prices")
                with DAG("job", schedule=(sales | prices)):
                    @task(inlets=[prices])
                    def read(triggering_asset_events, triggering_dataset_events, inlet_events):
                        found = {asset.uri: [event.extra for event in events] for asset, events in triggering_asset_events.items()}
                        return [found, len(triggering_dataset_events), triggering_asset_events[prices], prices in inlet_events]

                    read()
            """,
        )
        self.assertEqual(out.strip(), "[{'s3://lake/sales': [{'rows': 3}]}, 1, [], True]")

    def test_context_of_callbacks(self):
        out = run(
            """
                import os
                os.environ["AIRFLOW__API__BASE_URL"] = "https://windrow.example.com/"
                _entry.load("job", ".")
                event = {"run": "r1", "workflow": "job", "state": "failed", "logical_date": "2027-01-31T02:00:00Z", "error": {"message": "sold out"}}
                print(testing.run("job.on_failure", event).log, end="")
            """,
            job="""
                from airflow.sdk import DAG, task

                def alert(context):
                    ti, run = context["ti"], context["dag_run"]
                    print(run.run_id, run.state, context["ds"], context["reason"], ti.task_id, ti.execution_date.hour, ti.get_dagrun() is run)
                    print(ti.log_url)

                with DAG("job", on_failure_callback=alert):
                    @task
                    def load(): ...

                    load()
            """,
        )
        page = "https://windrow.example.com/#/tasks/01940000-0000-7000-8000-000000000000"
        self.assertEqual(out.splitlines(), ["r1 failed 2027-01-31 sold out load 2 True", page])

    def test_hooks(self):
        files = {
            "job": """
                from airflow.hooks.base import BaseHook
                from airflow.providers.mysql.hooks.mysql import MySqlHook
                from airflow.providers.postgres.hooks.postgres import PostgresHook
                from airflow.sdk import DAG, task

                LAKE_CONN_ID = "lake"

                with DAG("job", default_args={"postgres_conn_id": "shop"}):
                    @task
                    def load():
                        hook = PostgresHook(postgres_conn_id="warehouse")
                        hook.run(["DELETE", "VACUUM"], autocommit=True)
                        hook.insert_rows("t", [(1, 2), (3, 4)], ["a", "b"], commit_every=1, replace=True, replace_index="a")
                        return [hook.get_first("SELECT 1"), PostgresHook("mart").get_records("SELECT %s", (1,))]

                    load()

                def unused():
                    return MySqlHook()
            """,
            "psycopg2": """
                class connect:
                    description, autocommit = (("n",),), False
                    def __init__(self, **options): print(*options.items())
                    def cursor(self): return self
                    def execute(self, *statement): print(*statement)
                    def commit(self): print("commit")
                    def fetchone(self): return [1]
                    def fetchall(self): return [[1]]
                    def close(self): pass
            """,
        }
        out = run(
            """
                from windrow._tasks import _task
                _entry.load("job", ".")
                print(*_task.tasks["job.load"].capabilities)
                done = testing.run("job.load", run={"id": "r1", "logical_date": "2027-01-31T02:00:00Z"})
                print(done.result, done.log)
            """,
            **files,
        )
        names = ("lake", "mart", "mysql_default", "shop", "warehouse")
        warehouse = "('host', 'warehouse') ('user', 'windrow') ('password', 'windrow')"
        insert = "INSERT INTO t (a, b) VALUES (%s, %s) ON CONFLICT (a) DO UPDATE SET b = excluded.b"
        self.assertEqual(
            out.splitlines(),
            [
                " ".join(f"connection:{name}" for name in names), "[[1], [[1]]] " + warehouse, "DELETE", "VACUUM",
                warehouse, f"{insert} (1, 2)", "commit", f"{insert} (3, 4)", "commit", "commit",
                warehouse, "SELECT 1", "commit", warehouse.replace("warehouse", "mart"), "SELECT %s (1,)", "commit", "",
            ],
        )  # fmt: skip


if __name__ == "__main__":
    unittest.main()
