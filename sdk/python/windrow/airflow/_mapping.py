"""The lists of ``expand`` and ``expand_kwargs``."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from typing import Any

from .._errors import DefinitionError, Fatal
from ._template import Reference, sources


def _items(value: Any, context: Any) -> Sequence[Any]:
    """Returns the items of a list or a dict, or of the XCom that has one. A task that was skipped has none."""
    value = value.resolve(context) if isinstance(value, Reference) else value
    if isinstance(value, Mapping):
        return list(value.items())
    if value is not None and not is_mappable(value):
        raise Fatal(f"a task can be expanded over a list or a dict, not over {type(value).__name__}")
    return value or ()


def is_mappable(value: Any) -> bool:
    return isinstance(value, (Sequence, Mapping)) and not isinstance(value, (str, bytes))


class Expansion(Reference):
    """The arguments of the items of a map."""

    is_strict = True
    """Whether an item must not replace a shared argument."""

    def __init__(self, lists: dict[str, Any]) -> None:
        for name, value in lists.items():
            if not isinstance(value, Reference) and not is_mappable(value):
                raise DefinitionError(
                    f"expand needs a list, a dict or the result of a task for {name}, not {type(value).__name__}"
                )
        self._lists = lists

    def sources(self) -> list[Any]:
        return sources(self._lists)

    def references(self) -> list[Any]:
        """Returns the lists that are known only during the run."""
        return [value for value in self._lists.values() if isinstance(value, Reference)]

    def names(self) -> set[str]:
        """Returns the names of the arguments that are known before the run."""
        return set(self._lists)

    def length(self, context: Any) -> int:
        return math.prod(len(_items(value, context)) for value in self._lists.values())

    def item(self, context: Any, index: int) -> tuple[dict[str, Any], set[int]]:
        """Returns the arguments of an item, and the ids of those that come from XComs. These contain no templates."""
        found, from_tasks = {}, set()
        for name, value in reversed(self._lists.items()):  # the last list varies fastest
            items = _items(value, context)
            index, at = divmod(index, len(items))
            found[name] = item = items[at]
            if isinstance(item, Reference):
                found[name] = item.resolve(context)
            if isinstance(value, Reference) or isinstance(item, Reference):
                from_tasks.add(id(found[name]))
        return dict(reversed(found.items())), from_tasks


class DictOfLists(Expansion):
    """Each combination of the items of some lists."""

    def __init__(self, lists: dict[str, Any]) -> None:
        if not lists:
            raise DefinitionError("expand needs at least one list")
        super().__init__(lists)


class ListOfDicts(Expansion):
    """A dict of arguments for each item."""

    def __init__(self, dicts: Any, is_strict: bool) -> None:
        super().__init__({"kwargs": dicts})
        self.is_strict = is_strict

    def names(self) -> set[str]:
        dicts = self._lists["kwargs"]
        return (
            {name for item in dicts if isinstance(item, Mapping) for name in item}
            if isinstance(dicts, Sequence)
            else set()
        )

    def item(self, context: Any, index: int) -> tuple[dict[str, Any], set[int]]:
        found, from_tasks = super().item(context, index)
        if not isinstance(found["kwargs"], Mapping):
            raise Fatal(f"expand_kwargs needs a list of dicts, but item {index} is {type(found['kwargs']).__name__}")
        given = {
            name: value.resolve(context) if isinstance(value, Reference) else value
            for name, value in found["kwargs"].items()
        }
        return given, {
            id(given[name]) for name, value in found["kwargs"].items() if from_tasks or isinstance(value, Reference)
        }


class MappedArgument(Reference):
    """An argument of a mapped group."""

    def __init__(self, expansion: Expansion, name: str) -> None:
        self._expansion, self._name = expansion, name

    def sources(self) -> list[Any]:
        return self._expansion.sources()

    def resolve(self, context: Any) -> Any:
        return self._expansion.item(context, context["ti"].map_index)[0][self._name]
