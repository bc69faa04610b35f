"""Uses common packages with compiled code. Run this file to see that the expectations hold on Linux."""

import asyncio
import datetime
import hashlib
import importlib.metadata
import io
import os
import random
import secrets
import sys
import time
import uuid

import aiohttp
import argon2
import bcrypt
import bson
import cffi
import greenlet
import grpc
import jiter
import markupsafe
import msgpack
import msgspec
import nacl.bindings
import nacl.public
import nacl.signing
import nh3
import numpy as np
import orjson
import pandas as pd
import psutil
import psycopg
import psycopg2.extensions
import pydantic
import regex
import rpds
import sqlalchemy
import wrapt
import yaml
from cryptography import fernet, x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, rsa
from google.protobuf import struct_pb2
from lxml import etree, html
from PIL import Image, ImageDraw

from windrow import task

CHECKS = {}


def uses(package):
    return lambda function: CHECKS.setdefault(package, function)


def same(got, want):
    assert got == want, f"got {got!r}, want {want!r}"


@uses("aiohttp")
def _():
    """a request with a form, up to the connection"""

    async def post():
        async with aiohttp.ClientSession() as session:
            await session.post("http://127.0.0.1:1/é", data={"a": "b"})

    try:
        asyncio.run(post())
    except aiohttp.ClientConnectorError as e:
        same(e.port, 1)


@uses("argon2-cffi")
def _():
    """hashes and verifies a password"""
    hasher = argon2.PasswordHasher()
    assert hasher.verify(hasher.hash("a"), "a")
    assert hasher.verify("$argon2i$v=19$m=65536,t=2,p=4$c29tZXNhbHQ$RdescudvJCsgt3ub+b+dWRWJTmaaJObG", "password")


@uses("bcrypt")
def _():
    """hashes and verifies a password"""
    assert bcrypt.checkpw(b"U*U", b"$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW")
    assert not bcrypt.checkpw(b"b", bcrypt.hashpw(b"a", bcrypt.gensalt(4)))


@uses("cffi")
def _():
    """declares structures, and calls the C library"""
    ffi = cffi.FFI()
    ffi.cdef("struct point { int32_t x; double y; }; size_t strlen(const char *);")
    same((ffi.sizeof("struct point"), ffi.dlopen(None).strlen(b"four")), (16, 4))


@uses("cryptography")
def _():
    """Fernet, RSA, elliptic curves and a certificate"""
    box = fernet.Fernet(fernet.Fernet.generate_key())
    same(box.decrypt(box.encrypt(b"a" * 1000)), b"a" * 1000)
    key, oaep = rsa.generate_private_key(65537, 2048), padding.OAEP(padding.MGF1(hashes.SHA256()), hashes.SHA256(), None)
    same(key.decrypt(key.public_key().encrypt(b"text", oaep), oaep), b"text")
    seed = bytes.fromhex("9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60")  # RFC 8032, test 1
    same(ed25519.Ed25519PrivateKey.from_private_bytes(seed).sign(b"").hex()[:32], "e5564300c360ac729086e2cc806e828a")
    key, name = ec.generate_private_key(ec.SECP256R1()), x509.Name.from_rfc4514_string("CN=a")
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, datetime.datetime(2026, 1, 1), datetime.datetime(2126, 1, 1))
    certificate = x509.load_pem_x509_certificate(builder.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM))
    certificate.verify_directly_issued_by(certificate)
    same(certificate.not_valid_after_utc.year, 2126)


@uses("greenlet")
def _():
    """switches between stacks"""
    main = greenlet.getcurrent()
    child = greenlet.greenlet(lambda n: main.switch(n + 1) * 2)
    same((child.switch(1), child.switch(5), child.dead), (2, 10, True))


@uses("grpcio")
def _():
    """opens a channel"""
    grpc.insecure_channel("127.0.0.1:1").close()


@uses("jiter")
def _():
    """parses incomplete JSON"""
    same(jiter.from_json(b'{"a": [1, 9007199254740993, "b', partial_mode=True), {"a": [1, 9007199254740993]})


