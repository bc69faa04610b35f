"""Connections and hooks. The worker logs in, so tasks cannot read passwords.

The code of providers receives what a driver needs for that: the name of the connection as the host, and a placeholder as the password.
The user's code receives the real fields. It gets the placeholder only for drivers, and an error for all other secret fields.
"""

from __future__ import annotations

import dataclasses
import json
import os
import sys
from typing import Any, NoReturn
from urllib.parse import parse_qsl, quote, unquote, urlencode, urlsplit

from .._schema._declared import TYPES_WITH_LOGIN
from .._tasks import _host
from ._exceptions import AirflowException, AirflowNotFoundException
from ._helpers import LoggingMixin, import_string
from ._placeholder import PLACEHOLDER, check_requests, refuse
from ._providers import ProvidersManager

_OF_SERVER = frozenset(
    "tls ca client_cert client_key pool_size cleartext_password server_name sslmode sslrootcert ssl ssl_mode ssl_cert_reqs ssl_check_hostname"
    " ssl_context verify services role_arn external_id node_identity token_url token_ca scopes subject default_headers".split()
)
"""The members of ``extra`` that the server applies."""


class _Hidden:
    """A secret member of ``extra``. Each use is an error."""

    def __init__(self, conn_id: str, name: str) -> None:
        self._about = conn_id, f"extra.{name}"

    def _used(self, *_: Any) -> NoReturn:
        refuse(*self._about)

    __getattr__ = __str__ = __format__ = __bool__ = __eq__ = __hash__ = __len__ = __iter__ = __getitem__ = __add__ = (
        __radd__
    ) = _used

    def __repr__(self) -> str:
        return "'***'"

    def __deepcopy__(self, memo: Any) -> _Hidden:
        return self  # PostgresHook copies its connection


class _Extra(dict[str, Any]):
    """``extra_dejson``, which refuses to return a secret member."""

    def __init__(self, members: Any = (), omitted: dict[str, _Hidden] | None = None) -> None:
        super().__init__(members)
        self._omitted = omitted or {}

    def __missing__(self, name: str) -> _Hidden:
        return self._omitted[name]

    def __getitem__(self, name: str) -> Any:
        value = super().__getitem__(name)
        return value._used() if isinstance(value, _Hidden) else value

    def get(self, name: str, default: Any = None) -> Any:
        return self[name] if name in self or name in self._omitted else default


@dataclasses.dataclass
class _Fields:
    """The fields of a connection, as one kind of code sees them."""

    host: str | None = None
    port: int | None = None
    schema: str | None = None
    login: str | None = None
    password: str | None = None
    extra: dict[str, Any] = dataclasses.field(default_factory=dict)
    hides_password: bool = False
    omitted: dict[str, _Hidden] = dataclasses.field(default_factory=dict)
    """Secret members that ``extra`` lacks. A hook that asks for one by its name would otherwise use a default instead."""


def _for_users(conn_id: str, stored: dict[str, Any]) -> _Fields:
    hidden, has_login = stored.get("hidden", ()), stored["type"] in TYPES_WITH_LOGIN
    names = [
        field.partition(".")[2] for field in hidden if "." in field
    ]  # an import from Airflow turns members into headers
    extra = {**stored.get("extra", {}), **{name: _Hidden(conn_id, name) for name in names}}
    extra.pop("default_headers", None)  # which that import has added
    has_password = "password" in hidden or "token" in hidden
    password = PLACEHOLDER if has_password and has_login else None
    place = _Fields(stored.get("host"), stored.get("port"), stored.get("schema"))
    if not place.host and "base_url" in stored:
        place = _parsed(stored["base_url"])[1]
    return _Fields(
        place.host, place.port, place.schema, stored.get("login"), password, extra, has_password and not has_login
    )


