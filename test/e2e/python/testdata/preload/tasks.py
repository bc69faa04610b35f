"""Uses the libraries that Windrow preloads. Python itself gives the expected results: python3 tasks.py"""

import os
from pathlib import Path

import django
import jinja2
from django.conf import settings
from django.template import TemplateSyntaxError
from django.template.loader import render_to_string
from django.urls import path
from django.utils import translation
from sqlalchemy import ForeignKey, orm

from windrow import task

HERE = Path(__file__).parent
urlpatterns = [path("orders/<int:number>/", print, name="order")]
settings.configure(
    ROOT_URLCONF=__name__,
    LANGUAGE_CODE="en-GB",
    LANGUAGES=[("en", "English"), ("de", "Deutsch")],
    TEMPLATES=[{"BACKEND": "django.template.backends.django.DjangoTemplates", "DIRS": [HERE / "pages"]}],
)
django.setup()

letters = jinja2.Environment(loader=jinja2.FileSystemLoader(HERE / "letters"))
letters.filters["setting"] = os.environ.get


class Base(orm.DeclarativeBase):
    pass


class Customer(Base):
    __tablename__ = "customers"
    id: orm.Mapped[int] = orm.mapped_column(primary_key=True)


class Order(Base):
    __tablename__ = "orders"
    id: orm.Mapped[int] = orm.mapped_column(primary_key=True)
    customer_id = orm.mapped_column(ForeignKey("customers.id"))
    customer = orm.relationship("Customer", backref="orders")


@task
def page(language: str) -> str:
    with translation.override(language):
        return render_to_string("order.txt", {"number": 7, "price": 1.5}).strip()


@task
def language() -> str:
    return translation.get_language()


@task
def replaced_page() -> str:
    file = HERE / "pages/order.txt"
    file.write_text("new".ljust(file.stat().st_size))
    return render_to_string("order.txt").strip()


@task
def broken_page() -> str:
    try:
        return render_to_string("broken.txt")
    except TemplateSyntaxError as e:
        return type(e).__name__


@task
def letter(sender: str, escape: bool) -> str:
    os.environ["SENDER"], letters.autoescape = sender, escape
    return letters.get_template("letter.txt").render(name="<Ada>", variable="SENDER")


@task
def orders() -> int:
    return len(Order(customer=Customer()).customer.orders)


@task
def mappers_are_configured() -> bool:
    return Order.__mapper__.configured


if __name__ == "__main__":
    print(language(), page("en"), page("de"), broken_page(), letter("Bob", False), orders(), sep="\n")
