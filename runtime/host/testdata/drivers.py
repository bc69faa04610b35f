# /// script
# dependencies = ["psycopg2", "psycopg"]
# ///
"""Uses real systems through connections. Drivers that are not installed are left out."""

import asyncio
import importlib.util
import os
import time

from windrow import connection, task

tests = {}


def needs(*modules):
    """Adds a test if the modules are installed."""

    def add(function):
        if all(importlib.util.find_spec(module) for module in modules):
            tests[function.__name__] = function
        return function

    return add


@task
def names() -> list[str]:
    return list(tests)


@task(connections=["warehouse", "shop", "cache", "api", "mail", "storage"])
def run(name: str) -> str:
    began = time.perf_counter()
    result = tests[name]()
    return f"{(time.perf_counter() - began) * 1000:.1f} ms: {result or 'ok'}"


def milliseconds(function, repeat=1):
    began = time.perf_counter()
    for _ in range(repeat):
        result = function()
    return result, round((time.perf_counter() - began) * 1000 / repeat, 3)


@needs("psycopg2")
def psycopg2():
    import psycopg2
    import psycopg2.extras

    db, first = milliseconds(lambda: psycopg2.connect(host="warehouse"))
    with db, db.cursor() as cursor:
        _, query = milliseconds(lambda: cursor.execute("select 1"), 20)
        cursor.execute("create temporary table t (id serial, name text, data jsonb, price numeric)")
        rows = [(f"é{i}", psycopg2.extras.Json({"i": i}), i / 4) for i in range(1000)]
        psycopg2.extras.execute_values(cursor, "insert into t (name, data, price) values %s", rows)
        cursor.execute("select count(*), sum(price), max(data->>'i') from t where name like %s", ("é%",))
        assert cursor.fetchone()[0] == 1000
    try:
        with db, db.cursor() as cursor:
            cursor.execute("select * from nothing")
    except psycopg2.errors.UndefinedTable as e:
        assert e.diag.severity == "ERROR" and e.pgcode == "42P01"
    else:
        raise AssertionError("no error")
    with db, db.cursor("server_side", withhold=True) as cursor:
        cursor.itersize = 100
        cursor.execute("select generate_series(1, 1000)")
        assert sum(row[0] for row in cursor) == 500500
        assert cursor.withhold and cursor.scrollable is None
    quoted = psycopg2.extensions.QuotedString("é")
    quoted.encoding = "utf8"
    assert quoted.getquoted() == "'é'".encode() and quoted.encoding == "utf8"
    db.autocommit = True
    described = {name: getattr(db.info, name) for name in dir(db.info) if name[0] != "_" and name != "ssl_attribute"}
    assert described["host"] == "warehouse" and db.isolation_level is None and not db.readonly and not db.deferrable
    db.close()
    _, again = milliseconds(lambda: psycopg2.connect(connection("warehouse").url("postgresql")).close(), 10)
    _, required = milliseconds(lambda: psycopg2.connect("host=warehouse sslmode=verify-full").close(), 10)
    return f"connect {first}, {again}, {required} ms, select 1 {query} ms"


@needs("psycopg2")
def psycopg2_transactions():
    """The driver sends the start of a transaction together with its first query."""
    import psycopg2
    from psycopg2.extensions import TRANSACTION_STATUS_IDLE, TRANSACTION_STATUS_INERROR, TRANSACTION_STATUS_INTRANS

    db = psycopg2.connect(host="warehouse")
    cursor = db.cursor()
    for query, error, marked in [
        ("select 1 form t", psycopg2.errors.SyntaxError, "t"),
        ("select nothing", psycopg2.errors.UndefinedColumn, "nothing"),
        ("select 1/0", psycopg2.errors.DivisionByZero, None),
    ]:
        try:
            cursor.execute(query)
        except error as e:
            at = e.diag.statement_position
            assert (at and query[int(at) - 1 :]) == marked, at
            assert not marked or f"LINE 1: {query}\n" in str(e), e
        else:
            raise AssertionError("no error")
        assert db.info.transaction_status == TRANSACTION_STATUS_INERROR
        try:
            cursor.execute("select 1")
        except psycopg2.errors.InFailedSqlTransaction:
            db.rollback()
        else:
            raise AssertionError("the transaction continued")
    db.set_session(isolation_level="SERIALIZABLE", readonly=True)
    cursor.execute("show transaction_isolation")
    assert cursor.fetchone() == ("serializable",) and db.info.transaction_status == TRANSACTION_STATUS_INTRANS
    db.commit()
    assert db.info.transaction_status == TRANSACTION_STATUS_IDLE
    db.set_session(isolation_level="DEFAULT", readonly=False)
    cursor.execute("create temporary table t (a int); insert into t values (1)")
    db.rollback()
    cursor.execute("select to_regclass('t')")
    assert cursor.fetchone() == (None,)


