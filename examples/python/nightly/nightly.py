"""Loads the orders of each day into PostgreSQL, and mails a report."""

import urllib.request

import psycopg
from windrow import external, task, workflow

import orders

TABLE = """
    CREATE TABLE IF NOT EXISTS orders (
        id text PRIMARY KEY, day date NOT NULL, country text NOT NULL, item text NOT NULL, count int NOT NULL, total numeric NOT NULL
    )"""
REPORT = """
    SELECT country, count(*) AS orders, sum(total) AS total FROM orders WHERE day = %(day)s GROUP BY country ORDER BY country"""

sql, mail = external("windrow.sql"), external("windrow.mail")


@task(connections=["shop"], timeout="10m")
def fetch(day: str) -> list[str]:
    """Downloads the orders of a day, and divides them into parts."""
    with urllib.request.urlopen(f"http://shop/orders/{day}.csv") as response:
        return orders.split(response.read().decode())


@task(connections=["warehouse"], timeout="1m")
def load(part: str) -> int:
    """Stores a part of the orders. If it runs again, it replaces the same rows."""
    with psycopg.connect(host="warehouse") as db, db.cursor() as cursor:
        cursor.execute("CREATE TEMPORARY TABLE part (LIKE orders) ON COMMIT DROP")
        with cursor.copy("COPY part FROM STDIN") as copy:
            for row in orders.rows(part):
                copy.write_row(row)
        cursor.execute("DELETE FROM orders USING part WHERE orders.id = part.id")
        cursor.execute("INSERT INTO orders SELECT * FROM part")
        return cursor.rowcount


@workflow(schedule="0 3 * * *", defaults={"retry": 5, "backoff": "5s"})
def nightly():
    """Loads the orders of the day before."""
    day = workflow.run.data_interval_start.strftime("%Y-%m-%d")
    table = sql(connection="warehouse", query=TABLE).named("table")
    loaded = load.map(fetch(day).after(table), max_parallel=4)
    totals = sql(connection="warehouse", query=REPORT, parameters={"day": day}).named("totals").after(loaded)
    mail(
        connection="mail",
        to="sales@example.com",
        subject=f"Orders of {day}",
        text=f"Customers in {totals.size()} countries have ordered. See the attachment.",
        attachments={"orders.csv": totals},
    )
