"""Fills the caches that Django fills at their first use: templates, URLs, translations, formats and lazy patterns."""

from __future__ import annotations

import contextlib
import datetime
import decimal
import gc
import os
import sys
from collections.abc import Iterator
from typing import Any, NoReturn

from . import _project, _templates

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
    with _leaving_defaults_open():
        _fill_caches()


@contextlib.contextmanager
def _leaving_defaults_open() -> Iterator[None]:
    """Forgets the settings that Django reads at their first use, because a task can change them before that."""
    from django.utils import formats, timezone
    from django.utils.translation import trans_real

    language, known_formats = trans_real._default, dict(formats._format_cache)
    has_zone = timezone.get_default_timezone.cache_info().currsize
    yield
    trans_real._default, formats._format_cache = language, known_formats
    if not has_zone:
        timezone.get_default_timezone.cache_clear()


def _fill_caches() -> None:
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
        with _refusing_custom_tags(engine):
            loader.get_template_cache = _TemplateCache(loader)


class _TemplateCache(dict[str, Any]):
    """The cache of a loader, which also has templates from the upload. A task gets those unless it has written other files."""

    def __init__(self, loader: Any) -> None:
        super().__init__(loader.get_template_cache)
        self.loader = loader
        self.parsed: dict[str, tuple[Any, object]] = {}  # each template with the state of its files
        for name in _templates.select(map(str, loader.get_dirs())):
            if name not in self:
                with contextlib.suppress(Exception):  # the task that loads it gets the error
                    self.parsed[name] = loader.get_template(name), self._files(name)

    def get(self, name: str, default: Any = None) -> Any:
        template, files = self.parsed.pop(name, (None, None))
        if template and files == self._files(name):
            self[name] = template
        return super().get(name, default)

    def clear(self) -> None:
        super().clear()
        self.parsed.clear()

    def _files(self, name: str) -> object:
        """Returns the path and version of the first file with a name in the loader's folders, or None."""
        for folder in self.loader.get_dirs():
            path = os.path.abspath(os.path.join(folder, name))
            if os.path.exists(path):
                status = os.stat(path)
                return path, status.st_size, status.st_mtime_ns, status.st_ino
        return None


@contextlib.contextmanager
def _refusing_custom_tags(engine: Any) -> Iterator[None]:
    """Lets templates fail to parse if a tag runs other code than Django's for that. Simple tags and inclusion tags do not."""

    def refuse(*_: Any) -> NoReturn:
        raise _project.Refused("a custom tag")

    originals = {library: library.tags for library in (*engine.template_builtins, *engine.template_libraries.values())}
    for library, tags in originals.items():
        library.tags = {name: tag if _project.is_from(tag, ("django",)) else refuse for name, tag in tags.items()}
    try:
        yield
    finally:
        for library, tags in originals.items():
            library.tags = tags


def _load_languages() -> None:
    """Loads the catalog and the formats of each language, and indexes the URLs, whose paths can be translated."""
    from django.conf import settings
    from django.urls import get_resolver

    languages = dict(settings.LANGUAGES) if settings.USE_I18N and settings.is_overridden("LANGUAGES") else {}
    others = list(languages) if len(languages) <= _MAX_LANGUAGES else []
    has_urls = getattr(settings, "ROOT_URLCONF", None) in sys.modules
    for language in [None, *others]:
        with contextlib.suppress(Exception), _activated(language):
            _render_sample()
        with contextlib.suppress(Exception), _activated(language):
            has_urls = has_urls and len(get_resolver().reverse_dict) <= _MAX_URLS


@contextlib.contextmanager
def _activated(language: str | None) -> Iterator[None]:
    """Activates a language, or keeps the current one for None. Django's ``override`` would leave the default language active,
    after which get_language returns "pt-br" instead of the setting's "pt-BR".
    """
    from django.utils.translation import trans_real

    before = getattr(trans_real._active, "value", None)
    trans_real.activate(language)
    try:
        yield
    finally:
        if before is None:
            trans_real.deactivate()
        else:
            trans_real._active.value = before


def _render_sample() -> None:
    from django.template import Context, Engine
    from django.utils import timezone

    values = {
        "texts": ["<p>A b. https://example.com/a a@example.com</p>"],
        "now": timezone.now() - datetime.timedelta(days=1),
        "number": decimal.Decimal(1000),
    }
    Engine(libraries={"i18n": "django.templatetags.i18n"}).from_string(_SAMPLE).render(Context(values))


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