@needs("psycopg2")
def psycopg2_threads():
    """Threads can share a connection. The driver's mutex keeps their queries apart."""
    from concurrent.futures import ThreadPoolExecutor

    import psycopg2

    db = psycopg2.connect(host="warehouse")

    def echo(number):
        with db.cursor() as cursor:
            cursor.execute("select %s from pg_sleep(0.001)", (number,))
            return cursor.fetchone()[0]

    with ThreadPoolExecutor(4) as pool:
        got = list(pool.map(echo, range(40)))
    assert got == list(range(40)), got


@needs("psycopg2")
def psycopg2_copy():
    import io

    import psycopg2

    db = psycopg2.connect(host="warehouse")
    with db, db.cursor() as cursor:
        cursor.execute("create temporary table t (a int, b text)")
        rows = "".join(f"{i}\t{'x' * 100}\n" for i in range(50000))
        _, load = milliseconds(lambda: cursor.copy_expert("copy t from stdin", io.StringIO(rows)))
        file = io.StringIO()
        _, dump = milliseconds(lambda: cursor.copy_expert("copy t to stdout", file))
        assert file.getvalue() == rows
    return f"{len(rows)} bytes, copied in {load} ms and out in {dump} ms"


def large_values():
    """Yields texts around the 32 KiB above which libpq reads until its socket is empty, and one that fills all buffers."""
    for size in (32_700, 32_800, 2_000_000):
        yield (os.urandom(50_021).hex() * 20)[:size]


@needs("psycopg2")
def psycopg2_large_values():
    import io

    import psycopg2
    import psycopg2.extras

    with psycopg2.connect(host="warehouse") as db, db.cursor() as cursor:
        assert type(db) is psycopg2.extensions.connection
        cursor.execute("create temporary table t (a text)")
        for text in large_values():
            cursor.execute("truncate t; select %s", (text,))
            assert cursor.fetchone() == (text,)
            cursor.copy_expert("copy t from stdin", io.StringIO(text + "\n"))
            cursor.copy_expert("copy t to stdout", file := io.StringIO())
            assert file.getvalue() == text + "\n"
    db.poll()  # looks for notifications, and returns although there are none
    db.close()
    for connect in (
        lambda dsn: psycopg2.connect(dsn, connection_factory=psycopg2.extras.DictConnection),
        psycopg2.extensions.connection,
        lambda dsn: psycopg2.connect(dsn, async_=True),
    ):
        db = connect("host=warehouse")
        psycopg2.extras.wait_select(db)
        cursor = db.cursor()
        cursor.execute("select repeat('x', 40000)")
        psycopg2.extras.wait_select(db)
        assert cursor.fetchone()[0] == "x" * 40000
        db.close()


@needs("psycopg")
def psycopg_large_values():
    import psycopg

    with psycopg.connect(host="warehouse") as db, db.cursor() as cursor:
        cursor.execute("create temporary table t (a text)")
        for text in large_values():
            assert cursor.execute("select %s::text", (text,)).fetchone() == (text,)
            with cursor.execute("truncate t").copy("copy t from stdin") as copy:
                copy.write_row((text,))
            with cursor.copy("copy t to stdout") as copy:
                assert list(copy.rows()) == [(text,)]

    async def use():
        async with await psycopg.AsyncConnection.connect(host="warehouse") as db:
            for text in large_values():
                cursor = await db.execute("select %b", (text.encode(),), binary=True)
                assert await cursor.fetchone() == (text.encode(),)

    asyncio.run(use())


