"""What applications compute: templates, the ORM, JSON and text."""

import csv
import datetime
import decimal
import io
import json
import os
import re
import time

import django
import jinja2
import markdown
import yaml
from django.conf import settings
from django.db import connection, models
from django.template import Context, Template

settings.configure(
    DATABASES={
        "default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"},
        "warehouse": {"ENGINE": "django.db.backends.postgresql", "CONN_MAX_AGE": None}
        | json.loads(os.environ.get("DATABASE", '{"HOST": "warehouse", "NAME": "warehouse"}')),
    },
    TEMPLATES=[{"BACKEND": "django.template.backends.django.DjangoTemplates"}],
    USE_TZ=False,
    USE_I18N=False,
)
django.setup()


class Customer(models.Model):
    name = models.TextField()

    class Meta:
        app_label, db_table = "shop", "customers"


class Order(models.Model):
    customer = models.CharField(max_length=40)
    total = models.DecimalField(max_digits=10, decimal_places=2)
    day = models.DateField()

    class Meta:
        app_label = "shop"


ROWS = [
    {
        "id": i,
        "customer": f"customer <{i % 97}>",
        "total": decimal.Decimal(i) / 4,
        "day": datetime.date(2026, 1, 1 + i % 28),
    }
    for i in range(200)
]
PAGE = Template(
    "<table>{% for r in rows %}<tr><td>{{ r.customer|title }}</td><td>{{ r.total|floatformat:2 }}</td>"
    "<td>{{ r.day|date:'Y-m-d' }}</td></tr>{% endfor %}</table>"
)
MAIL = jinja2.Environment(autoescape=True).from_string(
    "{% for r in rows %}{{ r.customer|title }}: {{ '%.2f'|format(r.total) }}\n{% endfor %}"
)
TEXT = "# Title\n\nSome *text* with a [link](https://example.com) and `code`.\n\n- one\n- two\n\n" * 20
PLAIN = [{**r, "total": float(r["total"]), "day": str(r["day"])} for r in ROWS]
CONFIG = yaml.safe_dump(PLAIN[:30])


def template():
    return len(PAGE.render(Context({"rows": ROWS})))


def orm():
    for r in ROWS[:20]:
        Order.objects.create(customer=r["customer"], total=r["total"], day=r["day"])
    found = sum(len(Order.objects.filter(customer=r["customer"], total__gte=0).order_by("day")) for r in ROWS[:20])
    Order.objects.all().delete()
    return found


def jinja():
    return sum(len(MAIL.render(rows=ROWS)) for _ in range(5))


def text():
    return len(markdown.markdown(TEXT))


def config():
    return len(yaml.load(CONFIG, Loader=yaml.SafeLoader))


def jsons():
    return sum(len(json.loads(json.dumps(PLAIN))) for _ in range(20))


def table():
    out = io.StringIO()
    writer = csv.DictWriter(out, list(ROWS[0]))
    writer.writeheader()
    writer.writerows(ROWS * 10)
    rows = csv.DictReader(io.StringIO(out.getvalue()))
    return str(sum(decimal.Decimal(r["total"]) for r in rows if re.search(r"<\d*7>", r["customer"])))


def loop():
    return sum(i * i % 7 for i in range(200_000))


WORK = [template, orm, jinja, text, config, jsons, table, loop]


def best(rounds=12):
    """Returns the time of each function in its quickest round, in milliseconds. Other work only makes a round slower."""
    if Order._meta.db_table not in connection.introspection.table_names():  # each attempt has a new connection
        with connection.schema_editor() as editor:
            editor.create_model(Order)
    times = {}
    for _ in range(rounds):
        for function in WORK:
            begun = time.perf_counter()
            function()
            times.setdefault(function, []).append((time.perf_counter() - begun) * 1000)
    return [min(each) for each in times.values()]
