"""Prepares Django's databases for tasks, and finds the other systems in the project's settings."""

from __future__ import annotations

import contextlib
import importlib
import importlib.util
import os
import re
import sys
from collections.abc import Iterator
from typing import Any
from urllib.parse import urlsplit

from .._errors import DefinitionError
from .._standins import _refusal
from . import _files, _setup

hosts: list[str] = []
"""The hosts of the project's databases, caches and mail server, to which its tasks can connect."""

faults: list[str] = []
"""What the project must change before its tasks can use its databases."""

_AWS = "aws"  # the hosts of AWS depend on the bucket and the region
_WARM_MODELS = 10  # after which the interpreter has adapted the code of queries
_NO_FILES = (
    "tasks cannot use the SQLite file of DATABASES[{!r}], because each runs in its own sandbox: use PostgreSQL or MySQL"
)


def install_drivers() -> None:
    """Lets PyMySQL stand in for mysqlclient, which is compiled code."""
    if not importlib.util.find_spec("MySQLdb") and importlib.util.find_spec("pymysql"):
        importlib.import_module("pymysql").install_as_MySQLdb()


def _is_configured() -> bool:
    """Reports whether the code belongs to a Django project. Other code can import parts of Django, too."""
    conf = sys.modules.get("django.conf")
    return conf is not None and (conf.settings.configured or "DJANGO_SETTINGS_MODULE" in os.environ)


def prepare() -> None:
    """Checks the settings of all databases, finds their hosts, and guards the project's files. Without a Django project, there are none."""
    hosts.clear()
    faults.clear()
    if not _is_configured():
        return
    from django.db import connections

    _setup.repair_templates()
    _files.guard()
    without_host = []
    for alias, settings in connections.settings.items():
        engine = settings["ENGINE"]
        if engine.endswith(".sqlite3"):
            _refuse_files()
            if alias == "default" and "memory" not in str(settings.get("NAME")):
                faults.append(_NO_FILES.format(alias))
            continue
        if engine.endswith(".dummy"):
            continue
        host = settings.get("HOST") or ""
        if not host or host.startswith("/"):
            without_host.append(
                f"DATABASES[{alias!r}] has no HOST: set it to the host name of your database, or to the name of a connection"
            )
        elif host not in hosts:
            hosts.append(host)
        settings.get("OPTIONS", {}).pop("pool", None)  # it needs threads, and the servers keep connections open
    if without_host:
        raise DefinitionError("\n".join(without_host))
    hosts.extend(host for host in dict.fromkeys(_services()) if host not in hosts)


def _services() -> Iterator[str]:
    """Yields the hosts of the mail server and of caches in Redis, and the name of the connection for S3 and SES."""
    from django.conf import settings

    backends = [str(each.get("BACKEND")) for each in (*_mailers(), *settings.STORAGES.values())]
    buckets = [
        getattr(settings, name) for name in dir(settings) if name.startswith("AWS_") and name.endswith("BUCKET_NAME")
    ]
    if any(buckets) or any(re.search(r"s3|django_ses|amazon_ses", backend, re.IGNORECASE) for backend in backends):
        yield _AWS
    yield from filter(None, (mailer.get("OPTIONS", {}).get("host") for mailer in _mailers()))
    for cache in settings.CACHES.values():
        places = cache.get("LOCATION") or ()
        for place in places.split(",") if isinstance(places, str) else places:
            url = urlsplit(str(place))
            if url.scheme in ("redis", "rediss") and url.hostname:
                yield url.hostname


def _mailers() -> list[dict[str, Any]]:
    """Returns the values of the setting MAILERS of Django 6.1, or the older settings in that form."""
    from django.conf import settings

    if mailers := getattr(settings, "MAILERS", None):
        return list(mailers.values())
    given = vars(settings._wrapped)  # without warnings that they are deprecated
    backend = given.get("EMAIL_BACKEND", "smtp")
    has_host = settings.is_overridden("EMAIL_HOST") or "smtp" in backend
    return [{"BACKEND": backend, "OPTIONS": {"host": given.get("EMAIL_HOST") if has_host else None}}]


def _refuse_files() -> None:
    """Makes tasks fail that would write to an SQLite file, because nobody else would see their changes."""
    from django.core.exceptions import ImproperlyConfigured
    from django.db.backends.sqlite3.base import DatabaseWrapper

    connect = DatabaseWrapper.get_new_connection

    def get_new_connection(self: Any, parameters: Any) -> Any:
        if not self.is_in_memory_db():
            _refusal.refuse_part("sqlite3", ImproperlyConfigured(_NO_FILES.format(self.alias)))
        return connect(self, parameters)

    DatabaseWrapper.get_new_connection = get_new_connection


def warm() -> None:
    """Imports and prepares what Django leaves to the first connection and query, so that the image contains it. Otherwise,
    each attempt would compile the client of Redis again, which takes seconds.
    """
    _warm_services()
    from django.apps import apps
    from django.db import connections

    for connection in connections.all():
        importlib.import_module(connection.ops.compiler_module)
        connection.introspection, connection.creation  # noqa: B018 they are created when they are used
        if sys.platform == "wasi":
            with contextlib.suppress(Exception):  # an import cannot connect, but prepares the driver by trying
                connection.connect()
    for model in apps.get_models():
        model._meta.get_fields(), model._meta.concrete_fields, model._base_manager, model._default_manager
    for model in apps.get_models()[-_WARM_MODELS:]:
        with contextlib.suppress(Exception):  # some need the server to build their SQL
            _warm_model(model)


def _warm_model(model: Any) -> None:
    """Builds the usual statements for a model, without running them."""
    from django.db import router
    from django.db.models import Count, sql

    alias = router.db_for_write(model)
    rows = model._base_manager.using(alias)
    str(rows.filter(pk=1).order_by("pk").query)
    str(rows.annotate(n=Count("pk")).query)
    update = rows.filter(pk=1).query.chain(sql.UpdateQuery)
    update.add_update_fields([(field, None, None) for field in model._meta.concrete_fields if not field.primary_key])
    update.get_compiler(alias).as_sql()
    rows.filter(pk=1).query.chain(sql.DeleteQuery).get_compiler(alias).as_sql()
    model._meta._property_names  # noqa: B018


def _warm_services() -> None:
    """Prepares the backends for caches, storages and mail. None of them connects."""
    from django.conf import settings
    from django.core.cache import caches
    from django.utils.module_loading import import_string

    for alias in settings.CACHES:
        with contextlib.suppress(Exception):  # a package can be missing that only other programs need
            caches[alias]._cache  # noqa: B018 is created when it is used
    for each in (*_mailers(), *settings.STORAGES.values()):
        with contextlib.suppress(Exception):
            import_string(each["BACKEND"])
