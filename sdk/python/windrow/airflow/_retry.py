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
from .._tasks._children import defer
from .._tasks._context import load_checkpoint, save_checkpoint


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


def outcome(policy: RetryPolicy, error: Exception, context: Any) -> Exception:
    """Returns the exception that carries out what the policy of a task decides. It is the same one if the usual options apply."""
    instance = context["ti"]
    if isinstance(error, (Fatal, Skip)):
        return error
    decision = policy.evaluate(error, instance.try_number, instance.max_tries, context)
    reason = f"{error} ({decision.reason})" if decision.reason else str(error)
    delay = decision.retry_delay
    if decision.action is RetryAction.FAIL:
        return Fatal(reason, type=type(error).__name__)
    if decision.action is RetryAction.RESCHEDULE:
        _reschedule(decision, instance, delay or datetime.timedelta(seconds=_seconds(instance.task.retry_delay)))
    if decision.action is RetryAction.RETRY and delay is not None:
        return Retry(reason, after=delay)
    return error


def _seconds(delay: Any) -> float:
    return delay.total_seconds() if isinstance(delay, datetime.timedelta) else float(delay)


def _reschedule(decision: RetryDecision, instance: Any, delay: datetime.timedelta) -> None:
    """Runs the task again later without using a retry, within the bounds of the decision."""
    checkpoint = load_checkpoint()
    if not isinstance(checkpoint, dict) or checkpoint.get("try") != instance.try_number:
        checkpoint = {"try": instance.try_number, "count": 0, "since": time.time()}
    limit, bound = decision.max_reschedules, decision.reschedule_timeout
    if limit is not None and checkpoint["count"] >= limit:
        return
    if bound is not None and time.time() - checkpoint["since"] >= bound.total_seconds():
        return
    save_checkpoint({**checkpoint, "count": checkpoint["count"] + 1})
    defer(after=delay)
