"""Converts values to the content of files and attachments."""

from __future__ import annotations

import base64
import csv
import io
import json
from pathlib import PurePosixPath
from typing import Any

from windrow import Fatal

# A task that returns bytes passes them on as a base64 string, which would corrupt these formats if it were written as text.
_BINARY_SUFFIXES = set(
    ".7z .avif .avro .bin .bmp .bz2 .db .doc .docx .feather .gif .gz .ico .jpeg .jpg .mp3 .mp4 .npy .ods .odt .orc .parquet .pdf .pickle"
    " .pkl .png .ppt .pptx .sqlite .tar .tgz .tif .tiff .wasm .wav .webp .xls .xlsx .xz .zip .zst".split()
)


def content_of(name: str, value: Any) -> bytes:
    """Returns the content of the file `name`. Raises Fatal if the value does not fit the file's extension."""
    suffix = PurePosixPath(name).suffix.lower()
    if suffix in _BINARY_SUFFIXES:
        raise Fatal(f'{name} is a binary file: attach it as {{"base64": "..."}}, or use format="base64" in s3_put')
    if isinstance(value, str):
        return value.encode()
    if suffix == ".csv":
        return _csv_of(name, value).encode()
    if suffix not in ("", ".json"):
        raise Fatal(f"cannot convert the value to a {suffix} file: pass a string, or end {name} with .json or .csv")
    return json.dumps(value, ensure_ascii=False, indent=2).encode()


def decode_base64(name: str, text: Any) -> bytes:
    """Decodes the content of the file `name`. Line breaks are allowed, but no other extra characters."""
    if not isinstance(text, str):
        raise Fatal(f"the base64 content of {name} must be a string")
    try:
        return base64.b64decode("".join(text.splitlines()), validate=True)
    except ValueError as error:
        raise Fatal(f"the content of {name} is not valid base64 ({error}): encode it with base64.b64encode") from None


def _csv_of(name: str, rows: Any) -> str:
    """Formats a list of rows as CSV. If the rows are dicts, their keys become the header."""
    if not isinstance(rows, list):
        raise Fatal(f'{name} needs a list of rows or a string: for a DataFrame, return df.to_dict("records")')
    has_keys = {isinstance(row, dict) for row in rows}
    if has_keys == {True, False}:
        raise Fatal(f"only some rows of {name} have column names: make every row a dict, or every row a list")
    out = io.StringIO()
    writer = csv.writer(out)
    if True in has_keys:
        columns = list(dict.fromkeys(column for row in rows for column in row))
        writer.writerow(columns)
        rows = [[row.get(column) for column in columns] for row in rows]
    for row in rows:
        cells = row if isinstance(row, list) else [row]
        writer.writerow(map(_cell, cells))
    return out.getvalue()


def _cell(value: Any) -> Any:
    return json.dumps(value, ensure_ascii=False) if isinstance(value, (dict, list)) else value
