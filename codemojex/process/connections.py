"""Open the connections to the database, the queue server and Telegram, and explain any failure."""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import AsyncIterator, Collection, Iterator
from dataclasses import dataclass, replace
from datetime import datetime
from pathlib import Path
from typing import TYPE_CHECKING

import emq
from codemojex.audit import AuditReport
from codemojex.config.settings import BadSettings, Settings
from codemojex.net.open_files import file_shares
from codemojex.process import data_folder
from codemojex.process.claimant import Claimant, read_claimant
from codemojex.process.queue_owners import ForeignQueue, QueueOwners
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store import deployment, revision
from codemojex.store.engine import Store, StoreDown, open_store
from codemojex.store.errors import StoreError
from codemojex.store.usage import Usage, read_usage
from codemojex.upkeep import queue_audit
from codemojex.upkeep.daily_check.inspection import audit_and_record
from emq.connection.capabilities import find_limitation

if TYPE_CHECKING:
    from telegram import Bot
    from telegram.request import BaseRequest

    from emq import EmbeddedServer

# How long the queue answers `duplicate` for a scored guess. A burst is resent within seconds, or after a failover.
# After a longer outage the job runs again, and finds that the guess has a score. Each remembered id takes 130 to 175
# bytes on the server, which is at most 1 MiB for every 100 guesses a second.
_REMEMBER_MS = 60_000


@dataclass(frozen=True, slots=True)
class Connections:
    """The open connections of a running process."""

    store: Store
    queue: emq.Connector
    server: EmbeddedServer | None

    @property
    def folders(self) -> dict[str, Path]:
        """The local folders that hold this process's SQLite database and embedded queue, if it has them."""
        paths = {}
        if self.store.file is not None:
            paths["database"] = self.store.file.parent
        if self.server is not None:
            paths["queue"] = self.server.log_path.parent
        return paths


@contextlib.asynccontextmanager
async def open_database(
    settings: Settings, *, allow_outage: bool = False, any_revision: bool = False
) -> AsyncIterator[Store]:
    """Open the database and check its schema.

    Args:
        allow_outage: open the database even if it is unavailable. The first query then reports the outage.
        any_revision: skip the schema check.

    Raises:
        MalformedDatabaseUrl, StoreDown, SchemaError: the database is unusable. The message gives the fix.
    """
    store = open_store(settings.store_url)
    try:
        try:
            if not any_revision:
                await revision.check(store)
        except StoreDown:
            if not allow_outage:
                raise
        yield store
    finally:
        await store.aclose()


def open_database_at(url: str) -> contextlib.aclosing[Store]:
    """Open the database at ``url``, without checking its schema."""
    return contextlib.aclosing(open_store(url))


async def read_database_usage(url: str, ignored_players: Collection[int] = ()) -> Usage:
    """Return the `Usage` of the database at ``url``, counting at most one player. A missing SQLite file is unused.

    Raises:
        StoreError: The database cannot be read.
    """
    async with open_database_at(url) as store:
        if revision.is_missing(store.url):
            return Usage()
        return await store.read(lambda tx: read_usage(tx, ignored_players, count_up_to=1))


async def load_claimant(settings: Settings) -> Claimant:
    """Describe the deployment that ``settings`` configure. If its database is unavailable, use only the bot token."""
    with contextlib.suppress(StoreError):
        async with open_database_at(settings.store_url) as store:
            if revision.is_missing(store.url):
                return Claimant(settings.bot_id, is_new=True, is_stopped=True)
            return await store.read(lambda tx: read_claimant(tx, settings.bot_id))
    return Claimant(settings.bot_id)


async def with_own_folder(settings: Settings, *, webhook: bool = False, create: bool = True) -> Settings:
    """Return settings with ``home`` set to this bot's own data folder, if it needs one.

    The database and the backups stay where they are, so that commands find them without knowing that folder.
    Call this before opening the queue server, except for a simulated bot, whose id changes at each start.

    Args:
        webhook: the caller needs the webhook secret too.
        create: reserve the folder and create it if necessary, instead of only looking it up.
    """
    needs_secret = webhook and settings.webhook_url is not None and settings.webhook_secret is None
    if settings.redis_url is not None and not needs_secret:
        return settings
    claimant = await load_claimant(settings)
    if create:
        folder = data_folder.reserve(settings.make_home(), claimant)
    else:
        folder = data_folder.locate(settings.home, claimant) or settings.home
    return settings if folder == settings.home else settings.in_subfolder(folder)


async def check_queues(settings: Settings, claimant: Claimant, names: Collection[str] | None = None) -> None:
    """Connect to the queue server and call `QueueOwners.check`. Server errors are left for later calls to report.

    Raises:
        ForeignQueue: a queue belongs to another deployment.
    """
    try:
        async with open_queue_server(settings) as (queue, _):
            await QueueOwners(queue, settings).check(claimant, names)
    except ForeignQueue:
        raise
    except (BadSettings, emq.EmqError):
        return


@contextlib.asynccontextmanager
async def open_queue(url: str) -> AsyncIterator[emq.Connector]:
    """Connect to the queue server at ``url``.

    Raises:
        BadSettings: the connection failed. The message gives the fix.
    """
    try:
        conn = await emq.connect(url, remember_ms=_REMEMBER_MS)
    except emq.EmqError as error:
        raise BadSettings(f"REDIS_URL: {error}") from error
    try:
        yield conn
    finally:
        await conn.close()


@contextlib.asynccontextmanager
async def open_queue_server(
    settings: Settings,
) -> AsyncIterator[tuple[emq.Connector, EmbeddedServer | None]]:
    """Connect to the server at REDIS_URL, or else start or join the embedded server in the home folder.

    Raises:
        BadSettings, emq.EmqError: the server is unusable. The message gives the fix.
    """
    async with queue_server(settings) as (url, server), open_queue(url) as queue:
        yield queue, server


