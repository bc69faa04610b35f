# /// script
# dependencies = ["django", "psycopg2"]
# ///
"""Transfers random amounts. No line protects them from being repeated."""

import random

import django
from django.conf import settings
from django.db import connection, models, transaction

from windrow import sleep, task

settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "HOST": "db", "NAME": "postgres"}})
django.setup()

ACCOUNTS = 100


class Account(models.Model):
    cents = models.BigIntegerField(default=0)

    class Meta:
        app_label = "bank"


class Entry(models.Model):
    cents = models.BigIntegerField()

    class Meta:
        app_label = "bank"


@task(connections=["db"])
def create():
    with connection.schema_editor() as editor:
        editor.create_model(Account)
        editor.create_model(Entry)
    Account.objects.bulk_create(Account(pk=number + 1) for number in range(ACCOUNTS))


@task(connections=["db"])
def transfer(count: int) -> list[int]:
    """Returns what each account has gained."""
    gained = [0] * ACCOUNTS
    for i in range(count):
        cents = random.randint(-100_000, 100_000)
        with transaction.atomic():
            for number, change in zip(sorted(random.sample(range(ACCOUNTS), 2)), (cents, -cents)):
                account = Account.objects.select_for_update().get(pk=number + 1)
                account.cents += change
                account.save()
                gained[number] += change
            Entry.objects.create(cents=cents)
        if i == count // 2:
            sleep(0)
    return gained
