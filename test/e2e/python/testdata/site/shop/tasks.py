import contextlib
import functools
import os
import tempfile
import time

from celery import shared_task
from django.conf import settings
from django.contrib.staticfiles import finders
from django.core.files.base import ContentFile
from django.core.files.storage import FileSystemStorage, default_storage
from django.dispatch import Signal
from django.template import Context
from django.utils.translation import gettext

from .celery import heard

ordered = Signal()


def logged(function):
    @functools.wraps(function)
    def wrapper(task):
        return function()

    return wrapper


@shared_task(bind=True)
@logged
def loaded():
    with tempfile.TemporaryDirectory() as folder:
        scratch = FileSystemStorage(folder).save("a.txt", ContentFile("a"))
    return " ".join([*heard, ordered.send(None)[0][1], gettext("Monday"), time.strftime("%z"), Context().new({"a": "context"})["a"], scratch])


@shared_task
def swallow(what):
    with contextlib.suppress(Exception):
        if what == "save":
            default_storage.save("a.txt", ContentFile("a"))
        elif what == "exists":
            default_storage.exists("a.txt")
        elif what == "path":
            default_storage.path("a.txt")
        elif what == "list":
            list(settings.MEDIA_ROOT.glob("*.txt"))
        elif what == "spool":
            os.path.exists("/var/spool/shop/orders.csv")
        elif what == "static":
            finders.find(".".join(["site", "css"]))  # with its name in the code, it would be uploaded
        else:
            settings.MEDIA_ROOT.mkdir()
            (settings.MEDIA_ROOT / "a.txt").write_text("a")