@uses("lxml")
def _():
    """HTML, XPath and XSLT"""
    same(html.fromstring("<p>é<a href=x>1</a><a href=y>").xpath("//a/@href"), ["x", "y"])
    sheet = """<x:stylesheet version="1.0" xmlns:x="http://www.w3.org/1999/XSL/Transform"><x:output method="text"/>
        <x:template match="/"><x:value-of select="sum(//n)"/></x:template></x:stylesheet>"""
    same(str(etree.XSLT(etree.XML(sheet))(etree.XML("<a><n>1.5</n><n>2</n></a>"))), "3.5")
    same(etree.XML("<?xml version='1.0' encoding='windows-1252'?><a>€</a>".encode("cp1252")).text, "€")


@uses("markupsafe")
def _():
    """escapes text"""
    same(markupsafe.escape("<é & 😀>"), "&lt;é &amp; 😀&gt;")


@uses("msgpack")
def _():
    """encodes and decodes"""
    same(msgpack.packb([2**40, -1]).hex(), "92cf0000010000000000ff")
    same(msgpack.unpackb(msgpack.packb({"a": [-(2**63), 1.5]})), {"a": [-(2**63), 1.5]})


@uses("msgspec")
def _():
    """decodes JSON into a structure"""
    order = msgspec.defstruct("Order", [("id", int), ("day", datetime.date)])
    same(msgspec.json.decode(b'{"id": 5000000000, "day": "2026-01-02"}', type=order), order(5_000_000_000, datetime.date(2026, 1, 2)))


@uses("nh3")
def _():
    """cleans HTML"""
    same(nh3.clean("<b onclick=x>é</b><script>y</script>"), "<b>é</b>")


@uses("numpy")
def _():
    """large sums, linear algebra and seeded random numbers"""
    same(np.arange(100_000).sum(), 4_999_950_000)
    same(np.linalg.solve([[3, 1], [1, 2]], [9, 8]).round(9).tolist(), [2, 3])
    same(np.random.default_rng(7).integers(0, 1000, 3).tolist(), [944, 625, 684])


@uses("orjson")
def _():
    """encodes and decodes"""
    same(orjson.dumps({"b": datetime.date(2026, 1, 2), "a": "é"}, option=orjson.OPT_SORT_KEYS).decode(), '{"a":"é","b":"2026-01-02"}')
    same(orjson.loads("[1.5]"), [1.5])


@uses("pandas")
def _():
    """reads CSV, groups, merges, and converts time zones"""
    orders = pd.read_csv(io.StringIO("day,shop,cents\n2026-07-01,a,2000000000\n2026-07-02,a,2000000000\n2026-07-02,b,1"), parse_dates=["day"])
    same(orders.merge(pd.DataFrame({"shop": ["a"]})).groupby("shop")["cents"].sum().to_dict(), {"a": 4_000_000_000})
    same(orders["day"].dt.tz_localize("Europe/Berlin")[0].isoformat(), "2026-07-01T00:00:00+02:00")
    same(str(pd.cut(orders["cents"], 2, labels=False).dtype), "int64")


@uses("pillow")
def _():
    """draws text, resizes, and writes five formats"""
    image = Image.new("RGB", (200, 100), "red")
    ImageDraw.Draw(image).text((0, 0), "Hi", font_size=30)
    assert len(image.getcolors(1000)) > 2
    for kind in "JPEG", "PNG", "WEBP", "GIF", "TIFF":
        file = io.BytesIO()
        image.resize((100, 50)).save(file, kind)
        red, green, _ = Image.open(file).convert("RGB").getpixel((99, 49))
        assert red > 250 and green < 5, kind


@uses("protobuf")
def _():
    """encodes a message"""
    same(struct_pb2.Value(number_value=1.5).SerializeToString().hex(), "11000000000000f83f")


@uses("psutil")
def _():
    """reads the memory of the process"""
    assert psutil.Process().memory_info().rss > 0


