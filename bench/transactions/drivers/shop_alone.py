"""A shop that enqueues nothing."""

from __future__ import annotations

from sqlalchemy.ext.asyncio import AsyncConnection

TABLE = "orders"


async def install() -> None:
    pass


async def enqueue(connection: AsyncConnection, payload: str) -> None:
    pass
