"""Long polling that acknowledges updates only after they are committed.

A batch is handled in one transaction, and only then does the next `getUpdates` carry an offset past it. If the
process dies in between, the batch arrives again and the `updates` table identifies the duplicates.

Updates stay raw here: `Bot.get_updates` parses a whole batch at once, so one invalid update would hide the rest.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import math
import random
import time
from collections.abc import Sequence
from urllib.parse import urlencode

import structlog
from telegram.error import Conflict, InvalidToken, TelegramError

from codemojex.bot.commit_watch import CommitWatch
from codemojex.bot.failover import Handover
from codemojex.bot.intake import Intake
from codemojex.bot.raw_updates import RawUpdate, dates_of
from codemojex.concurrency.outages import OutageLog
from codemojex.concurrency.part import Part
from codemojex.concurrency.retry import Retry, database_backoff, should_log
from codemojex.config.proxy import Proxy
from codemojex.game.deadlines import CatchUp
from codemojex.net.bot_api import AiohttpRequest, describe_error, retry_delay_s
from codemojex.store.clock import machine_time, uptime_s
from codemojex.store.engine import StoreDown

log = structlog.get_logger(__name__)

# The kinds of update that the bot subscribes to. Telegram does not send it any others.
ALLOWED_UPDATES = (
    "message",
    "edited_message",
    "callback_query",
    "inline_query",
    "my_chat_member",
    "chat_member",
)
BATCH_SIZE = 100
"""The most updates that Telegram returns from one poll."""


class UpdateSource:
    """The `getUpdates` client of one bot."""

    def __init__(self, api_url: str, token: str, *, poll_s: int = 25, proxy: Proxy | None = None) -> None:
        self._url = f"{api_url}/bot{token}"
        self._poll_s = poll_s
        self._request = AiohttpRequest(proxy=proxy)

    async def open(self) -> None:
        """Initialize the HTTP client, without sending anything."""
        await self._request.initialize()

    async def close(self) -> None:
        """Close the HTTP client."""
        await self._request.shutdown()

    async def fetch(
        self, offset: int | None, *, limit: int = BATCH_SIZE, timeout_s: int | None = None
    ) -> Sequence[RawUpdate]:
        """Return the updates from ``offset`` on, which acknowledges all earlier ones.

        Args:
            offset: the first update id wanted, or None on the first poll.
            limit: the maximum number of updates, 1 to 100.
            timeout_s: the long-poll timeout in seconds; None for the default.

        Raises:
            telegram.error.TelegramError: the call failed.
        """
        poll_s = self._poll_s if timeout_s is None else min(timeout_s, self._poll_s)
        query: dict[str, object] = {
            "timeout": poll_s,
            "limit": limit,
            "allowed_updates": json.dumps(ALLOWED_UPDATES),
        }
        if offset is not None:
            query["offset"] = offset
        url = f"{self._url}/getUpdates?{urlencode(query)}"
        result: object = await self._request.post(url, read_timeout=poll_s + 10.0)
        if not isinstance(result, list) or not all(isinstance(raw, dict) for raw in result):
            raise TelegramError("getUpdates did not return a list of updates")
        return result

    async def remove_webhook(self) -> None:
        """Delete the webhook so that polling works. Pending updates are kept.

        Raises:
            telegram.error.TelegramError: the call failed.
        """
        await self._request.post(f"{self._url}/deleteWebhook")


_INITIAL_BACKOFF_S = 0.5
_MAX_BACKOFF_S = 15.0

# When two processes poll with one token, Telegram aborts the earlier poll. A process that has polled for this long
# without going on standby is the leader. When its poll is aborted, it polls again almost immediately. That aborts the
# other process's poll, and the other process goes on standby.
_LEADER_AFTER_S = 10.0
_CONFLICT_RETRY_S = 0.3
_MAX_CONFLICT_RETRIES = 5
_CONFLICT_WINDOW_S = 5.0
_STANDBY_RANGE_S = (12.0, 20.0)
_LEADER_CHECK_INTERVAL_S = 0.5  # the interval at which a standby process checks on the leader
_HEARTBEAT_INTERVAL_S = 2.0


class Poller(Part):
    """Passes updates from Telegram to the intake in order, and acknowledges each only after its commit.

    Args:
        catch_up: is told of each batch and failure.

    Attributes:
        last_good_at: when `getUpdates` last succeeded, in monotonic seconds; None before the first success.
        last_error: why polling has failed since `last_good_at`; empty if it has not failed.
        standby: another process is polling with this token, and this one waits to take over.
        commits: tracks whether incoming updates can be committed.
        webhook_changes: how often a poll has failed because another program had set a webhook.
    """

    def __init__(
        self,
        source: UpdateSource,
        intake: Intake,
        handover: Handover | None = None,
        catch_up: CatchUp | None = None,
    ) -> None:
        super().__init__()
        self.last_good_at: float | None = None
        self.standby = False
        self.last_error = ""
        self.commits = CommitWatch()
        self.webhook_changes = 0
        self._polling_since: float | None = None  # when the current uninterrupted run of polling began
        self._conflicts, self._last_conflict_at = 0, float("-inf")
        self._source = source
        self._intake = intake
        self._handover = handover
        self._catch_up = catch_up or CatchUp(0, uptime_s, machine_time)
        self._offset: int | None = None
        self._poll_cancel_scope: asyncio.Timeout | None = None
        self._retry = Retry(_INITIAL_BACKOFF_S, _MAX_BACKOFF_S)
        self._stall_retry = Retry(_INITIAL_BACKOFF_S, _MAX_BACKOFF_S)

    @property
    def is_listening(self) -> bool:
        """Whether this process receives and commits updates. `CatchUp` decides whether a failure is a break."""
        is_polling = self.last_good_at is not None and not self.standby
        return is_polling and not self._stop.is_set() and not self.commits.problem(time.monotonic())

    async def run(self) -> None:
        """Poll until `stop`.

        Raises:
            InvalidToken: Telegram rejects the token, so retrying is pointless.
        """
        heartbeat = asyncio.create_task(self._send_heartbeats(), name="polling heartbeat")
        try:
            while not self._stop.is_set():
                batch = await self._fetch()
                if batch:
                    await self._commit(batch)
        finally:
            heartbeat.cancel()
        # Acknowledge the last batch. If this call fails, the updates arrive
        # again and are recognized as duplicates.
        if self._offset is not None:
            with contextlib.suppress(TelegramError, asyncio.TimeoutError):
                async with asyncio.timeout(2):
                    await self._source.fetch(self._offset, limit=1, timeout_s=0)
        if self._handover and not self.standby:
            await self._handover.signal_stop()

    def stop(self) -> None:
        """Stop fetching. `run` returns once the batch in flight is committed."""
        super().stop()
        if self._poll_cancel_scope and not self._poll_cancel_scope.expired():
            self._poll_cancel_scope.reschedule(0)

    async def _send_heartbeats(self) -> None:
        while self._handover:
            if self._polling_since is not None:
                await self._handover.send_heartbeat()
            await asyncio.sleep(_HEARTBEAT_INTERVAL_S)

    async def _fetch(self) -> list[RawUpdate]:
        self._polling_since = self._polling_since or time.monotonic()
        try:
            batch = await self._poll()
        except TimeoutError:
            return []
        except InvalidToken:
            raise
        except Conflict as error:
            if "webhook" in error.message.lower():
                await self._remove_webhook(error)
            else:
                await self._resolve_conflict()
        except TelegramError as error:
            await self._back_off(error)
        else:
            self._record_success()
            self._catch_up.record_backlog(len(batch) >= BATCH_SIZE)
            if not batch:  # otherwise the poll has succeeded only once its batch is committed
                self._catch_up.record_success()
            return batch
        return []

    async def _poll(self) -> list[RawUpdate]:
        """Call ``getUpdates``. Raise `TimeoutError` if `stop` interrupts it."""
        # Awaited directly: a separate task would add event loop iterations, which slow polling under load.
        try:
            async with asyncio.timeout(None) as self._poll_cancel_scope:
                return list(await self._source.fetch(self._offset, timeout_s=self._poll_timeout_s()))
        finally:
            self._poll_cancel_scope = None

    def _poll_timeout_s(self) -> int | None:
        """Return the long-poll timeout for the next poll."""
        if self.standby:
            # If no other process aborts a poll this long, the leader is gone.
            return math.ceil(_LEADER_AFTER_S)
        # The first poll does not wait for updates, so that a bot without traffic still becomes ready promptly.
        # Nor does a poll after a failure, which would otherwise seem to last until the next update.
        return 0 if self.last_good_at is None or self.last_error else None

    async def _commit(self, batch: list[RawUpdate]) -> None:
        """Commit the batch, retrying for as long as the database is unavailable."""
        retry = database_backoff()
        outages = OutageLog(
            "cannot commit updates; leaving them at Telegram",
            event_key="polling.database_unavailable",
            log=log,
            errors=StoreDown,
        )
        while True:
            with outages, self.commits.attempt(), self._catch_up.committing(dates_of(batch)):
                offset = await self._intake.handle(batch)
                break
            if self._stop.is_set():
                return
            await retry.pause(self._stop)
        await self._advance_offset(offset)

    async def _advance_offset(self, offset: int | None) -> None:
        """Set the offset of the next poll, and back off if it has not advanced."""
        if offset is not None and offset != self._offset:
            self._offset = offset
            self._stall_retry.succeeded()
            self._catch_up.record_success()
            return
        self._catch_up.record_failure()
        delay_s = self._stall_retry.next_s()
        self.last_error = "acknowledged updates keep arriving"
        if should_log(self._stall_retry.failures):
            log.warning(
                "update offset is not advancing",
                event_key="polling.updates_repeated",
                times=self._stall_retry.failures,
            )
        await self._sleep(delay_s)

    async def _remove_webhook(self, error: Conflict) -> None:
        """Delete a webhook that blocks polling, after a backoff in case another deployment keeps setting it."""
        self.webhook_changes += 1
        self.standby = False
        await self._back_off(error, webhook_is_set=True)
        try:
            await self._source.remove_webhook()
        except InvalidToken:
            raise
        except TelegramError as failure:
            self.last_error = f"cannot delete the webhook: {describe_error(failure)}"

    async def _resolve_conflict(self) -> None:
        """Handle a poll that another process aborted: poll again if this process is the leader, or go on standby."""
        now = time.monotonic()
        self._conflicts = self._conflicts + 1 if now - self._last_conflict_at < _CONFLICT_WINDOW_S else 1
        self._last_conflict_at = now
        if self._is_leader() and self._conflicts <= _MAX_CONFLICT_RETRIES:
            await self._sleep(_CONFLICT_RETRY_S * random.uniform(0.5, 1.0))
            return
        self._polling_since = None
        if not self.standby:
            log.warning(
                "another process is polling with this token; standing by", event_key="polling.standby"
            )
            if self._handover:
                await self._handover.consume_stop_signal()  # discard the signal of an earlier leader
        self.standby = True
        await self._stand_by(now + random.uniform(*_STANDBY_RANGE_S))

    async def _stand_by(self, deadline: float) -> None:
        """Wait until the given time, or until the leader stops or its heartbeat expires."""
        while (remaining_s := deadline - time.monotonic()) > 0 and not self._stop.is_set():
            await self._sleep(min(remaining_s, _LEADER_CHECK_INTERVAL_S))
            if self._handover and await self._handover.consume_stop_signal():
                log.info("the polling process is stopping; taking over", event_key="polling.handover")
                self.standby, self._polling_since = False, time.monotonic() - _LEADER_AFTER_S
                return
            if self._handover and await self._handover.heartbeat_expired():
                self._intake.reread()  # the leader may have admitted guesses without enqueuing them
                return  # try polling; if the leader is still alive, it will abort our poll

    def _is_leader(self) -> bool:
        return self._polling_since is not None and time.monotonic() - self._polling_since >= _LEADER_AFTER_S

    async def _back_off(self, error: TelegramError, *, webhook_is_set: bool = False) -> None:
        """Wait for as long as Telegram asks, or with exponential backoff."""
        self._catch_up.record_failure()
        delay_s = retry_delay_s(error, self._retry)
        self.last_error = describe_error(error)
        if should_log(self._retry.failures):
            failures = self._retry.failures
            if webhook_is_set:
                log.warning(
                    "a webhook blocks polling; deleting it",
                    event_key="polling.webhook_conflict",
                    error=self.last_error,
                    tries=failures,
                )
            else:
                log.warning(
                    "polling failed; retrying",
                    event_key="polling.failed",
                    error=self.last_error,
                    tries=failures,
                )
        await self._sleep(delay_s)

    def _record_success(self) -> None:
        """Clear the failure state after a successful poll."""
        if self._retry.failures:
            log.info("polling restored", event_key="polling.recovered")
        # A standby's poll can succeed in the gap between two of the leader's polls. Standby therefore ends only after
        # this process has polled for long enough to be the leader.
        if self.standby and self._is_leader():
            log.info("the other process stopped polling; taking over", event_key="polling.takeover")
            self.standby = False
        self.last_error = ""
        self._retry.succeeded()
        self.last_good_at = time.monotonic()
