"""Events of assets: those that a task reads, and those that it causes."""

from __future__ import annotations

import functools
import inspect
import logging
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from .._errors import Fatal
from .._tasks import _asset
from . import _timezone
from ._assets import Asset, AssetAlias, asset_name
from ._runs import DagRun


class Metadata:
    """What a task yields to describe the change of an asset."""

    def __init__(
        self, asset: Any = None, extra: dict[str, Any] | None = None, alias: Any = None, *, target: Any = None
    ) -> None:
        self.asset, self.extra = asset or target, extra or {}
        self.alias = AssetAlias(alias) if isinstance(alias, str) else alias


class _Event:
    """A change of an asset. The event of an alias has the asset in its data."""

    def __init__(self, asset: Any, stored: dict[str, Any]) -> None:
        self.asset, self.extra, self._task = asset, stored.get("extra") or {}, stored.get("task_id")
        if isinstance(asset, AssetAlias) and isinstance(self.extra, dict) and "asset" in self.extra:
            self.asset, self.extra = Asset(**self.extra["asset"]), self.extra.get("extra") or {}
        self.id, self.dataset, self.uri = stored.get("number"), self.asset, self.asset.uri
        self.timestamp = stored.get("at") and _timezone.parse(stored["at"])

    @functools.cached_property
    def source_dag_run(self) -> Any:
        return DagRun.of_task(self._task)

    @functools.cached_property
    def source_task_instance(self) -> Any:
        found = self.source_dag_run.get_task_instances() if self.source_dag_run else ()
        return next((ti for ti in found if ti.id == self._task), None)

    source_dag_id = property(lambda self: getattr(self.source_dag_run, "dag_id", None))
    source_run_id = property(lambda self: getattr(self.source_dag_run, "run_id", None))
    source_task_id = property(lambda self: getattr(self.source_task_instance, "task_id", None))
    source_map_index = property(lambda self: getattr(self.source_task_instance, "map_index", None))


class Inlets(Mapping[Any, list[Any]]):
    """The newest 100 events of assets. The keys are the inlets of a task, but any asset can be read."""

    def __init__(self, assets: Iterable[Any]) -> None:
        self._assets = [asset for asset in assets if isinstance(asset, Asset)]

    def __iter__(self) -> Iterator[Any]:
        return iter(self._assets)

    def __len__(self) -> int:
        return len(self._assets)

    def __getitem__(self, asset: Any) -> list[Any]:
        asset = self._assets[asset] if isinstance(asset, int) else Asset(uri=asset) if isinstance(asset, str) else asset
        return [_Event(asset, event) for event in self._events(asset_name(asset))]

    def _events(self, name: str) -> list[dict[str, Any]]:
        return _asset.asset_events(name)

    def for_asset(self, *, name: str | None = None, uri: str | None = None) -> list[Any]:
        return self[Asset.ref(name=name, uri=uri)]

    def for_asset_alias(self, *, name: str) -> list[Any]:
        return self[AssetAlias(name)]


class Triggering(Inlets):
    """The events that have started the run."""

    def __init__(self, assets: Iterable[Any], known: list[dict[str, Any]]) -> None:
        self._known = known
        super().__init__(asset for asset in assets if self._events(asset_name(asset)))

    def _events(self, name: str) -> list[dict[str, Any]]:
        return [event for event in self._known if event["asset"] == name]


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

    def take(self, described: Any) -> None:
        """Takes what a task has yielded."""
        if not isinstance(described, Metadata):
            logging.getLogger(__name__).warning("a task can yield only Metadata, not %s", type(described).__name__)
        elif described.alias is not None:
            self[described.alias].add(described.asset, described.extra)
        else:
            self[described.asset].extra.update(described.extra)

    def emit(self, outlets: list[Any]) -> None:
        """Reports the changes of a task that has succeeded."""
        for asset in outlets:
            if isinstance(asset, Asset) and not isinstance(asset, AssetAlias):
                _asset.emit(asset_name(asset), self[asset].extra or None)
            for added, extra in self[asset].added if isinstance(asset, AssetAlias) else ():
                _asset.emit(asset_name(added), extra or None)
                _asset.emit(asset_name(asset), {"asset": {"name": added.name, "uri": added.uri}, "extra": extra})

    def check_unused(self) -> None:
        """Refuses descriptions of changes that the step reports itself, without them."""
        if any(outlet.extra or outlet.added for outlet in self._found.values()):
            raise Fatal(
                "the upload has not seen that tasks describe their outlets: write outlet_events in a file of the project"
            )


class create_executable_runner:
    """Calls the function of a task. It can be a generator that describes the changes of assets."""

    def __init__(self, func: Any, outlet_events: Outlets, *, logger: Any = None) -> None:
        self._function, self._outlets = func, outlet_events

    def run(self, *args: Any, **kwargs: Any) -> Any:
        result = self._function(*args, **kwargs)
        while inspect.isgeneratorfunction(self._function):
            try:
                self._outlets.take(next(result))
            except StopIteration as end:
                return end.value
        return result


def context_get_outlet_events(context: Any) -> Any:
    return context.get("outlet_events") or Outlets()
