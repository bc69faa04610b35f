"""Checks the version of Celery. This package replaces some of its methods, also private ones, which any release can change."""

from __future__ import annotations

import celery
from celery.exceptions import ImproperlyConfigured

_TESTED = ((5, 3), (5, 7))
"""The first and the last version with which all tests pass."""

_USABLE = ((5, 3), (6, 0))
"""The first version that has all replaced methods, and the next major version."""


def check() -> str:
    """Refuses a version that cannot work. It returns a warning about an untested one, or ""."""
    version = (celery.VERSION.major, celery.VERSION.minor)
    (major, minor), (last_major, last_minor) = _TESTED
    advice = f'require "celery>={major}.{minor},<{last_major}.{last_minor + 1}"'
    if not _USABLE[0] <= version < _USABLE[1]:
        raise ImproperlyConfigured(f"Windrow does not work with Celery {celery.__version__}: {advice}")
    if not _TESTED[0] <= version <= _TESTED[1]:
        return f"Windrow is not tested with Celery {celery.__version__}, so canvases and retries can behave differently: {advice}"
    return ""
