"""The names that DAG files and providers import from Airflow's modules."""

from __future__ import annotations

import datetime
import functools
import hashlib
import importlib
import os
import pkgutil
import types
from typing import Any

from . import (
    _assets,
    _callbacks,
    _connections,
    _constants,
    _context,
    _events,
    _exceptions,
    _graph,
    _helpers,
    _loops,
    _macros,
    _mail,
    _masking,
    _modules,
    _operator,
    _params,
    _providers,
    _refused,
    _retry,
    _running,
    _runs,
    _sensors,
    _settings,
    _taskflow,
    _template,
    _timetables,
    _timezone,
    _trigger,
    _waiting,
)

MISSING = object()

_VERSION = "3.2.0"
"""The version of Airflow for which providers take this package."""

_EXPORTS = {
    _assets: "Asset AssetAlias AssetAll AssetAny AssetOrTimeSchedule Dataset",
    _callbacks: "AsyncCallback BaseNotifier DeadlineAlert DeadlineReference",
    _connections: "BaseHook Connection",
    _constants: "ArgNotSet DagRunState DagRunType NOTSET SET_DURING_EXECUTION State TaskInstanceState TriggerRule WeightRule XCOM_RETURN_KEY",
    _context: "RuntimeTaskInstance XCom context_to_airflow_vars",
    _events: "Metadata context_get_outlet_events create_executable_runner",
    _graph: "DAG Label TaskGroup chain chain_linear cross_downstream",
    _helpers: "AirflowPlugin BaseOperatorLink KeywordParameters LoggingMixin TaskInstanceKey chunks context_merge days_ago determine_kwargs"
    " exactly_one import_string is_arg_set is_async_callable is_valid_dotpath make_kwargs_callable merge_dicts prune_dict qualname to_boolean",
    _loops: "LoopDecision",
    _mail: "build_mime_message get_email_address_list send_email",
    _masking: "mask_secret",
    _operator: "BaseAsyncOperator BaseOperator MappedOperator OperatorPartial XComArg get_unique_task_id",
    _params: "DagParam Param ParamsDict",
    _providers: "ProvidersManager",
    _retry: "ChainRetryPolicy ExceptionRetryPolicy RetryAction RetryDecision RetryPolicy RetryRule",
    _running: "get_current_context",
    _runs: "DagRun TaskInstance",
    _sensors: "BaseSensorOperator PokeReturnValue poke_mode_only",
    _settings: "Variable conf",
    _taskflow: "DecoratedOperator TaskDecorator asset dag setup task task_decorator_factory task_group teardown",
    _template: "literal",
    _timetables: "CronDataIntervalTimetable CronTriggerTimetable DagRunInfo DataInterval DeltaDataIntervalTimetable DeltaTriggerTimetable"
    " EventsTimetable MultipleCronTriggerTimetable NullTimetable TimeRestriction Timetable",
    _trigger: "trigger_dag",
    _waiting: "BaseTrigger StartTriggerArgs TaskFailedEvent TaskSkippedEvent TaskSuccessEvent TriggerEvent",
}

_UNSUPPORTED = {
    "DagBag DagModel DagTag Log Pool SerializedDagModel Session SlaMiss TaskFail TaskReschedule create_session engine": (
        "there is no database of Airflow: use DagRun.find, the methods of dag_run and ti, or Windrow's HTTP API"
    ),
    "AssetWatcher": "report changes with `windrow asset emit`, or from a task with windrow.emit",
    "ObjectStoragePath": "use S3Hook or boto3",
}
"""The advice for names that files can import, but not use."""


def _unchanged(value: Any, *_: Any, **__: Any) -> Any:
    return value


def _provide_session(function: Any) -> Any:
    """Lets a file define a function that needs Airflow's database. Only its use of the session fails."""

    @functools.wraps(function)
    def call(*args: Any, **kwargs: Any) -> Any:
        return function(*args, **{"session": _NAMES["Session"], **kwargs})

    return call


_NAMES: dict[str, Any] = {
    **{name: getattr(module, name) for module, names in _EXPORTS.items() for name in names.split()},
    **{name: kind for name, kind in vars(_exceptions).items() if getattr(kind, "__module__", None) == _exceptions.__name__},
    **_exceptions.OTHERS,
    **{name: _refused.unsupported(name, advice) for names, advice in _UNSUPPORTED.items() for name in names.split()},
    "__version__": _VERSION, "version": _VERSION, "Context": dict, "NEVER_EXPIRE": datetime.timedelta.max, "NEW_SESSION": None,
    "Dag": _graph.DAG, "EdgeModifier": _graph.Label, "SyncCallback": _callbacks.AsyncCallback, "AbstractOperator": _operator.BaseOperator,
    "DatasetAlias": _assets.AssetAlias, "DatasetAll": _assets.AssetAll, "DatasetAny": _assets.AssetAny,
    "DatasetOrTimeSchedule": _assets.AssetOrTimeSchedule, "BaseEventTrigger": _waiting.BaseTrigger, "RuntimeTaskInstanceProtocol": _runs.TaskInstance,
    "create_async_executable_runner": _events.create_executable_runner, "provide_session": _provide_session,
    "apply_defaults": _unchanged, "coerce_to_core_timetable": _unchanged, "correct_maybe_zipped": _unchanged, "redact": _unchanged,
    "get_unique_dag_module_name": _unchanged, "md5": hashlib.md5,
    "pod_mutation_hook": _unchanged, "validate_key": _unchanged, "getuser": lambda: "airflow",
    "iter_namespace": lambda package: pkgutil.iter_modules(package.__path__, f"{package.__name__}."),
    "get_parsing_context": lambda: types.SimpleNamespace(dag_id=None, task_id=None),
    "Stats": _helpers.Unrecorded(), "get_hook_lineage_collector": _helpers.Unrecorded, "AssetAccessControl": _helpers.Unrecorded,
    "PriorityWeightStrategy": _helpers.Unrecorded,
}  # fmt: skip

_WHOLE_MODULES = {
    "airflow.macros": _macros, "airflow.sdk.execution_time.macros": _macros, "airflow.sdk.timezone": _timezone, "airflow.utils.timezone": _timezone,
}  # fmt: skip

_IN_PROVIDERS = {
    "BaseBranchOperator": "operators.branch",
    "BranchMixIn": "operators.branch",
    "SkipMixin": "utils.skipmixin",
}
_FOLDERS = {
    "AIRFLOW_HOME": "AIRFLOW_HOME",
    "DAGS_FOLDER": "AIRFLOW__CORE__DAGS_FOLDER",
    "PLUGINS_FOLDER": "AIRFLOW__CORE__PLUGINS_FOLDER",
}


def find(module: str, name: str) -> Any:
    """Returns what a name means in one of Airflow's modules, or MISSING."""
    if module in _modules.MOVED:
        return getattr(importlib.import_module(_modules.MOVED[module]), name, MISSING)
    if module in _WHOLE_MODULES or module == "airflow.utils.yaml":
        return getattr(_WHOLE_MODULES.get(module) or importlib.import_module("yaml"), name, MISSING)
    if f"{module}.".startswith("airflow.providers."):
        return MISSING
    if name in _IN_PROVIDERS:
        return getattr(importlib.import_module(f"airflow.providers.standard.{_IN_PROVIDERS[name]}"), name)
    if name in _FOLDERS:
        return os.environ.get(_FOLDERS[name], MISSING)
    if name == "macros" or name == "timezone":
        return _macros if name == "macros" else _timezone
    return _NAMES.get(name, MISSING)
