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
    one(db, "-- Tokyo's\nSET time_zone = '+09:00'")
    one(db, "SELECT 'a@b', get_lock('a', 0), get_lock('b', 0)")
    for name in "ab":
        refused(Fatal, "holds a lock", sleep, 1)
        one(db, "DO release_lock(%s)", name)
    one(db, "DO get_lock('a', 0), get_lock('a', 0), release_lock('a')")
    refused(Fatal, "holds a lock", sleep, 1)
    with db.cursor(pymysql.cursors.SSCursor) as rows:
        rows.execute("SELECT repeat('x', 1000) FROM seq_1_to_500")
        one(connect(host="bank"), "CREATE TABLE copied ()")
        sleep(1)
        assert len(rows.fetchall()) == 500
    for _ in range(5):
        db.begin()
        refused(Fatal, "inside a transaction", sleep, 1)
        db.commit()
        sleep(1)
        assert one(db, "SELECT concat(@@time_zone, @@autocommit + 0)") == "+09:001"
    one(db, "CREATE TABLE ids (id serial) AUTO_INCREMENT = 105")
    one(db, "INSERT INTO ids VALUES ()")
    one(db, "SET TRANSACTION READ ONLY")
    refused(Fatal, "after SET TRANSACTION", sleep, 1)
    db.rollback()
    for _ in range(2):
        sleep(1)
        assert one(db, "SELECT last_insert_id()") == 105
    one(db, "CREATE PROCEDURE tokyo() SET time_zone = '+09:00'")
    for before, after in (
        ("SET @began = now()", "@began"),
        ("CALL tokyo()", "@@time_zone"),
        ("SET GLOBAL wait_timeout = 600, SESSION time_zone = '+09:00'", "@@time_zone"),
        ("DELETE FROM ids", "row_count()"),
    ):
        one(db, before)
        sleep(1)
        refused(pymysql.OperationalError, "", one, db, f"SELECT {after}")
        db.connect()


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
    one(db, "SET app.branch = 'north'" if driver == "psycopg" else "DO $$BEGIN SET app.branch = 'north'; END$$")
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
    one(db, "BEGIN")
    for _ in range(2):
        one(db, "SAVEPOINT s")
        refused(psycopg2.Error, "CHAIN", one, db, "COMMIT AND CHAIN")
        one(db, "ROLLBACK TO s")
    one(db, "INSERT INTO u VALUES (1); SET TRANSACTION READ ONLY")
    refused(psycopg2.errors.ReadOnlySqlTransaction, "", one, db, "COMMIT")  # the mark fails, and the connection stays
    with db:
        db.cursor().copy_from(io.StringIO("2\n"), "u")
    connect("psycopg", "bank").cursor().executemany("INSERT INTO u VALUES (%s)", [[n] for n in range(3, 5003)])
    assert one(db, "SELECT ARRAY[min(n), count(*)] FROM u") == [2, 5001]


@task
def pipelines():
    db = connect("psycopg", "bank")
    one(db, "CREATE TABLE p (n int)")
    with db.pipeline() as pipeline:
        db.execute("BEGIN")
        db.execute("INSERT INTO p VALUES (1) RETURNING n").fetchone()
        db.execute("INSERT INTO p VALUES (2)")
        pipeline.sync()
        db.execute("ROLLBACK")
    with db.pipeline():
        db.execute("BEGIN")
        db.execute("INSERT INTO p VALUES (3) RETURNING n").fetchone()
        db.execute("COMMIT")
    assert one(db, "SELECT array_agg(n) FROM p JOIN windrow_marks m ON m.xmin = p.xmin") == [3]


@task
def settings():
    one(connect(), "CREATE FUNCTION enter() RETURNS text LANGUAGE sql AS $$SELECT set_config('app.a', '1', false)$$")
    db = connect("psycopg")
    for sql in ("SELECT enter()", 'SET "app"."b" = 1', "DO $$BEGIN SET app.c = 1; END$$"):
        one(db, sql)
    one(db, "SELECT set_config(%s, '1', false)", "App.d")
    sleep(1)
    assert [one(db, "SELECT current_setting(%s)", f"app.{name}") for name in "abcd"] == ["1"] * 4
    for function in (
        "put(k text) RETURNS text LANGUAGE sql AS $$SELECT set_config('app.' || k, '1', false)$$",
        "put_e() RETURNS text LANGUAGE sql AS $$SELECT put('e')$$",
        "put_local(k text) RETURNS text LANGUAGE sql AS $$SELECT set_config(lower(k), '1', true)$$",
        "parsed() RETURNS text RETURN set_config('app.f', '1', false)",
    ):
        one(connect(), f"CREATE FUNCTION {function}")
    long = "app." + "x" * 60
    one(db, "SELECT %s::text, set_config(%s::text, '1', %s) WHERE true", None, long, False)
    one(db, "SELECT put_local('app.e'), parsed(), set_config('app.' || 'e', '1', true)")
    sleep(1)
    assert one(db, "SELECT current_setting(%s) || current_setting('app.f')", long) == "11"
    for call in (
        ("SELECT set_config('app.' || %s, '1', false)", "e"),
        ("SELECT set_config(key, value, false) FROM json_each_text(%s)", '{"app.e": 1}'),
        ("DO $$BEGIN EXECUTE format('SET app.%I = 1', 'e'); END$$",),
        ("SELECT put('e')",),
        ("SELECT * FROM public.put_e()",),
    ):
        with connect("psycopg") as db:
            one(db, *call)
            refused(Fatal, "computed the name", sleep, 1)
