"""The invoices of a shop, for the tests of the web UI."""

import io
import zipfile
from dataclasses import dataclass

from windrow import task, workflow

ANSWERS = {4709: {"paid": True}, 4710: {"paid": True}, 4711: {"paid": False, "decline": None}, 4712: {"paid": True}}


@dataclass
class Decision:
    approved: bool
    comment: str = ""


@task(redact=["kwargs.token"])
def sync_customer(customer_id: int, token: str = "") -> str:
    """Copies a customer from the payment provider."""
    return {4711: "Ada", 4712: "Grace"}[customer_id]


@task
def due_customers() -> list[int]:
    print("found", len(ANSWERS), "open invoices")
    return list(ANSWERS)


@task
def collect(customer_id: int) -> str:
    """Charges the card of a customer."""
    print("charging customer", customer_id)
    answer = ANSWERS[customer_id]
    return "paid" if answer["paid"] else answer["decline"]["code"]


@task
def spreadsheet() -> bytes:
    file = io.BytesIO()
    with zipfile.ZipFile(file, "w") as book:
        book.writestr("xl/workbook.xml", "<workbook/>")
    return file.getvalue()


@task
def statement_arrived() -> bool:
    return False


@task
def remind() -> None:
    print("reminders are sent")


@workflow
def payments():
    book = spreadsheet().set(outlets=["invoices"])
    collect.map(due_customers().after(book))


@workflow
def reminders():
    answer = workflow.approve("Send reminders to 3 customers?", form=Decision, timeout="48h")
    remind().when(answer.approved)


@workflow
def statements():
    workflow.sensor(statement_arrived.s(), every="10m", timeout="6h").named("bank")
