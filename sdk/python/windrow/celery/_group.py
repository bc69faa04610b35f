"""The results of a group."""

from __future__ import annotations

from typing import Any

import celery.result


class GroupResult(celery.result.GroupResult):  # type: ignore[misc]
    """Looks for failures with a few requests. Celery's class would send one for each task."""

    def maybe_throw(self, callback: Any = None, propagate: bool = True) -> None:
        """Raises the exception of a failed task. ``get`` of a chord calls this again and again while it waits."""
        for result in self.results if callback else self._without_unfinished():
            result.maybe_throw(callback=callback, propagate=propagate)

    def _without_unfinished(self) -> list[Any]:
        """Returns the inner groups, and the results of tasks that have ended. These need no more requests."""
        tasks = [result for result in self.results if isinstance(result, celery.result.AsyncResult)]
        unknown = {result.id: result for result in tasks if result._cache is None}
        if unknown:
            for id, meta in tasks[0].backend.get_many(list(unknown), max_iterations=1):
                unknown.pop(id)._maybe_set_cache(meta)
        return [result for result in self.results if result.id not in unknown]
