"""The base class of sensors."""

from __future__ import annotations

import datetime
import math
import time
import traceback
from typing import Any

from .. import _duration
from . import _running, _timezone, _waiting
from ._exceptions import (
    AirflowException,
    AirflowFailException,
    AirflowRescheduleException,
    AirflowSensorTimeout,
    AirflowSkipException,
    AirflowTaskTimeout,
    TaskDeferralTimeout,
)
from ._operator import BaseOperator
from ._settings import conf


class PokeReturnValue:
    """Whether a sensor has found what it waits for, with its result."""

    def __init__(self, is_done: bool, xcom_value: Any = None) -> None:
        self.is_done, self.xcom_value = is_done, xcom_value

    def __bool__(self) -> bool:
        return bool(self.is_done)


def poke_mode_only(cls: Any) -> Any:
    """Marks a sensor that remembers something from one check to the next."""
    cls._has_memory = True
    return cls


class BaseSensorOperator(BaseOperator):
    """A task that waits. Sensors implement ``poke``. Times are seconds or a timedelta."""

    _has_memory = False

    def __init__(
        self,
        *,
        poke_interval: Any = 60,
        timeout: Any = None,
        soft_fail: bool = False,
        mode: str = "poke",
        exponential_backoff: bool = False,
        max_wait: Any = None,
        silent_fail: bool = False,
        never_fail: bool = False,
        **kwargs: Any,
    ) -> None:
        super().__init__(**kwargs)
        if mode not in (("poke",) if self._has_memory else ("poke", "reschedule")):
            raise ValueError(f"sensor {self.task_id} cannot have the mode {mode}: use poke")
        self.poke_interval = _duration.seconds(poke_interval)
        self.timeout = conf.getfloat("sensors", "default_timeout") if timeout is None else _duration.seconds(timeout)
        self.mode, self.exponential_backoff, self.max_wait = mode, exponential_backoff, max_wait
        self.soft_fail, self.silent_fail, self.never_fail = soft_fail, silent_fail, never_fail

    @property
    def reschedule(self) -> bool:
        return self.mode == "reschedule"

    def poke(self, context: Any) -> Any:
        raise NotImplementedError(f"{type(self).__name__} has no method poke")

    def execute(self, context: Any) -> Any:
        is_task = (
            _running.context is not None and _running.context["task"] is self
        )  # otherwise, another task executes it
        restarts = is_task and self.reschedule
        frees_slot = (
            is_task and _running.is_provided(self) and not hasattr(self, "python_callable")
        )  # a wait would close the user's sockets
        started, checks = (
            (context["ti"].progress.started, context["ti"].progress.reschedules) if restarts else (time.time(), 0)
        )
        limit = self.execution_timeout.total_seconds() if self.execution_timeout and not self.reschedule else math.inf
        while not (found := self._check(context)):
            checks, waited = checks + 1, time.time() - started
            if waited > self.timeout:
                kind = AirflowSkipException if self.soft_fail else AirflowSensorTimeout
                raise kind(f"the sensor has waited for {waited:.0f} seconds, and its timeout is {self.timeout:.0f}")
            if waited > limit:
                raise AirflowTaskTimeout(f"the task has taken longer than {self.execution_timeout}")
            pause = min(self._pause(checks, waited), limit - waited)
            if restarts:
                raise AirflowRescheduleException(_timezone.utcnow() + datetime.timedelta(seconds=pause))
            (_waiting.pause if frees_slot else time.sleep)(pause)
        return found.xcom_value if isinstance(found, PokeReturnValue) else None

    def _check(self, context: Any) -> Any:
        try:
            return self.poke(context)
        except (AirflowSensorTimeout, AirflowTaskTimeout, AirflowFailException) as e:
            if self.soft_fail or self.never_fail:
                raise AirflowSkipException(str(e)) from e
            raise
        except AirflowSkipException:
            raise
        except Exception as e:
            if self.silent_fail:
                traceback.print_exc()
                return False
            if self.never_fail:
                raise AirflowSkipException(str(e)) from e
            raise

    def _pause(self, checks: int, waited: float) -> float:
        if not self.exponential_backoff:
            return self.poke_interval
        longest = self.timeout if self.max_wait is None else _duration.seconds(self.max_wait)
        return float(min(self.poke_interval * 2 ** min(checks - 1, 40), longest, max(self.timeout - waited, 1)))

    def resume_execution(self, next_method: str, next_kwargs: dict[str, Any], context: Any) -> Any:
        try:
            return super().resume_execution(next_method, next_kwargs, context)
        except AirflowException as e:
            if self.soft_fail or self.never_fail:
                raise AirflowSkipException(str(e)) from e
            if isinstance(e, TaskDeferralTimeout):
                raise AirflowSensorTimeout(str(e)) from e
            raise
