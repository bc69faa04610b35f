"""Changes the modules of providers after their import: what needs a process or Airflow's task runner, and names of Airflow 2.

docs/guides/airflow.md lists these stand-ins.
"""

from __future__ import annotations

import functools
import importlib.metadata
import os
import re
import sys
from collections.abc import Callable
from typing import Any

from .._standins import _unavailable
from . import _bash, _graph, _operator, _project, _psycopg2, _refused, _running, _sqlalchemy, _trigger
from ._exceptions import AirflowException, AirflowSkipException, DownstreamTasksSkipped


def _skipmixin(module: Any) -> None:
    skip = module.SkipMixin.skip

    def record(tasks: Any, map_index: int) -> None:
        ti = _running.get_current_context()["ti"]
        ti.skipped += [task if isinstance(task, str) else task[0] for task in tasks]
        if tasks and map_index == -1 and not ti.dag_run.is_old:  # in Airflow 2, the task continues
            raise DownstreamTasksSkipped(tasks=tasks)

    def skip_in_any_version(self: Any, *args: Any, tasks: Any = None, **_: Any) -> None:
        """The other arguments describe the running task: ``ti``, or in Airflow 2 its run and its date."""
        skip(self, _running.get_current_context()["ti"], args[min(len(args), 3) - 1] if tasks is None else tasks)

    module.SkipMixin._set_state_to_skipped, module.SkipMixin.skip = staticmethod(record), skip_in_any_version


def _python(module: Any) -> None:
    """All functions of a module share one environment, so those with their own are ordinary functions."""
    base, create = module._BasePythonVirtualenvOperator, module.PythonVirtualenvOperator.__init__

    @functools.wraps(create)
    def check_packages(
        self: Any, *args: Any, python_version: Any = None, use_dill: bool = False, **kwargs: Any
    ) -> None:
        create(self, *args, **kwargs)
        wanted, own = str(python_version or self.python_version or 3), f"3.{sys.version_info.minor}"
        if ".".join(wanted.split(".")[:2]) not in ("3", own):
            _refused.refuse(
                f"{self.task_id} asks for Python {wanted}, but all tasks run on {own}",
                "remove python_version if the function works there",
            )
        for line in "\n".join(map(str, self.requirements)).splitlines():
            name = re.match(r"\s*([A-Za-z0-9][\w.-]*)", line)
            if name and not line.endswith(".txt") and name[1] != "apache-airflow" and not _is_installed(name[1]):
                _refused.refuse(
                    f"the module lacks the package {name[1]} of {self.task_id}", "add it to requirements.txt"
                )
            elif name and (pin := re.search(r"^[^;]*==\s*([\w.]*\w)", line)) and _is_installed(name[1]):
                if not f"{(version := importlib.metadata.version(name[1]))}.".startswith(f"{pin[1]}."):
                    _refused.refuse(
                        f"{self.task_id} pins {name[1]} {pin[1]}, but all tasks share {version}",
                        "change the pin, or push the DAG alone",
                    )

    def call(self: Any) -> Any:
        os.environ.update(self.env_vars or {})
        self.python_callable.__globals__["virtualenv_string_args"] = list(map(str, self.string_args))
        result, code = None, 0
        try:
            result = self.python_callable(*self.op_args, **self.op_kwargs)
        except SystemExit as e:
            code = e.code if isinstance(e.code, int) else int(e.code is not None)
        if code in self.skip_on_exit_code:
            raise AirflowSkipException(f"the function has ended with exit code {code}, which skips the task")
        if code:
            raise AirflowException(f"the function has ended with exit code {code}")
        return result

    def context_names(self: Any) -> Any:
        return (
            base.BASE_SERIALIZABLE_CONTEXT_KEYS
            | base.PENDULUM_SERIALIZABLE_CONTEXT_KEYS
            | base.AIRFLOW_SERIALIZABLE_CONTEXT_KEYS
        )

    module.PythonVirtualenvOperator.__init__ = check_packages
    module.PythonVirtualenvOperator.execute_callable = module.ExternalPythonOperator.execute_callable = call
    module.ExternalPythonOperator._iter_serializable_context_keys = context_names
    module.PythonVirtualenvOperator.template_ext = ()  # the upload has read its files of requirements


def _is_installed(package: str) -> bool:
    return next(iter(importlib.metadata.distributions(name=package)), None) is not None


