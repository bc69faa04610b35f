"""Files in S3 and in storage systems with the same protocol."""

from __future__ import annotations

import base64
import json
from datetime import timedelta
from typing import Any, Literal
from urllib.parse import quote

from windrow import Fatal, connection_info, task

from ._content import content_of, decode_base64
from ._request import Answer, send
from ._waiting import DAY, MINUTE, wait_until


@task(name="s3_get", capabilities=["connection:*"])
def s3_get(
    connection: str, key: str, bucket: str | None = None, format: Literal["auto", "text", "base64"] = "auto"
) -> Any:
    """Returns the content of a file in S3. With the format auto, a file whose name ends with .json becomes a value."""
    content = _send(connection, "GET", key, bucket).success()
    if format == "base64":
        return base64.b64encode(content.body).decode()
    if format == "auto" and key.endswith(".json"):
        return json.loads(content.body)
    return content.body.decode()


@task(name="s3_put", capabilities=["connection:*"])
def s3_put(
    connection: str, key: str, value: Any, bucket: str | None = None, format: Literal["auto", "base64"] = "auto"
) -> dict[str, Any]:
    """Writes a file to S3. A string is written unchanged. Other values become CSV or JSON, by the key's extension."""
    content = decode_base64(key, value) if format == "base64" else content_of(key, value)
    _send(connection, "PUT", key, bucket, content).success()
    return {"key": key, "size": len(content)}


@task(name="wait_for_file", capabilities=["connection:*"])
def wait_for_file(
    connection: str, key: str, bucket: str | None = None, every: timedelta = MINUTE, timeout: timedelta = DAY
) -> dict[str, Any]:
    """Waits without a worker slot until a file exists in S3."""

    def found() -> dict[str, Any] | None:
        answer = _send(connection, "HEAD", key, bucket)
        if answer.status == 404:
            return None
        answer.success()
        return {"key": key}

    return wait_until(found, every, timeout, f"there was no file {key}")


def _send(name: str, method: str, key: str, bucket: str | None, content: bytes | None = None) -> Answer:
    bucket = bucket or connection_info(name).extra.get("bucket")
    if not bucket:
        raise Fatal("set the bucket: in the call, or in extra of the connection")
    return send(name, method, f"/{quote(bucket)}/{quote(key.removeprefix('/'))}", data=content)