def _for_providers(conn_id: str, stored: dict[str, Any]) -> _Fields:
    kind, url = stored["type"], f"http://{conn_id}"
    extra = {name: value for name, value in stored.get("extra", {}).items() if name not in _OF_SERVER}
    if kind == "slack":
        return _Fields(password="windrow", extra={**extra, "base_url": f"{url}/"})
    if kind == "slackwebhook" or stored.get("base_url", "").startswith("https://hooks.slack.com/"):
        return _Fields(host=url, password=f"{url}/", extra=extra)
    if kind == "http":
        return _Fields(host=url, extra=extra, hides_password=bool(stored.get("hidden")))
    if kind == "aws":
        region = extra.pop("region", None) or extra.get("region_name")
        place = {"endpoint_url": url} if "endpoint_url" in extra else {"service_config": {"s3": {"endpoint_url": url}}}
        return _Fields(
            login="windrow",
            password=PLACEHOLDER,
            extra={**extra, **place, **({"region_name": region} if region else {})},
        )
    if kind not in TYPES_WITH_LOGIN:
        return _for_users(conn_id, stored)
    members = _for_users(conn_id, stored).extra
    omitted = {name: members[name] for name in members.keys() - extra.keys() - _OF_SERVER}
    if kind == "smtp":
        return _Fields(conn_id, 25, extra={**extra, "disable_ssl": True, "disable_tls": True}, omitted=omitted)
    login = stored.get("login") or "windrow"
    return _Fields(conn_id, None, stored.get("schema"), login, PLACEHOLDER, extra, omitted=omitted)


def _reader() -> str:
    """Returns the name of the module whose code reads a field."""
    frame: Any = sys._getframe(1)
    while frame.f_back and frame.f_globals is globals():
        frame = frame.f_back
    return str(frame.f_globals.get("__name__"))


def _is_for_uri() -> bool:
    """Reports whether the user's code has asked a hook for its URL."""
    frame: Any = sys._getframe(1)
    while frame.f_back and str(frame.f_back.f_globals.get("__name__")).startswith(("airflow.providers.", __name__)):
        frame = frame.f_back
    return frame.f_code.co_name in ("get_uri", "sqlalchemy_url")


def _field(name: str) -> Any:
    def write(self: Connection, value: Any) -> None:
        for fields in self._views:
            setattr(fields, name, value)

    return property(lambda self: getattr(self._fields, name), write)


class Connection:
    """A connection of the namespace or of the environment, or one that the code has created."""

    def __init__(
        self,
        conn_id: str | None = None,
        conn_type: str | None = None,
        description: str | None = None,
        host: str | None = None,
        login: str | None = None,
        password: str | None = None,
        schema: str | None = None,
        port: int | None = None,
        extra: Any = None,
        uri: str | None = None,
    ) -> None:
        self.conn_id, self.conn_type, self.description = conn_id or "", conn_type, description
        fields = _Fields(host, port and int(port), schema, login, password, _decoded(extra))
        if uri:
            self.conn_type, fields = _parsed(uri)
        self._views = (fields, fields)  # for users and for providers

    @classmethod
    def get(cls, conn_id: str) -> Connection:
        """Returns a connection. As in Airflow, the variable ``AIRFLOW_CONN_NAME`` takes precedence."""
        if text := os.environ.get(f"AIRFLOW_CONN_{conn_id.upper()}"):
            return cls.from_json(text, conn_id) if text.lstrip().startswith("{") else cls(conn_id, uri=text)
        try:
            stored = json.loads(_host.ask(_host.DESCRIBE, conn_id.encode()))
        except _host.HostError as e:
            raise AirflowException(e.args[-1]) from None
        if stored is None and conn_id == "fs_default":  # Airflow's database is created with it
            return cls(conn_id, "fs", extra={"path": "/"})
        if stored is None:
            raise AirflowNotFoundException(
                f"there is no connection {conn_id}: create it with windrow connection set {conn_id} URL"
            )
        found = cls(conn_id, stored["type"])
        found._views = _for_users(conn_id, stored), _for_providers(conn_id, stored)
        return found

    get_connection_from_secrets = get

    @classmethod
    def from_json(cls, value: str, conn_id: str | None = None) -> Connection:
        return cls(**{**json.loads(value), "conn_id": conn_id})

    def __repr__(self) -> str:
        return self.conn_id

    @property
    def _fields(self) -> _Fields:
        return self._views[_reader().startswith("airflow.providers.")]

    host, port, schema, login = map(_field, ("host", "port", "schema", "login"))

    @property
    def password(self) -> str | None:
        fields = self._fields
        if self.conn_type == "http" and _reader().startswith("airflow.providers.http."):
            return fields.password  # it only asks whether it must log in, which a server does for stored connections
        if fields.hides_password or (fields.password == PLACEHOLDER and _reader().startswith("jinja2.")):
            refuse(self.conn_id, "the password")
        if fields.password == PLACEHOLDER and (fields is self._views[0] or _is_for_uri()):
            check_requests()
        return fields.password

    @password.setter
    def password(self, value: str | None) -> None:
        for fields in self._views:
            fields.password, fields.hides_password = value, False

    def get_password(self) -> str | None:
        return self.password

    @property
    def extra_dejson(self) -> dict[str, Any]:
        return _Extra(self._fields.extra, self._fields.omitted)

    async def aextra_dejson(self) -> dict[str, Any]:
        return _Extra(self._views[1].extra, self._views[1].omitted)

    def get_extra_dejson(self) -> dict[str, Any]:
        return self.extra_dejson

    @property
    def extra(self) -> str | None:
        extra = self._fields.extra
        return json.dumps(extra, default=str) if extra else None

    @extra.setter
    def extra(self, value: Any) -> None:
        for fields in self._views:
            fields.extra = _decoded(value)

    def get_extra(self) -> str | None:
        return self.extra

    def get_uri(self) -> str:
        """Returns the connection in the form of ``AIRFLOW_CONN_NAME``."""
        protocol, _, host = (self.host or "").rpartition("://")
        login = quote(self.login or "", "") + ("" if self.password is None else f":{quote(self.password, '')}")
        uri = f"{(self.conn_type or '').replace('_', '-')}://{protocol and protocol + '://'}{login and login + '@'}{quote(host, '')}"
        uri += (f":{self.port}" if self.port else "") + (f"/{quote(self.schema, '')}" if self.schema else "")
        if extra := self._fields.extra:
            is_flat = all(isinstance(value, str) for value in extra.values())
            uri += ("?" if self.schema else "/?") + urlencode(extra if is_flat else {"__extra__": self.extra})
        return uri

    def get_hook(self, *, hook_params: dict[str, Any] | None = None) -> Any:
        """Returns the hook for the type of the connection."""
        hook = ProvidersManager().hooks.get(self.conn_type or "")
        if hook is None:
            raise AirflowException(
                f"no provider has a hook for connection {self.conn_id} of type {self.conn_type}: add its provider, such as"
                f" apache-airflow-providers-{self.conn_type}, to requirements.txt"
            )
        kind = import_string(hook.hook_class_name)
        return kind(**{kind.conn_name_attr: self.conn_id}, **(hook_params or {}))


