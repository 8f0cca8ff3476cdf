"""Erase the traces of people who are not registered players: they asked to be forgotten, or only asked for help."""

from __future__ import annotations

from collections.abc import AsyncIterator, Sequence
from datetime import datetime, timedelta
from functools import partial

from sqlalchemy import Connection, delete, select, update

from codemojex.play.outbox import once
from codemojex.play.outbox.outbox import PENDING
from codemojex.store.engine import Store
from codemojex.store.predicates import any_row
from codemojex.store.ranges import Range, in_range, ranges
from codemojex.store.schema import NOT_FOR_CHAT_OWNER, notices, players, told_once, updates
from codemojex.store.statements import chunks, in_list

_PASS_INTERVAL = timedelta(minutes=10)
# Passes overlap, because an update is committed a little after the time that it records.
_OVERLAP = timedelta(minutes=1)
_UPDATES_PER_RANGE, _RANGES_PER_SWEEP = 500, 40
_PEOPLE_PER_TRANSACTION = 100
_FORGOTTEN_SUBJECT = "forgotten"


class UnregisteredPeople:
    """Finds unregistered people among the senders of updates, in a pass every ten minutes.

    The first pass reads all stored updates, spread over several sweeps. Each later pass reads only the new ones.
    """

    def __init__(self, store: Store) -> None:
        self._store = store
        self._pass_started_at: datetime | None = None
        self._position: datetime | None = None
        self._is_pass_finished = False
        self._deferred_ids: set[int] = set()

    async def forget_some(self, now: datetime) -> None:
        """Continue the current pass, or start the next one if it is due.

        Raises:
            StoreDown: the database is unavailable; the next call continues from the same position.
        """
        if self._pass_started_at is None:
            self._pass_started_at = now
        elif self._is_pass_finished:
            if abs(now - self._pass_started_at) <= _PASS_INTERVAL:
                return
            await self._forget(sorted(self._deferred_ids.union(await self._store.read(_find_forgotten))))
            self._position = min(self._pass_started_at, now - _PASS_INTERVAL) - _OVERLAP
            self._pass_started_at, self._is_pass_finished = now, False
        remaining_ranges = _RANGES_PER_SWEEP
        async for times in self._unread_ranges():
            if not remaining_ranges:
                return
            await self._forget(await self._store.read(partial(_find_senders, times=times)))
            self._position, remaining_ranges = times["range_last"], remaining_ranges - 1
        self._is_pass_finished = True

    def _unread_ranges(self) -> AsyncIterator[Range]:
        return ranges(self._store.read, updates.c.seen_at, after=self._position, size=_UPDATES_PER_RANGE)

    async def _forget(self, chat_ids: Sequence[int]) -> None:
        for chunk in chunks(chat_ids, _PEOPLE_PER_TRANSACTION):
            deferred_ids = await self._store.transact(partial(_erase, chat_ids=chunk))
            self._deferred_ids.difference_update(chunk)
            self._deferred_ids.update(deferred_ids)


def erase_later(tx: Connection, player_id: int, now: datetime) -> None:
    """Have the messages to a forgotten player erased once they are sent. No update refers to that player any more."""
    once.record_if_new(tx, player_id, _FORGOTTEN_SUBJECT, now)


async def erase_forgotten(store: Store) -> bool:
    """Do now what `erase_later` has asked for, except where a message is pending. Return whether anyone was erased."""
    chat_ids, deferred_ids = await store.read(_find_forgotten), set()
    for chunk in chunks(chat_ids, _PEOPLE_PER_TRANSACTION):
        deferred_ids |= await store.transact(partial(_erase, chat_ids=chunk))
    return len(deferred_ids) < len(chat_ids)


def _find_forgotten(tx: Connection) -> list[int]:
    return list(tx.scalars(select(told_once.c.chat_id).where(_IS_FORGOTTEN_RECORD)))


def _find_senders(tx: Connection, times: Range) -> list[int]:
    """Return the private chats of the unregistered people who sent an update in a range of times."""
    return sorted(set(tx.scalars(_SELECT_UNREGISTERED_SENDERS, times)))


def _erase(tx: Connection, chat_ids: Sequence[int]) -> set[int]:
    """Delete the messages sent to these people and anonymize their updates, unless they have registered meanwhile.

    Return those who were skipped because a message to them is still pending.
    """
    params = {"chats": chat_ids}
    registered_ids = set(tx.scalars(_SELECT_REGISTERED, params))
    unregistered_ids = set(chat_ids) - registered_ids
    deferred_ids = unregistered_ids.intersection(tx.scalars(_SELECT_PENDING_CHATS, params))
    for statement in _ERASE_STATEMENTS:
        tx.execute(statement, {"chats": unregistered_ids - deferred_ids})
    tx.execute(_DELETE_FORGOTTEN_RECORDS, {"chats": registered_ids})
    return deferred_ids


# Adding zero keeps the planner from choosing the index on `chat_id`.
_SELECT_UNREGISTERED_SENDERS = select(updates.c.chat_id).where(
    in_range(updates.c.seen_at),
    updates.c.chat_id + 0 > 0,
    ~any_row(players.c.id, players.c.id == updates.c.chat_id),
)
_SELECT_REGISTERED = select(players.c.id).where(in_list(players.c.id, "chats"))
_SELECT_PENDING_CHATS = select(notices.c.chat_id).where(in_list(notices.c.chat_id, "chats"), PENDING)
_IS_FORGOTTEN_RECORD = told_once.c.subject == _FORGOTTEN_SUBJECT
_DELETE_FORGOTTEN_RECORDS = delete(told_once).where(
    in_list(told_once.c.chat_id, "chats"), _IS_FORGOTTEN_RECORD
)
_ERASE_STATEMENTS = (
    delete(notices).where(in_list(notices.c.chat_id, "chats"), NOT_FOR_CHAT_OWNER, ~PENDING),
    delete(told_once).where(in_list(told_once.c.chat_id, "chats")),
    update(updates).where(in_list(updates.c.chat_id, "chats")).values(chat_id=None, message_id=None),
)
