"""Assets, and the schedules that wait for them."""

from __future__ import annotations

from typing import Any

from .._errors import DefinitionError
from . import _ids, _refused


class Rule:
    """An asset, or a condition on several."""

    def __or__(self, other: Any) -> AssetAny:
        return AssetAny(self, other)

    def __and__(self, other: Any) -> AssetAll:
        return AssetAll(self, other)


_uris: dict[str, str] = {}
"""The URIs of assets by their names."""


class Asset(Rule):
    """A table, a file or anything else that one DAG produces and another one needs. Its URI identifies it."""

    def __init__(
        self,
        name: str | None = None,
        uri: Any = None,
        *,
        group: str = "asset",
        extra: Any = None,
        watchers: Any = None,
        access_control: Any = None,
    ) -> None:
        if watchers:
            _refused.refuse("Windrow cannot run the watchers of an asset", "report changes with `windrow asset emit`")
        self.name, self.uri = name or str(uri), _normal(str(uri or name))
        self.extra, self.group = extra or {}, group
        if name and uri:
            _uris[name] = self.uri

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Asset) and asset_name(self) == asset_name(other)

    def __hash__(self) -> int:
        return hash(asset_name(self))

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.uri!r})"

    def __fspath__(self) -> str:
        return self.uri

    @staticmethod
    def ref(*, name: str | None = None, uri: str | None = None) -> Asset:
        return Asset(uri=uri) if name is None else _Named(name)


class Dataset(Asset):
    """An asset, as Airflow 2 calls it."""

    def __init__(self, uri: str, extra: Any = None) -> None:
        super().__init__(uri=uri, extra=extra)


class _Named(Asset):
    """An asset whose URI another place in the module can give."""


class AssetAlias(Asset):
    """The name of assets that are known only during the run."""

    def __init__(self, name: str, group: str = "asset") -> None:
        super().__init__(name, group=group)


class AssetAny(Rule):
    """Any of several assets."""

    word = "any"

    def __init__(self, *objects: Any) -> None:
        self.objects = objects


class AssetAll(AssetAny):
    """All of several assets."""

    word = "all"


class AssetOrTimeSchedule:
    """Starts runs at certain times, and after changes of assets."""

    def __init__(self, *, timetable: Any, assets: Any = None, datasets: Any = None) -> None:
        self.timetable, self.assets = timetable, datasets if assets is None else assets


def _normal(uri: str) -> str:
    """Returns a URI as Airflow compares it: with its scheme in lower case, and without a slash at its end."""
    scheme, found, rest = uri.partition("://")
    return f"{scheme.lower()}://{rest.rstrip('/')}" if found and not scheme.lower().startswith("x-") else uri


def asset_name(asset: Any) -> str:
    """Returns the name of an asset in Windrow."""
    if isinstance(asset, AssetAlias):
        return _ids.alias(asset.name)
    if isinstance(asset, _Named):
        return _ids.asset(_uris.get(asset.name, asset.uri))
    return _ids.asset(_normal(asset) if isinstance(asset, str) else asset.uri)


def rule(part: Any) -> Any:
    """Returns the field ``assets`` of a schedule."""
    if isinstance(part, (list, tuple, set)):
        return [rule(inner) for inner in part]
    if isinstance(part, AssetAny):
        return {part.word: rule(part.objects)}
    if not isinstance(part, Asset):
        raise DefinitionError(f"a schedule cannot wait for {part!r}: use an Asset")
    return asset_name(part)


def assets_in(when: Any) -> list[Any]:
    """Returns the assets in a condition or a list."""
    when = when.objects if isinstance(when, AssetAny) else when
    if isinstance(when, (list, tuple, set)):
        return [asset for part in when for asset in assets_in(part)]
    return [when] if isinstance(when, Asset) else []
