"""Jobs in the notify queue that say that a chat has something to be told: written after a commit, claimed by a
notifier of another process. One in the same process is woken without a job.

The rows are the truth and are found without any job, only later. So a queue that does not answer costs time and
nothing else. The jobs of a chat wait in a lane of its own, so a chat that is told much wakes no other late.

Telegram's limits are a token's, so all processes that send with it share them, through the queue server.

Each process keeps the budgets by itself first (`schedule`), which costs nothing. What is due by that asks here, all
chats of a moment in one script call. While the queue server is away a process has only its own budgets.
"""

from __future__ import annotations

import asyncio
import itertools
import json
import math
import time
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

import structlog

import emq
from codemojex.background.batcher import Batcher
from codemojex.background.retry import Retry
from codemojex.outbound.schedule import Budgets, Rate
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.scoring.guess_lanes import lane_or_none
from codemojex.scoring.worker import RestartableWorker
from emq.keys import Script

log = structlog.get_logger(__name__)

_CHAT = "CHT"
_BOUND = 10_000
_FLUSH = 1_000
_FIRST_WAIT_S = 0.1
_LONGEST_WAIT_S = 5.0


def notice_payload(chat_id: int) -> bytes:
    """The payload of a notice job: the chat to look after, nothing of what it is told."""
    return json.dumps({"v": 1, "chat": chat_id}, separators=(",", ":")).encode()


async def announce(lanes: emq.Lanes, refs: Sequence[NoticeRef]) -> bool:
    """Enqueue one job for each notice of ``refs`` into its chat's lane, under the notice's own id.

    Call it when the notices are committed. A job that the server refuses is let go.

    Returns:
        False when the queue may not have them all; the same refs may then be announced again.
    """
    if not refs:
        return True
    try:
        verdicts = await lanes.enqueue_many(
            [(lane_or_none(_CHAT, ref.chat_id), ref.id, notice_payload(ref.chat_id)) for ref in refs]
        )
    except (emq.NotSent, emq.Uncertain):
        return False
    refused = [verdict for verdict in verdicts if isinstance(verdict, emq.Refused)]
    if refused:
        log.warning("the queue refuses wake-ups", jobs=len(refused), verdict=str(refused[0]))
    return True


class Waker:
    """Announces notices in bursts: what comes while one burst is on its way goes in the next."""

    def __init__(self, lanes: emq.Lanes) -> None:
        self._lanes = lanes
        # The latest notice of each chat: its job cannot have been claimed before that notice was committed.
        self._waiting: dict[int, NoticeRef] = {}
        self._stir = asyncio.Event()
        self._stopping = asyncio.Event()

    def announce(self, refs: Iterable[NoticeRef]) -> None:
        """Say that these notices are committed. Never waits and never fails."""
        for ref in refs:
            if ref.chat_id in self._waiting or len(self._waiting) < _BOUND:
                self._waiting[ref.chat_id] = ref
        self._stir.set()

    async def run(self) -> None:
        """Announce until `stop`, then once more what is left."""
        retry = Retry(_FIRST_WAIT_S, _LONGEST_WAIT_S)
        while not self._stopping.is_set():
            await self._stir.wait()
            self._stir.clear()
            while self._waiting and not self._stopping.is_set():
                if await self._flush():
                    retry.succeeded()
                else:
                    await retry.pause(self._stopping)
        while self._waiting and await self._flush():
            pass

    def stop(self) -> None:
        """Let `run` return after a last burst."""
        self._stopping.set()
        self._stir.set()

    async def _flush(self) -> bool:
        """One burst; what the queue may not have is kept, unless its chat has a later notice by now."""
        burst = [self._waiting.pop(chat_id) for chat_id in list(self._waiting)[:_FLUSH]]
        landed = await announce(self._lanes, burst)
        if not landed:
            for ref in burst:
                self._waiting.setdefault(ref.chat_id, ref)
        return landed


_BATCH = 200
# A wake-up comes with a token that is heard at once, and nothing here is ever due later. Where the worker shares the
# notifier's process this queue stays empty, so it is looked after seldom.
_BEAT_MS = 5_000


class NoticeIntake:
    """Claims notice jobs and wakes their chats.

    A job is completed as soon as its chat is woken: the notice itself lies in the database, where the
    notifier finds it after a crash.
    """

    def __init__(self, conn: emq.Connector, queue: str, wake: Callable[[Sequence[int]], None]) -> None:
        self._wake = wake
        options = emq.WorkerOptions(batch=_BATCH, beat_ms=_BEAT_MS)
        self._worker = RestartableWorker(
            partial(emq.Worker, conn.queue(queue), batch=self._wake_chats, options=options)
        )

    @property
    def worker(self) -> emq.Worker:
        """The queue worker underneath, for its counters."""
        return self._worker.worker

    async def run(self) -> None:
        """Listen until `stop`; an outage of the queue is waited out."""
        await self._worker.run()

    def stop(self) -> None:
        """Claim no more; `run` returns when what is claimed is settled."""
        self._worker.stop()

    async def _wake_chats(self, jobs: Sequence[emq.HeldJob]) -> Mapping[str, emq.Outcome]:
        chats = {job.id: chat_of(job.payload) for job in jobs}
        self._wake([chat_id for chat_id in chats.values() if chat_id is not None])
        return {id: emq.Dead("not a notice job") for id, chat_id in chats.items() if chat_id is None}


