"""A workflow whose parameters are easy to change by accident, for the tests of forms."""

from windrow import task, workflow


@task
def show(prefix: str, limit: int | None, sql: str) -> list:
    return [prefix, limit, sql]


@workflow
def export(prefix: str = "test_", limit: int | None = 10, sql: str = "delete from t -- old rows\nwhere day < 5"):
    show(prefix, limit, sql)
