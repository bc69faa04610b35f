"""Writes the parameters of the installed Airflow's classes and functions, for sdk/python/tests/test_airflow_arguments.py."""

import inspect
import json
import pathlib
import pkgutil
import sys

import airflow

BOTH = """
    models.dag:DAG models.baseoperator:BaseOperator sensors.base:BaseSensorOperator sensors.base:PokeReturnValue utils.task_group:TaskGroup
    models.variable:Variable.get models.variable:Variable.set models.variable:Variable.setdefault models.connection:Connection
    hooks.base:BaseHook utils.email:send_email api.common.trigger_dag:trigger_dag models.dagrun:DagRun.find triggers.base:TriggerEvent
    timetables.trigger:CronTriggerTimetable timetables.trigger:DeltaTriggerTimetable timetables.interval:CronDataIntervalTimetable
    timetables.interval:DeltaDataIntervalTimetable timetables.events:EventsTimetable
"""
OLD = """
    models.param:Param datasets:Dataset datasets:DatasetAlias timetables.datasets:DatasetOrTimeSchedule utils.dates:days_ago
    models.taskinstance:TaskInstance.xcom_pull models.taskinstance:TaskInstance.xcom_push models.baseoperator:BaseOperator.defer
    operators.bash:BashOperator operators.python:PythonOperator operators.python:ShortCircuitOperator operators.python:PythonVirtualenvOperator
    operators.python:ExternalPythonOperator operators.trigger_dagrun:TriggerDagRunOperator
    operators.datetime:BranchDateTimeOperator operators.weekday:BranchDayOfWeekOperator sensors.bash:BashSensor sensors.python:PythonSensor
    sensors.external_task:ExternalTaskSensor sensors.external_task:ExternalTaskMarker sensors.filesystem:FileSensor
    sensors.date_time:DateTimeSensor sensors.time_delta:TimeDeltaSensor sensors.time_sensor:TimeSensor sensors.weekday:DayOfWeekSensor
"""
NEW = """
    sdk:Param sdk:Asset sdk:AssetAlias sdk:Metadata sdk:Variable.get sdk:Variable.set sdk:Connection sdk:BaseNotifier sdk:BaseOperator.defer
    sdk:DeadlineAlert sdk:AsyncCallback sdk:AssetOrTimeSchedule sdk:MultipleCronTriggerTimetable sdk:RetryRule sdk:ExceptionRetryPolicy
    sdk.execution_time.task_runner:RuntimeTaskInstance.xcom_pull sdk.execution_time.task_runner:RuntimeTaskInstance.xcom_push
"""

found = {}
for name in sorted((BOTH + (OLD if airflow.__version__.startswith("2") else NEW)).split()):
    real = pkgutil.resolve_name(f"airflow.{name}")
    parameters = inspect.signature(real.__init__ if isinstance(real, type) else real).parameters.values()
    found[f"airflow.{name}"] = " ".join(one.name for one in parameters if one.name != "self" and one.kind not in (one.VAR_POSITIONAL, one.VAR_KEYWORD))
pathlib.Path(sys.argv[1]).write_text(json.dumps(found, indent=2) + "\n")
