"""A nightly sales report from the CSV export of a shop, with pandas."""

import io
from dataclasses import dataclass

import pandas as pd

from windrow import http, task, workflow


@dataclass
class Report:
    orders: int
    revenue: float
    by_category: dict[str, float]
    best_customers: list[dict]
    refunded: float  # share of the revenue


@task(connections=["shop"], retry=5, backoff="1m")
def export(day: str) -> str:
    """Downloads the orders of a day."""
    return http("shop").get("/export/orders.csv", params={"day": day}).raise_for_status().text


@task
def summarize(csv: str) -> Report:
    """Summarizes orders. The columns are time, customer, category, price, quantity and status."""
    orders = pd.read_csv(io.StringIO(csv), parse_dates=["time"])
    orders["total"] = orders["price"] * orders["quantity"]
    paid = orders[orders["status"] != "refunded"]
    best = paid.groupby("customer")["total"].agg(["sum", "count"]).nlargest(3, "sum").round(2)
    return Report(
        orders=len(orders),
        revenue=round(paid["total"].sum(), 2),
        by_category=paid.groupby("category")["total"].sum().round(2).to_dict(),
        best_customers=best.reset_index().to_dict("records"),
        refunded=round(1 - paid["total"].sum() / orders["total"].sum(), 3),
    )


@workflow(schedule="0 3 * * *", timezone="Europe/Berlin")
def nightly():
    """Reports the sales of the day before."""
    summarize(export(workflow.run.logical_date.astimezone("Europe/Berlin").strftime("%Y-%m-%d")))
