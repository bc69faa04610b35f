"""Operators for common steps."""

from __future__ import annotations

from typing import Any

from .._tasks._canvas import Canvas
from .._tasks._children import start
from .._tasks._task import external
from . import _graph, _running
from ._operator import BaseOperator, results_in


class EmptyOperator(BaseOperator):
    """Does nothing."""

    kind = "empty"


class LatestOnlyOperator(BaseOperator):
    """Skips all downstream tasks, except in the latest run of the schedule."""

    kind = "latest"


class TriggerDagRunOperator(BaseOperator):
    """Starts a run of another DAG, and waits for it.

    If its ``conf`` has templates or results, a task before the node computes it.
    """

    kind = "workflow"
    template_fields = ("conf",)

    def __init__(self, *, trigger_dag_id: str, conf: Any = None, logical_date: Any = None, **kwargs: Any) -> None:
        common = {name: value for name, value in kwargs.items() if name not in _TRIGGER}
        super().__init__(**common)
        self.trigger_dag_id, self.conf = trigger_dag_id, conf or {}
        for result in results_in(self.conf):
            _graph.connect(result, self)

    @property
    def is_computed(self) -> bool:
        """Reports whether the conf is known only during the run."""
        return "{{" in str(self.conf) or "{%" in str(self.conf) or bool(results_in(self.conf))

    def execute(self, context: Any) -> Any:
        return self.conf


_TRIGGER = (
    "trigger_run_id", "reset_dag_run", "wait_for_completion", "poke_interval", "allowed_states", "failed_states", "skip_when_already_exists",
    "fail_when_dag_is_paused", "deferrable", "note", "execution_date",
)  # fmt: skip


def run_built_in(operator: BaseOperator, call: Canvas) -> Any:
    """Runs the built-in task behind an operator, and returns its result.

    After the wait, templates are rendered again and can have other values, such as the time. That does no harm if this call is the
    only one of the task. The user's own code can execute operators in a loop, so their arguments must stay the same.
    """
    is_task = _running.context is not None and _running.context.get("task") is operator
    is_only_call = is_task and type(operator).execute.__module__.startswith("windrow.")
    return start(call, name="operator" if is_only_call else None).get()


class _BuiltIn(BaseOperator):
    """An operator for which Windrow has a task."""

    task = ""

    def arguments(self) -> dict[str, Any]:
        raise NotImplementedError

    def execute(self, context: Any) -> Any:
        given = {name: value for name, value in self.arguments().items() if value is not None}
        return run_built_in(self, external(self.task).s(**given))


class SQLExecuteQueryOperator(_BuiltIn):
    """Runs SQL, and returns the rows."""

    task = "windrow.sql"
    template_fields = ("conn_id", "sql", "parameters")
    template_ext = (".sql",)

    def __init__(
        self,
        *,
        sql: Any,
        conn_id: str | None = None,
        parameters: Any = None,
        autocommit: bool = False,
        split_statements: Any = None,
        return_last: bool = True,
        show_return_value_in_logs: bool = False,
        postgres_conn_id: str | None = None,
        mysql_conn_id: str | None = None,
        **kwargs: Any,
    ) -> None:
        super().__init__(**kwargs)
        self.sql, self.parameters = sql, parameters
        self.conn_id = conn_id or postgres_conn_id or mysql_conn_id or "default"

    def arguments(self) -> dict[str, Any]:
        return {"connection": self.conn_id, "query": self.sql, "parameters": self.parameters}


class HttpOperator(_BuiltIn):
    """Sends an HTTP request, and returns the body."""

    task = "windrow.http"
    template_fields = ("endpoint", "data", "headers")

    def __init__(
        self,
        *,
        endpoint: str | None = None,
        method: str = "POST",
        data: Any = None,
        headers: Any = None,
        http_conn_id: str = "http_default",
        response_filter: Any = None,
        **kwargs: Any,
    ) -> None:
        super().__init__(**kwargs)
        self.endpoint, self.method, self.data, self.headers = endpoint, method, data, headers
        self.http_conn_id = http_conn_id

    def arguments(self) -> dict[str, Any]:
        place = "params" if self.method.upper() == "GET" else "data"
        path = "/" + (self.endpoint or "").lstrip("/")
        return {
            "connection": self.http_conn_id,
            "path": path,
            "method": self.method,
            "headers": self.headers,
            place: self.data,
        }


