"""Queue updates for the bot, and deliver them through getUpdates or to a webhook.

An update is removed only when it is confirmed, by a later getUpdates with a higher offset or by a 2xx response. A new
getUpdates request ends a waiting one with 409. A webhook receives each chat's messages in order, and each person's
taps, so a tap can overtake a message. A failed delivery is retried with backoff without delaying other chats. Each
connection carries one update at a time, so a webhook receives at most ``max_connections`` updates per round trip.

Not simulated: a method call in a webhook's response, the expiry of updates after 24 hours, and the limit of 20 new
webhook connections a second.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections import OrderedDict, deque
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import dataclass
from datetime import UTC, datetime
from itertools import count, islice

import aiohttp

from codemojex.concurrency.retry import Retry
from codemojex.local.telegram.model import Raw
from codemojex.local.telegram.refusals import POLL_CONFLICT_DESCRIPTION, WEBHOOK_ACTIVE_DESCRIPTION, Refusal

UPDATE_KINDS = frozenset(
    [
        "message",
        "edited_message",
        "channel_post",
        "edited_channel_post",
        "business_connection",
        "business_message",
        "edited_business_message",
        "deleted_business_messages",
        "message_reaction",
        "message_reaction_count",
        "inline_query",
        "chosen_inline_result",
        "callback_query",
        "shipping_query",
        "pre_checkout_query",
        "purchased_paid_media",
        "poll",
        "poll_answer",
        "my_chat_member",
        "chat_member",
        "chat_join_request",
        "chat_boost",
        "removed_chat_boost",
    ]
)
# A bot receives these kinds only if it lists them in `allowed_updates`.
_OPT_IN_KINDS = frozenset({"chat_member", "message_reaction", "message_reaction_count"})
_MAX_POLL_TIMEOUT_S = 50
_MAX_BATCH_SIZE = 100


@dataclass(slots=True)
class _PendingUpdate:
    update: Raw
    sticky: bool = False
    """True for an injected update until getUpdates has returned it.

    Its id may be below the bot's offset, which would otherwise confirm and remove it before the bot has seen it.
    """


class UpdateQueue:
    """The queue of unconfirmed updates. At most one long poll can wait on it."""

    def __init__(self) -> None:
        self._pending: OrderedDict[int, _PendingUpdate] = OrderedDict()
        """Keyed by position in the queue, because update ids repeat when a test injects a duplicate."""
        self._positions = count()
        self._held_poll: asyncio.Future[bool] | None = None
        self._excluded_kinds = _OPT_IN_KINDS
        self.allowed: list[str] = []
        """The update kinds that the bot last requested. Empty means Telegram's default."""
        self.on_update: Callable[[int, Raw], None] | None = None
        """While a webhook is set, this is called with each new update and its position, and polling is refused."""

    def __len__(self) -> int:
        return len(self._pending)

    @property
    def held(self) -> bool:
        """True while a poll waits for the next update."""
        return self._held_poll is not None and not self._held_poll.done()

    def pending(self) -> list[Raw]:
        """Return the unconfirmed updates, oldest first."""
        return [entry.update for entry in self._pending.values()]

    def push(self, update: Raw, *, sticky: bool = False) -> bool:
        """Queue ``update`` unless the bot has opted out of its kind. Return whether it was queued."""
        kind = next((key for key in update if key != "update_id"), "")
        if not sticky and kind in self._excluded_kinds:
            return False
        position = next(self._positions)
        self._pending[position] = _PendingUpdate(update, sticky)
        if self.on_update is not None:
            self.on_update(position, update)
        self._wake_poll(True)
        return True

    def allow(self, kinds: Iterable[str]) -> None:
        """Queue only these kinds of updates from now on. Updates that are already queued are kept."""
        self.allowed = [kind for kind in kinds if kind in UPDATE_KINDS]
        self._excluded_kinds = UPDATE_KINDS - set(self.allowed) if self.allowed else _OPT_IN_KINDS

    def clear(self) -> int:
        """Drop all pending updates and return how many there were."""
        count = len(self._pending)
        self._pending.clear()
        return count

    def pending_with_positions(self) -> list[tuple[int, Raw]]:
        """Return the unconfirmed updates with their positions, oldest first."""
        return [(position, entry.update) for position, entry in self._pending.items()]

    def confirm_delivered(self, position: int) -> None:
        """Confirm the update at this position, after the webhook has accepted it."""
        self._pending.pop(position, None)

    async def take(self, offset: int, limit: int, timeout_s: float) -> list[Raw]:
        """Confirm the updates below ``offset``, then return up to ``limit`` updates, waiting if there are none.

        Raises:
            Refusal: 409: a webhook is set, or another poll or setWebhook interrupted the wait.
        """
        if self.on_update is not None:
            raise Refusal(409, WEBHOOK_ACTIVE_DESCRIPTION)
        self.end_poll(POLL_CONFLICT_DESCRIPTION)
        self._confirm(offset)
        if not self._pending and timeout_s > 0:
            await self._wait_for_update(min(timeout_s, _MAX_POLL_TIMEOUT_S))
        # Read the queue only now, because updates may have been dropped while the poll was waiting.
        batch = list(
            islice(self._pending.values(), limit if 0 < limit <= _MAX_BATCH_SIZE else _MAX_BATCH_SIZE)
        )
        for entry in batch:
            entry.sticky = False
        return [entry.update for entry in batch]

    def release_poll(self) -> None:
        """End a waiting long poll immediately with an empty result."""
        self._wake_poll(False)

    def _confirm(self, offset: int) -> None:
        if offset < 0:
            while len(self._pending) > -offset:
                self._pending.popitem(last=False)
        elif offset > 0:
            while self._pending and self._is_confirmed(next(iter(self._pending.values())), offset):
                self._pending.popitem(last=False)
            # Injected ids may be out of order, so a confirmed update can sit behind an unconfirmed one.
            if any(
                self._is_confirmed(entry, offset) for entry in islice(self._pending.values(), _MAX_BATCH_SIZE)
            ):
                unconfirmed_entries = (
                    (position, e)
                    for position, e in self._pending.items()
                    if not self._is_confirmed(e, offset)
                )
                self._pending = OrderedDict(unconfirmed_entries)

    @staticmethod
    def _is_confirmed(entry: _PendingUpdate, offset: int) -> bool:
        return not entry.sticky and int(entry.update["update_id"]) < offset

    async def _wait_for_update(self, timeout_s: float) -> None:
        poll: asyncio.Future[bool] = asyncio.get_running_loop().create_future()
        self._held_poll = poll
        timer = poll.get_loop().call_later(timeout_s, self._expire, poll)
        try:
            await poll
        finally:
            timer.cancel()
            if self._held_poll is poll:
                self._held_poll = None

    @staticmethod
    def _expire(poll: asyncio.Future[bool]) -> None:
        if not poll.done():
            poll.set_result(False)

    def _wake_poll(self, has_update: bool) -> None:
        if self._held_poll is not None and not self._held_poll.done():
            self._held_poll.set_result(has_update)

    def end_poll(self, description: str) -> None:
        """End a waiting long poll with a 409 error."""
        if self._held_poll is not None and not self._held_poll.done():
            self._held_poll.set_exception(Refusal(409, description))
        self._held_poll = None


