"""Only Django's checks import this file."""

from celery import shared_task
from django.dispatch import receiver

from .tasks import ordered

urlpatterns = []


@receiver(ordered)
def thank(**_):
    return "receiver"


@shared_task
def in_urls():
    return "found"
