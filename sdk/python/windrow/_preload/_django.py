"""Fills the caches that Django fills at their first use: templates, URLs, translations, formats and lazy patterns."""

from __future__ import annotations

import contextlib
import datetime
import decimal
import gc
import sys
from typing import Any

from .._checks import _connects
from . import _templates

_MAX_LANGUAGES = 5  # with more, only the default one is loaded
_MAX_URLS = 2000  # with more, they are indexed only for the default language
_MAX_PATTERNS = 1000

_FILE_LOADERS = ("django.template.loaders.filesystem", "django.template.loaders.app_directories")

_SAMPLE = """{% load i18n %}{% for text in texts %}{% if text %}{% translate "Yes" %} {{ text|title|slugify }} {{ text|urlize }}
{{ text|striptags|wordwrap:5|truncatechars:9|linebreaks }} {{ text|truncatewords_html:1 }} {{ now }} {{ now|date:"SHORT_DATE_FORMAT" }}
{{ now.date }} {{ now|timesince }} {{ number }} {{ number|floatformat:"2g" }}{% endif %}{% endfor %}"""
"""Uses the filters that import modules or compile patterns."""


def preload() -> None:
    """Prepares a project that has set Django up."""
    apps = getattr(sys.modules.get("django.apps"), "apps", None)
    if not getattr(apps, "ready", False):
        return
    from django.template import engines

    with contextlib.suppress(Exception):  # an engine's package can be missing if only the web server needs it
        for backend in engines.all():
            if type(backend).__module__ == "django.template.backends.django":
                _load_templates(backend.engine)
    _load_languages()
    for step in (_build_mail, _load_serializers):
        with contextlib.suppress(Exception):
            step()
    _compile_lazy_patterns()


def _load_templates(engine: Any) -> None:
    """Parses templates into the engine's cached loader. Other loaders can need a database, or depend on the task."""
    for loader in engine.template_loaders:
        is_cached = type(loader).__module__ == "django.template.loaders.cached"
        if not is_cached or any(type(inner).__module__ not in _FILE_LOADERS for inner in loader.loaders):
            continue
        for name in _templates.select(map(str, loader.get_dirs())):
            with contextlib.suppress(Exception), _connects.unreported() as tried:
                try:
                    loader.get_template(name)
                finally:
                    if tried:  # a tag can have caught the error, and continued with other values
                        loader.get_template_cache.pop(loader.cache_key(name), None)


def _load_languages() -> None:
    """Loads the catalog and the formats of each language, and indexes the URLs, whose paths can be translated."""
    from django.conf import settings
    from django.template import Context, Engine
    from django.urls import get_resolver
    from django.utils import timezone, translation

    languages = dict(settings.LANGUAGES) if settings.USE_I18N and settings.is_overridden("LANGUAGES") else {}
    others = list(languages) if len(languages) <= _MAX_LANGUAGES else []
    has_urls = (
        getattr(settings, "ROOT_URLCONF", None) in sys.modules
    )  # importing it could register receivers of signals
    engine = Engine(libraries={"i18n": "django.templatetags.i18n"})
    for language in dict.fromkeys([settings.LANGUAGE_CODE, *others]):
        with contextlib.suppress(Exception), translation.override(language):
            now = timezone.now() - datetime.timedelta(days=1)
            values = {
                "texts": ["<p>A b. https://example.com/a a@example.com</p>"],
                "now": now,
                "number": decimal.Decimal(1000),
            }
            engine.from_string(_SAMPLE).render(Context(values))
            has_urls = has_urls and len(get_resolver().reverse_dict) <= _MAX_URLS


def _build_mail() -> None:
    from django.core.mail import EmailMultiAlternatives

    headers = {"Message-ID": "<1@example.com>"}  # or Django would remember the name of this host
    mail = EmailMultiAlternatives("Grüße", "Grüße", "a@example.com", ["B <b@example.com>"], headers=headers)
    mail.attach_alternative("<p>Grüße</p>" * 100, "text/html")
    mail.attach("a.json", "{}")
    mail.message().as_bytes()


def _load_serializers() -> None:
    from django.conf import settings
    from django.core import serializers

    if not hasattr(settings, "SERIALIZATION_MODULES"):  # those are the project's code
        serializers.get_serializer("json")


def _compile_lazy_patterns() -> None:
    from django.utils.functional import SimpleLazyObject

    lazy = [thing for thing in gc.get_objects() if type(thing) is SimpleLazyObject]
    patterns = [
        each for each in lazy if getattr(vars(each)["_setupfunc"], "__module__", "") == "django.utils.regex_helper"
    ]
    for pattern in patterns[:_MAX_PATTERNS]:
        with contextlib.suppress(Exception):  # the task that uses it gets the error
            pattern.pattern  # noqa: B018 compiles it