@uses("psycopg")
def _():
    """quotes values. [Its own tests](connections.md#known-differences) use a database"""
    same(psycopg.sql.Literal(["it's", None]).as_string(), "'{it''s,NULL}'")


@uses("psycopg2")
def _():
    """the same"""
    same(psycopg2.extensions.adapt(2**40).getquoted(), b"1099511627776")


@uses("pydantic-core")
def _():
    """validates a model"""
    same(pydantic.create_model("Order", id=int).model_validate_json('{"id": "5000000000"}').id, 5_000_000_000)


@uses("pymongo")
def _():
    """encodes BSON"""
    same(bson.decode(bson.encode({"n": 2**40, "id": bson.ObjectId("a" * 24)})), {"n": 2**40, "id": bson.ObjectId("a" * 24)})


@uses("pynacl")
def _():
    """signs, and opens a sealed box"""
    seed = os.urandom(32)
    same(nacl.signing.SigningKey(seed).sign(b"a").signature, ed25519.Ed25519PrivateKey.from_private_bytes(seed).sign(b"a"))
    box = nacl.public.SealedBox(nacl.public.PrivateKey.generate())
    same(box.decrypt(box.encrypt(b"a" * 1000)), b"a" * 1000)


@uses("pyyaml")
def _():
    """loads with the parser in C"""
    same(yaml.load("a: [1, é]", yaml.CSafeLoader), {"a": [1, "é"]})


@uses("regex")
def _():
    """Unicode classes and fuzzy matches"""
    same((regex.findall(r"\p{Lu}\w+", "Ärger im Büro"), regex.search("(?:cat){e<=1}", "a cot")[0]), (["Ärger", "Büro"], "cot"))


@uses("rpds-py")
def _():
    """a persistent map"""
    same(dict(rpds.HashTrieMap(a=1).insert("b", 2)), {"a": 1, "b": 2})


@uses("sqlalchemy")
def _():
    """queries SQLite"""
    with sqlalchemy.create_engine("sqlite://").connect() as db:
        same(db.execute(sqlalchemy.select(sqlalchemy.literal(2**40) + 1)).scalar(), 2**40 + 1)


@uses("wrapt")
def _():
    """wraps a function"""
    same(wrapt.decorator(lambda wrapped, instance, args, kwargs: wrapped(*args) + 1)(abs)(-1), 2)


@task
def packages() -> dict[str, dict]:
    """Describes the packages that have a check."""
    found = {}
    for name, function in CHECKS.items():
        d = next(importlib.metadata.distributions(name=name), None) or importlib.metadata.distribution(name + "-binary")
        found[name] = {"version": d.version, "wasm": "wasm32" in d.read_text("WHEEL"), "check": function.__doc__}
    return found


@task
def check(package: str) -> None:
    CHECKS[package]()


# The import uses each generator, so that the image has its state.
FRESH, SEEDED = np.random.default_rng(), np.random.default_rng(7)


@task
def draw() -> dict:
    """Returns values that no other attempt may get, values that all must get, and the clock."""
    keys = ed25519.Ed25519PrivateKey.generate(), ec.generate_private_key(ec.SECP256R1())
    values = [key.public_key().public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo) for key in keys]
    values.append(ec.derive_private_key(1, ec.SECP256R1()).sign(b"", ec.ECDSA(hashes.SHA256())))  # it has a nonce
    values.append(nacl.bindings.crypto_box_keypair())
    values += [bcrypt.gensalt(), bson.ObjectId().binary[4:9], os.urandom(8), secrets.token_bytes(8), uuid.uuid4(), uuid.uuid7().bytes[10:]]
    values += [random.random(), np.random.rand(), np.random.randn(), FRESH.normal(), FRESH.spawn(1)[0].random()]
    return {"unique": [hashlib.sha256(repr(v).encode()).hexdigest() for v in values], "seeded": SEEDED.normal(), "clock": time.monotonic()}


draw()

if __name__ == "__main__":
    for name in sys.argv[1:] or CHECKS:
        check(name)