def chat_of(payload: bytes) -> int | None:
    """The chat a notice job names, None for anything else."""
    try:
        job = json.loads(payload)
    except ValueError:
        return None
    chat_id = job.get("chat") if isinstance(job, dict) else None
    return chat_id if isinstance(chat_id, int) and not isinstance(chat_id, bool) else None


_PERMITS = Script.of("permits", Path(__file__).with_name("permits.lua").read_text("utf-8"))
_PERMITS_AT_ONCE = 100
_LIMIT_S = 1.0
_HORIZON_MS = 500  # so that no moment is lost in which everybody who was put off is on the way to ask again
_FIRST_PAUSE_S, _LONGEST_PAUSE_S = 1.0, 15.0


@dataclass(frozen=True, slots=True)
class Permit:
    """Whether a message may go.

    Attributes:
        wait_s: seconds until it may go, or where it is not granted, until it may be asked for again.
        granted: it is counted.
        everybody: nothing is granted to any chat before.
    """

    wait_s: float = 0.0
    granted: bool = True
    everybody: bool = False


class SharedBudgets:
    """The budgets of one bot, the same for every process that has its token.

    Args:
        bot_id: names the keys; the token is in none.
    """

    def __init__(self, conn: emq.Connector, bot_id: int, budgets: Budgets) -> None:
        self._conn = conn
        self._budgets = budgets
        self._keys = f"codemojex:{{telegram.{bot_id}}}:"
        self._asking: Batcher[int, Permit] = Batcher(self._ask_all, _PERMITS_AT_ONCE)
        self._telling: set[asyncio.Task[None]] = set()
        self._retry = Retry(_FIRST_PAUSE_S, _LONGEST_PAUSE_S)
        self._away_until = float("-inf")

    async def ask(self, chat_id: int) -> Permit:
        """Count a message to a chat, if it may go soon; it may at once while the queue server is away."""
        if time.monotonic() < self._away_until:
            return Permit()
        return await self._asking.ask(chat_id)

    def hold(self, chat_id: int, wait_s: float) -> None:
        """Let all processes know for how long nothing may go to this chat. Never waits and never fails."""
        telling = asyncio.create_task(self._hold(chat_id, wait_s), name="a flood wait is told")
        self._telling.add(telling)
        telling.add_done_callback(self._telling.discard)

    async def close(self) -> None:
        """Ask and tell no more."""
        if self._telling:
            await asyncio.wait(set(self._telling), timeout=_LIMIT_S)
        await self._asking.close()

    async def _ask_all(self, chat_ids: Sequence[int]) -> list[Permit]:
        keys = [f"{self._keys}all", *(f"{self._keys}{id}" for id in chat_ids), self._keys]
        spans = itertools.chain.from_iterable(_span(self._budgets.of(id)) for id in chat_ids)
        args = [*_span(self._budgets.overall), _HORIZON_MS, *spans]
        words = await self._answer(self._conn.run(_PERMITS, keys, args))
        if words is None:
            return [Permit()] * len(chat_ids)
        return [
            Permit(ms / 1000, granted=word == 0, everybody=word == 2)
            for word, ms in zip(words[::2], words[1::2], strict=True)
        ]

    async def _hold(self, chat_id: int, wait_s: float) -> None:
        _, ahead = _span(self._budgets.of(chat_id))
        lives = math.ceil(wait_s * 1000) + ahead
        await self._answer(self._conn.command("SET", f"{self._keys}{chat_id}", "", "PX", lives))

    async def _answer(self, call: Awaitable[Any]) -> Any:
        """What the queue server says; None where it says nothing, and then it is left alone for a while."""
        try:
            async with asyncio.timeout(_LIMIT_S):
                found = await call
        except (emq.EmqError, TimeoutError) as error:
            if not self._retry.failures:
                log.warning("Telegram's limits are kept by each process alone", error=type(error).__name__)
            self._away_until = time.monotonic() + self._retry.next_s()
            return None
        if self._retry.failures:
            log.info("Telegram's limits are kept together again")
        self._retry.succeeded()
        return found


def _span(rate: Rate) -> tuple[int, int]:
    """What a message costs, and how much may be spent ahead of time, in ms."""
    interval = math.ceil(1000 / rate.per_second)
    return interval, interval * (rate.burst - 1)
