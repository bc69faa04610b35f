"""The names of Airflow's modules, from version 1.10 to 3. An import of any other one is an error."""

from __future__ import annotations

from . import _generated

_CORE = """
    api.common.experimental.trigger_dag api.common.trigger_dag configuration dag_processing.dagbag datasets.metadata decorators.base
    decorators.task_group exceptions hooks.base hooks.base_hook io.path lineage.hook macros notifications.basenotifier plugins_manager providers
    providers_manager secrets security.permissions sensors.base sensors.base_sensor_operator serialization.encoders settings stats
    task.priority_strategy triggers.base typing_compat version
    models.abstractoperator models.baseoperator models.baseoperatorlink models.connection models.dag models.dagbag models.dagrun
    models.mappedoperator models.param models.pool models.serialized_dag models.taskinstance models.taskinstancekey models.taskmixin
    models.variable models.xcom models.xcom_arg
    timetables.assets timetables.base timetables.datasets timetables.events timetables.interval timetables.simple timetables.trigger
    utils.context utils.dag_parsing_context utils.dates utils.db utils.decorators utils.edgemodifier utils.email utils.file
    utils.hashlib_wrapper utils.helpers utils.log.logging_mixin utils.log.secrets_masker utils.module_loading utils.operator_helpers utils.platform
    utils.session utils.state utils.strings utils.task_group utils.template utils.timezone utils.trigger_rule utils.types utils.weight_rule
    utils.yaml
    sdk._shared.module_loading sdk.bases.decorator sdk.bases.hook sdk.bases.notifier sdk.bases.operator sdk.bases.operatorlink
    sdk.bases.sensor sdk.configuration sdk.exceptions sdk.lineage sdk.log sdk.module_loading sdk.observability.stats sdk.plugins_manager
    sdk.timezone sdk.types
    sdk.definitions._internal.types sdk.definitions.asset.metadata sdk.definitions.connection sdk.definitions.context sdk.definitions.dag
    sdk.definitions.deadline sdk.definitions.decorators sdk.definitions.edges sdk.definitions.mappedoperator sdk.definitions.param
    sdk.definitions.retry_policy sdk.definitions.taskgroup sdk.definitions.template sdk.definitions.variable sdk.definitions.xcom_arg
    sdk.execution_time.callback_runner sdk.execution_time.context sdk.execution_time.macros sdk.execution_time.task_runner
    sdk.execution_time.secrets_masker sdk.execution_time.xcom
"""

_TO_PROVIDERS = {
    "standard.operators.branch": "operators.branch operators.branch_operator sdk.bases.branch",
    "standard.utils.skipmixin": "models.skipmixin sdk.bases.skipmixin",
    "standard.utils.weekday": "utils.weekday",
    "standard.decorators.python": "decorators.python",
    "common.sql.hooks.sql": "hooks.dbapi",
    "common.sql.operators.sql": "operators.mssql_operator operators.sqlite_operator providers.postgres.operators.postgres"
    " providers.mysql.operators.mysql providers.microsoft.mssql.operators.mssql providers.sqlite.operators.sqlite",
    "cncf.kubernetes.operators.pod": "contrib.operators.kubernetes_pod_operator providers.cncf.kubernetes.operators.kubernetes_pod",
    "amazon.aws.hooks.base_aws": "contrib.hooks.aws_hook",
    "amazon.aws.operators.s3": "providers.amazon.aws.operators.s3_bucket providers.amazon.aws.operators.s3_copy_object"
    " providers.amazon.aws.operators.s3_delete_objects providers.amazon.aws.operators.s3_list",
    "amazon.aws.sensors.s3": "providers.amazon.aws.sensors.s3_key",
}
"""The moves that _generated lacks, mostly because Airflow has no redirect for them."""

MOVED = _generated.MOVED | {
    f"airflow.{old}": f"airflow.providers.{new}" for new, olds in _TO_PROVIDERS.items() for old in olds.split()
}
"""The modules whose content is in a provider today."""

DECORATORS = ("airflow.decorators", "airflow.sdk", "airflow.sdk.definitions.decorators")
"""The modules in which names such as ``task_group`` mean a decorator, not a module."""

_KNOWN = {
    name.rsplit(".", cut)[0]
    for name in (*(f"airflow.{name}" for name in _CORE.split()), *MOVED)
    for cut in range(name.count(".") + 1)
}


def is_known(module: str) -> bool:
    """Reports whether Airflow has or had a module. Those of today's providers are not listed."""
    return module in _KNOWN
