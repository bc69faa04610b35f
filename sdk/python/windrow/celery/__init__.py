"""Sends the tasks of a Celery application to Windrow.

    import windrow.celery  # at the top of the file with your Celery application

After that, ``delay``, ``apply_async``, canvases, ``AsyncResult`` and ``app.control`` use Windrow. If the application has a broker,
the setting ``windrow_tasks`` must list the tasks that move. Without a change of your code, set the environment variable
``CELERY_LOADER=windrow.celery.Loader``.
"""

import warnings

from . import _version

if _warning := _version.check():  # before the imports below, which other versions of Celery can break
    warnings.warn(_warning, RuntimeWarning, stacklevel=2)

from celery.loaders.app import AppLoader

from . import _patch

_patch.install()


class Loader(AppLoader):  # type: ignore[misc]
    """Celery's usual loader. Celery imports this module to find it."""


__all__ = ["Loader"]
