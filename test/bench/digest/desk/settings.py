import json
import os

SECRET_KEY = "only for measuring"
INSTALLED_APPS = ["django.contrib.contenttypes", "django.contrib.auth", "django.contrib.humanize", "tickets"]
DATABASES = {
    "default": {"ENGINE": "django.db.backends.postgresql", "CONN_MAX_AGE": None}
    | json.loads(os.environ.get("DATABASE", '{"HOST": "warehouse", "NAME": "warehouse"}'))
}
TEMPLATES = [{"BACKEND": "django.template.backends.django.DjangoTemplates", "APP_DIRS": True}]
ROOT_URLCONF = "desk.urls"
LANGUAGES = [("en", "English"), ("de", "Deutsch")]
LANGUAGE_CODE, TIME_ZONE = "en", "Europe/Berlin"
