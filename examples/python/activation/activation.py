"""Activates accounts by e-mail.

A new account gets a mail with a link. After a day, a reminder follows. An account whose link is not opened within three
days is deleted.
"""

import secrets
from datetime import timedelta

from windrow import Fatal, external, state, task, workflow

LINK = "http://127.0.0.1:8000/activate"

mail = external("windrow.mail")


@task(expected_errors=["account_exists"])
def create_account(email: str, run_id: str) -> str:
    """Stores an account, and returns the link that activates it."""
    if state.shared.get(f"account:{email}"):
        raise Fatal(f"{email} has signed up already", type="account_exists")
    token = secrets.token_urlsafe()
    state.shared[f"account:{email}"] = "new"
    state.shared.set(f"token:{token}", run_id, ttl="3d")
    return f"{LINK}?token={token}"


@task
def find_run(token: str) -> str | None:
    """Returns the run that waits for a link."""
    return state.shared.get(f"token:{token}")


@task
def activate(email: str) -> None:
    state.shared[f"account:{email}"] = "active"


@task
def delete_account(email: str) -> None:
    del state.shared[f"account:{email}"]


def steps(email: str, day: timedelta) -> None:
    """Adds the steps of both workflows."""
    link = create_account(email, workflow.run.id)
    invitation = mail(connection="mail", to=email, subject="Activate your account", text=f"Welcome! Please open {link}")
    first = workflow.signal("link", timeout=day, default="timeout").named("first_day").after(invitation)

    reminder = mail(connection="mail", to=email, subject="Your account is waiting", text=f"Please open {link}")
    reminder.named("reminder").when(first == "timeout")
    second = workflow.signal("link", timeout=2 * day, default="timeout").named("other_days").after(reminder)

    workflow.parallel(
        activate(email).when((first == "opened") | (second == "opened")).set(trigger_rule="none_failed"),
        delete_account(email).when(second == "timeout"),
    )


@workflow(defaults={"retry": 10, "backoff": "10s"})
def sign_up(email: str):
    steps(email, timedelta(days=1))


@workflow(defaults={"retry": 10, "backoff": "1s"})
def quick_sign_up(email: str):
    """Does the same with days of 20 seconds, so that you can watch it."""
    steps(email, timedelta(seconds=20))
