"""Uses the older versions in the wheelhouse.

Each line of operations.txt has the checksum of a result on Linux, and its expression. Run this file there to update the checksums.
"""

import io
import pathlib
import pickle
import sqlite3
import warnings
import zlib

import numpy as np
import pandas as pd
from cryptography import fernet
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, ed25519
from PIL import Image, ImageCms, ImageFont

from windrow import task

OPERATIONS = pathlib.Path(__file__).with_name("operations.txt")
MODULES = {"io": io, "np": np, "pd": pd, "pickle": pickle, "sqlite3": sqlite3, "ec": ec, "ed25519": ed25519, "fernet": fernet, "hashes": hashes}


def orders():
    """Returns a table whose sums and times do not fit into 32 bits."""
    n = np.arange(24)
    return pd.DataFrame(
        {
            "shop": ["north", "south", "east"] * 8,
            "kind": pd.Categorical(list("abab" * 6), categories=list("abc")),
            "n": n * 7 % 5,
            "cents": n * 11 % 24 * 3_000_000_001,
            "small": (2_000_000_000 - n).astype("int32"),
            "price": np.where(n % 5 == 1, np.nan, n * 1.25),
            "maybe": pd.array([2_000_000_000, None, 7, 1] * 6, dtype="Int32"),
            "name": [" Tea 1", None, "café,22", "b,c"] * 6,
            "time": pd.date_range("2037-12-25", periods=24, freq="101h"),
        }
    )


def reopened(format, **options):
    """Returns a picture after it was saved in a format."""
    Image.linear_gradient("L").convert("RGB").resize((40, 30)).save(file := io.BytesIO(), format, **options)
    return Image.open(file).convert("RGB")


def text(value):
    """Returns a value with its types. Floats are rounded, because their last digit depends on the processor."""
    if isinstance(value, pd.DataFrame):
        return text([value.index, value.columns, *(column.array for _, column in value.items())])
    if isinstance(value, pd.Series):
        return text([value.name, value.index, value.array])
    if isinstance(value, (pd.Index, np.ndarray, pd.api.extensions.ExtensionArray)):
        return f"{value.dtype}{text(list(value.tolist()))}"
    if isinstance(value, (list, tuple)):
        return f"[{', '.join(map(text, value))}]"
    return f"{value:.9g}" if isinstance(value, float) else repr(value)


def evaluate(expression):
    df = orders()
    names = {"df": df, "g": df.groupby("shop"), "ts": df.set_index("time").cents, "mi": df.set_index(["shop", "n"]).sort_index()}
    with warnings.catch_warnings(action="ignore"):
        return text(eval(expression, MODULES | names | {"reopened": reopened, "ImageCms": ImageCms, "ImageFont": ImageFont}))


def record(expression):
    return f"{zlib.crc32(evaluate(expression).encode()):08x} {expression}"


@task
def differences() -> list[str]:
    found = []
    for line in OPERATIONS.read_text().splitlines():
        expression = line.partition(" ")[2]
        try:
            if record(expression) != line:
                found.append(f"{expression} gives {evaluate(expression)}")
        except Exception as error:
            found.append(f"{expression} raises {error!r}")
    return found


if __name__ == "__main__":
    OPERATIONS.write_text("".join(record(line.partition(" ")[2]) + "\n" for line in OPERATIONS.read_text().splitlines()))
