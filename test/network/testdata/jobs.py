# /// script
# dependencies = ["psycopg2"]
# ///
import base64
import os
import urllib.request

import psycopg2

from windrow import context, task


def tell(event: str) -> str:
    with urllib.request.urlopen(f"http://receiver/{event}/{context.task_id}", data=b"") as response:
        return response.read().decode()


@task(connections=["db", "receiver"])
def work() -> int:
    """Add a row and send a request until the receiver has enough, all in one transaction."""
    with psycopg2.connect(host="db") as db, db.cursor() as cursor:
        cursor.execute("CREATE TEMPORARY TABLE steps (n int) ON COMMIT DROP")
        tell("start")
        while tell("step") == "more":
            cursor.execute("INSERT INTO steps VALUES (1); SELECT pg_sleep(0.5)")
        cursor.execute("SELECT count(*) FROM steps")
        return cursor.fetchone()[0]


@task(connections=["receiver"])
def output(size: int) -> None:
    tell("start")
    with open("/tmp/out.bin", "wb") as file:
        file.write(os.urandom(size))


@task(connections=["receiver"])
def result(size: int) -> str:
    tell("start")
    return base64.b64encode(os.urandom(size // 4 * 3)).decode()
