"""A Celery application as its users write it."""

from celery import Celery
from celery.schedules import crontab

app = Celery("proj", broker="redis://redis/0", backend="redis://redis/1", include=["proj.tasks"])
app.conf.update(windrow_tasks=["*"], windrow_beat=True)
app.conf.task_routes = {"proj.tasks.send_*": {"queue": "mail"}}
app.conf.beat_schedule = {
    "every morning": {
        "task": "proj.tasks.add",
        "schedule": crontab(hour=7, minute=30, day_of_week="mon-fri"),
        "args": (1, 2),
    },
    "cleanup": {"task": "proj.tasks.send_mail", "schedule": 3600, "kwargs": {"to": "ann"}},
}