@needs("psycopg")
def psycopg():
    import datetime
    import decimal
    import uuid

    import psycopg
    from psycopg.types.json import Jsonb

    db, first = milliseconds(lambda: psycopg.connect(host="warehouse"))
    values = (uuid.uuid4(), datetime.datetime(2027, 1, 2, tzinfo=datetime.timezone.utc), decimal.Decimal("1.50"), [1, 2], "é", 2**40)
    with db, db.cursor() as cursor:
        assert cursor.execute("select %s, %s, %s, %s, %s, %s", values).fetchone() == values
        assert cursor.execute("select %b::int8", (5,), binary=True).fetchone() == (5,)
        _, query = milliseconds(lambda: cursor.execute("select 1"), 20)
        cursor.execute("create temporary table t (a int, b jsonb)")
        with cursor.copy("copy t from stdin") as copy:
            for i in range(1000):
                copy.write_row((i, Jsonb({"i": i})))
        with db.pipeline():
            cursor.executemany("insert into t values (%s, null)", [(i,) for i in range(1000)])
        assert cursor.execute("select count(*), count(b) from t").fetchone() == (2000, 1000)
    _, again = milliseconds(lambda: psycopg.connect("host=warehouse sslmode=verify-full").close(), 10)

    async def use():
        async with await psycopg.AsyncConnection.connect("postgresql://warehouse") as db:
            cursor = await db.execute("select pg_sleep(0.01), 1")
            assert await cursor.fetchone() == ("", 1)

    asyncio.run(use())
    return f"connect {first}, {again} ms, select 1 {query} ms"


@needs("pg8000")
def pg8000():
    import pg8000.native

    db, first = milliseconds(lambda: pg8000.native.Connection("anybody", host="warehouse", password="anything"))
    assert db.run("select :a::int + 1", a=1) == [[2]]
    _, query = milliseconds(lambda: db.run("select 1"), 20)
    db.close()
    return f"connect {first} ms, select 1 {query} ms"


@needs("sqlalchemy")
def sqlalchemy():
    import sqlalchemy as sa
    from sqlalchemy.orm import DeclarativeBase, Mapped, Session, mapped_column

    class Base(DeclarativeBase):
        pass

    class User(Base):
        __tablename__ = "people"
        id: Mapped[int] = mapped_column(primary_key=True)
        name: Mapped[str] = mapped_column(sa.String(50))

    for url in (
        connection("warehouse").url("postgresql"),
        connection("warehouse").url("postgresql+psycopg2"),
        "postgresql+pg8000://anybody:x@warehouse/",
        connection("shop").url("mysql+pymysql"),
    ):
        engine = sa.create_engine(url)
        Base.metadata.drop_all(engine)
        Base.metadata.create_all(engine)
        with Session(engine) as session:
            session.add_all([User(name="a"), User(name="é")])
            session.commit()
            assert session.scalars(sa.select(User.name).order_by(User.id.desc())).all() == ["é", "a"], url
        Base.metadata.drop_all(engine)


@needs("django")
def django():
    import django
    from django.conf import settings
    from django.db import connections, models, transaction

    systems = {"default": ("postgresql", "warehouse"), "mysql": ("mysql", "shop")}
    import pymysql

    pymysql.install_as_MySQLdb()
    settings.configure(
        DATABASES={
            alias: {"ENGINE": f"django.db.backends.{engine}", "HOST": host, "NAME": host, "USER": "anybody"}
            for alias, (engine, host) in systems.items()
        }
    )
    django.setup()

    class Book(models.Model):
        title = models.CharField(max_length=50)
        price = models.DecimalField(max_digits=8, decimal_places=2)
        extra = models.JSONField(default=dict)

        class Meta:
            app_label = "books"

    for alias in systems:
        with connections[alias].schema_editor() as editor:
            editor.create_model(Book)
        try:
            with transaction.atomic(using=alias):
                Book.objects.using(alias).create(title="é", price="1.50", extra={"a": [1]})
            assert Book.objects.using(alias).filter(extra__a=[1]).aggregate(models.Sum("price"))["price__sum"] == 1.5
        finally:
            with connections[alias].schema_editor() as editor:
                editor.delete_model(Book)


@needs("pymysql")
def pymysql():
    import pymysql

    to = connection("shop")
    options = {"host": to.host, "port": to.port, "user": to.user, "password": to.password, "database": to.database}
    db, first = milliseconds(lambda: pymysql.connect(**options))
    with db.cursor() as cursor:
        cursor.execute("select %s + 1, @@version", (1,))
        assert cursor.fetchone()[0] == 2
        _, query = milliseconds(lambda: cursor.execute("select 1"), 20)
    db.close()
    pymysql.connect(host="shop", user="x", ssl={"ca": "/any.pem"}).close()
    return f"connect {first} ms, select 1 {query} ms"


