"""Computes as applications do, with the standard library alone."""
import csv, dataclasses, decimal, difflib, io, json, pprint, re

from windrow import task


@dataclasses.dataclass
class Order:
    number: int
    customer: str
    total: str


ORDERS = [Order(n, f"customer <{n % 97}>", str(decimal.Decimal(n) / 4)) for n in range(300)]


@task
def compute():
    rows = [dataclasses.asdict(order) for order in ORDERS]
    table = io.StringIO()
    csv.DictWriter(table, list(rows[0])).writerows(json.loads(json.dumps(rows * 5)))
    total = sum(decimal.Decimal(row[2]) for row in csv.reader(table.getvalue().splitlines()) if re.search(r"<\d*7>", row[1]))
    text = pprint.pformat(rows[:100], width=40)
    return str(total), difflib.SequenceMatcher(None, text[:800], text[900:1700]).ratio(), sum(n * n % 7 for n in range(30_000))
