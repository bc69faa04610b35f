"""Small DAGs that run in Airflow 2, in Airflow 3 and in Windrow. The states of their tasks, and what they pass to see(), must be equal.

After a change, run make airflow-record.
"""

import dataclasses
import datetime as dt
import decimal
import json
import os
import pathlib
import sys
import urllib.request
import uuid

import pendulum
from airflow import DAG
from airflow.decorators import task, task_group
from airflow.exceptions import AirflowFailException, AirflowSkipException
from airflow.hooks.base import BaseHook
from airflow.models import BaseOperator, Variable
from airflow.operators.bash import BashOperator
from airflow.operators.empty import EmptyOperator
from airflow.operators.latest_only import LatestOnlyOperator
from airflow.operators.python import BranchPythonOperator, PythonOperator, ShortCircuitOperator, get_current_context
from airflow.operators.trigger_dagrun import TriggerDagRunOperator
from airflow.providers.common.sql.operators.sql import BranchSQLOperator, SQLCheckOperator, SQLColumnCheckOperator, SQLExecuteQueryOperator
from airflow.providers.common.sql.sensors.sql import SqlSensor
from airflow.providers.http.hooks.http import HttpHook
from airflow.providers.http.operators.http import HttpOperator
from airflow.providers.http.sensors.http import HttpSensor
from airflow.providers.postgres.hooks.postgres import PostgresHook
from airflow.sensors.base import PokeReturnValue
from airflow.sensors.bash import BashSensor
from airflow.sensors.date_time import DateTimeSensor, DateTimeSensorAsync
from airflow.sensors.external_task import ExternalTaskSensor
from airflow.sensors.python import PythonSensor
from airflow.timetables.interval import CronDataIntervalTimetable
from airflow.timetables.trigger import CronTriggerTimetable
from airflow.utils import timezone
from airflow.utils.edgemodifier import Label
from airflow.utils.task_group import TaskGroup

IS_OLD = os.environ["AIRFLOW_VERSION"].startswith("2")
DAY = "2026-03-04T05:00:00Z"
START = timezone.datetime(2026, 1, 1)


def text(value):
    """Returns a value with its type. Airflow's lazy values and its classes of times count as what they stand for."""
    value = getattr(value, "__wrapped__", value)
    if isinstance(value, dt.datetime):
        return f"datetime({value.isoformat()})"
    if isinstance(value, dict):
        return "{" + ", ".join(f"{key!r}: {text(item)}" for key, item in sorted(value.items())) + "}"
    if isinstance(value, list) or type(value).__name__.startswith("Lazy"):
        return "[" + ", ".join(map(text, value)) + "]"
    return repr(value)


def case(*runs, **options):
    """Makes a DAG of a function. Each run has a date, or a time at which it is due, and can have a conf or belong to another DAG."""

    def define(function):
        name = options.pop("dag_id", function.__name__)

        def see(*values):
            urllib.request.urlopen(f"{os.environ['NOTES']}/notes/{name}", " ".join(map(text, values)).encode()).close()

        wanted = [{"dag": name, **({} if "due" in run else {"date": DAY}), **run} for run in runs or [{}] if run is not None]
        given = {key: value(see) if key.endswith("callback") else value for key, value in options.items()}
        with DAG(name, description=json.dumps(wanted), **{"schedule": None, "start_date": START, "catchup": False, "is_paused_upon_creation": True, **given}):
            function(see)

    return define


def show(see, *values, name="show", **options):
    """Adds a task that sees values, which can be results and templates."""
    return PythonOperator(task_id=name, python_callable=see, op_args=values, **options)


def step(name, result=None, **options):
    """Adds a task that returns a value or raises an exception."""

    def work():
        if isinstance(result, Exception):
            raise result
        return result

    return PythonOperator(task_id=name, python_callable=work, **options)


def attempt(function):
    try:
        return function()
    except Exception:
        return "error"


# Variables and connections


@case()
def variables(see):
    @task
    def read():
        name = "st" + "age"
        see(Variable.get(name, "dev"), Variable.get(key="stage", default_var="dev"), Variable.get("limits"), Variable.get("batch") * 2)
        see(Variable.get("limits", deserialize_json=True), Variable.get("missing", None), attempt(lambda: Variable.get("missing")))

    read() >> show(see, "{{ var.value.stage }} {{ var.json.limits.rows }} {{ var.value.get('missing', 'none') }} {{ var.value.batch }}")


@case()
def variable_set(see):
    @task
    def write():
        Variable.set("cursor", "5")
        Variable.set("seen", {"ids": [1]}, serialize_json=True)
        Variable.set("gone", "1")
        Variable.delete("gone")
        see(Variable.get("cursor"))

    write() >> task(lambda: see(Variable.get("cursor"), Variable.get("seen", deserialize_json=True), Variable.get("gone", "no")), task_id="read")()


@case()
def connections(see):
    @task
    def read():
        found = BaseHook.get_connection("a" + "pi")
        see(found.conn_id, found.conn_type, found.host, found.login, found.extra_dejson, attempt(lambda: BaseHook.get_connection("missing")))

    read() >> show(see, "{{ conn.api.login }} {{ conn.api.extra_dejson.project }} {{ conn.postgres_default.schema }}")


@case()
def password_as_data(see):
    task(lambda: see(BaseHook.get_connection("api").password), task_id="read")()


# XComs


@dataclasses.dataclass
class Point:
    x: int


@case()
def xcom_types(see):
    values = {
        "time": dt.datetime(2026, 1, 2, tzinfo=dt.timezone.utc), "date": dt.date(2026, 1, 2), "span": dt.timedelta(hours=1), "set": {1},
        "decimal": decimal.Decimal("1.50"), "tuple": (1, 2), "nested": {"pair": (1, 2), "ids": {3}}, "keys": {1: "a"}, "false": False, "empty": "",
        "zone": pendulum.datetime(2026, 1, 2, tz="Europe/Berlin"), "float": 1.5, "frozen": frozenset("a"), "none": None,
        "marker": {"__type__": "xcoms", "value": 1},
    }  # fmt: skip
    push = task(lambda ti=None: [attempt(lambda: ti.xcom_push(name, value)) for name, value in values.items()], task_id="push")()
    task(lambda errors, ti=None: [see(name, error or ti.xcom_pull("push", key=name)) for name, error in zip(values, errors)], task_id="pull")(push)


