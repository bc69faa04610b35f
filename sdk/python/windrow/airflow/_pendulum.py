"""Covers the differences of pendulum 2, which Airflow required before version 2.8.1, and which does not support today's Python."""

from __future__ import annotations

import functools
import sys
from typing import Any

from .._errors import Fatal
from .._standins import _refusal
from . import _project


@functools.cache
def adapt() -> None:
    """Gives times their old text, such as 2027-01-31T00:00:00+00:00, and refuses the numbers of weekdays, which have changed."""
    release = _project.release()
    if len(release) < 2 or release >= (2, 8, 1) or release == (2, 8):
        return
    import pendulum

    number: Any = vars(pendulum.Date)["day_of_week"]

    def day_of_week(self: Any) -> Any:
        if not sys._getframe(1).f_globals.get("__name__", "").startswith(("pendulum", "airflow.providers.")):
            _refusal.stop(
                Fatal(
                    "day_of_week counts from Monday today, and from Sunday in the project's version of Airflow: use isoweekday()"
                )
            )
        return number.fget(self)

    setattr(pendulum.DateTime, "__str__", pendulum.DateTime.isoformat)  # noqa: B010
    setattr(pendulum.Date, "day_of_week", property(day_of_week))  # noqa: B010
