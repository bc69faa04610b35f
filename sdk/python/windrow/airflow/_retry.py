"""Retry policies: what happens after an error of a task."""

from __future__ import annotations

import dataclasses
import datetime
import enum
import importlib
import time
from collections.abc import Sequence
from typing import Any

from .._errors import Fatal, Retry, Skip


class RetryAction(enum.Enum):
    """What happens after an error."""

    RETRY, FAIL, DEFAULT, RESCHEDULE = "retry", "fail", "default", "reschedule"


@dataclasses.dataclass(frozen=True)
class RetryDecision:
    """What a policy has decided."""

    action: RetryAction = RetryAction.DEFAULT
    retry_delay: datetime.timedelta | None = None
    reason: str | None = None
    max_reschedules: int | None = None
    reschedule_timeout: datetime.timedelta | None = None

    @classmethod
    def fail(cls, reason: str | None = None) -> RetryDecision:
        return cls(RetryAction.FAIL, reason=reason)

    @classmethod
    def retry(cls, delay: datetime.timedelta | None = None, reason: str | None = None) -> RetryDecision:
        return cls(RetryAction.RETRY, delay, reason)

    @classmethod
    def reschedule(cls, delay: datetime.timedelta | None = None, **bounds: Any) -> RetryDecision:
        return cls(RetryAction.RESCHEDULE, delay, **bounds)

    @classmethod
    def default(cls) -> RetryDecision:
        return cls()


class RetryPolicy:
    """The base class of your own policies, which implement ``evaluate``."""

    def evaluate(self, exception: BaseException, try_number: int, max_tries: int, context: Any = None) -> RetryDecision:
        raise NotImplementedError(f"{type(self).__name__} has no method evaluate")


@dataclasses.dataclass
class RetryRule:
    """What happens after an exception, which is a class, its full name, or a list of them."""

    exception: Any
    action: RetryAction = RetryAction.RETRY
    retry_delay: datetime.timedelta | None = None
    reason: str | None = None
    match_subclasses: bool = True
    max_reschedules: int | None = None
    reschedule_timeout: datetime.timedelta | None = None

    def matches(self, error: BaseException) -> bool:
        given = self.exception if isinstance(self.exception, list) else [self.exception]
        classes = tuple(kind for kind in map(_class, given) if kind)
        return isinstance(error, classes) if self.match_subclasses else type(error) in classes


def _class(name: Any) -> type[BaseException] | None:
    """Returns an exception class by its full name, or None if the module does not have its package."""
    if isinstance(name, type):
        return name
    module, _, member = name.rpartition(".")
    try:
        return getattr(importlib.import_module(module), member, None)
    except ImportError:
        return None


class ExceptionRetryPolicy(RetryPolicy):
    """Uses the first rule that matches the exception."""

    def __init__(self, rules: Sequence[RetryRule], default: RetryAction = RetryAction.DEFAULT) -> None:
        self.rules, self.default = list(rules), default

    def evaluate(self, exception: BaseException, try_number: int, max_tries: int, context: Any = None) -> RetryDecision:
        for rule in self.rules:
            if rule.matches(exception):
                return RetryDecision(
                    rule.action, rule.retry_delay, rule.reason, rule.max_reschedules, rule.reschedule_timeout
                )
        return RetryDecision(self.default)


class ChainRetryPolicy(RetryPolicy):
    """Asks several policies, until one decides."""

    def __init__(self, policies: Sequence[RetryPolicy]) -> None:
        self.policies = list(policies)

    def evaluate(self, exception: BaseException, try_number: int, max_tries: int, context: Any = None) -> RetryDecision:
        for policy in self.policies:
            decision = policy.evaluate(exception, try_number, max_tries, context)
            if decision.action is not RetryAction.DEFAULT:
                return decision
        return RetryDecision()


def outcome(policy: RetryPolicy, error: BaseException, context: Any) -> BaseException:
    """Returns the exception that carries out what the policy of a task decides. It is the same one if the usual options apply."""
    ti = context["ti"]
    if isinstance(error, (Fatal, Skip)):
        return error
    decision = policy.evaluate(error, ti.try_number, ti.max_tries, context)
    reason = f"{error} ({decision.reason})" if decision.reason else str(error)
    if decision.action is RetryAction.FAIL:
        return Fatal(reason, type=type(error).__name__)
    if decision.action is RetryAction.RESCHEDULE and _allows_another(decision, ti.progress):
        ti.progress.reschedule((decision.retry_delay or ti.task.retry_delay).total_seconds())
    if decision.action is RetryAction.RETRY and decision.retry_delay is not None and ti.try_number <= ti.max_tries:
        return Retry(reason, after=decision.retry_delay)
    return error


def _allows_another(decision: RetryDecision, progress: Any) -> bool:
    """Reports whether a task can run again without using a retry."""
    limit, bound = decision.max_reschedules, decision.reschedule_timeout
    return (limit is None or progress.reschedules < limit) and (
        bound is None or time.time() - progress.started < bound.total_seconds()
    )
