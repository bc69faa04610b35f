"""Runs the DAGs of cases.py in the installed Airflow, and writes the states of their runs to the file that the argument names."""

import contextlib
import json
import os
import pathlib
import re
import sys
import traceback

import airflow
import pendulum
from airflow.models import DagBag, DagRun, Variable
from airflow.timetables.base import TimeRestriction
from airflow.utils import db
from airflow.utils.session import create_session
from airflow.utils.types import DagRunType

IS_OLD = airflow.__version__.startswith("2")


def dates(timetable, dag, wanted):
    """Returns the type, the time and the data interval of a run, as the scheduler or the API chooses them."""
    if "due" not in wanted:
        date = pendulum.parse(wanted["date"])
        return DagRunType.MANUAL, date, date, timetable.infer_manual_data_interval(run_after=date)
    interval = None
    while True:
        info = timetable.next_dagrun_info(last_automated_data_interval=interval, restriction=TimeRestriction(dag.start_date, None, True))
        interval = info.data_interval
        if info.run_after >= pendulum.parse(wanted["due"]):
            return DagRunType.BACKFILL_JOB, interval.start, info.run_after, interval


def run(dag, wanted):
    """Lets dag.test() execute a new run, or one that a task has queued."""

    def create(*, session, **given):
        if "queued" in wanted:
            found = session.get(DagRun, wanted["queued"])
            found.state, found.dag = "running", given["dag"]
            return found
        kind, date, due, interval = dates(given["dag"].timetable, dag, wanted)
        common = {"state": "running", "run_type": kind, "data_interval": interval, "conf": wanted.get("conf"), "session": session}
        if IS_OLD:
            return dag.create_dagrun(execution_date=date, start_date=pendulum.now(), external_trigger=kind == DagRunType.MANUAL, **common)
        name = DagRun.generate_run_id(run_type=kind, logical_date=date, run_after=due)
        return given["dag"].create_dagrun(run_id=name, logical_date=date, run_after=due, start_date=pendulum.now(), triggered_by=given["triggered_by"], **common)

    if IS_OLD:
        sys.modules["airflow.models.dag"]._get_or_create_dagrun = create
    else:
        sys.modules["airflow.models.dagrun"].get_or_create_dagrun = create
    print(dag.dag_id, wanted, flush=True)
    try:
        dag.test()
    except Exception:  # the answers show that the run has not ended
        traceback.print_exc()


def summary(states):
    """Returns the state of a map, from those of its items."""
    return next(state for state in ("failed", "upstream_failed", "success", "skipped", None) if state in states)


def without_timeout():
    """Lets dag.test() continue after a task has taken too long."""
    with contextlib.suppress(airflow.exceptions.AirflowTaskTimeout):
        yield


db.upgradedb()
for key, value in json.loads(sys.argv[2]).items():
    Variable.set(key, value, serialize_json=not isinstance(value, str))
bag = DagBag()
assert not bag.import_errors, bag.import_errors
if IS_OLD:
    bag.sync_to_db()
    module = sys.modules["airflow.models.dag"]
    module._run_task = contextlib.contextmanager(without_timeout)()(module._run_task)
else:
    from airflow.dag_processing import dagbag
    from airflow.dag_processing.bundles.manager import DagBundlesManager

    DagBundlesManager().sync_bundles_to_db()
    dagbag.sync_bag_to_db(bag, "dags-folder", None)
    dagbag.BundleDagBag = dagbag.sync_bag_to_db = lambda *args, **kwargs: None  # dag.test() would read all DAGs again
for dag in bag.dags.values():
    for wanted in json.loads(dag.description) if re.search(os.environ.get("AIRFLOW_CASES", ""), dag.dag_id) else ():
        run(bag.dags[wanted["dag"]], wanted)
for queued in DagRun.find(state="queued"):
    run(bag.dags[queued.dag_id], {"queued": queued.id})
found = {}
with create_session() as session:
    for one in session.query(DagRun):
        tasks = {}
        for ti in one.get_task_instances(session=session):
            tasks.setdefault(ti.task_id, []).append(ti.state)
        found.setdefault(one.dag_id, []).append(" ".join([f"{one.state}:", *sorted(f"{name}={summary(states)}" for name, states in tasks.items())]))
pathlib.Path(sys.argv[1]).write_text(json.dumps(found))
