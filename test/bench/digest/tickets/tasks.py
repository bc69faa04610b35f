"""Writes the daily mail of a help desk: three queries, Markdown, templates from files, links, a translation and MIME."""

import hashlib

import markdown
from celery import shared_task
from django.core import serializers, signing
from django.core.mail import EmailMultiAlternatives
from django.core.validators import validate_email
from django.db.models import Sum
from django.template.loader import render_to_string
from django.utils import translation

from .models import Team


@shared_task
def digest(number):
    team = Team.objects.get(pk=1 + number % 20)
    return write(team, list(team.ticket_set.order_by("opened")), team.ticket_set.aggregate(sum=Sum("cost"))["sum"])


def write(team, tickets, total):
    validate_email(team.address)
    reader = markdown.Markdown(extensions=["tables", "fenced_code"])
    for ticket in tickets:
        ticket.html = reader.reset().convert(ticket.body)
    values = {"team": team, "tickets": tickets, "total": total, "token": signing.Signer().sign(team.pk)}
    with translation.override(team.language):
        text, page = render_to_string("tickets/digest.txt", values), render_to_string("tickets/digest.html", values)
    mail = EmailMultiAlternatives(
        f"{len(tickets)} tickets für {team.name}",
        text,
        "desk@desk.example",
        [team.address],
        headers={"Message-ID": "<1@desk.example>"},
    )
    mail.attach_alternative(page, "text/html")
    mail.attach("tickets.json", data := serializers.serialize("json", tickets))
    assert len(mail.message().as_bytes()) > len(page)
    return hashlib.sha256((text + page + data).encode()).hexdigest()[:16]
