"""Find and repair work left behind by a crash, a queue server that lost data, or a wrong clock.

Every function is idempotent. Queries use the partial indexes on pending rows, so their cost depends on the
backlog and not on the size of the history.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from datetime import datetime

from sqlalchemy import (
    ColumnElement,
    Connection,
    bindparam,
    delete,
    exists,
    func,
    literal,
    or_,
    select,
    update,
)

from codemojex.audit import NOTICE_PATIENCE, PATIENCE
from codemojex.play.admission.enqueued import read_jobs, select_jobs
from codemojex.play.admission.guesses import GuessJob
from codemojex.play.daily import daily
from codemojex.play.lifecycle.scores import RESULTS, app_boards, result_drafts, stored_result
from codemojex.play.outbox import addressees, cards, outbox
from codemojex.play.outbox.outbox import ANSWER_LOST, DROPPED, ONCE, SENDABLE, SPENT, WAITS, Mint, NoticeRef
from codemojex.play.people.pseudonyms import LOWEST_CHAT
from codemojex.play.results.standings import standings
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store.locks import lock_guess_ids
from codemojex.store.predicates import IS_OPEN, is_crack, is_waiting
from codemojex.store.schema import (
    OF_OTHERS,
    AnySelect,
    games,
    guesses,
    notices,
    players,
    rooms,
    told_once,
    updates,
)
from codemojex.store.statements import chunks

FORGOTTEN = "forgotten"


@dataclass(frozen=True, slots=True)
class Forgotten:
    """What came of a look for strangers.

    Attributes:
        people: how many were forgotten.
        upto: the last id that was looked at; None when there was nobody behind.
    """

    people: int
    upto: int | None


def stuck(
    tx: Connection,
    older_than: datetime,
    limit: int,
    paused: Collection[int] = (),
    after_id: str = "",
) -> list[GuessJob]:
    """Guesses without a score, last sent to the queue (or, never sent, admitted) before ``older_than``.

    Those of ``paused`` players wait on purpose once they are in the queue, and are left out.

    Args:
        limit: at most so many, in the order of their ids.
        after_id: those above it only: ask on with the last id, or guesses that the queue refuses again and
            again would hide the ones behind them.
    """
    since = func.coalesce(guesses.c.enqueued_at, guesses.c.admitted_at)
    waiting = is_waiting(), guesses.c.scored_at.is_(None), guesses.c.id > after_id
    lost = select_jobs(limit).where(*waiting, since < older_than)
    if paused:
        lost = lost.where(or_(guesses.c.enqueued_at.is_(None), guesses.c.player_id.not_in(paused)))
    return read_jobs(tx, lost)


def unscored(tx: Connection, admitted_before: datetime, limit: int, after_id: str = "") -> list[GuessJob]:
    """Guesses admitted before then that have no score, in the order of their ids from above ``after_id`` on."""
    waiting = is_waiting(), guesses.c.scored_at.is_(None), guesses.c.admitted_at < admitted_before
    return read_jobs(tx, select_jobs(limit).where(*waiting, guesses.c.id > after_id))


def scored_of(tx: Connection, ids: Sequence[str]) -> dict[str, bool]:
    """Whether each of these guesses has its score; an id that is no guess's is missing."""
    query = select(guesses.c.id, guesses.c.scored_at.is_not(None).label("scored"))
    found = {}
    for part in chunks(ids):
        rows = tx.execute(query.where(guesses.c.id.in_(part)))
        found.update({row.id: bool(row.scored) for row in rows})
    return found


def _unsettled() -> AnySelect:
    """Open games whose clock has run out, whose day is over, that are cracked, or whose one player is out of guesses.

    A crack ends no puzzle of a day: that goes on for the others.
    """

    def in_room(*conditions: ColumnElement[bool]) -> ColumnElement[bool]:
        return exists().where(rooms.c.id == games.c.room_id, *conditions)

    def guessed(condition: ColumnElement[bool]) -> ColumnElement[bool]:
        return exists().where(guesses.c.game_id == games.c.id, condition)

    reason = or_(
        games.c.closes_at <= bindparam("now"),
        in_room(rooms.c.day < bindparam("oldest_day")),
        # Nobody is told of a crack before its game is settled.
        in_room(rooms.c.kind != RoomKind.DAILY)
        & games.c.id.in_(select(guesses.c.game_id).where(is_waiting(), is_crack())),
        in_room(rooms.c.kind == RoomKind.PRIVATE) & guessed(guesses.c.number >= games.c.guess_limit),
    )
    return select(games.c.id).where(games.c.state == IS_OPEN, reason)


