"""A FastAPI app whose task takes a pydantic model, uses a database pool and returns a typed result."""

import os
import secrets
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from datetime import timedelta

from fastapi import FastAPI, HTTPException, Request
from fastapi.security import HTTPBasic
from pydantic import BaseModel
from sqlalchemy import Engine, create_engine, text

import emq


@asynccontextmanager
async def database_pool() -> AsyncIterator[Engine]:
    engine = create_engine("sqlite:///orders.sqlite3")
    with engine.begin() as db:
        db.execute(text("CREATE TABLE IF NOT EXISTS orders (id TEXT PRIMARY KEY, item TEXT, quantity INT)"))
    yield engine
    engine.dispose()


web = FastAPI()
app = emq.App(lifespan=database_pool)


class Order(BaseModel):
    item: str
    quantity: int


class Receipt(BaseModel):
    item: str
    total_ordered: int


@app.task(queue="orders", attempts=3, timeout=timedelta(seconds=10), history=timedelta(days=30))
def place(job: emq.SyncJob, order: Order) -> Receipt:
    values = {"id": job.id, **order.model_dump()}  # with the job id as the key, a retry inserts nothing
    with job.state.begin() as db:
        db.execute(text("INSERT INTO orders VALUES (:id, :item, :quantity) ON CONFLICT DO NOTHING"), values)
        total = db.scalar(text("SELECT sum(quantity) FROM orders WHERE item = :item"), values)
    return Receipt(item=order.item, total_ordered=total)


@web.post("/orders")
async def create_order(order: Order) -> Receipt:
    handle = await place.aenqueue(order)
    return await handle.result(timeout=timedelta(seconds=30))


async def console_access(request: Request) -> str:
    login, password = await HTTPBasic()(request), os.environ.get("STAFF_PASSWORD")
    if not (login and password and secrets.compare_digest(login.password.encode(), password.encode())):
        raise HTTPException(401, headers={"WWW-Authenticate": "Basic"})
    return "write"


web.mount("/jobs", emq.console.asgi(app, access=console_access))