@needs("redis")
def redis():
    import redis
    import redis.asyncio

    cache = redis.Redis(host="cache")
    cache.set("a", 1)
    _, query = milliseconds(lambda: cache.incr("a"), 20)
    with cache.pipeline() as pipeline:
        assert pipeline.get("a").delete("a").execute() == [b"21", 1]

    async def use(url):
        async with redis.asyncio.from_url(url) as cache:
            await asyncio.gather(*(cache.incr("b") for _ in range(5)))
            return await cache.getdel("b")

    assert asyncio.run(use("redis://anybody:x@cache")) == b"5"
    assert asyncio.run(use("rediss://anybody:x@cache")) == b"5"
    return f"incr {query} ms"


BODY = b"x" * 300_000


@needs("urllib")
def urllib():
    import urllib.request

    for url in ("http://api/a?b=é", "https://api/a"):
        with urllib.request.urlopen(urllib.request.Request(url.replace("é", "%C3%A9"), BODY)) as response:
            assert response.read() == BODY, url


@needs("requests")
def requests():
    import requests

    with requests.Session() as session:
        for _ in range(3):
            response = session.post("https://api/a", data=BODY, verify=False)
            assert response.content == BODY and response.status_code == 200
        _, call = milliseconds(lambda: session.get("https://api/a"), 20)
    return f"get {call} ms"


@needs("httpx")
def httpx():
    import httpx

    assert httpx.post("https://api/a", content=BODY).content == BODY

    async def use():
        async with httpx.AsyncClient() as client:
            answers = await asyncio.gather(*(client.post("https://api/a", content=BODY) for _ in range(5)))
            assert all(answer.content == BODY for answer in answers)

    asyncio.run(use())


@needs("aiohttp")
def aiohttp():
    import aiohttp

    async def use():
        async with aiohttp.ClientSession() as session:
            for url in ("http://api/a", "https://api/a"):
                async with session.post(url, data=BODY) as response:
                    assert await response.read() == BODY, url

    asyncio.run(use())


@needs("boto3")
def boto3():
    import io

    import boto3

    storage = boto3.client("s3")
    storage.put_object(Bucket="reports", Key="a/é.txt", Body=b"hello")
    storage.upload_fileobj(io.BytesIO(BODY * 40), "reports", "large")  # in parts
    assert storage.get_object(Bucket="reports", Key="a/é.txt")["Body"].read() == b"hello"
    assert [item["Size"] for item in storage.list_objects_v2(Bucket="reports")["Contents"]] == [5, 12_000_000]
    named = boto3.resource("s3", endpoint_url="http://storage").Bucket("reports")
    file = io.BytesIO()
    named.download_fileobj("large", file)
    assert file.getvalue() == BODY * 40
    try:
        storage.get_object(Bucket="reports", Key="none")
    except storage.exceptions.NoSuchKey:
        return
    raise AssertionError("no error")


@needs("smtplib")
def smtplib():
    import smtplib
    from email.message import EmailMessage

    mail = EmailMessage()
    mail["From"], mail["To"], mail["Subject"] = "a@example.com", "b@example.com", "é"
    mail.set_content("hello")
    with smtplib.SMTP("mail", 587) as server:
        server.starttls()
        server.login("anybody", "anything")
        assert server.send_message(mail) == {}
    with smtplib.SMTP_SSL("mail") as server:
        assert server.send_message(mail) == {}


@needs("socket")
def errors():
    import socket
    import ssl

    def fails(error, text, function, *arguments):
        try:
            function(*arguments)
        except error as e:
            assert text in str(e), e
        else:
            raise AssertionError(f"no {error}")

    def encrypt(connected):
        with ssl.create_default_context().wrap_socket(connected, server_hostname="plain"):
            pass

    async def encrypt_later():
        await asyncio.open_connection("plain", 1, ssl=True)

    import psycopg2

    fails(PermissionError, "the task has no connection other", socket.create_connection, ("other", 1))
    fails(psycopg2.OperationalError, "the task has no connection other", psycopg2.connect, "host=other")
    fails(socket.gaierror, "not known", socket.create_connection, ('a"b', 1))
    fails(PermissionError, "", socket.create_server, ("", 80))
    with socket.create_connection(("plain", 1), timeout=5) as plain:
        plain.sendall(BODY)
        received = bytearray()
        while len(received) < len(BODY):
            received += plain.recv(65536)
        assert received == BODY
        plain.settimeout(0.01)
        fails(TimeoutError, "", plain.recv, 1)
        plain.settimeout(None)
        fails(ssl.SSLError, "is not encrypted", encrypt, plain)
    fails(ssl.SSLError, "is not encrypted", asyncio.run, encrypt_later())
    fails(psycopg2.OperationalError, "is not encrypted", psycopg2.connect, "host=plain sslmode=require sslnegotiation=direct")
