"""The sweep: periodically repair what a crash, lost queue data or a wrong clock left behind.

Every step is idempotent and safe to run in several processes. Jobs are resent under their own ids, a game is settled
under its row lock, and a chat is only marked as having pending messages.
"""

from __future__ import annotations

import asyncio
import contextlib
import math
import time
from collections import deque
from collections.abc import Awaitable, Callable, Collection, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from functools import partial
from typing import TypeVar

import structlog
from sqlalchemy import Connection

import emq
from codemojex.concurrency.outages import OutageLog
from codemojex.concurrency.part import Part
from codemojex.game.deadlines import CatchUp
from codemojex.play.admission import enqueued
from codemojex.play.admission.guesses import GuessJob
from codemojex.play.daily import contestants, contests, posts, reminders
from codemojex.play.lifecycle import daily_ending, friend_reports, schedules, settlement
from codemojex.play.lifecycle.schedules import AutoStartConfig, ScheduledStart
from codemojex.play.outbox.outbox import MAX_PENDING_BULK, NoticeRef
from codemojex.scoring.guess_lanes import GuessLanes, in_queue
from codemojex.store.clock import machine_time
from codemojex.store.engine import Store, StoreDown, Work
from codemojex.store.ranges import ranges
from codemojex.store.schema import guesses
from codemojex.upkeep import unreadable_notices
from codemojex.upkeep.dailies import DailyEndings
from codemojex.upkeep.pacing import Pacer
from codemojex.upkeep.queries import broadcasts, future_times, sweep
from codemojex.upkeep.reconciler import Reconciler
from codemojex.upkeep.retention import Retention, RetentionTimes
from codemojex.upkeep.unregistered import UnregisteredPeople
from emq import mint

log = structlog.get_logger(__name__)

_BATCH_SIZE = 1_000
_CONTEST_BATCH_SIZE = 100
_RESCHEDULE_BATCH_SIZE = 100  # rows per transaction; kept small because some rows need their own statement
_MAX_BULK_BATCHES = 20  # per sweep, so that the other steps are not delayed
# Every process that admits or scores guesses also sweeps, so few guesses are newer than the last sweep.
_GUESSES_CHECKED_AT_START = 5_000
_INFREQUENT_STEP_INTERVAL = timedelta(minutes=10)
_SHUTDOWN_TIMEOUT_S = 0.5
# Transient errors, which the next sweep retries.
_TRANSIENT_ERRORS = (StoreDown, emq.NotSent, emq.Uncertain, emq.ServerRefused)

T = TypeVar("T")
SweepStep = Callable[[datetime], Awaitable[None]]


@dataclass(frozen=True, slots=True)
class SweepIntervals:
    """Timing settings of the sweep.

    Attributes:
        every_s: the interval between sweeps.
        after_s: how long a guess may be pending before it counts as lost.
        tz: the time zone in which a daily ends.
        kept: the retention periods.
    """

    every_s: float = 5.0
    after_s: float = 20.0
    tz: str = field(kw_only=True)
    kept: RetentionTimes = field(default_factory=RetentionTimes)


@dataclass(slots=True)
class SweepCounts:
    """Counts of the repairs made since the sweeper started. They never decrease."""

    requeued: int = 0
    settled: int = 0
    notices_written: int = 0


