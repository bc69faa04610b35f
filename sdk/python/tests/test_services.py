"""Tests which databases and other systems an import finds in a project."""

import subprocess
import sys
import tempfile
import textwrap
import unittest
from pathlib import Path

_FIND = """
import sys, types
for name in ("psycopg", "sqlalchemy", "redis", "httpx"):
    sys.modules[name] = module = types.ModuleType(name)
    module.create_engine = module.Redis = module.Client = lambda *args, **options: None
sys.path.insert(0, sys.argv[1])
import shop
from windrow._checks import _services
for service in _services.find(frozenset([shop.BROKER])):
    found = service.describe()
    print(found.pop("place").rpartition(":")[2], *found.values())
"""


def find(shop: str) -> tuple[list[str], str]:
    """Returns the systems in a module, each with its line, and what the program has written to stderr."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "shop.py").write_text(textwrap.dedent(shop))
        done = subprocess.run([sys.executable, "-B", "-c", _FIND, folder], capture_output=True, text=True)
    return done.stdout.splitlines(), done.stderr


@unittest.skipIf(sys.platform == "wasi", "a sandbox cannot start programs")
class Services(unittest.TestCase):
    def test_settings_and_calls(self):
        shop = """\
            import os
            import psycopg, smtplib
            from redis import Redis
            from sqlalchemy import create_engine
            SQLALCHEMY_DATABASE_URI = "postgresql+psycopg2://app:secret@db:5433/shop"
            BROKER = "redis://broker:6379/0"
            DOCS = "https://example.com/docs"
            DATABASES = {"default": {"ENGINE": "django.db.backends.mysql", "HOST": "old", "NAME": "orders", "USER": "me"}}
            URL = os.environ.get("REPORTS")
            def work():
                import pymysql, requests
                psycopg.connect("dbname=stock host=stock.internal user=joe")
                pymysql.connect(host="a", user="u", database="d")
                Redis.from_url("redis://cache/2")
                create_engine(URL)
                smtplib.SMTP("mail", 25)
                requests.get("https://api.example.com/x")
                requests.get("http://localhost:8000/x")
            """
        found, errors = find(shop)
        self.assertEqual(
            found,
            [
                "5 postgres db 5433 app shop", "8 mysql old me orders", "12 postgres stock.internal joe stock", "13 mysql a u d",
                "14 redis cache 2", "15 REPORTS", "16 smtp mail 25", "17 http api.example.com",
                "18 http localhost 8000 http",
            ],
            errors,
        )  # fmt: skip

    def test_settings_class_of_pydantic(self):
        shop = """\
            import functools
            import httpx
            from sqlalchemy import create_engine
            BROKER = "redis://broker:6379/0"
            class Url:
                def __init__(self, text): self.text = text
                def unicode_string(self): return self.text
                __str__ = unicode_string
            class BaseSettings:
                def settings_customise_sources(self): ...
            class Settings(BaseSettings):
                name: str = "shop"
                reports: Url = Url("postgresql://app@reports/shop")
                broker: Url = Url(BROKER)
                payments: Url = Url("https://pay.example.com")
                stock: str = "https://stock.example.com"
                @property
                def database(self): return Url("postgresql+asyncpg://app@db/shop")
            @functools.cache
            def get_settings(): return Settings()
            settings = get_settings()
            create_engine(str(settings.database))
            def pay():
                with httpx.Client(base_url=settings.payments.unicode_string()): ...
                httpx.get(get_settings().stock)
            """
        found, errors = find(shop)
        expected = ["13 postgres reports app shop", "22 postgres db app shop", "24 http pay.example.com", "25 http stock.example.com"]
        self.assertEqual(sorted(found), expected, errors)


if __name__ == "__main__":
    unittest.main()