class EmailOperator(_BuiltIn):
    """Sends a mail."""

    task = "windrow.mail"
    template_fields = ("to", "subject", "html_content")

    def __init__(
        self,
        *,
        to: Any,
        subject: str,
        html_content: str,
        cc: Any = None,
        bcc: Any = None,
        conn_id: str | None = None,
        from_email: str | None = None,
        **kwargs: Any,
    ) -> None:
        super().__init__(**kwargs)
        self.to, self.subject, self.html_content, self.cc, self.bcc = to, subject, html_content, cc, bcc
        self.conn_id, self.from_email = conn_id or "smtp_default", from_email

    def arguments(self) -> dict[str, Any]:
        return {
            "connection": self.conn_id,
            "to": self.to,
            "subject": self.subject,
            "html": self.html_content,
            "cc": self.cc,
            "bcc": self.bcc,
            "sender": self.from_email,
        }


class S3CreateObjectOperator(_BuiltIn):
    """Writes an object to S3."""

    task = "windrow.s3_put"
    template_fields = ("s3_bucket", "s3_key", "data")

    def __init__(
        self,
        *,
        s3_key: str,
        data: Any,
        s3_bucket: str | None = None,
        aws_conn_id: str = "aws_default",
        replace: bool = False,
        **kwargs: Any,
    ) -> None:
        super().__init__(**kwargs)
        self.s3_bucket, self.s3_key, self.data, self.aws_conn_id = s3_bucket, s3_key, data, aws_conn_id

    def arguments(self) -> dict[str, Any]:
        return {"connection": self.aws_conn_id, "key": self.s3_key, "bucket": self.s3_bucket, "value": self.data}


class _BuiltInSensor(_BuiltIn):
    """A sensor for which Windrow has a task."""

    def __init__(self, *, poke_interval: Any = 60, timeout: Any = 7 * 86400, **kwargs: Any) -> None:
        super().__init__(
            **{name: value for name, value in kwargs.items() if name not in ("mode", "deferrable", "soft_fail")}
        )
        self.poke_interval, self.timeout = poke_interval, timeout

    def waiting(self) -> dict[str, Any]:
        return {"every": self.poke_interval, "timeout": self.timeout}


class S3KeySensor(_BuiltInSensor):
    """Waits for a file in S3."""

    task = "windrow.wait_for_file"
    template_fields = ("bucket_key", "bucket_name")

    def __init__(
        self, *, bucket_key: str, bucket_name: str | None = None, aws_conn_id: str = "aws_default", **kwargs: Any
    ) -> None:
        super().__init__(**kwargs)
        self.bucket_key, self.bucket_name, self.aws_conn_id = bucket_key, bucket_name, aws_conn_id

    def arguments(self) -> dict[str, Any]:
        bucket, key = self.bucket_name, self.bucket_key
        if key.startswith("s3://"):
            bucket, _, key = key[len("s3://") :].partition("/")
        return {"connection": self.aws_conn_id, "key": key, "bucket": bucket, **self.waiting()}


class SqlSensor(_BuiltInSensor):
    """Waits until a query returns something that is not empty."""

    task = "windrow.wait_for_row"
    template_fields = ("sql", "parameters")
    template_ext = (".sql",)

    def __init__(self, *, conn_id: str, sql: str, parameters: Any = None, **kwargs: Any) -> None:
        super().__init__(**kwargs)
        self.conn_id, self.sql, self.parameters = conn_id, sql, parameters

    def arguments(self) -> dict[str, Any]:
        return {"connection": self.conn_id, "query": self.sql, "parameters": self.parameters, **self.waiting()}


class HttpSensor(_BuiltInSensor):
    """Waits until an HTTP server answers with success."""

    task = "windrow.wait_for_http"
    template_fields = ("endpoint", "request_params", "headers")

    def __init__(
        self,
        *,
        endpoint: str,
        http_conn_id: str = "http_default",
        request_params: Any = None,
        headers: Any = None,
        method: str = "GET",
        **kwargs: Any,
    ) -> None:
        super().__init__(**kwargs)
        self.endpoint, self.http_conn_id, self.request_params, self.headers = (
            endpoint,
            http_conn_id,
            request_params,
            headers,
        )

    def arguments(self) -> dict[str, Any]:
        path = "/" + self.endpoint.lstrip("/")
        return {
            "connection": self.http_conn_id,
            "path": path,
            "params": self.request_params,
            "headers": self.headers,
            **self.waiting(),
        }
