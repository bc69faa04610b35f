"""Lets the host sign the presigned URLs of boto3, which has no real key in a task."""

from __future__ import annotations

import importlib.abc
import importlib.machinery
import importlib.util
import json
import sys
import types
from typing import Any

from .._schema import _json
from .._tasks import _host

_PLACEHOLDER = "windrow"  # the access key in the environment of the runtime


def install() -> None:
    """Changes botocore as soon as it is imported."""
    sys.meta_path.insert(0, _Finder())


class _Finder(importlib.abc.MetaPathFinder):
    searching = False

    def find_spec(self, name: str, path: Any, target: Any = None) -> importlib.machinery.ModuleSpec | None:
        if name != "botocore.signers" or self.searching:
            return None
        self.searching = True
        try:
            spec: Any = importlib.util.find_spec(name)
        finally:
            self.searching = False
        if spec:
            spec.loader = _Loader(spec.loader)
        return spec  # type: ignore[no-any-return]


class _Loader:
    def __init__(self, loader: Any) -> None:
        self.loader = loader

    def __getattr__(self, name: str) -> Any:
        return getattr(self.loader, name)

    def exec_module(self, module: types.ModuleType) -> None:
        self.loader.exec_module(module)
        _patch(module)


def _patch(signers: Any) -> None:
    sign_url, sign_post = signers.RequestSigner.generate_presigned_url, signers.S3PostPresigner.generate_presigned_post

    def generate_presigned_url(
        self: Any,
        request_dict: Any,
        operation_name: str,
        expires_in: int = 3600,
        region_name: Any = None,
        signing_name: Any = None,
    ) -> Any:
        missing = "only URLs of S3 can be presigned with a connection"
        if self._credentials and (signing_name or self.signing_name) == "s3":
            request = {name: request_dict[name] for name in ("method", "url")}
            request["headers"] = {name: str(value) for name, value in request_dict["headers"].items()}
            request["region"], request["expires"] = region_name or self.region_name, int(expires_in)
            answer = json.loads(_host.ask(_host.PRESIGN, _json.encode(request)))
            if "url" in answer:
                return answer["url"]
            missing = answer["no_connection"]
        _need_key(self, missing)
        return sign_url(self, request_dict, operation_name, expires_in, region_name, signing_name)

    def generate_presigned_post(self: Any, *args: Any, **kwargs: Any) -> Any:
        _need_key(self._request_signer, 'a connection cannot sign forms: use generate_presigned_url("put_object", …)')
        return sign_post(self, *args, **kwargs)

    signers.RequestSigner.generate_presigned_url = generate_presigned_url
    signers.S3PostPresigner.generate_presigned_post = generate_presigned_post


def _need_key(signer: Any, reason: str) -> None:
    """Refuses a signature that nobody would accept."""
    if signer._credentials and signer._credentials.access_key == _PLACEHOLDER:
        raise PermissionError(f"the task has no key for a presigned request, and {reason}")
