"""Repairs on demand: list the audit violations that the sweep can fix, and run its repair steps now."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime

import emq
from codemojex.audit import NOT_QUEUED, violating_ids
from codemojex.config.settings import Settings
from codemojex.game.deadlines import CatchUp
from codemojex.outbound.wakeups import announce
from codemojex.play.lifecycle import daily_ending
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store.clock import uptime_s
from codemojex.store.engine import Store
from codemojex.upkeep import queue_audit
from codemojex.upkeep.reconciler import Reconciler
from codemojex.upkeep.sweeper import Sweeper, SweepIntervals

# Maps each audit check to the action that repairs its violations.
_DATABASE_REPAIRS = {
    "not_settled_in_time": "end the game",
    "day_not_closed_in_time": "end the game",
    "scored_without_a_notice": "create the result message",
    "sent_but_not_told": "mark the result as delivered",
    "waits_for_nobody": "drop the message",
    "sending_since_the_future": "send the message again",
    "not_told_in_time": "wake the notifier",
}
# An ending in progress is no violation, but `--apply` completes it, for example before a rollback.
_UNRECORDED_RESULTS = "finish_missing"
_ENDING_REPAIRS = {_UNRECORDED_RESULTS: "record the daily puzzle's remaining results"}
_QUEUE_REPAIRS = {
    queue_audit.LOST: "enqueue the guess again",
    queue_audit.ORPHANED: "enqueue the guess again",
    queue_audit.DEAD_LETTERED: "requeue the dead job",
    queue_audit.NO_GUESS: "remove the dead job",
    queue_audit.LEASE_EXPIRED: "requeue jobs with expired leases",
    queue_audit.OVERDUE: "promote jobs that are due",
    NOT_QUEUED: "mark the guess as enqueued",
}


@dataclass(frozen=True, slots=True)
class Repair:
    """One kind of repair. The field names are the keys of ``codemojex repair --json``.

    Attributes:
        line: the audit check that fails.
        deed: the action that repairs it.
        ids: the ids of the affected games, guesses or messages, or the names of the affected queues.
    """

    line: str
    deed: str
    ids: list[str]


async def repair(
    store: Store, conn: emq.Connector, settings: Settings, now: datetime, *, apply: bool
) -> list[Repair]:
    """Return the repairs that are needed, and carry them out if ``apply`` is set. Safe on a running system.

    Raises:
        StoreDown, emq.EmqError: a server is unavailable; repairs made until then are kept.
    """
    lanes, wakeups = await GuessLanes.of(conn, settings), conn.queue(settings.notify_queue)
    needed_repairs = remaining_repairs = await _find_repairs(store, lanes, wakeups, now)

    pending_refs: list[NoticeRef] = []
    reconciler = Reconciler(store, lanes, wakeups, pending_refs.extend)
    intervals = SweepIntervals(after_s=0, tz=settings.daily_tz)
    # This process receives no messages, so it ends an expired game only when that is a day overdue.
    catch_up = CatchUp(intervals.every_s, uptime_s, lambda: now)
    sweeper = Sweeper(
        store, lanes, pending_refs.extend, intervals, reconciler, lambda: now, catch_up=catch_up
    )
    while apply and remaining_repairs:  # one pass handles a bounded number of rows
        await sweeper.repair()
        await announce(wakeups.lanes, pending_refs)
        pending_refs.clear()
        previous_repairs, remaining_repairs = (
            remaining_repairs,
            await _find_repairs(store, lanes, wakeups, now),
        )
        # Stop if the pass made no progress, because the remaining repairs then need a running notifier.
        if remaining_repairs == previous_repairs:
            break
    return needed_repairs


async def _find_repairs(store: Store, lanes: GuessLanes, wakeups: emq.Queue, now: datetime) -> list[Repair]:
    ids_by_check = await store.read(
        lambda tx: {check: violating_ids(tx, check, now) for check in _DATABASE_REPAIRS}, long=True
    )
    ids_by_check[_UNRECORDED_RESULTS] = list(await store.read(daily_ending.incomplete_results))
    differences = await queue_audit.compare(store, lanes, wakeups, now, await lanes.paused())
    ids_by_check |= differences.failed | {NOT_QUEUED: differences.unmarked}
    return [
        Repair(check, action, [str(id) for id in sorted(ids_by_check[check])])
        for check, action in (_DATABASE_REPAIRS | _ENDING_REPAIRS | _QUEUE_REPAIRS).items()
        if ids_by_check.get(check)
    ]
