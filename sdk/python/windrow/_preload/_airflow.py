"""Prepares the providers that DAG files have imported."""

from __future__ import annotations

import importlib
import inspect
import os
import sys
from typing import Any

_MODELS = ("service-2", "endpoint-rule-set-1")


def preload() -> None:
    if "windrow.airflow._providers" not in sys.modules:
        return
    if "airflow.providers.common.sql.hooks.sql" in sys.modules:
        _sql_hook()
    if "airflow.providers.amazon.aws.hooks.s3" in sys.modules:
        _aws_services()
        _s3_models()
        inspect.getmodule(
            None, "unknown.py"
        )  # indexes all modules for inspect.stack, with which each hook finds its caller


def _sql_hook() -> None:
    """Imports PostgreSQL's hook, which SQL operators choose only when they run. MySQL's would replace MySQLdb for all tasks."""
    providers = importlib.import_module("airflow.providers_manager").ProvidersManager()
    if hook := providers.hooks.get("postgres"):
        importlib.import_module(hook.hook_class_name.rpartition(".")[0])


def _aws_services() -> None:
    """Lists the hundreds of folders of botocore's services, for sessions that have no further ones."""
    loaders: Any = importlib.import_module("botocore.loaders")
    folders = [os.path.join(importlib.import_module(name).__path__[0], "data") for name in ("botocore", "boto3")]
    list_services = loaders.Loader.list_available_services
    loader = loaders.Loader(folders, include_default_search_paths=False)
    known = {kind: list_services(loader, kind) for kind in (*_MODELS, "resources-1")}

    def list_known(self: Any, type_name: str) -> Any:
        if type_name in known and list(filter(os.path.isdir, self.search_paths)) == folders:
            return list(known[type_name])
        return list_services(self, type_name)

    loaders.Loader.list_available_services = list_known


def _s3_models() -> None:
    """Parses the large JSON files that each client of S3 needs. A session can change them, so only an attempt's first one gets them."""
    loaders: Any = importlib.import_module("botocore.loaders")
    load = loaders.JSONFileLoader.load_file
    parsed: dict[str, Any] = {}

    class Recorder(loaders.JSONFileLoader):  # type: ignore[misc]
        def load_file(self, path: str) -> Any:
            parsed[path] = load(self, path)
            return parsed[path]

    loader = loaders.Loader(
        [loaders.Loader.BUILTIN_DATA_PATH], Recorder(), include_default_search_paths=False, include_default_extras=False
    )
    loader.load_data("endpoints")
    for kind in _MODELS:
        loader.load_service_model("s3", kind)
    loaders.JSONFileLoader.load_file = lambda self, file_path: parsed.pop(file_path, None) or load(self, file_path)