def _sql(module: Any) -> None:
    """Adds the operators that were only SQLExecuteQueryOperator with another name for the connection."""

    def old(name: str, argument: str) -> Any:
        def create(self: Any, *, schema: Any = None, runtime_parameters: Any = None, **kwargs: Any) -> None:
            given = (
                kwargs.get("conn_id")
                or _operator.default_args().get(argument)
                or argument.replace("conn_id", "default")
            )
            options = " ".join(f"-c {setting}={value}" for setting, value in (runtime_parameters or {}).items())
            hook_params = {**(kwargs.pop("hook_params", None) or {}), **({"options": options} if options else {})}
            module.SQLExecuteQueryOperator.__init__(
                self, **{"database": schema, **kwargs, "conn_id": given}, hook_params=hook_params
            )

        members = {"__init__": create, "__module__": module.__name__, "_renamed_arguments": {argument: "conn_id"}}
        return type(module.SQLExecuteQueryOperator)(name, (module.SQLExecuteQueryOperator,), members)

    for system in ("Postgres", "MySql", "MsSql", "Sqlite"):
        setattr(module, f"{system}Operator", old(f"{system}Operator", f"{system.lower()}_conn_id"))
    _aliases(
        CheckOperator="SQLCheckOperator",
        ValueCheckOperator="SQLValueCheckOperator",
        IntervalCheckOperator="SQLIntervalCheckOperator",
    )(module)


def _postgres(module: Any) -> None:
    """The hook prefers psycopg 3. Projects from before Airflow 3.2 expect the connections of psycopg2."""
    folder = os.environ.get("AIRFLOW__CORE__DAGS_FOLDER")  # no file of the user runs if an operator imports the hook
    if _project.version(f"{folder}/any.py" if folder else _graph.origin()).major == 2 or (
        3,
        0,
    ) <= _project.release() < (3, 2):
        module.USE_PSYCOPG3 = False
        module.PostgresHook.sqlalchemy_scheme = property(lambda self: self._sqlalchemy_scheme or "postgresql+psycopg2")


def _mysql(module: Any) -> None:
    """PyMySQL takes the place of mysqlclient, which has no wheel for the sandbox."""
    import pymysql

    sys.modules["MySQLdb"], sys.modules["MySQLdb.cursors"] = pymysql, importlib.import_module("pymysql.cursors")
    _unavailable.packages.pop("MySQLdb", None)
    pymysql.install_as_MySQLdb()


def _docker(module: Any) -> None:
    """Accepts the Boolean ``auto_remove`` of older providers, with the meaning that version 3 has given it."""
    create = module.DockerOperator.__init__

    @functools.wraps(create)
    def convert(self: Any, **kwargs: Any) -> None:
        if isinstance(given := kwargs.get("auto_remove", _operator.default_args().get("auto_remove")), bool):
            kwargs["auto_remove"] = "success" if given else "never"
        create(self, **kwargs)

    module.DockerOperator.__init__ = convert


def _amazon(module: Any) -> None:
    """The name of a connection is the host of its endpoint. botocore would refuse one with an underscore, such as aws_default."""
    endpoint: Any = importlib.import_module("botocore.endpoint")
    is_valid = endpoint.is_valid_endpoint_url
    endpoint.is_valid_endpoint_url = lambda url: is_valid(url.replace("_", "-"))
    module.AwsHook = module.AwsBaseHook


def _aliases(**names: str) -> Callable[[Any], None]:
    return lambda module: vars(module).update({old: getattr(module, new) for old, new in names.items()})


def _arguments(kind: str, **names: str) -> Callable[[Any], None]:
    return lambda module: setattr(getattr(module, kind), "_renamed_arguments", names)


BY_MODULE: dict[str, Callable[[Any], None]] = {
    "standard.hooks.subprocess": _bash.adapt_hook,
    "standard.operators.bash": _bash.adapt_operator,
    "standard.sensors.bash": _bash.adapt_sensor,
    "standard.operators.python": _python,
    "standard.operators.trigger_dagrun": _trigger.adapt,
    "standard.utils.skipmixin": _skipmixin,
    "standard.operators.empty": _aliases(DummyOperator="EmptyOperator"),
    "standard.operators.datetime": _arguments(
        "BranchDateTimeOperator", use_task_execution_date="use_task_logical_date"
    ),
    "standard.operators.weekday": _arguments("BranchDayOfWeekOperator", use_task_execution_day="use_task_logical_date"),
    "standard.sensors.weekday": _arguments("DayOfWeekSensor", use_task_execution_day="use_task_logical_date"),
    "standard.sensors.external_task": _arguments("ExternalTaskMarker", execution_date="logical_date"),
    "common.sql.operators.sql": _sql,
    "postgres.hooks.postgres": _postgres,
    "mysql.hooks.mysql": _mysql,
    "docker.operators.docker": _docker,
    "http.operators.http": _aliases(SimpleHttpOperator="HttpOperator"),
    "slack.operators.slack_webhook": _arguments("SlackWebhookOperator", http_conn_id="slack_webhook_conn_id"),
    "amazon.aws.hooks.base_aws": _amazon,
    "psycopg2": _psycopg2.adapt,
    "sqlalchemy": _sqlalchemy.adapt,
}
"""The functions by the names of the modules, without ``airflow.providers.``."""
