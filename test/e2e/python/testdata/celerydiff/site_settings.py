"""The settings of the variants with Django."""

import os

SECRET_KEY = "not used"
USE_TZ, TIME_ZONE = True, "Asia/Tokyo"
INSTALLED_APPS = ["django_celery_results"] + ["django_celery_beat"] * (os.environ["VARIANT"] == "django")
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "HOST": "127.0.0.1",
        **{name: os.environ.get(f"DATABASE_{name}", "") for name in ("PORT", "NAME", "USER", "PASSWORD")},
    }
}
CACHES = {
    "default": {"BACKEND": "django.core.cache.backends.locmem.LocMemCache"},
    "results": {"BACKEND": "django.core.cache.backends.db.DatabaseCache", "LOCATION": "results", "OPTIONS": {"MAX_ENTRIES": 10**6}},
}
