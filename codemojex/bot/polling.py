"""Polling that confirms updates only after they are committed.

A batch is handled in one transaction; only then does the next `getUpdates` carry an offset past it. A process that
dies in between gets the same batch again, and the `updates` table knows what was done.

Updates stay raw here: `Bot.get_updates` parses a whole batch at once, so one that it cannot read would hide the
others.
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

from codemojex.background.retry import Retry, rest, should_log
from codemojex.bot.commit_watch import CommitWatch
from codemojex.bot.failover import Handover
from codemojex.bot.intake import Intake
from codemojex.bot.raw_updates import RawUpdate
from codemojex.store.engine import StoreDown
from codemojex.telegram_http import Calls, pause_s, trouble

log = structlog.get_logger(__name__)

# What the game listens to; Telegram keeps everything else to itself.
ALLOWED_UPDATES = ("message", "edited_message", "callback_query", "inline_query", "my_chat_member")


class UpdateSource:
    """`getUpdates` of one bot, confirming only what the caller says is committed."""

    def __init__(self, api_url: str, token: str, *, poll_s: int = 25) -> None:
        self._url = f"{api_url}/bot{token}"
        self._poll_s = poll_s
        self._request = Calls()

    async def open(self) -> None:
        """Make the HTTP client ready; nothing is sent."""
        await self._request.initialize()

    async def close(self) -> None:
        """Close the HTTP client."""
        await self._request.shutdown()

    async def fetch(
        self, offset: int | None, *, limit: int = 100, held_s: int | None = None
    ) -> Sequence[RawUpdate]:
        """The next updates from ``offset`` on; asking for an offset confirms everything before it.

        Args:
            offset: the first update id wanted, or None before any was seen.
            limit: at most this many, 1 to 100.
            held_s: for how many seconds Telegram holds the answer while there are none; None: as long as is usual.

        Raises:
            telegram.error.TelegramError: as any call of python-telegram-bot.
        """
        poll_s = self._poll_s if held_s is None else min(held_s, self._poll_s)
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
            raise TelegramError("getUpdates answered with something that is no list of updates")
        return result

    async def remove_webhook(self) -> None:
        """Have Telegram post no updates any more, so that they can be fetched; what waits is kept.

        Raises:
            telegram.error.TelegramError: as any call of python-telegram-bot.
        """
        await self._request.post(f"{self._url}/deleteWebhook")


_FIRST_WAIT_S = 0.5
_LONGEST_WAIT_S = 15.0

# Telegram ends the earlier of two polls. Who has polled alone for a while answers that by polling again at
# once, which ends the newcomer's; so the one in office stays, and the newcomer asks again much later.
_IN_OFFICE_S = 10.0
_INSIST_S = 0.3
_INSISTS = 5
_FORGET_S = 5.0
_STANDBY_S = (12.0, 20.0)
_LOOK_S = 0.5  # whether the other has left
_BEAT_S = 1.0


class Poller:
    """Brings updates from Telegram to the intake, in order, none confirmed before it is committed.

    Attributes:
        last_good_at: when `getUpdates` last answered, monotonic seconds; None before the first time.
        trouble: why it did not answer since; empty when it did.
        standby: another process polls with this token, and this one waits for it to leave.
        commits: whether the updates that arrive can be committed.
    """

    def __init__(self, source: UpdateSource, intake: Intake, handover: Handover | None = None) -> None:
        self.last_good_at: float | None = None
        self.standby = False
        self.trouble = ""
        self.commits = CommitWatch()
        self._since: float | None = None  # in office since then
        self._conflicts, self._met_at = 0, float("-inf")
        self._source = source
        self._intake = intake
        self._handover = handover
        self._offset: int | None = None
        self._stop = asyncio.Event()
        self._retry = Retry(_FIRST_WAIT_S, _LONGEST_WAIT_S)
        self._unmoved = Retry(_FIRST_WAIT_S, _LONGEST_WAIT_S)

    async def run(self) -> None:
        """Poll until `stop`.

        Raises:
            InvalidToken: Telegram does not know this token; polling on would never work.
        """
        beating = asyncio.create_task(self._beat(), name="polling: say so")
        try:
            while not self._stop.is_set():
                batch = await self._fetch()
                if batch:
                    await self._commit(batch)
        finally:
            beating.cancel()
        # Best effort: what is committed need not come again. If this is lost the updates come
        # again and are recognised.
        if self._offset is not None:
            with contextlib.suppress(TelegramError, asyncio.TimeoutError):
                async with asyncio.timeout(2):
                    await self._source.fetch(self._offset, limit=1, held_s=0)
        if self._handover and not self.standby:
            await self._handover.leave()

    def stop(self) -> None:
        """Fetch no more; `run` returns once the batch in hand is committed."""
        self._stop.set()

    async def _beat(self) -> None:
        while self._handover:
            if self._since is not None:
                await self._handover.beat()
            await asyncio.sleep(_BEAT_S)

    async def _fetch(self) -> list[RawUpdate]:
        self._since = self._since or time.monotonic()
        fetching = asyncio.ensure_future(self._source.fetch(self._offset, held_s=self._held_s()))
        stopping = asyncio.ensure_future(self._stop.wait())
        try:
            await asyncio.wait([fetching, stopping], return_when=asyncio.FIRST_COMPLETED)
            if not fetching.done():
                return []
            batch = list(fetching.result())
        except InvalidToken:
            raise
        except Conflict as error:
            if "webhook" in error.message.lower():
                await self._remove_webhook(error)
            else:
                await self._meet_another()
        except TelegramError as error:
            await self._back_off(error)
        else:
            self._well()
            return batch
        finally:
            for task in (fetching, stopping):
                task.cancel()
            await asyncio.gather(fetching, stopping, return_exceptions=True)
        return []

    def _held_s(self) -> int | None:
        """For how many seconds Telegram is to hold the next poll."""
        if self.standby:
            return math.ceil(_IN_OFFICE_S)  # once it is answered, nobody has ended it for long enough
        # The first is answered at once, so that a bot to which nobody writes is known to work.
        return 0 if self.last_good_at is None else None

    async def _commit(self, batch: list[RawUpdate]) -> None:
        """Have the batch committed; wait out a database that does not answer, confirming nothing."""
        retry = Retry(_FIRST_WAIT_S, _LONGEST_WAIT_S)
        while True:
            try:
                with self.commits.attempt():
                    offset = await self._intake.handle(batch)
            except StoreDown as error:
                seconds = retry.next_s()
                if should_log(retry.failures):
                    log.warning("updates wait at Telegram until the database takes them", error=str(error))
                if self._stop.is_set():
                    return
                await rest(self._stop, seconds)
            else:
                await self._move_to(offset)
                return

    async def _move_to(self, offset: int | None) -> None:
        """Confirm what is below ``offset`` with the next poll; pause where that moves nothing on."""
        if offset is not None and offset != self._offset:
            self._offset = offset
            self._unmoved.succeeded()
            return
        seconds = self._unmoved.next_s()
        self.trouble = "what was confirmed comes again"
        if should_log(self._unmoved.failures):
            log.warning("updates that were confirmed, or cannot be, come again", times=self._unmoved.failures)
        await rest(self._stop, seconds)

    async def _remove_webhook(self, error: Conflict) -> None:
        """Nobody may poll while a webhook is set: take it away, and pause in case that somebody sets it again."""
        self.standby = False
        await self._back_off(error, "a webhook is set, so nobody can poll; taking it away")
        try:
            await self._source.remove_webhook()
        except InvalidToken:
            raise
        except TelegramError as failure:
            self.trouble = f"a webhook is set, and stays: {trouble(failure)}"

    async def _meet_another(self) -> None:
        """Somebody else polled: insist when this process is the one in office, else stand by."""
        now = time.monotonic()
        self._conflicts = self._conflicts + 1 if now - self._met_at < _FORGET_S else 1
        self._met_at = now
        if self._in_office() and self._conflicts <= _INSISTS:
            await rest(self._stop, _INSIST_S * random.uniform(0.5, 1.0))
            return
        self._since = None
        if not self.standby:
            log.warning("another process polls with this token; standing by until it leaves")
            if self._handover:
                await self._handover.has_left()  # one that left before this one came is nobody's news
        self.standby = True
        await self._stand_by(now + random.uniform(*_STANDBY_S))

    async def _stand_by(self, until: float) -> None:
        """Wait until then, or until the other says that it leaves, or nothing any more."""
        while (left := until - time.monotonic()) > 0 and not self._stop.is_set():
            await rest(self._stop, min(left, _LOOK_S))
            if self._handover and await self._handover.has_left():
                log.info("the other process leaves; polling now")
                self.standby, self._since = False, time.monotonic() - _IN_OFFICE_S
                return
            if self._handover and await self._handover.has_gone_silent():
                self._intake.reread()  # what that one had admitted, and told nobody
                return  # to ask Telegram: if it is there after all, it insists

    def _in_office(self) -> bool:
        return self._since is not None and time.monotonic() - self._since >= _IN_OFFICE_S

    async def _back_off(
        self, error: TelegramError, event: str = "Telegram does not answer; trying on"
    ) -> None:
        """Wait before the next poll: as long as Telegram asks, or longer each time."""
        seconds = pause_s(error, self._retry)
        self.trouble = trouble(error)
        if should_log(self._retry.failures):
            log.warning(event, error=self.trouble, tries=self._retry.failures)
        await rest(self._stop, seconds)

    def _well(self) -> None:
        """A poll was answered and nobody came between."""
        if self._retry.failures:
            log.info("Telegram answers again")
        # One answer may slip in before the one in office insists; only time tells that nobody does.
        if self.standby and self._in_office():
            log.info("the other process has left; polling now")
            self.standby = False
        self.trouble = ""
        self._retry.succeeded()
        self.last_good_at = time.monotonic()
