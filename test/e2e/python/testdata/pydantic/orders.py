# /// script
# dependencies = ["pydantic"]
# ///
"""Tasks whose parameters are types of pydantic."""

import datetime
from decimal import Decimal
from typing import Annotated, Generic, Literal, TypeVar

from pydantic import AfterValidator, AnyHttpUrl, BaseModel, ConfigDict, Field, computed_field
from pydantic.dataclasses import dataclass
from windrow import task

T = TypeVar("T")


class Line(BaseModel):
    sku: str
    count: int = Field(1, gt=0)
    price: Decimal


class Card(BaseModel):
    kind: Literal["card"]
    number: str


class Invoice(BaseModel):
    model_config = ConfigDict(strict=True)
    kind: Literal["invoice"]
    due: datetime.date


class Order(BaseModel):
    lines: list[Line]
    payment: Annotated[Card | Invoice, Field(discriminator="kind")]

    @computed_field
    @property
    def total(self) -> Decimal:
        return sum(line.price * line.count for line in self.lines)


class Category(BaseModel):
    name: str
    parts: list["Category"] = []


class Page(BaseModel, Generic[T]):
    items: list[T]


@dataclass
class Range:
    first: int
    last: int = Field(le=100)


def even(n: int) -> int:
    if n % 2:
        raise ValueError(f"{n} is odd")
    return n


@task
def check(order: Order) -> Order:
    return order


@task
def names(category: Category) -> list[str]:
    return [category.name, *(name for part in category.parts for name in names(part))]


@task
def size(pages: list[Page[int]], span: Range, address: AnyHttpUrl) -> list:
    return [sum(len(page.items) for page in pages), span.last - span.first, address.host]


@task
def half(n: Annotated[int, AfterValidator(even)]) -> int:
    return n // 2


@task
def parse(text: str) -> int:
    return Line.model_validate_json(text).count
