import os

from celery import Celery, bootsteps, signals

os.environ.setdefault("DJANGO_SETTINGS_MODULE", "shop.settings")
app = Celery("shop")
app.autodiscover_tasks()
heard = []


class Listener(bootsteps.Step):
    def __init__(self, worker, **options):
        signals.task_prerun.connect(self.hear)

    def hear(self, **_):
        heard.append("bootstep")


app.steps["worker"].add(Listener)
