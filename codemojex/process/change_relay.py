"""Relay database change notifications between processes, using the queue server's pub/sub.

Every process publishes, because a worker cannot know whether some bot serves the Mini App. While no other process is
subscribed, that costs one message a second at most. A message holds the ids of players, games and rooms, and nothing
else. Messages can be lost, so subscribers must also poll the database.
"""

from __future__ import annotations

import asyncio
import secrets
from collections.abc import Callable, Collection, Coroutine
from contextlib import aclosing
from functools import partial
from itertools import islice

import structlog

import emq
from codemojex.concurrency.part import Part
from codemojex.concurrency.retry import Retry, should_log
from codemojex.store.changes import Listener, Topic
from emq.connection.urls import parse_url

log = structlog.get_logger(__name__)

NO_SUBSCRIBER_PAUSE_S = 1.0
"""The time between messages while no other process is subscribed, or the server is unavailable."""

_MAX_TOPICS = 5_000  # per message; subscribers find any further changes by polling
_INITIAL_BACKOFF_S, _MAX_BACKOFF_S = 0.1, 5.0


class ChangeRelay(Part):
    """Publishes this process's changes, and receives those of other processes.

    Args:
        guess_queue: GUESS_QUEUE, which identifies the deployment on a shared server.
    """

    def __init__(self, conn: emq.Connector, guess_queue: str) -> None:
        super().__init__()
        self._is_subscribed = False
        self._conn = conn
        # The channel has the queue's prefix, so an ACL that allows the queue's channels allows this one too. The name
        # includes the database number because channels, unlike keys, are shared by all of a server's databases.
        self._channel = f"emq:{{{guess_queue}}}:codemojex.changes.{parse_url(conn.url).options.get('db', 0)}"
        self._sender_id = secrets.token_hex(4)
        self._pending: set[Topic] = set()
        self._receive: Callable[[], Coroutine[None, None, None]] | None = None

    def add(self, topics: Collection[Topic]) -> None:
        """Publish ``topics`` with the next message. This is a `Listener`."""
        self._pending.update(islice(topics, _MAX_TOPICS - len(self._pending)))
        self._wakeup.set()

    def subscribe(self, on_change: Listener, on_missed: Callable[[], None]) -> None:
        """Make `run` pass the topics of other processes to ``on_change``.

        Args:
            on_missed: called whenever a subscription begins, because earlier messages were not received.
        """
        self._receive = partial(self._listen, on_change, on_missed)

    async def run(self) -> None:
        """Publish and receive changes until `stop` is called.

        Topics that are added while a message is being sent are published in the next message.
        """
        async with asyncio.TaskGroup() as tasks:
            receive_task = None if self._receive is None else tasks.create_task(self._receive())
            while not self._stop.is_set():
                await self._wakeup.wait()
                self._wakeup.clear()
                if self._pending and not await self._send():
                    await self._sleep(NO_SUBSCRIBER_PAUSE_S)
            if receive_task is not None:
                receive_task.cancel()

    async def _listen(self, on_change: Listener, on_missed: Callable[[], None]) -> None:
        retry = Retry(_INITIAL_BACKOFF_S, _MAX_BACKOFF_S)
        while True:
            try:
                async with aclosing(await self._conn.listen(self._channel)) as subscription:
                    self._is_subscribed = True
                    retry.succeeded()
                    on_missed()
                    while (message := await subscription.next()) is not None:
                        sender, *topics = message.decode("ascii", "replace").split(" ")
                        if sender != self._sender_id:
                            on_change([Topic(topic) for topic in topics])
            except emq.EmqError as error:
                if should_log(retry.failures + 1):
                    log.warning(
                        "cannot subscribe to changes; Mini App results may arrive a few seconds late",
                        event_key="miniapp.subscription_failed",
                        error=str(error),
                    )
            finally:
                self._is_subscribed = False
            await retry.pause()

    async def _send(self) -> bool:
        """Publish the pending topics, and return whether another process received them."""
        message = " ".join([self._sender_id, *self._pending])
        self._pending.clear()
        try:
            receivers: int = await self._conn.command("PUBLISH", self._channel, message)
        except emq.EmqError:
            return False  # not logged here, because subscribers see the same outage and log it
        return receivers > self._is_subscribed
