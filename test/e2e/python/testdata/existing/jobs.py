import glob
import os

import sentry_sdk
import statsd
from celery import Celery
from probes import count_visit, evaluate

sentry_sdk.init(dsn="https://key@sentry.example/1")
metrics = statsd.StatsClient("metrics.example")
worker = Celery("jobs")
count_visit("prepared.db")


@worker.task
def probe(code):
    return evaluate(code, probe=probe, metrics=metrics, statsd=statsd, sentry_sdk=sentry_sdk)


@worker.task
def import_rates():
    return os.environ.get("SHOP_WEBHOOK"), glob.glob("rates/*")
