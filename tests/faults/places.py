"""Temporary databases, queue servers and deployments for the fault tests."""

from __future__ import annotations

import asyncio
import contextlib
import shutil
import tempfile
import threading
import uuid
from collections.abc import AsyncIterator, Iterator
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any, TypeVar

import psycopg
from psycopg import sql

from codemojex.store import revision
from codemojex.store.engine import Store, open_store
from tests.faults.stage import Stage
from tests.support.postgres import postgres_server
from tests.support.servers import Kind, ServerProcess, require_server

T = TypeVar("T")
_migrating = threading.Lock()
# Tests try each database with one of the queue servers; a long run tries it with both.
PAIRS = {"sqlite": Kind.VALKEY, "postgres": Kind.REDIS7}


def available(database: str) -> str:
    """Return ``database``, once it is certain that this machine has the servers that it needs."""
    require_server(PAIRS[database])
    if database == "postgres":
        postgres_server()
    return database


@contextlib.contextmanager
def database(kind: str, folder: Path) -> Iterator[str]:
    """Yield the URL of a temporary migrated database. ``kind`` is sqlite or postgres."""
    if kind == "sqlite":
        path = folder / "game.sqlite3"
        _upgrade(f"sqlite:///{path}")
        yield f"sqlite:///{path}"
        return
    name = f"codemojex_faults_{uuid.uuid4().hex}"
    server = postgres_server()
    conninfo = server.set(drivername="postgresql").render_as_string(hide_password=False)
    url = server.set(drivername="postgresql+psycopg", database=name).render_as_string(hide_password=False)
    with psycopg.connect(conninfo, autocommit=True) as connection:
        connection.execute(sql.SQL("CREATE DATABASE {} TEMPLATE template0").format(sql.Identifier(name)))
        try:
            _upgrade(url)
            yield url
        finally:
            drop = sql.SQL("DROP DATABASE IF EXISTS {} WITH (FORCE)")
            connection.execute(drop.format(sql.Identifier(name)))


def _upgrade(url: str) -> None:
    """Create the schema. Migrations are serialized, because Alembic keeps its context in module globals."""
    with _migrating:
        revision.upgrade(url)


@contextlib.contextmanager
def queue_server(kind: Kind, folder: Path) -> Iterator[ServerProcess]:
    """A queue server that may be killed and emptied."""
    server = ServerProcess(kind, folder).start()
    try:
        yield server
    finally:
        server.stop()


@contextlib.asynccontextmanager
async def _in_thread(manager: AbstractContextManager[T]) -> AsyncIterator[T]:
    """Enter and exit ``manager`` in a thread, because other stages' proxies run on this event loop."""
    value = await asyncio.to_thread(manager.__enter__)
    try:
        yield value
    finally:
        await asyncio.to_thread(manager.__exit__, None, None, None)


@contextlib.asynccontextmanager
async def stage(
    database_kind: str, server_kind: Kind, *, quiet: bool = False, **options: Any
) -> AsyncIterator[Stage]:
    """Run a `Stage` with these options. Its processes' output is printed at the end, unless ``quiet``."""
    folder = Path(tempfile.mkdtemp(prefix="cmf-"))
    try:
        async with (
            _in_thread(database(database_kind, folder)) as url,
            _in_thread(queue_server(server_kind, folder / "q")) as server,
        ):
            new_stage = Stage(folder, url, server, f"t.{uuid.uuid4().hex[:12]}", **options)
            try:
                await new_stage.open()
                yield new_stage
            finally:
                await new_stage.close(quiet=quiet)
    finally:
        shutil.rmtree(folder, ignore_errors=True)


@contextlib.asynccontextmanager
async def queue(kind: Kind) -> AsyncIterator[str]:
    """Yield the URL of a temporary queue server."""
    folder = Path(tempfile.mkdtemp(prefix="cmf-"))
    try:
        async with _in_thread(queue_server(kind, folder)) as server:
            yield server.url
    finally:
        shutil.rmtree(folder, ignore_errors=True)


@contextlib.asynccontextmanager
async def store(kind: str) -> AsyncIterator[Store]:
    """Yield an open store on a temporary migrated database."""
    folder = Path(tempfile.mkdtemp(prefix="cmf-"))
    try:
        async with _in_thread(database(kind, folder)) as url:
            opened = open_store(url)
            try:
                yield opened
            finally:
                await opened.aclose()
    finally:
        shutil.rmtree(folder, ignore_errors=True)
