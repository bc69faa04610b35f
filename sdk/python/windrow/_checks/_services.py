"""Finds the databases and other systems to which the code of a project connects."""

from __future__ import annotations

import ast
import contextlib
import functools
import os
import re
import sys
import urllib.parse
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from .._schema._declared import CONNECTION_TYPES_BY_SCHEME
from .._traceback import package, position
from . import _reachable
from ._environment import PLACEHOLDER_DOMAIN

_TYPES = {
    # The host of s3://… is a bucket, and tcp://… does not say what listens there.
    **{scheme: kind for scheme, kind in CONNECTION_TYPES_BY_SCHEME.items() if kind not in ("aws", "tcp")},
    "postgresql_psycopg2": "postgres",
    "postgis": "postgres",
    "mongodb": "tcp",
    "amqp": "tcp",
}
"""The types of connections by the scheme of a URL."""

_URL = re.compile(r"(?:db\+)?([a-z]+)(?:\+\w+)?://[^\s/]+")
_WEB_HOST = re.compile(r"https?://((?:[a-z0-9-]+\.)+[a-z]{2,})(?:[:/]|$)")
_WEB_CLIENTS = ("aiohttp.", "httpx.", "requests.", "urllib.request.", "urllib3.")
_PAIR = re.compile(r"(\w+)\s*=\s*('[^']*'|\S+)")

_CLIENTS = {
    "psycopg": "postgres", "psycopg2": "postgres", "psycopg_pool": "postgres", "asyncpg": "postgres", "pg8000": "postgres",
    "pymysql": "mysql", "MySQLdb": "mysql", "mysql": "mysql", "aiomysql": "mysql", "redis": "redis", "smtplib": "smtp", "aiosmtplib": "smtp",
    "sqlalchemy": "", "requests": "http", "httpx": "http", "pymongo": "tcp",
}  # fmt: skip
"""The types of connections by the package of a client."""

_CALLS = frozenset(
    "connect Connection connect_async create_pool ConnectionPool Redis StrictRedis from_url SMTP SMTP_SSL send create_engine create_async_engine"
    " get post put delete patch head request Client AsyncClient MongoClient".split()
)
_NAMES = {"host": "host", "hostname": "host", "port": "port", "user": "login", "username": "login"} | dict.fromkeys(
    ("dbname", "database", "db"), "database"
)

_MENTIONS = ("ENGINE", "EMAIL_HOST", "BaseSettings", "_URL =", "_URI =", "sql+", "db+")
_SCHEMES = [f"{scheme}://" for scheme in _TYPES if "http" not in scheme]


class Service:
    """A system that the code names, with as much as the code says about it."""

    def __init__(self, type: str, place: str, **found: Any) -> None:
        self.type, self.place = type, place
        self.host, self.port, self.login, self.database, self.variable, self.scheme = (
            str(found.get(name) or "") for name in ("host", "port", "login", "database", "variable", "scheme")
        )
        if self.host.endswith(PLACEHOLDER_DOMAIN):
            self.variable = self.host.removesuffix(PLACEHOLDER_DOMAIN).upper()
            self.host = self.port = self.login = self.database = ""

    def key(self) -> tuple[str, ...]:
        """Returns what is equal for the same system."""
        return self.type, self.host, self.port, self.database, self.variable

    def describe(self) -> dict[str, str]:
        return {name: value for name, value in vars(self).items() if value}


def find(ignored: frozenset[str] = frozenset()) -> list[Service]:
    """Returns the systems in the user's modules: in their settings and variables, and in the calls of usual clients. ``ignored`` has URLs of systems
    that Windrow replaces, such as a broker.
    """
    found: dict[tuple[str, ...], Service] = {}
    for module in list(sys.modules.values()):
        file = getattr(module, "__file__", None)
        if file and file.endswith(".py") and package(file) is None:
            with open(file, encoding="utf-8", errors="replace") as source:
                text = source.read()
            if not _can_name_service(text):
                continue
            with contextlib.suppress(Exception):  # the values of a project can raise anything
                for service in _File(module, file, ast.parse(text)).services(ignored):
                    found.setdefault(service.key(), service)
    for value in os.environ.values():  # code can read them in many ways
        for service in _in_settings(value, "pyproject.toml", ignored):
            found.setdefault(service.key(), service)
    with contextlib.suppress(Exception):  # the values of a project can raise anything
        for service in _in_frameworks(ignored):
            found.setdefault(service.key(), service)
    return list(found.values())