@case()
def xcom_odd_values(see):
    show(see, step("keys", {True: 1, None: 2, 1.5: 3}).output, step("text", "{{ ds }}").output, step("zero", 0).output, step("empty", []).output)


@case()
def xcom_refused(see):
    step("object", object())


def xcom_table(see):
    @task
    def first():
        import pandas

        return pandas.DataFrame({"a": [1, 2, 3], "b": [4.5, None, 6]})

    task(lambda table: see(type(table).__name__, table.to_csv(), [str(kind) for kind in table.dtypes]), task_id="show")(first())


if not IS_OLD:  # it needs pyarrow, whose current version does not work with the packages of its image
    case()(xcom_table)


@case()
def pandas_of_image(see):
    @task
    def work():
        import pandas

        rows = [{"name": " tea ", "price": 2.5}, {"name": None, "price": None}]
        see("missing text", pandas.json_normalize(rows).to_dict("records")[1]["name"])
        frame = pandas.DataFrame(rows)
        frame["price"].fillna(0, inplace=True)
        see("filled in place", frame["price"].tolist())
        see("seconds", int((pandas.to_datetime(pandas.Series(["2025-03-01 12:00:00"])).astype("int64") // 10**9)[0]))

    work()


@case()
def xcom_keys(see):
    @task(multiple_outputs=True)
    def first(ti=None):
        ti.xcom_push(key="day", value="monday")
        ti.xcom_push(key="rows", value=[{"id": n, "name": "x" * 60} for n in range(5000)])
        see(ti.xcom_pull(task_ids="first", key="day"))
        return {"path": "a.csv"}

    @task
    def pull(path, ti=None):
        see("key alone", ti.xcom_pull(key="day"))
        see(path, len(ti.xcom_pull(task_ids="first", key="rows")), ti.xcom_pull("first", key="path"), ti.xcom_pull("first"))
        see("missing", ti.xcom_pull("first", key="no"), ti.xcom_pull("first", key="no", default=7), ti.xcom_pull("nobody"))
        see("several", ti.xcom_pull(["middle", "first"]), ti.xcom_pull(["middle"]), ti.xcom_pull(["middle", "quiet"]))

    result = first()
    result >> step("middle", 2) >> step("quiet", 3, do_xcom_push=False) >> pull(result["path"])


@case()
def xcom_after_failure(see):
    @task
    def first(ti=None):
        ti.xcom_push(key="reason", value="3 bad rows")
        ti.xcom_push(key="rows", value=[str(uuid.uuid4()) for _ in range(5000)])
        raise ValueError("the check has failed")

    first() >> show(see, "{{ ti.xcom_pull('first', key='reason') }} {{ ti.xcom_pull('first', key='rows') | length }}", trigger_rule="all_done")


@case()
def xcom_of_earlier_try(see):
    @task(retries=1, retry_delay=dt.timedelta(0))
    def work(ti=None):
        see(ti.try_number, ti.max_tries, ti.xcom_pull("work", key="mark"))
        ti.xcom_push("mark", 1)
        assert ti.try_number == 2

    work()


@case({"date": "2026-03-02T00:00:00Z"}, {"date": "2026-03-03T00:00:00Z"}, {})
def xcom_prior_dates(see):
    @task
    def work(ds=None, ti=None):
        see(ds, ti.xcom_pull(task_ids="work", key="cursor", include_prior_dates=True))
        ti.xcom_push(key="cursor", value=ds)

    work()


# Maps


@case()
def map_gaps(see):
    @task
    def check(x, ti=None):
        if x == 2:
            raise AirflowSkipException
        if x % 2:
            ti.xcom_push("odd", x)
        return x if x < 4 else None

    @task(trigger_rule="none_failed")
    def total(values, ti=None):
        see("values", values)
        see("key", ti.xcom_pull(task_ids="check", key="odd"))
        see("pulled", ti.xcom_pull(task_ids="check"))
        see("indexes", ti.xcom_pull("check", map_indexes=2), ti.xcom_pull("check", map_indexes=[0, 2]))

    total(check.expand(x=[1, 2, 3, 4]))


@case()
def map_forms(see):
    pair = task(lambda a, b: [a, b], task_id="pair")
    numbers, letters = step("numbers", [1, 2]).output, step("letters", {"k": "v"}).output
    show(see, "product", pair.expand(a=numbers, b=["x", "y"]), name="product")
    show(see, "dict", pair.partial(a=0).expand(b=letters), name="dict")
    show(see, "kwargs", pair.expand_kwargs(numbers.map(lambda n: {"a": n, "b": -n})), name="kwargs")
    show(see, "zip", pair.partial(a=0).expand(b=numbers.zip(numbers)), name="zip")
    show(see, "bash", BashOperator.partial(task_id="echo").expand(bash_command=["echo {{ ds }}", "echo {{ ti.map_index }}"]).output, name="bash")
    pair.partial(a=0).expand(b=step("nothing", []).output) >> step("after_nothing")


@case()
def map_failure(see):
    inverse = task(lambda x: 1 // x, task_id="inverse").expand(x=[1, 0])
    inverse >> step("next")
    show(see, inverse, trigger_rule="all_done")
    task(lambda x: x, task_id="each").expand(x=step("no_list", 5).output)


@case()
def map_group(see):
    @task_group
    def each(n):
        small, large = task(lambda n: n + 10, task_id="small")(n), task(lambda n: n + 100, task_id="large")(n)
        task.branch(lambda n: "each.small" if n == 1 else "each.large", task_id="which")(n) >> [small, large]
        return task(lambda a, b: a or b, task_id="join", trigger_rule="none_failed_min_one_success")(small, large)

    show(see, each.expand(n=[1, 2]))


@case()
def map_group_rules(see):
    @task_group
    def each(n):
        inverse = task(lambda n: 2 // n, task_id="inverse")(n)
        show(see, "next", inverse, name="next")
        inverse >> show(see, "failed", n, name="failed", trigger_rule="one_failed")
        return inverse

    show(see, each.expand(n=[2, 0, 1]), trigger_rule="all_done")


@case()
def map_short_circuit(see):
    @task_group
    def each(n):
        task.short_circuit(lambda n: n, task_id="check")(n) >> step("next") >> show(see, n, trigger_rule="all_done")

    each.expand(n=[0, 1])


@case()
def map_templates(see):
    task(lambda a, b: see(a, b), task_id="function").partial(a="{{ ds }}").expand(b=["{{ ds_nodash }}"])
    PythonOperator.partial(task_id="operator", python_callable=see).expand(op_args=[["{{ ds }}"], [step("text", "{{ ts }}").output]])
    show(see, "single", task(lambda x: x, task_id="one").expand(x=[5]), "{{ ti.xcom_pull('one') | string | length > 1 }}", name="single")
    show(see, "nothing", task(lambda x: None, task_id="none").expand(x=[1, 2]), name="nothing")


@case()
def map_branch(see):
    task.short_circuit(lambda n: n, task_id="check").expand(n=[0, 1]) >> task(lambda n: see(n), task_id="next").expand(n=[0, 1])


# The order of tasks


@case()
def branches(see):
    choose = BranchPythonOperator(task_id="choose", python_callable=lambda: "a")
    join = show(see, choose.output, trigger_rule="none_failed_min_one_success")
    choose >> [step("a"), step("b")] >> join
    choose >> join
    task.branch(lambda: None, task_id="none")() >> step("c") >> step("d")
    task.branch(lambda: "nobody", task_id="wrong")() >> step("e")
    with TaskGroup("load") as load:
        step("x") >> step("y")
    task.branch(lambda: ["load"], task_id="group")() >> [load, step("f")]


@case()
def short_circuits(see):
    ShortCircuitOperator(task_id="all", python_callable=lambda: False) >> step("a") >> step("b", trigger_rule="all_done")
    ShortCircuitOperator(task_id="next", python_callable=lambda: [], ignore_downstream_trigger_rules=False) >> step("c") >> step("d", trigger_rule="all_done")
    show(see, ShortCircuitOperator(task_id="open", python_callable=lambda: [1]).output)


@case()
def trigger_rules(see):
    good, bad, left = step("good"), step("bad", ValueError()), step("left", AirflowSkipException())
    for rule in "all_success all_failed all_done all_skipped one_success one_failed one_done none_failed none_skipped none_failed_min_one_success".split():
        for name, before in {"gb": [good, bad], "gl": [good, left], "l": [left], "b": [bad]}.items():
            before >> EmptyOperator(task_id=f"{rule}_{name}", trigger_rule=rule)


@case()
def teardowns(see):
    create = step("create", "cluster")
    create >> step("work", ValueError()) >> show(see, create.output).as_teardown(setups=create)


@case()
def teardown_failure(see):
    step("work") >> step("clean", ValueError()).as_teardown()


@case()
def setups(see):
    create, other = step("create", ValueError()), step("other")
    create >> step("work") >> step("late", trigger_rule="all_success") >> step("clean").as_teardown(setups=create)
    with TaskGroup("inner") as inner:
        start = step("start")
        start >> step("work") >> step("stop", ValueError()).as_teardown(setups=start)
    other >> inner >> step("after")


@case()
def exits(see):
    task(lambda: sys.exit(0), task_id="zero")() >> step("a")
    step("many", AirflowSkipException("a", "b")) >> step("b")


@case({"due": "2026-03-04T00:00:00Z"}, {"date": "2026-03-05T07:00:00Z"}, schedule="@daily")
def latest_only(see):
    LatestOnlyOperator(task_id="latest") >> show(see, "{{ ds }}")


@case(dag_id="01.daily-load")
def names(see):
    for name in ("1st", "a.b", "a_b", "a-b", "a__b"):
        show(see, "{{ dag.dag_id }} {{ task.task_id }} {{ task_instance_key_str }}", name=name)


# Dates and the context

DATES = "{{ ds }} {{ ts }} {{ ts_nodash }} {{ data_interval_start }} {{ data_interval_end }} {{ dag_run.run_type == 'manual' }}"
OLD_DATES = "{{ execution_date }} {{ prev_ds }} {{ next_ds }} {{ yesterday_ds }} {{ tomorrow_ds_nodash }} {{ prev_execution_date }} {{ run_id }}"
SCHEDULES = {
    "cron": ("0 5 * * *", DAY),
    "monthly": ("@monthly", "2026-03-01T00:00:00Z"),
    "weekdays": ("0 5 * * 1-5", "2026-03-02T05:00:00Z"),
    "two_weeks": (dt.timedelta(weeks=2), "2026-01-29T00:00:00Z"),
    "trigger": (CronTriggerTimetable("0 5 * * *", timezone="UTC", interval=dt.timedelta(days=7)), DAY),
    "hours": (CronDataIntervalTimetable("0 */6 * * *", timezone="Europe/Berlin"), "2026-03-29T04:00:00Z"),
    "summer": (CronDataIntervalTimetable("0 0 * * *", timezone="Europe/Berlin"), "2026-03-29T22:00:00Z"),
}
for kind, (schedule, due) in SCHEDULES.items():
    case({"due": due}, {"date": "2026-04-08T07:30:00Z"}, dag_id=f"dates_{kind}", schedule=schedule)(lambda see: show(see, DATES, OLD_DATES * IS_OLD))


@case({"due": "2026-03-02T05:00:00Z"}, {"due": "2026-03-03T05:00:00Z", "conf": {"fail": True}}, {"due": DAY}, schedule="0 5 * * *")
def previous_success(see):
    @task
    def work(ds=None, prev_data_interval_start_success=None, prev_data_interval_end_success=None, prev_start_date_success=None, dag_run=None):
        see(ds, prev_data_interval_start_success, prev_data_interval_end_success, bool(prev_start_date_success))
        assert not dag_run.conf

    work()


@case()
def task_dates(see):
    show(see, "retired", name="retired", end_date=timezone.datetime(2026, 2, 1))
    show(see, "planned", name="planned", start_date=timezone.datetime(2026, 4, 1))
    show(see, "current")


@case({"date": "2025-12-01T00:00:00Z"}, {}, {"date": "2026-05-01T00:00:00Z"}, end_date=timezone.datetime(2026, 4, 1))
def dag_dates(see):
    show(see, "{{ ds }}")


@case({}, {"date": "2026-03-05T00:00:00Z", "conf": {"full": True, "other": 1}}, params={"full": False, "team": "sales"})
def parameters(see):
    task(lambda dag_run=None, params=None: see(dag_run.conf or {}, dict(params)), task_id="read", params={"team": "own"})()


@case()
def context(see):
    @task
    def read(**given):
        names = "conn dag dag_run ds_nodash inlets logical_date macros map_index_template outlet_events params prev_end_date_success task var"
        old = "conf execution_date next_ds next_execution_date prev_ds prev_execution_date_success test_mode triggering_dataset_events"
        see([name for name in f"{names} {old}".split() if name not in given], get_current_context()["ds"], given["run_id"].startswith("manual__"))
        see([os.environ.get(f"AIRFLOW_CTX_{name}") for name in ("DAG_ID", "TASK_ID")], given["ti"].map_index, given["task"].owner)

    read()


@case(user_defined_macros={"shop": "north"}, user_defined_filters={"twice": lambda value: value * 2})
def templates(see):
    class Where:
        template_fields = ("path",)

        def __init__(self, path):
            self.path = path

    class Copy(BaseOperator):
        template_fields = ("source",)

        def __init__(self, source, target, **kwargs):
            super().__init__(**kwargs)
            self.source, self.target = source, target

        def execute(self, context):
            see(self.source.path, self.target)

    Copy(task_id="copy", source=Where("in/{{ ds }}.csv"), target="{{ ds }}")
    show(see, {"a": ["{{ shop | twice }}"]}, "{{ macros.ds_add(ds, -7) }} {{ macros.ds_format(ds, '%Y-%m-%d', '%d.%m.') }} {{ logical_date | ds_nodash }}\n")
    show(see, "{{ logical_date - macros.dateutil.relativedelta.relativedelta(months=1) }} {{ logical_date.start_of('month') }}", name="months")
    show(see, "{{ missing }}", name="undefined")


@case(render_template_as_native_obj=True)
def native_templates(see):
    step("first", {"a": 1}) >> show(see, "{{ ti.xcom_pull('first') }}", "{{ 1 + 1 }}", "{{ ds }}")


# Callbacks


def reporter(see, name):
    return lambda context: see(name, context["ti"].task_id, context["ti"].try_number, context["ds"], repr(context.get("exception")), Variable.get("stage"))


@case()
def callbacks(see):
    options = {f"on_{name}_callback": reporter(see, name) for name in ("execute", "success", "failure", "retry", "skipped")}
    for name, result in {"good": 1, "bad": ValueError("no"), "fatal": AirflowFailException("never"), "left": AirflowSkipException()}.items():
        step(name, result, retries=1, retry_delay=dt.timedelta(0), **options)


@case()
def hooks_of_tasks(see):
    class Checked(BaseOperator):
        def execute(self, context):
            return 1

        def post_execute(self, context, result=None):
            see("method", result)

    def hooks(name):
        return {"task_id": name, "pre_execute": lambda c: see(name, "before"), "post_execute": lambda c, result: see(name, "after", result)}

    Checked(**hooks("own"))
    BashOperator(bash_command="echo 1", on_execute_callback=lambda c: see("started"), **hooks("shell"))


@case()
def callback_error(see):
    show(see, "charged", on_success_callback=[lambda context: 1 / 0, lambda context: see("second")], retries=2, retry_delay=dt.timedelta(0)) >> step("next")


@case({"conf": {"team": "sales"}}, params={"team": "none"}, on_failure_callback=lambda see: lambda c: see(c["dag_run"].conf, c["reason"], c["dag"].dag_id))
def dag_failure(see):
    step("work", ValueError())


@case(on_success_callback=lambda see: lambda c: see(c["run_id"][:8], Variable.get("stage"), PostgresHook().get_first("select 1")))
def dag_success(see):
    step("work")


@case()
def time_limit(see):
    import time

    task(lambda: time.sleep(30), task_id="slow", execution_timeout=dt.timedelta(seconds=1), on_failure_callback=lambda c: see(type(c["exception"]).__name__))()


# Sensors and other DAGs


@case()
def sensors(see):
    never = {"python_callable": lambda: False, "poke_interval": 0.2, "timeout": 0.5}
    PythonSensor(task_id="hard", retries=1, retry_delay=dt.timedelta(0), on_retry_callback=lambda c: see("retry"), **never) >> step("a")
    PythonSensor(task_id="soft", soft_fail=True, mode="reschedule", **never) >> step("b")
    PythonSensor(task_id="broken", python_callable=lambda: 1 / 0, soft_fail=True)
    show(see, task.sensor(lambda: PokeReturnValue(True, "found"), task_id="value")())
    DateTimeSensor(task_id="past", target_time="{{ logical_date.replace(hour=6) }}")
    DateTimeSensorAsync(task_id="deferred", target_time="{{ macros.datetime.utcnow() + macros.timedelta(seconds=2) }}") >> step("c")


@case()
def sensor_limits(see):
    DateTimeSensor(task_id="soon", target_time="{{ macros.datetime.utcnow() + macros.timedelta(seconds=2) }}", poke_interval=1, timeout=600)
    DateTimeSensor(task_id="late", target_time="2100-01-01", poke_interval=0.5, execution_timeout=dt.timedelta(seconds=2))


@case(None)
def source(see):
    step("orders", 5), step("prices", ValueError())


@case({"dag": "source"}, {"dag": "source", "date": "2026-03-04T06:00:00Z"}, {})
def external_tasks(see):
    def wait(name, **options):
        ExternalTaskSensor(task_id=name, external_dag_id="source", poke_interval=0.2, timeout=1, **options)

    wait("one", external_task_id="orders")
    wait("both", external_task_ids=["orders", "prices"])
    wait("allowed", external_task_id="prices", allowed_states=["failed"])
    wait("skips", external_task_id="prices", skipped_states=["failed"])
    wait("run", failed_states=["failed"])
    wait("later", external_task_id="orders", execution_delta=dt.timedelta(hours=-1))
    wait("computed", external_task_id="orders", execution_date_fn=lambda day: day.replace(hour=6))
    wait("absent", external_task_id="orders", execution_delta=dt.timedelta(hours=1))


@case(None)
def target(see):
    show(see, "{{ ds }} {{ dag_run.conf }} {{ run_id }}") >> step("fail", ValueError())


@case()
def trigger(see):
    options = {"logical_date": "2026-02-01T00:00:00+00:00", "conf": {"day": "{{ ds }}"}, "trigger_run_id": "chosen", "trigger_dag_id": "target"}
    first = TriggerDagRunOperator(task_id="start", **options)
    first >> show(see, first.output["trigger_run_id"]) >> TriggerDagRunOperator(task_id="again", skip_when_already_exists=True, **options)


# Providers


@case()
def bash(see):
    show(see, BashOperator(task_id="lines", bash_command="echo a; echo $DAY $AIRFLOW_CTX_TASK_ID", env={"DAY": "{{ ds }}"}).output)
    BashOperator(task_id="skip", bash_command="exit 99")
    BashOperator(task_id="fail", bash_command="exit 3")
    show(see, task.bash(lambda: "echo {{ ds_nodash }}", task_id="decorated")(), name="show_decorated")


@case()
def files(see):
    name = f"/tmp/{os.path.basename(os.environ['NOTES'])}.csv"
    write = task(lambda: pathlib.Path(name).write_text("b\na\n"), task_id="write")()
    sort = BashOperator(task_id="sort", bash_command=f"sort {name} > {name}.new; head -n 1 {pathlib.Path(__file__).with_name('query.sql')}")
    task(lambda line: see(line, pathlib.Path(f"{name}.new").read_text()), task_id="read")(write >> sort.output)


@case()
def bash_program(see):
    show(see, BashOperator(task_id="run", bash_command="perl -e 'print 6 * 7' | tail -n 1").output)


@case()
def bash_hidden_program(see):
    show(see, BashOperator(task_id="run", bash_command="echo $(perl -e 'print 6 * 7' 2>/dev/null)").output)


@case()
def bash_in_function(see):
    task(lambda **context: see("once") or BashOperator(task_id="inner", bash_command="true").execute(context), task_id="outer")()


@case()
def bash_folders(see):
    folder = pathlib.Path(__file__).parent
    show(see, BashOperator(task_id="deep", bash_command=f"cd {folder.parent} && head -n 1 {folder.name}/*.sql").output)
    show(see, BashOperator(task_id="variable", bash_command="ls $FOLDER | grep -c sql", env={"FOLDER": str(folder)}, append_env=True).output, name="count")


@case()
def process(see):
    task(lambda: see(os.system("exit 3"), os.popen("echo 1").read()), task_id="system")()


@case()
def sql(see):
    def query(name, text, **options):
        return SQLExecuteQueryOperator(task_id=name, conn_id="postgres_default", sql=text, **options)

    show(see, query("rows", "select 7 as id, '{{ ds }}'::date, 1.5::numeric, %(item)s::text", parameters={"item": "tea"}).output)
    show(see, query("file", "query.sql", split_statements=True, return_last=False).output, name="show_file")
    query("vacuum", "VACUUM pg_am", autocommit=True)
    SQLCheckOperator(task_id="check", conn_id="postgres_default", sql="select 0")
    SQLColumnCheckOperator(task_id="columns", conn_id="postgres_default", table="pg_am", column_mapping={"amname": {"null_check": {"equal_to": 0}}})
    BranchSQLOperator(task_id="branch", conn_id="postgres_default", sql="select 1", follow_task_ids_if_true=["a"], follow_task_ids_if_false=["b"]) >> [step("a"), step("b")]
    SqlSensor(task_id="sensor", conn_id="postgres_default", sql="select 0", poke_interval=0.2, timeout=0.5, soft_fail=True)


@case()
def sql_hook(see):
    @task
    def work():
        hook = PostgresHook()
        hook.run(["drop table if exists items", "create table items (price numeric, n int)"])
        hook.insert_rows("items", [(1.5, 2)])
        see(hook.get_records("select * from items"), hook.get_sqlalchemy_engine().dialect.name)
        see(str(hook.get_df("select * from items").price.dtype))

    work()


@case()
def sql_without_commit(see):
    @task
    def work():
        import sqlalchemy

        with PostgresHook().get_sqlalchemy_engine().connect() as connection:
            connection.execute(sqlalchemy.text("create table uncommitted (n int)"))
        see(PostgresHook().get_first("select count(*) from pg_tables where tablename = 'uncommitted'"))

    work()


@case()
def sql_with_commit(see):
    @task
    def work():
        import sqlalchemy

        engine = PostgresHook().get_sqlalchemy_engine()
        with engine.begin() as connection:
            connection.execute(sqlalchemy.text("create table committed (n int)"))
        with engine.connect() as connection, connection.begin() as transaction:
            connection.execute(sqlalchemy.text("insert into committed values (1)"))
            transaction.rollback()
        engine.connect().execution_options(isolation_level="AUTOCOMMIT").execute(sqlalchemy.text("insert into committed values (2)"))
        see(engine.connect().execute(sqlalchemy.text("select sum(n) from committed")).scalar())

    work()


@case()
def http(see):
    get = {"http_conn_id": "api", "endpoint": "items", "method": "GET"}
    plain = HttpOperator(task_id="plain", data={"day": "{{ ds }}"}, log_response=True, response_check=lambda r: r.ok, **get)
    show(see, plain.output, HttpOperator(task_id="some", response_filter=lambda r: r.json()["items"], **get).output)
    HttpOperator(task_id="missing", **{**get, "endpoint": "nothing"})
    HttpSensor(task_id="sensor", response_check=lambda r: r.json()["items"], **get)
    task(lambda: see(HttpHook("GET", "api").run("items").json()), task_id="hook")()


@case()
def xcom_exact(see):
    values = {
        "order": {"b": 1, "a": 2}, "numbers": [1.0, 2**62 + 1, 1e22, -0.0], "text": "<é\u2028>", "json": '{"a": 1}',
        "naive": dt.datetime(2026, 1, 2, 3), "aware": dt.datetime(2026, 1, 2, tzinfo=dt.timezone.utc), "inner": ([(1, 2)], {1: 2}),
        "zone": pendulum.datetime(2026, 1, 2, tz="Europe/Berlin"), "whole": decimal.Decimal("1E+2"),
    }  # fmt: skip
    for name, value in values.items():
        task(lambda name, value: see(name, type(value).__name__, str(value)), task_id=f"show_{name}")(name, step(name, value).output)


@case()
def xcom_overwritten(see):
    @task(post_execute=lambda c, result: see("hook", c["ti"].xcom_pull("first")), on_success_callback=lambda c: c["ti"].xcom_push("late", 1))
    def first(ti=None):
        ti.xcom_push("return_value", 1)
        ti.xcom_push("empty", None)
        return 2

    @task
    def pull(ti=None):
        see("late", ti.xcom_pull("first", key="late"), ti.xcom_pull("first", key="empty", default=7))
        see("alone", ti.xcom_pull())
        see("none", ti.xcom_pull([]))
        see("twice", ti.xcom_pull(["first", "first"]))

    first() >> pull()


@case()
def xcom_rescheduled(see):
    @task.sensor(mode="reschedule", poke_interval=0.2)
    def wait(ti=None):
        see(ti.xcom_pull("wait", key="mark"))
        ti.xcom_push("mark", 1)
        return Variable.get("poked", None) or Variable.set("poked", "1")

    wait()


@case(default_args={"owner": "ann", "params": {"x": 1, "y": 1}}, params={"x": 2, "z": 2})
def default_arguments(see):
    def read(n=0, table="own"):
        context = get_current_context()
        see(context["task"].task_id, table, dict(context["params"]), context["task"].owner)

    task(read, task_id="plain")()
    task(lambda n: read(n), task_id="each").expand(n=[1])
    task(read, task_id="own", default_args={"params": {"z": 4}}, params={"z": 5})()
    with TaskGroup("outer", default_args={"owner": "bob", "params": {"y": 3}}):
        task(read, task_id="plain")()
        task(lambda n: read(n), task_id="each").expand(n=[1])
        with TaskGroup("inner", default_args={"table": "b"}):
            task(read, task_id="plain")()


@case()
def group_edges(see):
    a, b = step("a"), step("b")
    with TaskGroup("late") as late:
        a >> late >> b
        step("x")
    with TaskGroup("one") as one:
        inside = step("x")
        last = step("y")
    with TaskGroup("two") as two:
        first = step("x")
        step("y")
    inside >> Label("text") >> first
    step("c") >> Label("text") >> last
    step("d") >> one >> TaskGroup("empty") >> step("e")
    step("f") << TaskGroup("void") << two
    for name in ("n", "n__5", "n"):
        task(lambda: None, task_id=name)()
    task(lambda dag=None: [see(one.task_id, sorted(one.upstream_task_ids)) for one in dag.tasks], task_id="show")()


@case()
def task_dates_of_leaves(see):
    step("bad", ValueError()) >> step("retired", end_date=timezone.datetime(2026, 2, 1), trigger_rule="all_done")


@case({"date": "2025-12-01T00:00:00Z"})
def task_dates_before_dag(see):
    show(see, "ran", start_date=timezone.datetime(2025, 1, 1))


@case({"conf": {"n": None, "given": "{{ ds }}", "deep": {"b": 1.0, "a": 2}}}, params={"n": 1, "pair": (1, 2), "deep": {"c": 3}})
def parameter_values(see):
    show(see, "{{ params.n }} {{ params.given }} {{ params.pair }} {{ params.deep | dictsort }}", "{{ dag_run.conf.get('pair') }}")


@case()
def changed_later(see):
    each = PythonOperator.partial(task_id="each", python_callable=lambda n, task: see(task.retries, task.owner)).expand(op_args=[[1]])
    each.retries, each.on_success_callback = 2, [lambda c: see("callback")]
    late = show(see, "late")
    late.trigger_rule = "all_done"
    step("bad", ValueError()) >> late


@case()
def bash_places(see):
    first = BashOperator(task_id="first", bash_command="echo 1 > here.txt; echo out; echo err >&2")
    second = BashOperator(task_id="second", bash_command="ls | wc -l")
    first >> second
    show(see, first.output, second.output, BashOperator(task_id="blank", bash_command="echo a; echo").output)
    show(see, BashOperator(task_id="date", bash_command="date -d '{{ ds }} -1 day' +%Y%m%d").output, name="show_date")
    task(lambda line: see(len(line)), task_id="size")(BashOperator(task_id="long", bash_command="seq 40000 | tr -d '\\n'").output)


@case()
def callback_states(see):
    def report(context):
        ti = context["ti"]
        see(ti.task_id, getattr(ti.state, "value", ti.state), ti.xcom_pull(ti.task_id), context["task"].op_args)

    PythonOperator(task_id="good", python_callable=lambda x: x, op_args=["{{ ds }}"], on_success_callback=report)
    PythonOperator(task_id="bad", python_callable=lambda x: x, op_args=["{{ no }}"], on_failure_callback=report)
    step("start", on_execute_callback=lambda c: 1 / 0)


@case()
def map_lazy(see):
    each = task(lambda x: x, task_id="each").expand(x=[1, None, 3])
    task(lambda x, ti=None: see("item", ti.map_index, x), task_id="next").expand(x=each)


@case()
def variable_values(see):
    @task
    def work():
        Variable.set("blank", "")
        Variable.set("Odd.key-1", "null")
        see(Variable.get("blank", "default"), Variable.get("Odd.key-1", "default"), Variable.get("no", "{}", deserialize_json=True))

    work()


@case()
def trigger_memory(see):
    from waits import Counts

    class Waits(BaseOperator):
        def execute(self, context):
            self.defer(trigger=Counts(), method_name="end")

        def end(self, context, event):
            see(event)

    Waits(task_id="wait")


@case(None)
def undated(see):
    @task
    def read(dag_run=None, **context):
        names = "ds ts logical_date data_interval_start data_interval_end prev_data_interval_end_success prev_start_date_success task_instance_key_str"
        see([name for name in names.split() if name in context], bool(dag_run.logical_date), bool(dag_run.data_interval_end))

    read()


@case()
def trigger_undated(see):
    TriggerDagRunOperator(task_id="start", trigger_dag_id="undated", logical_date=None)


def append(name):
    with open(f"/tmp/{os.path.basename(os.environ['NOTES'])}.{name}", "a+") as file:
        file.write("x")
        return file.tell()


@case({}, {"date": "2026-03-05T00:00:00Z"})
def files_of_other_run(see):
    task(lambda: see(append("runs")), task_id="add")()


@case({}, {"date": "2026-03-05T00:00:00Z"})
def files_of_other_shell(see):
    name = f"/tmp/{os.path.basename(os.environ['NOTES'])}.shell"
    show(see, BashOperator(task_id="add", bash_command=f"echo x >> {name}; wc -l < {name}").output)


@case({}, {"date": "2026-03-05T00:00:00Z"})
def files_listed(see):
    folder = pathlib.Path(f"/tmp/{os.path.basename(os.environ['NOTES'])}.listed")
    write = task(lambda ds=None: folder.mkdir(exist_ok=True) or (folder / ds).write_text(""), task_id="write")()
    write >> task(lambda: see(len(list(folder.glob("2026*")))), task_id="count")()


@case()
def files_of_failure(see):
    task(lambda: append("failed") / 0, task_id="fail")() >> task(lambda: see(append("failed")), task_id="read", trigger_rule="all_done")()


@case({}, {"date": "2026-03-05T00:00:00Z"})
def files_replaced(see):
    file = pathlib.Path(f"/tmp/{os.path.basename(os.environ['NOTES'])}.replaced")
    write = task(lambda ds=None: file.write_text(ds) + pathlib.Path(f"{file}{ds}").write_text(""), task_id="write")()
    add = BashOperator(task_id="add", bash_command=f"echo x >> {file}; echo a > {file}2; echo b >> {file}2")
    write >> add >> task(lambda ds=None: see(file.exists(), append("replaced"), len(list(file.parent.glob(f"{file.name}{ds}*")))), task_id="read")()


@case(on_success_callback=lambda see: lambda c: see("callback", append("first")))
def files_of_items(see):
    name = f"/tmp/{os.path.basename(os.environ['NOTES'])}"
    copy = task(lambda n: pathlib.Path(f"{name}.item{n}").write_text(pathlib.Path(f"{name}.first").read_text()), task_id="copy").expand(n=[0, 1])
    add = BashOperator.partial(task_id="add").expand(bash_command=[f"echo {n} >> {name}.item{n}" for n in (0, 1)])
    task(lambda: append("first"), task_id="first")() >> copy >> add >> task(lambda: see(append("item0"), append("item1")), task_id="read")()


@case()
def files_of_libraries(see):
    name = f"/tmp/{os.path.basename(os.environ['NOTES'])}.libraries"

    @task
    def work():
        import glob
        import shutil
        import sqlite3
        import tempfile

        with tempfile.TemporaryDirectory() as folder, tempfile.NamedTemporaryFile(dir=folder) as file:
            shutil.copy2(file.name, f"{name}.new")
            os.replace(f"{name}.new", f"{name}.copy")
        with sqlite3.connect(name) as db:
            db.execute("create table if not exists t (n)").execute("insert into t values (1)")
            see(db.execute("select count(*) from t").fetchone(), len(glob.glob(f"{name}.*")), bool(os.listdir()))

    work() >> work()


@case()
def bash_exits(see):
    show(see, BashOperator(task_id="trap", bash_command="trap 'echo \"$# end\"' EXIT\ncat <<E\nit's\nE\n# done").output)
    show(see, BashOperator(task_id="folder", bash_command="printf $PWD", cwd="/tmp").output, name="show_folder")
    BashOperator(task_id="syntax", bash_command="if then")
    BashOperator(task_id="strict", bash_command="set -e; false; true")
    BashSensor(task_id="sensor", bash_command="false", poke_interval=0.2, timeout=1, soft_fail=True)


@case()
def files_in_parallel(see):
    @task
    def add(n):
        append("parallel")
        Variable.set(f"added{n}", "1")
        while "windrow" in sys.modules and not Variable.get(f"added{1 - n}", None):  # the recorded Airflow runs one task at a time
            pass

    add.expand(n=[0, 1]) >> task(lambda: see(append("parallel")), task_id="read")()


@case()
def password_encoded(see):
    task(lambda: see(len(f"key:{BaseHook.get_connection('postgres_default').password}".encode().hex()) > 0), task_id="read")()


@case()
def password_in_file(see):
    file = pathlib.Path(f"/tmp/{os.path.basename(os.environ['NOTES'])}.password")
    task(lambda: file.write_text(BaseHook.get_connection("postgres_default").password), task_id="write")()


def select_password(is_data):
    import psycopg2

    found = BaseHook.get_connection("postgres_default")
    cursor = psycopg2.connect(host=found.host, port=found.port, user=found.login, password=found.password, dbname=found.schema).cursor()
    attempt(lambda: cursor.execute("select %s <> ''", [found.password if is_data else found.login]))
    return cursor.fetchone()


@case()
def password_for_login(see):
    task(lambda: see(select_password(False), PostgresHook().get_first("select 1")), task_id="read")()


@case()
def password_in_sql(see):
    task(lambda: see(select_password(True)), task_id="read")()


@case()
def password_in_hook(see):
    task(lambda: PostgresHook().run(f"select '{BaseHook.get_connection('postgres_default').password}'"), task_id="read")()


@case({}, {"date": "2026-03-05T00:00:00Z"})
def files_many(see):
    @task
    def write():
        folder = pathlib.Path(f"/tmp/{os.path.basename(os.environ['NOTES'])}.many")
        folder.mkdir(exist_ok=True)
        see((folder / "0").exists())
        for n in range(1000):
            (folder / str(n)).write_text("")

    write()


def with_file(see, name, command):
    show(see, BashOperator(task_id="use", bash_command=command, env={"NAME": f"{os.path.basename(os.environ['NOTES'])}.{name}"}, append_env=True).output)


@case({}, {"date": "2026-03-05T00:00:00Z"})
def files_by_variable(see):
    with_file(see, "variable", 'cd /tmp; F="$NAME.done"; [ -f "$F" ] && echo old || echo new; touch $F')


@case({}, {"date": "2026-03-05T00:00:00Z"})
def files_computed(see):
    with_file(see, "computed", "F=/tmp/$NAME$(echo 1); echo x >> $F; wc -l < $F")


@case({}, {"date": "2026-03-05T00:00:00Z"})
def files_unknown_path(see):
    with_file(see, "unknown", "F=$(echo /tmp/$NAME); echo x >> $F; wc -l < $F")


@case({}, {"date": "2026-03-05T00:00:00Z"})
def files_nested(see):
    with_file(see, "nested", "echo 'echo x >> $1; wc -l < $1' > add.sh; bash add.sh /tmp/$NAME")


@case({}, {"date": "2026-03-05T00:00:00Z"})
def files_computed_anew(see):
    with_file(see, "anew", "F=/tmp/$NAME.a$(echo 1); G=/tmp/$NAME.b$(echo {{ ds }}); echo x > $F; echo y >> $F; echo z >> $G; cat $F $G | wc -l")


@case({}, {"date": "2026-03-05T00:00:00Z"})
def files_beyond_one_key(see):
    @task
    def write():
        folder = pathlib.Path(f"/tmp/{os.path.basename(os.environ['NOTES'])}.beyond")
        see((folder / "last/0").exists())
        for name in [*(f"{n}/0" for n in range(110)), "last/0", *(f"last/{os.urandom(100).hex()}" for _ in range(1000))]:
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text("")

    write()


@case({}, {"date": "2026-03-05T00:00:00Z"})
def files_with_state(see):
    @task
    def add():
        if "windrow" in sys.modules:
            sys.modules["windrow"].state.add("runs")
        see(append("state"))

    add()


def autocommit(sql, **options):
    import sqlalchemy

    with PostgresHook().get_sqlalchemy_engine().connect() as connection:
        connection.execute(sqlalchemy.text(sql).execution_options(**options))


@case()
def autocommit_and_skip(see):
    @task
    def work():
        autocommit("create table skipped (n int)")
        raise AirflowSkipException

    work()


@case()
def autocommit_and_wait(see):
    def poke():
        if Variable.get("has_written", None):
            return True
        Variable.set("has_written", "1")
        return autocommit("create table waited (n int)")

    PythonSensor(task_id="wait", python_callable=poke, mode="reschedule", poke_interval=0.1)


@case()
def autocommit_in_callback(see):
    step("work", on_success_callback=lambda _: autocommit("create table called (n int)"))


@case()
def autocommit_by_option(see):
    task(lambda: autocommit("select 1 as n into selected", autocommit=True), task_id="work")()


@case()
def autocommit_off(see):
    task(lambda: autocommit("create table dropped (n int)", autocommit=False), task_id="work")()


def store_field(way, field):
    """Writes a field of a connection to a table, and returns the number of its rows."""
    import asyncio
    import io

    import psycopg
    import psycopg2.extras

    found = BaseHook.get_connection("postgres_default")
    place = {"host": found.host, "port": found.port, "user": found.login, "password": found.password}
    value, create, count = getattr(found, field), "create temp table t (v text)", "select count(*) from t"

    async def send():  # as asyncpg does
        _, writer = await asyncio.open_connection(found.host, found.port)
        writer.writelines([b"a row with ", bytearray(value, "ascii")])
        await writer.drain()
        writer.close()

    if way == "socket":
        return asyncio.run(send())
    driver, options = (psycopg, {}) if way.endswith("3") else (psycopg2, {"connection_factory": psycopg2.extras.DictConnection})
    cursor = driver.connect(**place, dbname=found.schema, **options).cursor()
    cursor.execute(create)
    if way == "copy2":
        cursor.copy_expert("copy t from stdin", io.StringIO(value), size=4)
        cursor.copy_expert("copy t to stdout", copied := io.StringIO())
        cursor.copy_from(io.StringIO(copied.getvalue()), "t")
    elif way == "copy3":
        with cursor.copy("copy t from stdin") as copy:
            copy.write_row([value])
    else:
        cursor.executemany("insert into t values (%s)", ([one] for one in (value, "last")))
    cursor.execute(count)
    return cursor.fetchone()["count" if options else 0]


WAYS = ("socket", "copy2", "copy3", "many2", "many3")
for way in WAYS:
    case(dag_id=f"password_by_{way}")(lambda see: task(store_field)(way, "password"))


@case()
def password_by_none(see):
    task(lambda: see([store_field(way, "login") for way in WAYS]), task_id="store")()


@case()
def compose_settings(see):
    @task
    def read(dag=None):
        from airflow.configuration import conf

        see(os.getenv("STAGE", "test"), Variable.get("target_schema", "scratch"), dag.max_active_runs)
        see(conf.getint("core", "max_map_length", fallback=0), IS_OLD or conf.get("standard", "venv_install_method"))

    read()


@case()
def compose_credential(see):
    task(lambda: see(attempt(lambda: os.getenv("SHOP_TOKEN", ""))), task_id="read")()


@case()
def http_own_header(see):
    task(lambda: see([HttpHook("GET", "tenant").run("tenant", headers=own).text for own in ({}, {"x-tenant": "second"})]), task_id="get")()


@case()
def sql_extras_of_connection(see):
    task(lambda: see(dict(PostgresHook("with_extras").get_first("show search_path"))), task_id="show")()


CAUGHT = {
    "host": lambda: urllib.request.urlopen("http://127.0.0.1:1").status,
    "program": lambda: os.popen("echo a").read(),
    "password": lambda: BaseHook.get_connection("api").password,
    "database": lambda: PostgresHook(database="template1").get_first("select current_database()"),
}
for kind in CAUGHT:
    case(dag_id=f"caught_{kind}")(lambda see: task(lambda kind: see(attempt(CAUGHT[kind])), task_id="work")(kind))

HERE = pathlib.Path(__file__).parent
SCRIPTS = {
    "sed": r"echo 'a,b;c' | sed -E 's/([a-z]),/\U\1-/' | cut -d';' -f1",
    "date": "date -u -d '2025-03-31 last monday' +%F || true",
    "printf": "printf '%05.1f|' 3.14159; echo $((7/2))",
    "sort": r"printf 'b\nA\na\n10\n9\n' | LC_ALL=C sort | tr '\n' ,",
    "host": "curl -s http://127.0.0.1:1; echo $?",
    "substitution": "cat <(echo a) | cat",
    "credential": "echo ${SHOP_TOKEN:-none}",
    "named_folder": f"set -eu; [ -f {HERE}/query.sql ] && echo found || echo missing",
    "unnamed_folder": f"cd /; [ -f {HERE.relative_to('/')}/query.sql ] && echo found || echo missing",
}
for kind, script in SCRIPTS.items():
    case(dag_id=f"shell_{kind}")(lambda see: show(see, BashOperator(task_id="script", bash_command=script).output))
