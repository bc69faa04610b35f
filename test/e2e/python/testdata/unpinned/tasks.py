"""Expressions whose values must not depend on the platform. As a script, this file writes them to native.txt."""

import io
import pathlib

import lxml.etree
import msgpack
import nacl.signing
import numpy as np
import pandas as pd
import psycopg
import psycopg2.extensions
import pydantic
import yaml
from celery import Celery
from cryptography.hazmat.primitives.asymmetric import ed25519
from PIL import Image

app = Celery("tasks")

EXPRESSIONS = r"""
np.array([1_500_000_000, 1_500_000_000]).sum()
np.arange(100_000).sum(), np.array([2_000_000_000] * 2, "int32").cumsum().tolist()
np.random.default_rng(1).integers(2**40, size=3).tolist()
(pd.Series(["1500000000"]).astype(int) * 2).tolist(), pd.Series([1767225600000]).astype(int).tolist()
pd.read_csv(io.StringIO("shop,cents\na,2000000000\na,2000000000")).groupby("shop").cents.sum().to_dict()
pd.to_datetime(4_000_000_000, unit="s"), pd.cut([1, 5, 9], 2, labels=False).dtype
pydantic.TypeAdapter(list[int]).validate_json("[3000000000, 100000000000000000000]")
msgpack.unpackb(msgpack.packb([2**63, -(2**40), 0.1]))
yaml.load("[3000000000, 2040-01-01]", yaml.CSafeLoader)
lxml.etree.fromstring("<a><n>2000000000</n><n>2000000000</n></a>").xpath("sum(n)")
Image.linear_gradient("L").resize((4, 4)).tobytes()
ed25519.Ed25519PrivateKey.from_private_bytes(bytes(32)).sign(b"a")
nacl.signing.SigningKey(bytes(32)).sign(b"a").signature, len(bytes(nacl.signing.SigningKey.generate()))
psycopg.sql.Literal(2**40).as_string(), psycopg2.extensions.adapt(2**40).getquoted()
""".strip().splitlines()


@app.task
def evaluate(expression):
    return repr(eval(expression))


if __name__ == "__main__":
    pathlib.Path("native.txt").write_text("\n".join(f"{line}\t{evaluate(line)}" for line in EXPRESSIONS))
