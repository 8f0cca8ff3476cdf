"""Compare the guess queues with the database, without changing either.

A guess that is waiting its turn, or whose player is paused in the queue, is not a violation.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Collection, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta

import emq
from codemojex.audit import (
    GRACE_PERIOD,
    NOT_QUEUED,
    NOT_SCORED,
    Violation,
    violating_ids,
    violation,
)
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store.engine import Store
from codemojex.store.statements import chunks
from codemojex.upkeep.queries.sweep import scored_by_id
from emq import DeadLetters, State

_PAGE_SIZE = 500
_MAX_AGE_MS = GRACE_PERIOD // timedelta(milliseconds=1)

LOST = "lost_by_the_queue"
ORPHANED = "astray_in_the_queue"
DEAD_LETTERED = "set_aside_unscored"
NO_GUESS = "job_without_a_guess"
LEASE_EXPIRED = "lease_not_returned"
OVERDUE = "due_job_not_moved"

QUEUE_CHECKS = {
    LOST: "Every unscored guess has a job in the queue.",
    ORPHANED: "Every job is in a set from which a worker can claim it.",
    DEAD_LETTERED: "No unscored guess is a dead letter.",
    NO_GUESS: "Every job refers to a guess in this database.",
    LEASE_EXPIRED: "A job whose lease expired returns to the queue within ten minutes.",
    OVERDUE: "A scheduled job becomes claimable within ten minutes of its due time.",
}


@dataclass(slots=True)
class Differences:
    """The differences between the queues and the database.

    Attributes:
        failed: for each check, the ids of the jobs or the names of the queues that fail it. Job ids are guess ids.
        unmarked: guesses that are in the queue but not marked as enqueued in the database.
        counts: the numbers of waiting, active and dead guess jobs.
    """

    failed: dict[str, list[str]] = field(default_factory=dict)
    unmarked: list[str] = field(default_factory=list)
    counts: dict[str, int] = field(default_factory=dict)

    @property
    def violations(self) -> list[Violation]:
        """One violation for each failed check."""
        return [violation(name, QUEUE_CHECKS[name], ids) for name, ids in self.failed.items() if ids]


async def compare(
    store: Store,
    lanes: GuessLanes,
    wakeups: emq.Queue,
    now: datetime,
    paused: Collection[int] = (),
) -> Differences:
    """Compare the guess queues and the wake-up queue with the database.

    Args:
        lanes: the guess queues.
        paused: the players whose guesses are meant to wait.

    Raises:
        StoreDown, emq.EmqError: the database or the queue is unavailable.
    """
    differences = Differences(counts={"in_queue": 0, "in_hand": 0, "set_aside": 0})
    await _check_overdue_guesses(differences, store, lanes, now, paused)
    for queue in lanes.queues:
        async for unscored_ids, unknown_ids in scan_dead_letters(store, queue.dead_letters):
            differences.failed.setdefault(DEAD_LETTERED, []).extend(unscored_ids)
            differences.failed.setdefault(NO_GUESS, []).extend(unknown_ids)
        counts = await queue.counts()
        differences.counts["in_queue"] += counts.waiting
        differences.counts["in_hand"] += counts.active
        differences.counts["set_aside"] += counts.dead
    for queue in (*lanes.queues, wakeups):
        ages = await queue.admin.ages()
        differences.failed.setdefault(LEASE_EXPIRED, []).extend([queue.name] * _is_too_old(ages.lapsed))
        differences.failed.setdefault(OVERDUE, []).extend([queue.name] * _is_too_old(ages.overdue))
    return differences


async def _check_overdue_guesses(
    differences: Differences, store: Store, lanes: GuessLanes, now: datetime, paused: Collection[int]
) -> None:
    """Look up the jobs of overdue guesses, and record those that are lost, orphaned or unmarked."""
    unmarked_ids = set(await store.read(lambda tx: violating_ids(tx, NOT_QUEUED, now, paused), long=True))
    overdue_ids = sorted(
        unmarked_ids.union(await store.read(lambda tx: violating_ids(tx, NOT_SCORED, now, paused), long=True))
    )
    states = dict.fromkeys(overdue_ids, State.ABSENT)
    for queue in lanes.queues:
        for chunk in chunks(overdue_ids, _PAGE_SIZE):
            pairs = zip(chunk, await queue.admin.states(chunk), strict=True)
            states.update({id: state for id, state in pairs if state is not State.ABSENT})
    # Ignore guesses that were scored in the meantime, because they are expected to have no job.
    is_scored_by_id = await _read_scored(store, overdue_ids)
    waiting_ids = [id for id in overdue_ids if is_scored_by_id.get(id) is False]
    differences.failed[LOST] = [id for id in waiting_ids if states[id] in (State.ABSENT, State.COMPLETED)]
    differences.failed[ORPHANED] = [id for id in waiting_ids if states[id] is State.UNKNOWN]
    ids_without_job = {*differences.failed[LOST], *differences.failed[ORPHANED]}
    differences.unmarked = [id for id in waiting_ids if id in unmarked_ids and id not in ids_without_job]


async def scan_dead_letters(store: Store, letters: DeadLetters) -> AsyncIterator[tuple[list[str], list[str]]]:
    """Yield, for each page of dead letters, the ids of unscored guesses and the ids that match no guess.

    The scan stops after as many dead letters as existed at the start, so newer ones are left for the next call.
    """
    remaining, last_id = await letters.count(), ""
    while remaining > 0 and (page := await letters.browse(min(_PAGE_SIZE, remaining), after=last_id)):
        ids = [letter.id for letter in page]
        is_scored_by_id = await _read_scored(store, ids)
        yield (
            [id for id in ids if is_scored_by_id.get(id) is False],
            [id for id in ids if id not in is_scored_by_id],
        )
        remaining, last_id = remaining - len(page), ids[-1]


async def _read_scored(store: Store, ids: Sequence[str]) -> dict[str, bool]:
    return await store.read(lambda tx: scored_by_id(tx, ids)) if ids else {}


def _is_too_old(age_ms: int | None) -> bool:
    """Return whether ``age_ms`` exceeds the grace period.

    That is far longer than a worker's heartbeat interval, so a healthy worker would have acted by then.
    """
    return age_ms is not None and age_ms > _MAX_AGE_MS
