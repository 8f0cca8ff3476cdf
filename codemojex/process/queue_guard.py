"""Prevent a process from using the queues of other deployments, at startup and while it runs."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Iterator

import structlog

import emq
from codemojex.concurrency.part import Part
from codemojex.concurrency.retry import should_log
from codemojex.config.settings import Settings
from codemojex.process import data_folder
from codemojex.process.claimant import Claimant, read_claimant
from codemojex.process.connections import (
    Connections,
    check_queues,
    load_claimant,
    open_connections,
    with_own_folder,
)
from codemojex.process.queue_owners import ForeignQueue, QueueOwners
from codemojex.store import deployment
from codemojex.store.errors import StoreError

log = structlog.get_logger(__name__)

_POLL_INTERVAL_S = 0.5
_RECHECK_DELAY_S = 2.0


async def open_guarded_connections(
    stack: contextlib.AsyncExitStack, settings: Settings, *, webhook: bool, simulated: bool
) -> QueueGuard:
    """Open the connections in the bot's own data folder, and check its queues. ``stack`` closes the connections.

    Args:
        webhook: the process needs the webhook secret, if there is a webhook.
        simulated: see `QueueGuard`.

    Raises:
        ForeignQueue: a queue belongs to another deployment.
    """
    if simulated:
        return await _open_checked(stack, settings, simulated=True)
    await _wait_for_bot(settings)
    try:
        return await _open_checked(stack, await with_own_folder(settings, webhook=webhook))
    except ForeignQueue:
        if settings.redis_url is not None or (bot_id := (await load_claimant(settings)).bot_id) is None:
            raise
    # The shared embedded server dates from an earlier release, and another bot uses these queues on it. Give this bot
    # its own data folder, and therefore its own server.
    data_folder.make_subfolder(settings.home, bot_id)
    return await _open_checked(stack, await with_own_folder(settings, webhook=webhook))


async def _open_checked(
    stack: contextlib.AsyncExitStack, settings: Settings, *, simulated: bool = False
) -> QueueGuard:
    async with contextlib.AsyncExitStack() as attempt:
        connections = await attempt.enter_async_context(open_connections(settings))
        guard = QueueGuard(settings, connections, simulated=simulated)
        await guard.check()
        stack.push_async_exit(attempt.pop_all())
    return guard


async def _wait_for_bot(settings: Settings) -> None:
    """Wait until it is known whether the queue belongs to this process's deployment.

    Only a worker without a token has to wait, and only if no bot has used its database and the queue or folder already
    has an owner.
    """
    if settings.telegram_token is not None:
        return
    claimant = await load_claimant(settings)
    if (
        claimant.bot_id is not None
        or not claimant.has_database
        or await _is_queue_unclaimed(settings, claimant)
    ):
        return
    log.warning(
        "the queue may belong to another deployment; waiting for a bot to start on this database",
        event_key="startup.waiting_for_bot",
    )
    while (await load_claimant(settings)).bot_id is None:  # noqa: ASYNC110 - another process writes it
        await asyncio.sleep(_POLL_INTERVAL_S)


async def _is_queue_unclaimed(settings: Settings, claimant: Claimant) -> bool:
    if settings.redis_url is None:
        return data_folder.locate(settings.home, claimant) is not None
    try:
        await check_queues(settings, claimant)
    except ForeignQueue:
        return False
    return True


class QueueGuard(Part):
    """Checks and claims the queues of one process. Its methods raise `ForeignQueue`, which stops the process.

    Queues are claimed only with the bot id that the database records as its owner, which is stored after Telegram has
    accepted the token. A mistyped token therefore cannot lock another bot out of its queues.

    Args:
        simulated: the process serves no real bot, so it uses only queues without an owner and claims none.

    Attributes:
        settings, connections: the settings and connections that the rest of the process must use.
    """

    def __init__(self, settings: Settings, connections: Connections, *, simulated: bool) -> None:
        super().__init__()
        self.settings = settings
        self.connections = connections
        self._store = connections.store
        self._owners = QueueOwners(connections.queue, settings)
        self._is_simulated = simulated
        self._bot_id: int | None = None
        self._refusals = 0

    async def check(self) -> None:
        """Check the queues before the process uses them, and before its bot claims the database."""
        with self._suppress_server_errors():
            try:
                await self._owners.check(await self._read_claimant())
            except ForeignQueue as error:
                if error.owner is not None:
                    raise
                # A worker of this deployment may have started just now, and not yet have sent its first heartbeat.
                await asyncio.sleep(_RECHECK_DELAY_S)
                await self._owners.check(await self._read_claimant())

    async def claim(self) -> None:
        """Claim the queues for the database's bot, if it has one."""
        with self._suppress_server_errors():
            if self._bot_id is None and not self._is_simulated:
                self._bot_id = await self._store.read(deployment.known_owner)
            if self._bot_id is None:
                await self._check_without_bot()
            else:
                await self._owners.claim(self._bot_id)

    async def run(self) -> None:
        """Renew the claims at the sweep's interval until `stop`, because the server may lose its data."""
        while True:
            await self._sleep(self.settings.sweep_seconds)
            if self._stop.is_set():
                return
            await self.claim()

    async def _read_claimant(self) -> Claimant:
        if self._is_simulated:
            return Claimant(None)
        return await self._store.read(lambda tx: read_claimant(tx, self.settings.bot_id))

    async def _check_without_bot(self) -> None:
        try:
            await self._owners.check(Claimant(None if self._is_simulated else self.settings.bot_id))
        except ForeignQueue as error:
            # This is not a conflict if the queue's owner is this deployment's own bot, which may have claimed the
            # database and the queues after the database was read.
            if error.owner != await self._store.read(deployment.known_owner):
                raise

    @contextlib.contextmanager
    def _suppress_server_errors(self) -> Iterator[None]:
        """Suppress database and queue errors, because the next renewal tries again. Other components report outages."""
        try:
            yield
        except (emq.NotSent, emq.Uncertain, StoreError):
            pass
        except emq.ServerRefused as error:
            self._refusals += 1
            if should_log(self._refusals):
                log.warning(
                    "cannot check or record the owner of the queues; retrying",
                    event_key="queue.owner_unknown",
                    error=str(error),
                    times=self._refusals,
                )
