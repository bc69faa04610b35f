"""Waits and commits with open connections. At load_checkpoint, the test can kill the attempt."""

import http.client
import io
import random
import sys

import psycopg
import psycopg2

from windrow import Fatal, load_checkpoint, sleep, state, task

DRIVERS = {"psycopg": psycopg, "psycopg2": psycopg2}


def connect(driver="psycopg2", host="warehouse"):
    db = DRIVERS[driver].connect(host=host)
    db.autocommit = True
    return db


def one(db, sql, *args):
    with db.cursor() as cursor:
        cursor.execute(sql, args or None)
        return cursor.description and cursor.fetchone()[0]


def refused(kind, words, function, *args):
    try:
        function(*args)
    except kind as e:
        assert words in str(e), (words, e)
    else:
        raise AssertionError(f"no error with {words!r} for {args}")


@task
def postgres(driver: str, host: str):
    db = connect(driver, host)
    one(db, "SET TIME ZONE 'Asia/Tokyo'")
    one(db, "SELECT set_config(%s, %s, false)", "app.tenant", "it's 7")
    one(db, "PREPARE twice(int) AS SELECT 2 * $1")
    for sql in ("BEGIN", "SET search_path = nowhere", "ROLLBACK"):
        one(db, sql)
    for i in range(8):  # psycopg prepares a statement at its sixth use
        sleep(1)
        found = one(db, "SELECT concat_ws('|', current_setting('timezone'), current_setting('app.tenant'), current_schema(), %s)", i)
        assert (found, one(db, "EXECUTE twice(4)")) == (f"Asia/Tokyo|it's 7|public|{i}", 8), found
    for start, end, words in (
        ("BEGIN", "COMMIT", "sessions.py:30: a task cannot wait inside a transaction"),
        ("SELECT pg_advisory_lock(1)", "SELECT pg_advisory_unlock(1)", "advisory lock"),
        ("CREATE TEMP TABLE t (n int)", "DROP TABLE t", "temporary table"),
        ("LISTEN news", "UNLISTEN *", "LISTEN"),
        ("DECLARE c CURSOR WITH HOLD FOR SELECT 1", "CLOSE c", "cursor"),
    ):
        one(db, start)
        refused(Fatal, words, sleep, 1)
        one(db, end)
        sleep(1)
    db.close()


@task
def mysql():
    sys.path.append("/app/pymysql.zip")
    import pymysql

    db = pymysql.connect(host="shop", user="x", password="y", autocommit=True)
    one(db, "SET time_zone = '+09:00'")
    for _ in range(5):
        db.begin()
        refused(Fatal, "inside a transaction", sleep, 1)
        db.commit()
        sleep(1)
        assert one(db, "SELECT concat(@@time_zone, @@autocommit + 0)") == "+09:001"
    one(db, "SET @began = now()")
    sleep(1)
    refused(pymysql.OperationalError, "", one, db, "SELECT @began")


@task
def web():
    client = http.client.HTTPConnection("api")
    for i in range(5):
        client.request("POST", "/", str(i))
        assert int(client.getresponse().read()) == i
        sleep(1)
    client.request("POST", "/", "never read")
    sleep(1)
    refused(ConnectionError, "", client.getresponse)


@task
def transfers(driver: str, count: int):
    db, amounts = connect(driver, "bank"), []
    one(db, "SET app.branch = 'north'")
    one(db, f"CREATE TABLE {driver} (id serial, amount int, branch text DEFAULT current_setting('app.branch'))")
    for i in range(count):
        db.autocommit = i % 2 == 0
        web.delay()
        state.add("transfers")
        amounts.append(one(db, f"INSERT INTO {driver} (amount) VALUES (%s) RETURNING amount", random.randrange(10**6)))
        load_checkpoint()
        db.commit()
        load_checkpoint()
        if i % 10 == 9:
            sleep(1)
    assert one(db, f"SELECT array_agg(amount ORDER BY id) FROM {driver} WHERE branch = 'north'") == amounts


@task
def unmarked():
    db = connect(host="bank")
    one(db, "CREATE TABLE u (n int UNIQUE DEFERRABLE INITIALLY DEFERRED)")
    for sql, words in (
        ("BEGIN; INSERT INTO u VALUES (1); /* /* */ ' */ COMMIT", "longer text"),
        ("ROLLBACK; INSERT INTO u VALUES (1)", "longer text"),
        ("DO $$BEGIN INSERT INTO u VALUES (1); COMMIT; END$$", "invalid transaction termination"),
        ("PREPARE TRANSACTION 'a'", "prepared"),
        ("COMMIT AND CHAIN", "CHAIN"),
        ("VACUUM", "transaction block"),
        ("INSERT INTO u VALUES (1), (1)", "duplicate key"),
    ):
        refused(psycopg2.Error, words, one, db, sql)
    refused(psycopg2.Error, "need a transaction", db.cursor().copy_from, io.StringIO("1\n"), "u")
    with db:
        db.cursor().copy_from(io.StringIO("2\n"), "u")
    connect("psycopg", "bank").cursor().executemany("INSERT INTO u VALUES (%s)", [[n] for n in range(3, 5003)])
    assert one(db, "SELECT ARRAY[min(n), count(*)] FROM u") == [2, 5001]
