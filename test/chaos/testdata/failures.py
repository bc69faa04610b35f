# /// script
# dependencies = ["psycopg2"]
# ///
"""Durable functions that meet failures. Each one writes what it does into the table entries, under its tag."""

import os
from contextlib import closing

import psycopg2

from windrow import sleep, task, wait_for, workflow

CONNECTIONS = ["db", "plain"]  # the first one has exactly_once


def sql(connection, text, *values):
    with closing(psycopg2.connect(host=connection)) as db:
        db.autocommit = True
        cursor = db.cursor()
        cursor.execute(text, values)
        return cursor.fetchone()


def write(tag, what, connection="db"):
    sql(connection, "INSERT INTO entries (tag, what) VALUES (%s, %s) RETURNING n", tag, what)


def is_first(tag):
    return bool(sql("plain", "INSERT INTO visits VALUES (%s) ON CONFLICT DO NOTHING RETURNING tag", tag))


def fail_once(tag):
    if is_first(tag):
        raise ConnectionError("down")


@task(connections=CONNECTIONS)
def say(tag, what):
    write(tag, what)
    return what


@task(connections=CONNECTIONS)
def interrupted(tag, connection):
    write(tag, "debit")
    try:
        if is_first(tag):
            sql(connection, "SELECT pg_sleep(60), %s", tag)
        write(tag, "credit")
    except BaseException:
        return "handled"
    return "done"


@task(connections=CONNECTIONS, retry=3, backoff="1ms")
def raises_after_wait(tag):
    write(tag, "hold", "plain")
    try:
        sleep(0)
        fail_once(tag)
        write(tag, "ship", "plain")
    finally:
        write(tag, "release", "plain")


@task(connections=CONNECTIONS, retry=3, backoff="1ms")
def records_its_failure(tag, connection):
    try:
        fail_once(tag)
        write(tag, "paid", connection)
    except ConnectionError:
        write(tag, "failed", connection)
        raise


@task(connections=CONNECTIONS, retry=3, backoff="1ms")
def commit_is_rejected(tag):
    if is_first(tag):
        sql("db", "INSERT INTO checked_at_commit VALUES (1), (1) RETURNING n")
    write(tag, "paid")


@task(connections=CONNECTIONS, retry=1, backoff="1ms")
def charge(tag, month):
    fail_once(f"{tag} {month}")
    write(tag, month)


@task
def subscription(tag):
    for month in "abc":
        charge.delay(tag, month).get()


@task(connections=CONNECTIONS)
def transfer(tag):
    write(tag, "debit")
    sleep(0)
    print("calling the other bank")
    fail_once(tag)
    write(tag, "credit")


@workflow
def transfers():
    transfer("step")


@task(connections=CONNECTIONS)
def order(tag):
    approval = wait_for("approved")
    mail = say.delay(tag, "mail")
    write(tag, "order")
    fail_once(tag)
    return [approval, mail.get(), wait_for("paid")]


@task(connections=CONNECTIONS)
def move(tag):
    write(tag, "debit")
    how = wait_for("go")
    if how == "later":
        sleep(0)
    if how == "child":
        say.delay(tag, "credit").get()
    else:
        write(tag, "credit")


@task
def echo(value):
    return value


@task
def large(tag):
    text = os.urandom(5_000_000).hex()
    result = echo.delay(text).get()
    wait_for("go")
    for _ in range(10):
        sleep(0)
    return result == text