def _in_frameworks(ignored: frozenset[str]) -> Iterator[Service]:
    """Yields the systems in the settings of Django and Flask, which can come from files that are not modules."""
    django, flask = sys.modules.get("django.conf"), sys.modules.get("flask")
    if django and django.settings.configured:
        for name in ("DATABASES", "CACHES"):
            yield from _in_settings(getattr(django.settings, name), f"the setting {name}", ignored)
    if not flask:
        return
    own = [vars(module) for name, module in list(sys.modules.items()) if _reachable.is_own(name)]
    apps = [value for names in own for value in names.values() if issubclass(type(value), flask.Flask)]
    for config in (app.config for app in apps):
        for name, value in config.items():
            yield from _in_settings(value, f"the setting {name}", ignored)
        if host := config.get("MAIL_SERVER"):
            port, login = config.get("MAIL_PORT"), config.get("MAIL_USERNAME")
            yield Service("smtp", "the setting MAIL_SERVER", host=host, port=port, login=login)


def web_hosts(tasks: Iterable[Any]) -> set[str]:
    """Returns the hosts of the fixed URLs in functions that lead from a task to an HTTP client. Some can be mere links."""
    graph = _reachable.Graph(tasks)
    senders = [
        function
        for function in graph.functions()
        if any(module.startswith(_WEB_CLIENTS) for module in _reachable.used_modules(function))
    ]
    values: list[Any] = []
    for function in graph.callers(senders):
        if not isinstance(function, int):
            values += [constant for code in _reachable.codes(function.__code__) for constant in code.co_consts]
            values += map(function.__globals__.get, _reachable.names_of(function))
    return {match[1] for value in values if type(value) is str and (match := _WEB_HOST.match(value))}


def _can_name_service(text: str) -> bool:
    """Reports whether a file is worth parsing, which takes long."""
    imports = "".join([line for line in text.split("\n") if "import " in line])
    return (
        any(mention in text for mention in _MENTIONS)
        or ("://" in text and any(scheme in text for scheme in _SCHEMES))
        or any(f" {name}" in imports or f",{name}" in imports for name in _CLIENTS)
    )


class _Variable:
    """The value of an environment variable that the sandbox does not have."""

    def __init__(self, name: str) -> None:
        self.name = name


class _File:
    """A file of the user, with its module."""

    def __init__(self, module: Any, name: str, tree: ast.Module) -> None:
        self.module, self.name = module, name
        self.packages: dict[str, str] = {}
        """The packages from which names were imported, also inside of functions."""
        self.values: dict[str, ast.AST] = {}
        """What global variables were set to."""
        self.nodes = list(ast.walk(tree))
        for node in self.nodes:
            if isinstance(node, (ast.Import, ast.ImportFrom)):
                for alias in node.names:
                    source = node.module or "" if isinstance(node, ast.ImportFrom) else alias.name
                    self.packages[(alias.asname or alias.name).partition(".")[0]] = source.partition(".")[0]
        for node in tree.body:
            if isinstance(node, ast.Assign) and isinstance(node.targets[0], ast.Name):
                self.values[node.targets[0].id] = node.value

    def services(self, ignored: frozenset[str]) -> Iterator[Service]:
        for node in self.nodes:
            if isinstance(node, ast.Call):
                if service := self._called(node):
                    yield service
            elif isinstance(node, (ast.Assign, ast.AnnAssign)):
                target = node.targets[0] if isinstance(node, ast.Assign) else node.target
                yield from _in_settings(self._value(target), position(self.name, node.lineno), ignored)
                if (
                    getattr(target, "id", "") == "EMAIL_HOST"
                    and (host := self._value(target))
                    and isinstance(host, str)
                ):  # of Django
                    port, login = (getattr(self.module, name, None) for name in ("EMAIL_PORT", "EMAIL_HOST_USER"))
                    yield Service("smtp", position(self.name, node.lineno), host=host, port=port, login=login)
            elif isinstance(node, ast.ClassDef):
                yield from self._configured(node, ignored)

    def _configured(self, node: ast.ClassDef, ignored: frozenset[str]) -> Iterator[Service]:
        """Yields the systems in the fields of a settings class of pydantic."""
        kind = getattr(self.module, node.name, None)
        if not any("settings_customise_sources" in vars(base) for base in getattr(kind, "__mro__", ())):
            return
        settings = None
        with contextlib.suppress(Exception):  # it can need variables that do not exist, also after the import
            settings = kind()  # type: ignore[misc]
        for field in node.body:
            if isinstance(field, ast.AnnAssign) and isinstance(field.target, ast.Name):
                value = getattr(settings, field.target.id, None)
                yield from _in_settings(_text(value), position(self.name, field.lineno), ignored)

    def _called(self, node: ast.Call) -> Service | None:
        """Returns the system to which a call such as ``psycopg.connect(host="db")`` connects."""
        root: Any = node.func
        called = root.attr if isinstance(root, ast.Attribute) else getattr(root, "id", "")
        while isinstance(root, ast.Attribute):
            root = root.value
        kind = _CLIENTS.get(self.packages.get(getattr(root, "id", ""), ""))
        if called not in _CALLS or kind is None:
            return None
        found: dict[str, Any] = {}
        for name, part in [(None, part) for part in node.args[:2]] + [(k.arg, k.value) for k in node.keywords]:
            value = self._value(part)
            if isinstance(value, _Variable):
                found.setdefault("variable", value.name)
            elif name in _NAMES:
                found[_NAMES[name]] = value
            elif isinstance(value, str):
                if service := _of_url(value, position(self.name, node.lineno)):
                    return service
                if pairs := _PAIR.findall(value):  # "host=db dbname=shop"
                    found |= {_NAMES[name]: text.strip("'") for name, text in pairs if name in _NAMES}
                elif name is None and kind in ("mysql", "redis", "smtp"):
                    found.setdefault("host", value)
            elif isinstance(value, int) and name is None:
                found["port"] = value
        if not found.keys() & {"host", "variable"}:
            return None
        return Service(kind, position(self.name, node.lineno), **found)

    def _value(self, node: ast.AST) -> Any:
        """Returns the value of a simple expression, without running the user's functions, or None."""
        if isinstance(node, ast.Constant):
            return node.value
        if isinstance(node, ast.Name):
            value = getattr(self.module, node.id, None)
            return self._value(self.values[node.id]) if value is None and node.id in self.values else value
        if isinstance(node, ast.Attribute):
            with contextlib.suppress(Exception):  # of a property
                return getattr(self._value(node.value), node.attr, None)
        if isinstance(node, ast.Subscript):
            of, key = self._value(node.value), self._value(node.slice)
            if of is os.environ:
                return os.environ.get(str(key)) or _Variable(str(key))
            return of.get(key) if isinstance(of, Mapping) else None
        if isinstance(node, ast.Call) and (name := _text_of(node)):
            return _text(self._value(name))
        if isinstance(node, ast.Call) and not node.args and not node.keywords:
            known = self._value(node.func)  # such as get_settings, which returns the object that it has created
            return known() if isinstance(known, functools._lru_cache_wrapper) and known.cache_info().currsize else None
        if isinstance(node, ast.Call) and node.args and self._value(node.func) in (os.getenv, os.environ.get):
            name, *default = (self._value(part) for part in node.args)
            return os.environ.get(str(name)) or (default and default[0]) or _Variable(str(name))
        return None


