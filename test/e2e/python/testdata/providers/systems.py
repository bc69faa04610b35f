"""Uses Airflow's providers with real servers. Each task checks its own result."""

import contextlib
import pathlib
import urllib.request
from datetime import timedelta

from airflow.providers.amazon.aws.hooks.s3 import S3Hook
from airflow.providers.amazon.aws.operators.s3 import S3CreateObjectOperator
from airflow.providers.amazon.aws.sensors.s3 import S3KeySensor
from airflow.providers.http.operators.http import HttpOperator
from airflow.providers.mysql.hooks.mysql import MySqlHook
from airflow.providers.mysql.operators.mysql import MySqlOperator
from airflow.providers.slack.notifications.slack_webhook import SlackWebhookNotifier
from airflow.providers.slack.operators.slack import SlackAPIPostOperator
from airflow.providers.smtp.operators.smtp import EmailOperator
from airflow.providers.standard.operators.trigger_dagrun import TriggerDagRunOperator
from airflow.providers.standard.sensors.time_delta import TimeDeltaSensor
from airflow.sdk import DAG, BaseHook, task

with DAG("other"):
    task(lambda: None, task_id="work")()

with DAG("systems"):

    @task
    def read_s3():
        assert S3Hook().read_key("a.csv", "reports") == "systems"

    @task
    def read_mysql():
        assert MySqlHook().get_first("SELECT n FROM items") == (7,)

    @task
    def leak_in_xcom(ti=None):
        with contextlib.suppress(Exception):
            ti.xcom_push("key", BaseHook.get_connection("mysql_default").password)

    @task
    def leak_in_url():
        with contextlib.suppress(Exception):
            urllib.request.urlopen(f"http://slack_api_default/?key={BaseHook.get_connection('mysql_default').password}")

    @task
    def use_resources():
        assert len(bytearray(200 << 20)) and pathlib.Path("/opt/airflow/data/out.csv").write_text("1")

    @task(email="team@example.com")
    def fail():
        raise ValueError("sold out")

    put = S3CreateObjectOperator(task_id="put", s3_bucket="reports", s3_key="a.csv", data="{{ dag.dag_id }}")
    put >> S3KeySensor(task_id="find", bucket_name="reports", bucket_key="a.csv") >> read_s3()
    MySqlOperator(task_id="insert", sql=["CREATE TABLE items (n int)", "INSERT INTO items VALUES (7)"]) >> read_mysql()
    EmailOperator(task_id="mail", to="ann@example.com", subject="{{ dag.dag_id }}", html_content="done")
    SlackAPIPostOperator(task_id="post", channel="#data", text="done", on_success_callback=SlackWebhookNotifier(text="{{ ti.task_id }}"))
    TriggerDagRunOperator(task_id="trigger", trigger_dag_id="other", wait_for_completion=True)
    HttpOperator(task_id="get", method="GET", endpoint="items", deferrable=True)
    TimeDeltaSensor(task_id="wait", delta=timedelta(seconds=5), deferrable=True)
    leak_in_xcom(), leak_in_url(), use_resources(), fail()