@contextlib.asynccontextmanager
async def queue_server(settings: Settings) -> AsyncIterator[tuple[str, EmbeddedServer | None]]:
    """Yield the queue server's URL. Without REDIS_URL, start or join the embedded server and yield it too.

    Raises:
        BadSettings, emq.EmqError: the embedded server cannot start. The message gives the fix.
    """
    if settings.redis_url is not None:
        yield settings.redis_url, None
        return
    server = await _start_embedded(settings)
    try:
        yield server.url, server
    finally:
        await server.stop()


@contextlib.contextmanager
def queue_address(settings: Settings) -> Iterator[str]:
    """Like `queue_server`, but synchronous and yielding only the URL, for a tool that opens its own connection.

    Raises:
        BadSettings, emq.EmqError: the embedded server cannot start. The message gives the fix.
    """
    if settings.redis_url is not None:
        yield settings.redis_url
        return
    server = asyncio.run(_start_embedded(settings))
    try:
        yield server.url
    finally:
        asyncio.run(server.stop())


async def _start_embedded(settings: Settings) -> EmbeddedServer:
    from emq import EmbeddedServer  # needed only without REDIS_URL

    # The database is the source of truth: if the queue starts empty, the sweep enqueues the missing jobs again.
    # At its default `hz`, the server's timer would account for a third of an idle bot's CPU time.
    return await EmbeddedServer.start(settings.make_home() / "queue", may_start_empty=True, hz=2)


async def check_queue_commands(queue: emq.Connector, settings: Settings) -> None:
    """Check that the queue server can run the scripts that score guesses. Later calls report a lost connection.

    Raises:
        BadSettings: it cannot. The message gives the fix.
    """
    with contextlib.suppress(emq.NotSent, emq.Uncertain):
        if limitation := await find_limitation(queue, settings.guess_queue):
            raise BadSettings(f"REDIS_URL: no guess could be scored, because {limitation}")


@contextlib.asynccontextmanager
async def open_connections(settings: Settings) -> AsyncIterator[Connections]:
    """Open the queue server (starting the embedded one where no URL is set) and the database.

    Raises:
        BadSettings, emq.EmqError: the queue server is unusable. The message gives the fix.
        StoreDown, MalformedDatabaseUrl, SchemaError: the database is unusable. The message gives the fix.
    """
    async with contextlib.AsyncExitStack() as stack:
        queue, server = await stack.enter_async_context(open_queue_server(settings))
        await check_queue_commands(queue, settings)
        store = await stack.enter_async_context(open_database(settings))
        yield Connections(store, queue, server)


def make_bot(settings: Settings, transport: BaseRequest | None = None) -> Bot:
    """Return a bot for the configured token and Bot API URL. It sends nothing until it is initialized.

    Args:
        transport: sends every request except `getUpdates`, instead of the usual connection pool.
    """
    from telegram import Bot  # slow to load, and workers do not need it

    from codemojex.net.bot_api import AiohttpRequest

    proxy = settings.proxy()
    return Bot(
        settings.token(),
        base_url=f"{settings.telegram_api_url}/bot",
        request=transport or AiohttpRequest(read_s=20.0, proxy=proxy, connections=file_shares().telegram),
        get_updates_request=AiohttpRequest(proxy=proxy),
    )


_QUEUE_TIMEOUT_S = 5.0


async def run_audit(
    store: Store, settings: Settings, now: datetime, *, everything: bool = False
) -> AuditReport:
    """Audit the database and compare the queue with it. It writes only its result and the next one's checkpoint.

    Data that passed an earlier audit and cannot have changed is skipped, unless ``everything`` is set. Pending guesses
    of paused players are not violations. An embedded queue is started and checked only if the database has a
    violation. An unreachable queue is not a violation; the report says that it was not checked.
    """
    started_at = time.monotonic()
    since = None if everything else await store.read(deployment.verified_at)
    report = await _audit_all(store, settings, now, since)
    return replace(report, took_s=round(time.monotonic() - started_at, 3))


async def _audit_all(store: Store, settings: Settings, now: datetime, since: datetime | None) -> AuditReport:
    report = await audit_and_record(store, now, since)
    settings = await with_own_folder(settings, create=False)
    if settings.redis_url is None and (report.holds or not (settings.home / "queue").exists()):
        return replace(
            report,
            unasked="the embedded queue is started only to explain a violation",
        )
    try:
        return await _audit_queue(store, settings, now, report)
    except (emq.EmqError, BadSettings) as error:
        return replace(report, unasked=str(error))
    except TimeoutError:
        return replace(report, unasked=f"no answer within {_QUEUE_TIMEOUT_S:g} s")


async def _audit_queue(store: Store, settings: Settings, now: datetime, report: AuditReport) -> AuditReport:
    async with contextlib.AsyncExitStack() as stack:
        async with asyncio.timeout(_QUEUE_TIMEOUT_S):
            queue, _ = await stack.enter_async_context(open_queue_server(settings))
            await QueueOwners(queue, settings).check(await load_claimant(settings))
            lanes = await GuessLanes.of(queue, settings)
            paused_players = await lanes.paused()
        if paused_players and not report.holds:
            report = await audit_and_record(store, now, report.since, paused_players)
        queue_report = await queue_audit.compare(
            store, lanes, queue.queue(settings.notify_queue), now, paused_players
        )
    counts = {**report.counts, **queue_report.counts}
    return replace(report, counts=counts, violations=[*report.violations, *queue_report.violations])
