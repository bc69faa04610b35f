from pathlib import Path

BASE = Path(__file__).parent.parent
SECRET_KEY = "for tests"
INSTALLED_APPS = ["django.contrib.staticfiles", "shop"]
ROOT_URLCONF = "shop.urls"
TEMPLATES = [{"BACKEND": "django.template.backends.django.DjangoTemplates"}]
TIME_ZONE = "Asia/Kolkata"
USE_TZ = True
LANGUAGE_CODE = "de"
MEDIA_ROOT = BASE / "media"
STATIC_URL = "/static/"
