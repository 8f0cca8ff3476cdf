"""The faults that can be injected while a process is frozen at a step."""

from __future__ import annotations

import asyncio
import contextlib
import shutil
import signal
import sqlite3
from collections.abc import Awaitable, Callable, Iterator
from dataclasses import dataclass
from typing import Any

import psycopg
from sqlalchemy import make_url

import emq
from codemojex.store.postgres import LOCK_TIMEOUT_S
from emq.embedded.server import EmbeddedServer
from tests.faults.actors import Actor
from tests.faults.stage import LEASE_MS, Stage
from tests.support.servers import binary_of

_FREEZE_S = LEASE_MS / 1000 + 0.6
_BUSY_S = 0.7
_ROW_LOCK_S = LOCK_TIMEOUT_S + 1.0  # longer than any statement waits for a lock
_SILENT_S = 5.0  # longer than two send timeouts


@dataclass(frozen=True, slots=True)
class Harm:
    """A fault, with its name and description."""

    name: str
    description: str
    do: Callable[[Stage, Actor], Awaitable[None]]


async def _dies(stage: Stage, actor: Actor) -> None:
    await stage.replace(actor)


async def _other_dies(stage: Stage, actor: Actor) -> None:
    other = stage.worker if actor is stage.bot else stage.bot
    await stage.kill(other)
    if other is stage.bot and not stage.on_postgres:
        # A bot writes when it starts, and exits with an error if a frozen worker keeps SQLite's write lock.
        with busy(stage.database_url) as acquired:
            if not acquired:
                wake(actor)
    await stage.start(other)


async def _both_die(stage: Stage, actor: Actor) -> None:
    await asyncio.gather(*(stage.kill(each) for each in (stage.bot, stage.worker)))
    await asyncio.gather(*(stage.start(each) for each in (stage.bot, stage.worker)))


async def _queue_restarts(stage: Stage, actor: Actor) -> None:
    await stage.kill_server(forget=False)


async def _queue_restarts_empty(stage: Stage, actor: Actor) -> None:
    await stage.kill_server(forget=True)


async def _queue_flushed(stage: Stage, actor: Actor) -> None:
    await asyncio.to_thread(stage.server.command, "FLUSHALL")
    stage.kills += 1


async def _queue_damaged(stage: Stage, actor: Actor) -> None:
    """Zero some bytes in the middle of the append-only file, and let the embedded server's startup recover."""
    server, binary = stage.server, binary_of(stage.server.kind)
    await asyncio.to_thread(server.kill)
    stage.kills += 1
    for file in (server.folder / "appendonlydir").glob("*.incr.aof"):
        written = file.read_bytes()
        half = len(written) // 2
        file.write_bytes(written[:half] + bytes(64) + written[half + 64 :])
    embedded = await EmbeddedServer.start(server.folder, binary=binary, may_start_empty=True)
    await embedded.stop()
    # The damaged data was moved to a name with the time in seconds, which the next case may need again.
    for moved in server.folder.glob("appendonlydir.unreadable-*"):
        shutil.rmtree(moved)
    await asyncio.to_thread(server.start)


async def _indexes_lost(stage: Stage, actor: Actor) -> None:
    """Delete the queue's sets and lists, but keep its job hashes."""
    async with await emq.connect(stage.server.url) as queue:
        for key in await queue.command("KEYS", f"emq:{{{stage.queue}}}:*"):
            if await queue.command("TYPE", key) not in (b"hash", "hash"):
                await queue.command("DEL", key)


async def _row_locked(stage: Stage, actor: Actor) -> None:
    """Hold a lock on a player's row while the system runs, like a forgotten psql. On SQLite, lock the file."""
    held = locked_row(stage.database_url) if stage.on_postgres else busy(stage.database_url)
    with held:
        wake(actor)
        await asyncio.sleep(_ROW_LOCK_S)


async def _connections_cut(stage: Stage, actor: Actor) -> None:
    for each in stage.actors.values():
        stage.cut(each)


