"""Completes the setup of Django as its management commands and Celery's workers do."""

from __future__ import annotations

import contextlib
import copy
import os
import traceback
from collections.abc import Iterator
from typing import Any

from .. import _traceback

warnings: list[str] = []


def run_checks() -> list[Any]:
    """Runs Django's system checks for what they import: the URLs, and with them views, tasks and signal receivers. Like a worker, it
    ignores their findings. A failed import raises its error, because some of these would be missing.
    """
    from django.core.checks.registry import registry

    warnings.clear()
    for check in sorted(registry.get_checks(), key=lambda check: "urls" not in getattr(check, "tags", ())):
        try:
            check(app_configs=None, databases=None)
        except Exception as e:
            if isinstance(e, ImportError) or any(
                frame.f_code.co_name == "<module>" for frame, _ in traceback.walk_tb(e.__traceback__)
            ):
                raise
            if place := _traceback.place(e.__traceback__):  # it can have ended before an import
                warnings.append(
                    f"{place}: a system check of Django has failed, and is ignored: {type(e).__name__}: {str(e)[:200]}"
                )
    return []


@contextlib.contextmanager
def checks_of_worker() -> Iterator[None]:
    """Lets Celery call run_checks. Some checks need a database, which an import cannot reach."""
    if "DJANGO_SETTINGS_MODULE" not in os.environ:
        yield
        return
    from django.core import checks

    original, checks.run_checks = checks.run_checks, run_checks
    try:
        yield
    finally:
        checks.run_checks = original


def repair_templates() -> None:
    """Adds the correction of Django 5.2.8 to older versions. Without it, copying the context of a template fails on Python 3.14."""
    from django.template.context import BaseContext

    def __copy__(self: Any) -> Any:
        duplicate = BaseContext()
        duplicate.__class__, duplicate.__dict__ = self.__class__, copy.copy(self.__dict__)
        duplicate.dicts = self.dicts[:]
        return duplicate

    try:
        copy.copy(BaseContext())
    except AttributeError:
        BaseContext.__copy__ = __copy__