_UNSETTLED = _unsettled()


def unsettled(tx: Connection, now: datetime, tz: str = "UTC") -> list[int]:
    """Open games that have a reason to end; `settlement.settle` ends each.

    Args:
        tz: DAILY_TZ, by which the puzzle of a day is over.
    """
    found = tx.execute(_UNSETTLED, {"now": now, "oldest_day": daily.oldest_day(now, tz)})
    # Sorted here: asked for an order, SQLite would rather walk all games by id than the few open ones.
    return sorted(found.scalars())


def left_untold(tx: Connection) -> bool:
    """Whether a scored guess has no notice. A crack that awaits its settlement has none either."""
    return tx.execute(select(guesses.c.id).where(*_WITHOUT_NOTICE).limit(1)).first() is not None


def untold(tx: Connection, limit: int, now: datetime, mint: Mint) -> list[NoticeRef]:
    """Give a notice to scored guesses that have none, at most ``limit``; the notices.

    Guesses from the first crack on in an open game are left to the settlement.
    """
    other = guesses.alias("other")
    ends_by_a_crack = (games.c.state == IS_OPEN) & (rooms.c.kind != RoomKind.DAILY)
    awaits_settlement = ends_by_a_crack & exists().where(
        other.c.game_id == guesses.c.game_id,
        is_crack(other),
        other.c.ordinal <= guesses.c.ordinal,
    )
    query = RESULTS.where(*_WITHOUT_NOTICE, ~awaits_settlement).order_by(guesses.c.id).limit(limit)
    results = [stored_result(row) for row in tx.execute(query)]
    if not results:
        return []
    ids = [result.id for result in results]
    tables = standings(tx, {result.game_id for result in results}, ids)
    refs = outbox.write_many(tx, mint, now, result_drafts(results, tables))
    return refs + cards.refresh_games(tx, mint, now, app_boards(results))


# Those of a dropped notice are left out by the index: whoever blocks the bot adds to them for ever.
_WITHOUT_NOTICE = (
    is_waiting(),
    guesses.c.scored_at.is_not(None),
    ~exists().where(notices.c.guess_id == guesses.c.id),
)


def count_told(tx: Connection, limit: int) -> int:
    """Guesses whose notice was sent count as told from then on; how many did not, of ``limit`` at most."""
    sent = notices.c.guess_id == guesses.c.id, notices.c.sent_at.is_not(None)
    untold = is_waiting(), guesses.c.scored_at.is_not(None)
    found = select(guesses.c.id).where(*untold, exists().where(*sent)).order_by(guesses.c.id).limit(limit)
    ids = list(tx.execute(found).scalars())
    sent_at = select(notices.c.sent_at).where(*sent).scalar_subquery()
    for part in chunks(ids):
        lock_guess_ids(tx, part)
        these = guesses.c.id.in_(part), guesses.c.told_at.is_(None)
        tx.execute(update(guesses).where(*these).values(told_at=sent_at))
    return len(ids)


def drop_forgotten(tx: Connection, limit: int, now: datetime) -> int:
    """Drop what waits for people who were forgotten; how many notices, ``limit`` at most."""
    found = select(notices.c.id).where(WAITS, notices.c.chat_id < LOWEST_CHAT).limit(limit)
    ids = sorted(tx.execute(found).scalars())
    outbox.failed(tx, ids, FORGOTTEN, now)
    return len(ids)


def release(tx: Connection, now: datetime) -> int:
    """Sends that began in the future began long ago: whoever looks next gives them up. How many there were."""
    these = WAITS & (notices.c.sending_at > now + PATIENCE)
    return tx.execute(update(notices).where(these).values(sending_at=now - PATIENCE)).rowcount


