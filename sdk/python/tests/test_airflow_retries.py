"""Retries, time limits and callbacks of the tasks in DAG files."""

import sys
import unittest

from tests.test_airflow import run


@unittest.skipIf(sys.platform == "wasi", "a sandbox cannot start processes")
class Retries(unittest.TestCase):
    maxDiff = None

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
