# /// script
# dependencies = ["psycopg2"]
# ///
"""A task with one query. It connects each time; the host keeps the real connections."""

import psycopg2

from windrow import task


@task(connections=["warehouse"])
def look(id: int) -> str:
    with psycopg2.connect(host="warehouse") as db, db.cursor() as cursor:
        cursor.execute("SELECT name FROM customers WHERE id = %s", (id,))
        return cursor.fetchone()[0]


@task
def idle(id: int) -> str:
    """The same without a query."""
    return f"customer {id}"