class Sweeper(Part):
    """Runs the sweep until stopped.

    Args:
        announce: tells the notifier that the given notices are ready to send.
        reconciler: performs further repairs, most of them every ten minutes.
        opening: the settings for creating scheduled games.
        catch_up: decides when an expired game may end. None is for a simulated clock, whose jumps are no outages: games
            then end at once, and are rated as if they had ended on time.

    Attributes:
        last_good_at: the monotonic time at which the last successful sweep ended; None before the first.
    """

    def __init__(
        self,
        store: Store,
        lanes: GuessLanes,
        announce: Callable[[Sequence[NoticeRef]], None],
        intervals: SweepIntervals,
        reconciler: Reconciler,
        clock: Callable[[], datetime] = machine_time,
        opening: AutoStartConfig | None = None,
        catch_up: CatchUp | None = None,
    ) -> None:
        super().__init__()
        self.counts = SweepCounts()
        self.last_good_at: float | None = None
        self._store = store
        self._lanes = lanes
        self._announce = announce
        self._reconciler = reconciler
        self._intervals = intervals
        self._clock = clock
        self._auto_start = opening or AutoStartConfig()
        self._catch_up = catch_up
        self._retention = Retention(store, intervals.kept)
        self._sweep_lock = asyncio.Lock()
        self._dailies = DailyEndings(store, Pacer(store, self._stop), announce, intervals.tz, clock)
        self._has_daily_work = False
        # Steps that need the queue come late, so that games still end and players are still notified during a queue
        # outage.
        self._steps: list[tuple[SweepStep, timedelta | None]] = [
            (self._reschedule, _INFREQUENT_STEP_INTERVAL),
            (self._settle, None),
            (self._settle_after_new_guesses, None),
            (self._count_contests, None),
            (self._start_scheduled, None),
            (self._write_missing_notices, None),
            (self._restore_unreadable, None),
            (self._remind, None),
            (self._report_friends, None),
            (self._end_lapsed_memberships, None),
            (self._broadcast, None),
            (reconciler.repair_notices, _INFREQUENT_STEP_INTERVAL),
            (UnregisteredPeople(store).forget_some, None),
            (self._requeue, None),
            (reconciler.repair_jobs, _INFREQUENT_STEP_INTERVAL),
            (self._retention.delete_expired, None),
            (self._continue_endings, None),
        ]
        self._last_run_at: dict[SweepStep, datetime] = {}
        self._latest_guess_ids: deque[str] = deque(maxlen=2)  # as of the last two sweeps

    async def run(self) -> None:
        """Sweep immediately and then at each interval until `stop` is called. Outages only delay the sweep."""
        outages = OutageLog(
            "sweep delayed: a server is unavailable",
            event_key="sweep.server_unavailable",
            log=log,
            errors=_TRANSIENT_ERRORS,
        )
        while not self._stop.is_set():
            self._has_daily_work = False
            with outages:
                await self.once()
            if not self._has_daily_work:  # otherwise the last step has already used the interval
                await self._sleep(self._intervals.every_s)
        # Restore unreadable notices once more before exiting. During a rollback to an older release, this may be the
        # last process that can render the notices that this release wrote.
        with contextlib.suppress(StoreDown, TimeoutError):
            async with asyncio.timeout(_SHUTDOWN_TIMEOUT_S):
                await self._restore_unreadable(self._clock())

    async def once(self) -> None:
        """Run each step that is due, after any sweep in progress has ended."""
        async with self._sweep_lock:
            now = self._clock()

            async def run_step(step: SweepStep) -> None:
                await step(now)
                self._last_run_at[step] = now

            due_steps = [step for step, interval in self._steps if self._is_due(step, interval, now)]
            await self._for_each(due_steps, run_step)
            self.last_good_at = time.monotonic()

    async def repair(self) -> None:
        """Run only the steps that repair something: no scheduled games, reminders, broadcasts or retention."""
        now, reconciler = self._clock(), self._reconciler
        for step in (
            self._settle,
            self._settle_after_new_guesses,
            self._write_missing_notices,
            self._restore_unreadable,
            reconciler.repair_notices,
            self._requeue,
            reconciler.repair_jobs,
        ):
            await step(now)
        await self._dailies.continue_endings(math.inf)

    def _is_due(self, step: SweepStep, interval: timedelta | None, now: datetime) -> bool:
        last_run_at = self._last_run_at.get(step)
        return interval is None or last_run_at is None or abs(now - last_run_at) > interval

    async def _for_each(self, items: Sequence[T], process: Callable[[T], Awaitable[None]]) -> None:
        """Process each item, unless `stop` is called first.

        A failure does not stop the loop. After the last item, the most serious error is raised. Each item counts as
        progress, so that `CatchUp` does not take a long but busy sweep for a stalled one.
        """
        worst_error: Exception | None = None
        for item in items:
            if self._stop.is_set():
                break
            if self._catch_up is not None:
                self._catch_up.observe()
            try:
                await process(item)
            except Exception as error:
                if worst_error is None or isinstance(worst_error, _TRANSIENT_ERRORS):
                    worst_error = error
        if worst_error is not None:
            raise worst_error

    async def _reschedule(self, now: datetime) -> None:
        """Reschedule work that a wrong clock has dated in the future."""
        reschedule_batch = partial(
            future_times.reschedule, now=now, tz=self._intervals.tz, limit=_RESCHEDULE_BATCH_SIZE
        )
        count = 0
        while not self._stop.is_set() and (batch_count := await self._store.transact(reschedule_batch)):
            count += batch_count
        async for chats in sweep.pending_chat_ranges(self._store.read):
            count += await self._store.transact(
                partial(future_times.reschedule_notices, chats=chats, now=now)
            )
        if count:
            log.warning("rescheduled work dated in the future", event_key="sweep.rescheduled", count=count)

    async def _write_missing_notices(self, now: datetime) -> None:
        """Write the notices of scored guesses that a crash left without one.

        The first check takes no write lock, because it may scan a large backlog during a Telegram outage.
        """
        if not await self._store.read(sweep.any_missing_notice):
            return
        refs = await self._store.transact(lambda tx: sweep.write_missing_notices(tx, _BATCH_SIZE, now, mint))
        self.counts.notices_written += len(refs)
        self._announce(refs)

    async def _restore_unreadable(self, now: datetime) -> None:
        """Make the notices that a notifier of an older release could not render ready to send again."""
        has_more = await self._store.read(unreadable_notices.any_to_restore)
        while has_more:
            refs, has_more = await self._store.transact(partial(unreadable_notices.restore, now=now))
            self._announce(refs)

    async def _remind(self, now: datetime) -> None:
        """Queue due reminders. Many need no message, because the player has already finished the daily."""
        remind = partial(reminders.remind, mint=mint, now=now, tz=self._intervals.tz, limit=MAX_PENDING_BULK)
        await self._fill_outbox(partial(reminders.any_due, now=now), remind)

    async def _report_friends(self, now: datetime) -> None:
        """Queue the messages about friends who have joined or finished the daily."""
        report = partial(
            friend_reports.report, mint=mint, now=now, tz=self._intervals.tz, limit=MAX_PENDING_BULK
        )
        await self._fill_outbox(partial(friend_reports.any_due, now=now), report)

    async def _end_lapsed_memberships(self, now: datetime) -> None:
        def render(language: str, title: str) -> str:
            from codemojex.texts import texts_in  # deferred: a worker rarely needs the catalogs

            return texts_in(language).contest_lapsed(title)

        end = partial(contestants.end_lapsed, mint=mint, now=now, render=render)
        await self._fill_outbox(partial(contestants.any_lapsed, now=now), end)

    async def _broadcast(self, now: datetime) -> None:
        """Queue the next messages of the running broadcast. It waits for a daily's closing messages, which expire."""

        def is_due(tx: Connection) -> bool:
            return broadcasts.is_due(tx) and not daily_ending.is_announcing(tx)

        await self._fill_outbox(is_due, partial(broadcasts.queue_batch, mint=mint, now=now))

    async def _fill_outbox(self, is_due: Work[bool], queue_batch: Work[list[NoticeRef]]) -> None:
        """Queue batches of bulk messages while the outbox has room for them, up to the limit of one sweep."""
        for _ in range(_MAX_BULK_BATCHES):
            if self._stop.is_set() or not await self._store.read(is_due):
                return
            self._announce(await self._store.transact(queue_batch))

    async def _continue_endings(self, now: datetime) -> None:
        """Work on the endings of dailies for up to one sweep interval, so that the other steps still run regularly."""
        self._has_daily_work = await self._dailies.continue_endings(self._intervals.every_s)

    async def _requeue(self, now: datetime) -> None:
        """Enqueue overdue guesses again. The queue returns `duplicate` for those that it has not lost.

        Guesses of paused players are not overdue. If they were lost, they are enqueued after the player is resumed.
        """
        cutoff = now - timedelta(seconds=self._intervals.after_s)
        lost_jobs = await self._read_stuck(cutoff)
        paused_player_ids = await self._lanes.paused() if lost_jobs else []
        lost_jobs = await self._read_stuck(cutoff, paused_player_ids) if paused_player_ids else lost_jobs
        if lost_jobs:
            # Look for orphaned jobs and lost lanes only in the first batch. That is enough, because such a guess is
            # never scored and so soon becomes one of the oldest pending guesses.
            await self._reconciler.remove_orphans(lost_jobs)
            if restored_count := await self._lanes.restore(lost_jobs):
                log.warning(
                    "restored lanes that the queue had stopped serving",
                    event_key="sweep.lanes_restored",
                    count=restored_count,
                )
        while lost_jobs and not self._stop.is_set():
            await self._resend(lost_jobs, now)
            lost_jobs = (
                await self._read_stuck(cutoff, paused_player_ids, lost_jobs[-1].id)
                if len(lost_jobs) == _BATCH_SIZE
                else []
            )

    async def _read_stuck(
        self, cutoff: datetime, paused_player_ids: Collection[int] = (), after: str = ""
    ) -> list[GuessJob]:
        return await self._store.read(
            lambda tx: sweep.stuck_guesses(tx, cutoff, _BATCH_SIZE, paused_player_ids, after)
        )

    async def _resend(self, lost_jobs: Sequence[GuessJob], now: datetime) -> None:
        verdicts = await self._lanes.enqueue_many(lost_jobs)
        enqueued_ids = in_queue(lost_jobs, verdicts)
        requeued_count = sum(verdict == emq.ENQUEUED for verdict in verdicts)
        if requeued_count:
            log.warning(
                "enqueued guesses again that the queue had lost",
                event_key="sweep.lost_guesses_enqueued",
                guesses=requeued_count,
            )
        self.counts.requeued += requeued_count
        # Update `enqueued_at`, so that a long backlog is not enqueued again on every sweep.
        await self._store.transact(lambda tx: enqueued.mark_enqueued(tx, enqueued_ids, now))

    def _cutoff(self, now: datetime) -> datetime:
        """Return the latest deadline whose games may end now."""
        return now if self._catch_up is None else self._catch_up.cutoff(now)

    async def _settle(self, now: datetime) -> None:
        cutoff, tz = self._cutoff(now), self._intervals.tz
        due_game_ids = await self._store.read(lambda tx: sweep.games_to_settle(tx, cutoff, tz))
        await self._settle_games(due_game_ids, now)

    async def _settle_after_new_guesses(self, now: datetime) -> None:
        """Settle the games that the guesses since the sweep before last should have ended.

        The extra sweep allows for guesses that were committed out of order.
        """
        # Ids that were minted while the clock was ahead are left out. They would stay the newest ones.
        find_latest = partial(sweep.latest_guess_id, before=mint("JOB"))
        latest_id = await self._store.read(find_latest)
        if self._latest_guess_ids:
            after = min(latest_id, *self._latest_guess_ids)
        else:
            after = await self._store.read(partial(find_latest, skip=_GUESSES_CHECKED_AT_START))
        game_ids: set[int] = set()
        async for guess_ids in ranges(
            self._store.read, guesses.c.id, after=after, last=latest_id, size=_BATCH_SIZE
        ):
            game_ids.update(await self._store.read(partial(sweep.games_ended_by, guess_ids=guess_ids)))
        await self._settle_games(sorted(game_ids), now)
        self._latest_guess_ids.append(latest_id)

    async def _settle_games(self, game_ids: Sequence[int], now: datetime) -> None:
        tz, excuses_delay = self._intervals.tz, self._catch_up is not None

        async def settle(game_id: int) -> None:
            result = await self._store.transact(
                lambda tx: settlement.settle(tx, game_id, now, mint, tz=tz, excuses_delay=excuses_delay)
            )
            if result is not None:
                self.counts.settled += 1
                self._announce(result.notices)

        await self._for_each(game_ids, settle)

    async def _count_contests(self, now: datetime) -> None:
        """Decide the winners of the day that has closed, in a batch of groups."""
        cutoff, tz = self._cutoff(now), self._intervals.tz

        async def count(room_id: int) -> None:
            self._announce(
                await self._store.transact(lambda tx: posts.add_yesterday(tx, room_id, mint, now, tz))
            )

        await self._for_each(
            await self._store.read(lambda tx: contests.find_due(tx, cutoff, tz, _CONTEST_BATCH_SIZE)), count
        )

    async def _start_scheduled(self, now: datetime) -> None:
        """Start the scheduled games and posts that are due."""

        async def start(scheduled_start: ScheduledStart) -> None:
            refs = await self._store.transact(
                lambda tx: schedules.run_scheduled(
                    tx, scheduled_start, now, mint, self._auto_start, self._intervals.tz
                )
            )
            self._announce(refs)

        await self._for_each(await self._store.read(lambda tx: schedules.find_due_starts(tx, now)), start)
