"""Schedules, times and asset events in DAG files."""

import sys
import unittest

from tests.test_airflow import run, workflows


@unittest.skipIf(sys.platform == "wasi", "a sandbox cannot start processes")
class Schedules(unittest.TestCase):
    maxDiff = None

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