def _decoded(extra: Any) -> dict[str, Any]:
    return dict(json.loads(extra) if extra and isinstance(extra, str) else extra or {})


def _parsed(uri: str) -> tuple[str, _Fields]:
    """Returns the type and the fields in a URL. Its host can have a protocol of its own."""
    kind, _, rest = uri.partition("://")
    has_protocol = rest.partition("://")[1] and rest.partition("://")[0].isalnum()
    parts = urlsplit(rest if has_protocol else f"//{rest}")
    place = parts.netloc.rpartition("@")[2]
    host = unquote(place.rpartition(":")[0] if parts.port else place)
    query = dict(parse_qsl(parts.query, keep_blank_values=True))
    login, password = (text and unquote(text) for text in (parts.username, parts.password))
    fields = _Fields(
        f"{parts.scheme}://{host}" if has_protocol else host, parts.port, unquote(parts.path[1:]), login, password
    )
    fields.extra = _decoded(query.get("__extra__", query))
    return "postgres" if kind == "postgresql" else kind.replace("-", "_"), fields


class Connections:
    """``conn`` in templates, such as ``{{ conn.warehouse.host }}``."""

    def __getattr__(self, conn_id: str) -> Connection:
        if conn_id.startswith("__"):
            raise AttributeError(conn_id)
        return Connection.get(conn_id)

    def get(self, conn_id: str, default_conn: Any = None) -> Any:
        try:
            return Connection.get(conn_id)
        except AirflowNotFoundException:
            return default_conn


class BaseHook(LoggingMixin):
    """The base class of all hooks."""

    def __init__(self, logger_name: str | None = None) -> None:
        super().__init__()

    @classmethod
    def get_connection(cls, conn_id: str) -> Connection:
        return Connection.get(conn_id)

    @classmethod
    async def aget_connection(cls, conn_id: str) -> Connection:
        return cls.get_connection(conn_id)

    @classmethod
    def get_hook(cls, conn_id: str, hook_params: dict[str, Any] | None = None) -> Any:
        return cls.get_connection(conn_id).get_hook(hook_params=hook_params)

    def get_conn(self) -> Any:
        raise NotImplementedError(f"{type(self).__name__} has no method get_conn")