async def _database_drops(stage: Stage, actor: Actor) -> None:
    if stage.on_postgres:
        stage.cuts += await asyncio.to_thread(drop_backends, stage.database_url)
    else:
        stage.cuts += 1
        # If the frozen process holds the lock itself, the other processes find the file busy anyway.
        with busy(stage.database_url):
            await asyncio.sleep(_BUSY_S)


async def _sleeps(stage: Stage, actor: Actor) -> None:
    await asyncio.sleep(_FREEZE_S)


async def _answer_lost(stage: Stage, actor: Actor) -> None:
    await stage.lose_answer("sendMessage")
    await stage.lose_answer("getUpdates")


async def _telegram_silent(stage: Stage, actor: Actor) -> None:
    await _without_telegram(stage, actor, {"kind": "hang"})


async def _proxy_answers(stage: Stage, actor: Actor) -> None:
    await _without_telegram(stage, actor, {"kind": "intercept", "status": 403, "body": "<html>No</html>"})


async def _without_telegram(stage: Stage, actor: Actor, fault: dict[str, Any]) -> None:
    """Resume the process, and apply ``fault`` to every Telegram request for a while."""
    await stage.control("POST", "faults", fault | {"times": 1_000_000})
    wake(actor)
    await asyncio.sleep(_SILENT_S)
    await stage.control("DELETE", "faults")


HARMS = (
    Harm("dies", "the process is killed", _dies),
    Harm("other_dies", "the other process (bot, worker) is killed", _other_dies),
    Harm("both_die", "bot and worker are killed together", _both_die),
    Harm("queue_restarts", "the queue server is killed and comes back with its data", _queue_restarts),
    Harm("queue_forgets", "the queue server is killed and comes back empty", _queue_restarts_empty),
    Harm("queue_flushed", "FLUSHALL on the queue server", _queue_flushed),
    Harm("queue_damaged", "the queue server is killed, and its file of commands is damaged", _queue_damaged),
    Harm("places_lost", "the queue loses its sets and lists, and keeps the rows of its jobs", _indexes_lost),
    Harm("lines_cut", "every connection of every process is cut", _connections_cut),
    Harm("database_drops", "PostgreSQL ends every connection; another writer holds SQLite", _database_drops),
    Harm("row_locked", "another client holds a lock on a player's row or on the SQLite file", _row_locked),
    Harm("sleeps", "the process stands still for longer than a lease and goes on", _sleeps),
    Harm("answer_lost", "Telegram does what it is asked, and its answer is lost", _answer_lost),
    Harm("telegram_silent", "Telegram takes connections and answers nothing", _telegram_silent),
    Harm("proxy_answers", "a proxy refuses everything in Telegram's place", _proxy_answers),
)


def drop_backends(url: str) -> int:
    """Terminate all other connections to a PostgreSQL database, and return their number."""
    with psycopg.connect(_conninfo(url), autocommit=True) as connection:
        ended = connection.execute(
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity "
            "WHERE datname = current_database() AND pid <> pg_backend_pid()"
        )
        return len(ended.fetchall())


@contextlib.contextmanager
def locked_row(url: str) -> Iterator[None]:
    """Lock the row of the most recently seen player whose row is not locked already."""
    newest = "SELECT id FROM players ORDER BY seen_at DESC LIMIT 1 FOR UPDATE SKIP LOCKED"
    with psycopg.connect(_conninfo(url)) as other:
        other.execute(newest)
        yield
        other.rollback()


def _conninfo(url: str) -> str:
    return make_url(url).set(drivername="postgresql", query={}).render_as_string(hide_password=False)


@contextlib.contextmanager
def busy(url: str, wait_s: float = 0.3) -> Iterator[bool]:
    """Hold SQLite's write lock from another connection, and yield whether it could be acquired."""
    other = sqlite3.connect(make_url(url).database or "", isolation_level=None, timeout=wait_s)
    try:
        with contextlib.suppress(sqlite3.OperationalError):
            other.execute("BEGIN IMMEDIATE")
        yield other.in_transaction
    finally:
        if other.in_transaction:
            other.execute("ROLLBACK")
        other.close()


def wake(actor: Actor) -> None:
    """Resume the process if it is frozen."""
    actor.now.signal(signal.SIGCONT)
