"""Three durable functions: a saga, a subscription, and an approval with reminders."""

from contextlib import ExitStack
from dataclasses import dataclass
from uuid import uuid4

from windrow import Fatal, RunError, sleep, task, wait_for


@task
def trip(parts: list[str]) -> list[str]:
    """Books all parts of a trip, or none. A failure, a missing payment or a revoke cancels the bookings, newest first."""
    with ExitStack() as undo:
        bookings = []
        for part in parts:
            key = f"{part}-{uuid4().hex[:8]}"
            undo.callback(lambda key: cancel.delay(key).get(), key)  # first, because a revoke can come during the booking
            bookings.append(book.delay(part, key).get())
        wait_for("paid", timeout="72h")
        undo.pop_all()
        return bookings


@task
def subscription(customer: str, cents: int, period: str = "30d") -> int:
    """Charges after a free period, and after each further one until the customer quits. It returns the sum."""
    paid = 0
    while not wait_for("quit", timeout=period, default=False):
        try:
            paid += charge.delay(customer, cents).get()
        except RunError:
            notify.delay(customer, "Please update your card. We try again in three days.")
            sleep("3d")
            paid += charge.delay(customer, cents).get()
    notify.delay(customer, "Goodbye!")
    return paid


@dataclass
class Decision:
    approved: bool
    by: str


@task
def expense(what: str, approvers: list[str]) -> Decision:
    """Asks each approver on three days, and then the next one."""
    for approver in approvers:
        for text in ("Please approve", "Reminder", "Last reminder"):
            notify.delay(approver, f"{text}: {what}")
            if decision := wait_for("decision", Decision, timeout="1d", default=None):
                return decision
    return Decision(approved=False, by="nobody")


# Your versions of these would call other systems.


@task(retry=3)
def book(part: str, key: str) -> str:
    if part == "rocket":
        raise Fatal("sold out")
    return f"booked {key}"


@task(retry=10)
def cancel(key: str) -> None:
    print("cancelled", key)


@task(retry=3)
def charge(customer: str, cents: int) -> int:
    print("charged", customer, cents)
    return cents


@task(retry=3)
def notify(person: str, text: str) -> None:
    print(f"to {person}: {text}")
