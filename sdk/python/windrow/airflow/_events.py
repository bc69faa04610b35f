"""Events of assets: those that a task reads, and those that it causes."""

from __future__ import annotations

import types
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from .._tasks import _asset
from . import _graph
from ._assets import Asset, AssetAlias, asset_name


class Metadata:
    """What a task yields to describe the change of an asset."""

    def __init__(self, asset: Any, extra: dict[str, Any] | None = None, alias: Any = None) -> None:
        self.asset, self.extra, self.alias = asset, extra or {}, alias


class Events(Mapping[Any, list[Any]]):
    """Events by asset: those that started the run, or with ``known`` None the newest ones of each asset.

    The keys are ``assets``, but any asset can be read.
    """

    def __init__(self, assets: Iterable[Any], known: list[dict[str, Any]] | None = None) -> None:
        self._assets, self._known = list(assets), known

    def __iter__(self) -> Iterator[Any]:
        if self._known is None:
            return iter(self._assets)
        seen = {event["asset"] for event in self._known}
        return iter([asset for asset in self._assets if asset_name(asset) in seen])

    def __len__(self) -> int:
        return len(list(iter(self)))

    def __getitem__(self, asset: Any) -> list[Any]:
        name = asset_name(asset)
        if self._known is None:
            return [_event(asset, event) for event in _asset.asset_events(name)]
        return [_event(asset, event) for event in self._known if event["asset"] == name]

    def for_asset(self, name: str | None = None, uri: str | None = None) -> list[Any]:
        return self[Asset(name, uri)]

    def for_asset_alias(self, alias: str) -> list[Any]:
        return self[AssetAlias(alias)]


def _event(asset: Any, event: dict[str, Any]) -> Any:
    """Returns an event with Airflow's names. The event of an alias has the asset in its data."""
    extra = event.get("extra") or {}
    if isinstance(asset, AssetAlias) and isinstance(extra, dict) and "asset" in extra:
        asset, extra = Asset(**extra["asset"]), extra.get("extra") or {}
    return types.SimpleNamespace(
        **{**event, "asset": asset, "uri": asset.uri, "extra": extra, "timestamp": event.get("at")}
    )


class Outlet:
    """The change of one outlet."""

    def __init__(self) -> None:
        self.extra: dict[str, Any] = {}
        self.added: list[tuple[Asset, dict[str, Any]]] = []

    def add(self, asset: Any, extra: dict[str, Any] | None = None) -> None:
        """Adds an asset to an alias."""
        self.added.append((asset if isinstance(asset, Asset) else Asset(uri=asset), extra or {}))


class Outlets:
    """The changes that a task causes. They take effect when it succeeds."""

    def __init__(self) -> None:
        self._found: dict[str, Outlet] = {}

    def __getitem__(self, asset: Any) -> Outlet:
        return self._found.setdefault(asset_name(asset), Outlet())

    def __iter__(self) -> Iterator[str]:
        return iter(self._found)

    def take(self, described: Metadata) -> None:
        """Takes what a task has yielded."""
        if described.alias is not None:
            self[described.alias].add(described.asset, described.extra)
        else:
            self[described.asset].extra.update(described.extra)

    def emit(self, task: Any) -> None:
        """Reports the changes of a task that has succeeded."""
        for asset in _graph.listed(task.outlets or []):
            outlet = self[asset]
            if not isinstance(asset, AssetAlias):
                _asset.emit(asset_name(asset), outlet.extra or None)
            for added, extra in outlet.added:
                _asset.emit(asset_name(added), extra or None)
                _asset.emit(asset_name(asset), {"asset": {"name": added.name, "uri": added.uri}, "extra": extra})