def _text_of(node: ast.Call) -> ast.AST | None:
    """Returns what a call such as ``str(settings.url)`` or ``settings.url.unicode_string()`` makes a string, or None."""
    if isinstance(node.func, ast.Name) and node.func.id == "str" and len(node.args) == 1:
        return node.args[0]
    if isinstance(node.func, ast.Attribute) and node.func.attr in ("unicode_string", "get_secret_value"):
        return node.func.value
    return None


def _text(value: Any) -> Any:
    """Returns a URL or secret of pydantic as a string, and anything else unchanged."""
    for method in ("unicode_string", "get_secret_value"):
        if method in dir(type(value)):
            return getattr(value, method)()
    return value


def _of_url(url: str, place: str) -> Service | None:
    match = _URL.match(url)
    if not match or match[1] not in _TYPES:
        return None
    parts = urllib.parse.urlsplit(url.removeprefix("db+"))
    with contextlib.suppress(ValueError):  # of a port
        database = "" if _TYPES[match[1]] == "http" else parts.path.strip("/")
        scheme = "http" if match[1] == "http" else ""  # otherwise, the type says it
        return Service(
            _TYPES[match[1]],
            place,
            host=parts.hostname,
            port=parts.port,
            login=parts.username,
            database=database,
            scheme=scheme,
        )
    return None


def _in_settings(value: Any, place: str, ignored: frozenset[str], depth: int = 0) -> Iterator[Service]:
    """Yields the systems in a setting, such as DATABASES or SQLALCHEMY_DATABASE_URI."""
    if isinstance(value, str):
        service = None if value in ignored else _of_url(value, place)
        if service and service.type != "http":  # most of these are links
            yield service
    elif isinstance(value, Mapping) and depth < 4:
        engine = str(dict(value).get("ENGINE", "")).rpartition(".")[2]  # of Django
        if engine in _TYPES:
            given = {"host": "HOST", "port": "PORT", "login": "USER", "database": "NAME"}
            yield Service(_TYPES[engine], place, **{name: value.get(key) for name, key in given.items()})
            return
        for name, part in list(value.items()):
            yield from _in_settings(
                part, place, frozenset() if name == "LOCATION" else ignored, depth + 1
            )  # a cache can be in the broker