def give_up(tx: Connection, limit: int, now: datetime) -> int:
    """Notices handed over for the last time, so long ago that no answer will come, count as told; how many."""
    spent = WAITS & SPENT & (notices.c.sending_at < now - PATIENCE)
    ids = sorted(tx.execute(select(notices.c.id).where(spent).limit(limit)).scalars())
    outbox.sent(tx, ids, None, now, ANSWER_LOST)
    return len(ids)


@dataclass(frozen=True, slots=True)
class RetryResult:
    """What came of dropped notices that are to be tried again.

    Attributes:
        waiting: wait again.
        unreachable: stay dropped, for their chats take nothing from this bot.
        over: stay dropped, for they may have arrived twice, nothing is left of their words, or their time is over.
    """

    waiting: int
    unreachable: int
    over: int


def retry(tx: Connection, chat_ids: Collection[int], notice_ids: Collection[str]) -> RetryResult:
    """Have notices tried again that were dropped: all of these chats, and these single ones."""
    these = or_(notices.c.chat_id.in_(chat_ids), notices.c.id.in_(notice_ids))
    worded = notices.c.card_id.is_not(None) | (notices.c.data != outbox.dumped({}))
    fresh = worded & ~SPENT & notices.c.kind.not_in(ONCE) & (notices.c.chat_id >= LOWEST_CHAT)
    columns = notices.c.id, notices.c.chat_id, notices.c.card_id, fresh.label("fresh")
    found = tx.execute(select(*columns).where(DROPPED, these).order_by(notices.c.id)).all()
    about = addressees.of(tx, {row.chat_id for row in found})
    there = [row for row in found if row.fresh and about[row.chat_id].reachable]
    outbox.retry(tx, [row.id for row in there if row.card_id is None])
    cards.retry(tx, [row.id for row in there if row.card_id is not None])
    over = sum(not row.fresh for row in found)
    return RetryResult(len(there), len(found) - len(there) - over, over)


def overdue(tx: Connection, limit: int, now: datetime) -> list[NoticeRef]:
    """Notices that wait for longer than any chat has to, ``limit`` at most."""
    late = SENDABLE & (notices.c.created_at < now - NOTICE_PATIENCE)
    rows = tx.execute(select(notices.c.id, notices.c.chat_id).where(late).limit(limit))
    return [NoticeRef(row.id, row.chat_id) for row in rows]


def forget_strangers(tx: Connection, limit: int, after: int = 0) -> Forgotten:
    """Erase what was told to people who are not known here, and who it was that wrote.

    They have asked to be forgotten, or have only asked for help. Whoever is still to be told something is
    left for later.

    Args:
        limit: look at so many people at most, in the order of their ids.
        after: at those above it only: ask on with `Forgotten.upto`.
    """
    looked = list(tx.execute(_WRITERS, {"after": after, "limit": limit}))
    strangers = [row.id for row in looked if row.stranger]
    for part in chunks(strangers):
        over = or_(notices.c.sent_at.is_not(None), notices.c.failure.is_not(None))
        tx.execute(delete(notices).where(notices.c.chat_id.in_(part), OF_OTHERS, over))
        tx.execute(delete(told_once).where(told_once.c.chat_id.in_(part)))
        unmarked = {"chat_id": None, "message_id": None}
        tx.execute(update(updates).where(updates.c.chat_id.in_(part)).values(**unmarked))
    return Forgotten(len(strangers), looked[-1].id if len(looked) == limit else None)


def _writers() -> AnySelect:
    """Who has written lately, by id, and whether nobody knows them and nothing waits for them.

    One look into an index for each person, however many marks of theirs there are.
    """
    first = select(func.min(updates.c.chat_id).label("id"), literal(1).label("nth"))
    chat = first.where(updates.c.chat_id > bindparam("after")).cte("chat", recursive=True)
    behind = select(func.min(updates.c.chat_id)).where(updates.c.chat_id > chat.c.id).scalar_subquery()
    further = select(behind, chat.c.nth + 1).where(chat.c.id.is_not(None), chat.c.nth < bindparam("limit"))
    chat = chat.union_all(further)
    known = exists().where(players.c.id == chat.c.id)
    waits = exists().where(notices.c.chat_id == chat.c.id, outbox.WAITS)
    found = select(chat.c.id, (~known & ~waits).label("stranger")).where(chat.c.id.is_not(None))
    return found.order_by(chat.c.nth)


_WRITERS = _writers()
