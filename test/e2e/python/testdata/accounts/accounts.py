# /// script
# dependencies = ["sqlalchemy[asyncio]>=2", "asyncpg"]
# ///
"""Uses SQLAlchemy's asyncio extension as a FastAPI application does."""

import asyncio
import os

from sqlalchemy import literal, select
from sqlalchemy.ext.asyncio import async_sessionmaker, create_async_engine
from sqlalchemy.orm import DeclarativeBase, Mapped, mapped_column
from windrow import task

engine = create_async_engine(os.environ["DATABASE_URL"])
Session = async_sessionmaker(engine, expire_on_commit=False)


class Base(DeclarativeBase):
    pass


class Account(Base):
    __tablename__ = "accounts"
    id: Mapped[int] = mapped_column(primary_key=True)
    balance: Mapped[int]


@task(connections=["accounts"])
async def create(count: int) -> None:
    async with engine.begin() as connection:
        await connection.run_sync(Base.metadata.create_all)
    async with Session() as session:
        session.add_all(Account(id=n, balance=0) for n in range(count))
        await session.commit()


async def pay(id: int, amount: int) -> int:
    async with Session() as session:
        account = await session.get_one(Account, id, with_for_update=True)
        await asyncio.sleep(0)  # others must not wait for this row forever
        account.balance += amount
        await session.commit()
        return account.balance


@task(connections=["accounts"])
async def pay_often(id: int, times: int) -> list[int]:
    """Changes a row in many sessions at the same time."""
    return sorted(await asyncio.gather(*(pay(id, 1) for _ in range(times))))


@task(connections=["accounts"])
async def total() -> int:
    async with Session() as session:
        return sum((await session.scalars(select(Account.balance))).all())


@task(connections=["accounts"])
async def echo(size: int) -> bool:
    """Sends a large value to the database and back."""
    text = os.urandom(size // 2).hex()
    async with Session() as session:
        return await session.scalar(select(literal(text))) == text