SECRET_TOKEN_HEADER = "X-Telegram-Bot-Api-Secret-Token"  # noqa: S105 - a header name, not a secret
"""The header with the secret token from setWebhook, which proves that an update comes from Telegram."""
_MAX_DELIVERIES = 10_000
_LaneKey = tuple[str, str]


@dataclass(frozen=True, slots=True)
class Webhook:
    """The webhook configuration from setWebhook."""

    url: str
    secret: str = ""
    max_connections: int = 40
    ip_address: str = ""


@dataclass(frozen=True, slots=True)
class WebhookRetries:
    """The backoff and timeout for webhook deliveries, in seconds."""

    pause_s: float = 1.0
    """The delay before the first retry. It doubles with each further retry."""
    longest_pause_s: float = 60.0
    timeout_s: float = 60.0
    """A delivery fails if the response takes longer than this."""


@dataclass(frozen=True, slots=True)
class Delivery:
    """One attempt to deliver an update to the webhook."""

    update_id: int
    status: int
    """The HTTP status, or 0 if there was no response."""
    wrong: str
    """The error message that getWebhookInfo reports. Empty if the delivery succeeded."""
    at: datetime

    @property
    def taken(self) -> bool:
        return not self.wrong


class WebhookPusher:
    """Delivers queued updates to the webhook, if one is set.

    Args:
        travel: waits while a request or a response crosses the network.
    """

    def __init__(
        self, updates: UpdateQueue, retries: WebhookRetries, travel: Callable[[], Awaitable[None]]
    ) -> None:
        self._travel = travel
        self._updates = updates
        self._retries = retries
        self._lanes: dict[_LaneKey, deque[tuple[int, Raw]]] = {}
        """The undelivered updates of each lane, in order. Only the first update of each lane is being delivered."""
        self._tasks: set[asyncio.Task[None]] = set()
        self._connection_slots = asyncio.Semaphore(1)
        self._session: aiohttp.ClientSession | None = None
        self._loop: asyncio.AbstractEventLoop | None = None
        self.webhook: Webhook | None = None
        self.deliveries: deque[Delivery] = deque(maxlen=_MAX_DELIVERIES)
        """The latest delivery attempts, oldest first."""
        self.last_error: Delivery | None = None

    def set_webhook(self, webhook: Webhook) -> None:
        """Set the webhook and start delivering pending and future updates to it."""
        self._cancel_deliveries()
        self.webhook = webhook
        self.last_error = None
        self._connection_slots = asyncio.Semaphore(webhook.max_connections)
        self.resume()

    def remove(self) -> None:
        """Remove the webhook. Undelivered updates remain available to getUpdates."""
        self._cancel_deliveries()
        self.webhook = self.last_error = None
        self._updates.on_update = None

    def resume(self) -> None:
        """Resume delivery after `close`, if a webhook is set."""
        if self.webhook is None:
            return
        self._loop = asyncio.get_running_loop()
        self._updates.on_update = self._enqueue
        for position, update in self._updates.pending_with_positions():
            self._enqueue(position, update)

    async def close(self) -> None:
        """Cancel the deliveries in flight and start no new ones. The webhook stays set."""
        tasks = list(self._tasks)
        self._updates.on_update = None
        self._cancel_deliveries()
        await asyncio.gather(*tasks, return_exceptions=True)
        if self._session is not None:
            session, self._session = self._session, None
            await session.close()

    def _cancel_deliveries(self) -> None:
        for task in self._tasks:
            task.cancel()
        self._lanes.clear()

    def _enqueue(self, position: int, update: Raw) -> None:
        webhook, lane_key = self.webhook, _ordering_key(update, position)
        if webhook is None or self._loop is None:
            return
        lane = self._lanes.get(lane_key)
        if lane is not None:
            lane.append((position, update))
            return
        self._lanes[lane_key] = deque([(position, update)])
        task = self._loop.create_task(self._drain_lane(lane_key, webhook))
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _drain_lane(self, lane_key: _LaneKey, webhook: Webhook) -> None:
        lane = self._lanes[lane_key]
        while lane:
            position, update = lane[0]
            await self._deliver(webhook, update)
            lane.popleft()
            self._updates.confirm_delivered(position)
        del self._lanes[lane_key]

    async def _deliver(self, webhook: Webhook, update: Raw) -> None:
        """Post the update, retrying with backoff until the webhook accepts it."""
        retry = Retry(self._retries.pause_s, self._retries.longest_pause_s, rng=lambda: 1.0)
        while True:
            async with self._connection_slots:
                await self._travel()
                delivery = await self._post(webhook, update)
                await self._travel()
            self.deliveries.append(delivery)
            if delivery.taken:
                return
            self.last_error = delivery
            await retry.pause()

    async def _post(self, webhook: Webhook, update: Raw) -> Delivery:
        if self._session is None:
            self._session = aiohttp.ClientSession(cookie_jar=aiohttp.DummyCookieJar())
        headers = {SECRET_TOKEN_HEADER: webhook.secret} if webhook.secret else {}
        status, error = 0, ""
        try:
            async with (
                asyncio.timeout(self._retries.timeout_s),
                self._session.post(
                    webhook.url, json=update, headers=headers, allow_redirects=False
                ) as response,
            ):
                status = response.status
                with contextlib.suppress(aiohttp.ClientError):
                    await response.read()
                if not 200 <= status < 300:
                    error = f"Wrong response from the webhook: {status} {response.reason}"
        except TimeoutError:
            error = "Read timeout expired"
        except aiohttp.ClientConnectorDNSError:
            error = "Failed to resolve host: Name or service not known"
        except aiohttp.ClientConnectorError:
            error = "Connection refused"
        except aiohttp.ClientError:
            error = "Connection closed"
        return Delivery(int(update["update_id"]), status, error, datetime.now(UTC))


def _ordering_key(update: Raw, position: int) -> _LaneKey:
    """Return an update's lane: its sender's for a tap, otherwise its chat's, or a lane of its own if it has no chat."""
    kind = next((name for name in update if name != "update_id"), "")
    payload, field = update.get(kind), "from" if kind == "callback_query" else "chat"
    owner = payload.get(field) if isinstance(payload, dict) else None
    return (field, str(owner.get("id"))) if isinstance(owner, dict) else ("position", str(position))
