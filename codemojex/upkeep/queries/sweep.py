"""Find and repair work left behind by a crash, a queue server that lost data, or a wrong clock.

Every function is idempotent. Queries use the partial indexes on pending rows, so their cost depends on the
backlog and not on the size of the history.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Collection, Sequence
from dataclasses import dataclass
from datetime import datetime

from sqlalchemy import (
    Connection,
    bindparam,
    exists,
    func,
    or_,
    select,
    union_all,
    update,
)

from codemojex.audit import GRACE_PERIOD, NOTICE_GRACE_PERIOD
from codemojex.play.admission.enqueued import read_jobs, select_jobs
from codemojex.play.admission.guesses import GuessJob
from codemojex.play.daily import daily
from codemojex.play.lifecycle.scores import (
    SELECT_RESULTS,
    group_games_with_app_guesses,
    result_notices,
    stored_result,
)
from codemojex.play.outbox import addressees, card_delivery, cards, outbox
from codemojex.play.outbox.outbox import (
    ANSWER_LOST,
    DROPPED,
    EXHAUSTED,
    NEVER_RESENT_KINDS,
    PENDING,
    SENDABLE,
    Mint,
    NoticeRef,
)
from codemojex.play.people.pseudonyms import MIN_CHAT_ID
from codemojex.play.results.standings import standings
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store.locks import lock_guess_ids
from codemojex.store.predicates import (
    IS_OPEN,
    any_row,
    is_crack,
    is_still_open,
    is_waiting,
    times_out_between,
)
from codemojex.store.ranges import Range, Read, in_range, ranges
from codemojex.store.schema import (
    games,
    guesses,
    notices,
    rooms,
)
from codemojex.store.statements import chunks

FORGOTTEN_REASON = "forgotten"


def stuck_guesses(
    tx: Connection,
    older_than: datetime,
    limit: int,
    paused: Collection[int] = (),
    after_id: str = "",
) -> list[GuessJob]:
    """Return unscored guesses that were last enqueued before ``older_than``, or admitted by then and never enqueued.

    Enqueued guesses of ``paused`` players are omitted, because they are meant to wait.

    Args:
        limit: the maximum number of guesses, in id order.
        after_id: return only higher ids. Pass the last id to get the next page, so that guesses that the queue keeps
            refusing do not hide later ones.
    """
    if tx.execute(_ANY_UNSCORED).first() is None:
        return []  # the usual case, in which building the query below would be most of the cost
    waiting_since = func.coalesce(guesses.c.enqueued_at, guesses.c.admitted_at)
    waiting_conditions = is_waiting(), guesses.c.scored_at.is_(None), guesses.c.id > after_id
    query = select_jobs(limit).where(*waiting_conditions, waiting_since < older_than)
    if paused:
        query = query.where(or_(guesses.c.enqueued_at.is_(None), guesses.c.player_id.not_in(paused)))
    return read_jobs(tx, query)


def unscored_guesses(
    tx: Connection, admitted_before: datetime, limit: int, after_id: str = ""
) -> list[GuessJob]:
    """Return unscored guesses admitted before ``admitted_before``, in id order, starting after ``after_id``."""
    waiting_conditions = is_waiting(), guesses.c.scored_at.is_(None), guesses.c.admitted_at < admitted_before
    return read_jobs(tx, select_jobs(limit).where(*waiting_conditions, guesses.c.id > after_id))


def scored_by_id(tx: Connection, ids: Sequence[str]) -> dict[str, bool]:
    """Return whether each guess has been scored, omitting ids that do not belong to a guess."""
    query = select(guesses.c.id, guesses.c.scored_at.is_not(None).label("scored"))
    is_scored_by_id = {}
    for chunk in chunks(ids):
        rows = tx.execute(query.where(guesses.c.id.in_(chunk)))
        is_scored_by_id.update({row.id: bool(row.scored) for row in rows})
    return is_scored_by_id


def games_to_settle(tx: Connection, cutoff: datetime, tz: str) -> list[int]:
    """Return the ids of the open games that are due to end. Pass each to `settlement.settle`.

    Such a game had timed out or was past its day at ``cutoff``, or has a pending guess that ends it. No query starts
    from the open games, most of which are abandoned.

    Args:
        tz: DAILY_TZ, the time zone in which a daily puzzle ends.
    """
    params = {"cutoff": cutoff, "oldest_day": daily.oldest_day(cutoff, tz)}
    return sorted(set(tx.scalars(_SELECT_DUE_GAMES, params)))


def any_expired_game(tx: Connection, cutoff: datetime, tz: str) -> bool:
    """Return whether an open game had timed out or was past its day at ``cutoff``."""
    params = {"cutoff": cutoff, "oldest_day": daily.oldest_day(cutoff, tz)}
    return tx.scalar(_SELECT_AN_EXPIRED_GAME, params) is not None


def games_ended_by(tx: Connection, guess_ids: Range) -> list[int]:
    """Return the ids of the open games that a guess in this range of ids should have ended.

    The result of a solo game's last guess is delivered even if its worker dies before settling the game. The guess is
    then no longer pending, so `games_to_settle` does not find it.
    """
    return sorted(set(tx.scalars(_SELECT_GAMES_ENDED_IN_RANGE, guess_ids)))


def latest_guess_id(tx: Connection, before: str, skip: int = 0) -> str:
    """Return the highest guess id below ``before``, after skipping ``skip`` of them, or "" if there is none."""
    return tx.scalar(_SELECT_LATEST_GUESS_ID, {"before": before, "skip": skip}) or ""


# A correct guess does not end a daily puzzle, which continues for the other players. In any other game, it gets no
# notice until the game is settled, so it is still pending.
_ENDS_ITS_GAME = any_row(
    games.c.id,
    games.c.id == guesses.c.game_id,
    is_still_open(),
    rooms.c.id == games.c.room_id,
    or_(
        is_crack() & (rooms.c.kind != RoomKind.DAILY),
        (guesses.c.number >= games.c.guess_limit) & (rooms.c.kind == RoomKind.PRIVATE),
    ),
)
_open_game_of_room = select(games.c.id).where(games.c.room_id == rooms.c.id, games.c.state == IS_OPEN)
_past_dailies = (
    select(_open_game_of_room.scalar_subquery().label("id"))
    .where(rooms.c.day < bindparam("oldest_day"))
    .subquery()
)
_expired_games = (
    select(games.c.id).where(times_out_between(last=bindparam("cutoff"))),
    select(_past_dailies.c.id).where(_past_dailies.c.id.is_not(None)),
)
# For a plain UNION, SQLite 3.54 wants each part sorted, and reads all guesses in the order of their games.
_SELECT_DUE_GAMES = union_all(*_expired_games, select(guesses.c.game_id).where(is_waiting(), _ENDS_ITS_GAME))
_SELECT_AN_EXPIRED_GAME = union_all(*_expired_games).limit(1)
_SELECT_GAMES_ENDED_IN_RANGE = select(guesses.c.game_id).where(in_range(guesses.c.id), _ENDS_ITS_GAME)
_SELECT_LATEST_GUESS_ID = (
    select(guesses.c.id)
    .where(guesses.c.id < bindparam("before"))
    .order_by(guesses.c.id.desc())
    .offset(bindparam("skip"))
    .limit(1)
)


def any_missing_notice(tx: Connection) -> bool:
    """Return whether any scored guess has no notice. This includes a correct guess in a game that is not settled."""
    return tx.execute(_ANY_WITHOUT_NOTICE).first() is not None


def write_missing_notices(tx: Connection, limit: int, now: datetime, mint: Mint) -> list[NoticeRef]:
    """Write notices for up to ``limit`` scored guesses that have none, and return them.

    In an open game, the first correct guess and all later guesses are skipped, because settling the game writes their
    notices.
    """
    other = guesses.alias("other")
    ends_on_crack = (games.c.state == IS_OPEN) & (rooms.c.kind != RoomKind.DAILY)
    awaits_settlement = ends_on_crack & exists().where(
        other.c.game_id == guesses.c.game_id,
        is_crack(other),
        other.c.ordinal <= guesses.c.ordinal,
    )
    query = SELECT_RESULTS.where(*_WITHOUT_NOTICE, ~awaits_settlement).order_by(guesses.c.id).limit(limit)
    results = [stored_result(row) for row in tx.execute(query)]
    if not results:
        return []
    ids = [result.id for result in results]
    # A daily's results show no standings, and loading them would read all its players.
    rankings = standings(tx, {result.game_id for result in results if result.day is None}, ids)
    refs = outbox.write_many(tx, mint, now, result_notices(results, rankings))
    return refs + cards.refresh_games(tx, mint, now, group_games_with_app_guesses(results))


# Matches scored guesses that have no notice. `is_waiting` lets the query use the partial index, which leaves out
# guesses whose notices were dropped. Those accumulate as players block the bot.
_WITHOUT_NOTICE = (
    is_waiting(),
    guesses.c.scored_at.is_not(None),
    ~exists().where(notices.c.guess_id == guesses.c.id),
)
_ANY_WITHOUT_NOTICE = select(guesses.c.id).where(*_WITHOUT_NOTICE).limit(1)
_ANY_UNSCORED = select(guesses.c.id).where(is_waiting(), guesses.c.scored_at.is_(None)).limit(1)


def mark_sent_guesses_delivered(tx: Connection, limit: int) -> int:
    """Find up to ``limit`` guesses whose notices were already sent, mark them as delivered, and return how many."""
    sent_conditions = notices.c.guess_id == guesses.c.id, notices.c.sent_at.is_not(None)
    undelivered_conditions = is_waiting(), guesses.c.scored_at.is_not(None)
    query = (
        select(guesses.c.id)
        .where(*undelivered_conditions, exists().where(*sent_conditions))
        .order_by(guesses.c.id)
        .limit(limit)
    )
    ids = list(tx.execute(query).scalars())
    sent_at = select(notices.c.sent_at).where(*sent_conditions).scalar_subquery()
    for chunk in chunks(ids):
        lock_guess_ids(tx, chunk)
        conditions = guesses.c.id.in_(chunk), guesses.c.told_at.is_(None)
        tx.execute(update(guesses).where(*conditions).values(told_at=sent_at))
    return len(ids)


def drop_notices_to_forgotten_players(tx: Connection, limit: int, now: datetime) -> int:
    """Drop up to ``limit`` pending notices to forgotten players, and return how many."""
    query = select(notices.c.id).where(PENDING, notices.c.chat_id < MIN_CHAT_ID).limit(limit)
    ids = sorted(tx.execute(query).scalars())
    outbox.drop(tx, ids, FORGOTTEN_REASON, now)
    return len(ids)


def pending_chat_ranges(read: Read) -> AsyncIterator[Range]:
    """Yield ranges of chat ids that each have a bounded number of pending notices."""
    return ranges(read, notices.c.chat_id, where=PENDING)


def expire_future_claims(tx: Connection, chats: Range, now: datetime) -> int:
    """Expire the future-dated claims on the notices of a range of chats, and return how many."""
    has_future_claim = PENDING & in_range(notices.c.chat_id) & (notices.c.sending_at > now + GRACE_PERIOD)
    statement = update(notices).where(has_future_claim).values(sending_at=now - GRACE_PERIOD)
    return tx.execute(statement, chats).rowcount


def mark_exhausted_delivered(tx: Connection, chats: Range, limit: int, now: datetime) -> int:
    """Mark a range of chats' notices as delivered if their last attempt got no response in time; return how many."""
    is_exhausted = PENDING & EXHAUSTED & (notices.c.sending_at < now - GRACE_PERIOD)
    query = select(notices.c.id).where(is_exhausted, in_range(notices.c.chat_id)).limit(limit)
    ids = sorted(tx.scalars(query, chats))
    outbox.mark_delivered(tx, ids, None, now, ANSWER_LOST)
    return len(ids)


@dataclass(frozen=True, slots=True)
class RetryResult:
    """The result of retrying dropped notices.

    Attributes:
        queued: the number that are pending again.
        unreachable: the number that stay dropped because their chats are unreachable.
        not_retryable: the number that stay dropped because they have no attempts left, their text was erased or they
            are out of date.
    """

    queued: int
    unreachable: int
    not_retryable: int


def retry(tx: Connection, chat_ids: Collection[int], notice_ids: Collection[str]) -> RetryResult:
    """Retry the dropped notices that belong to these chats or have these ids."""
    is_selected = or_(notices.c.chat_id.in_(chat_ids), notices.c.id.in_(notice_ids))
    has_content = notices.c.card_id.is_not(None) | (notices.c.data != outbox.dump_data({}))
    is_retryable = (
        has_content
        & ~EXHAUSTED
        & notices.c.kind.not_in(NEVER_RESENT_KINDS)
        & (notices.c.chat_id >= MIN_CHAT_ID)
    )
    columns = notices.c.id, notices.c.chat_id, notices.c.card_id, is_retryable.label("fresh")
    rows = tx.execute(select(*columns).where(DROPPED, is_selected).order_by(notices.c.id)).all()
    chats = addressees.for_chats(tx, {row.chat_id for row in rows})
    rows_to_retry = [row for row in rows if row.fresh and chats[row.chat_id].reachable]
    outbox.retry(tx, [row.id for row in rows_to_retry if row.card_id is None])
    card_delivery.retry(tx, [row.id for row in rows_to_retry if row.card_id is not None])
    not_retryable_count = sum(not row.fresh for row in rows)
    return RetryResult(
        len(rows_to_retry), len(rows) - len(rows_to_retry) - not_retryable_count, not_retryable_count
    )


def overdue_notices(tx: Connection, chats: Range, limit: int, now: datetime) -> list[NoticeRef]:
    """Return up to ``limit`` notices to a range of chats that have been pending for over `NOTICE_GRACE_PERIOD`."""
    is_overdue = SENDABLE & in_range(notices.c.chat_id) & (notices.c.created_at < now - NOTICE_GRACE_PERIOD)
    rows = tx.execute(select(notices.c.id, notices.c.chat_id).where(is_overdue).limit(limit), chats)
    return [NoticeRef(row.id, row.chat_id) for row in rows]
