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
from codemojex.play.outbox import addressees, cards, outbox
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
from codemojex.store.predicates import IS_OPEN, is_crack, is_waiting
from codemojex.store.schema import (
    NOT_FOR_CHAT_OWNER,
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

FORGOTTEN_REASON = "forgotten"


@dataclass(frozen=True, slots=True)
class ForgetResult:
    """The result of one call to `forget_unregistered`.

    Attributes:
        people: the number of people whose data was erased.
        last_id: the last id that was examined, or None if the scan is complete.
    """

    people: int
    last_id: int | None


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


def _select_unsettled() -> AnySelect:
    """Build the query for open games that are due to end.

    Such a game has timed out, is past its day, has a correct guess or has no guesses left.

    A correct guess does not end a daily puzzle, which continues for the other players.
    """

    def in_room(*conditions: ColumnElement[bool]) -> ColumnElement[bool]:
        return exists().where(rooms.c.id == games.c.room_id, *conditions)

    def has_guess(condition: ColumnElement[bool]) -> ColumnElement[bool]:
        return exists().where(guesses.c.game_id == games.c.id, condition)

    reason = or_(
        games.c.closes_at <= bindparam("now"),
        in_room(rooms.c.day < bindparam("oldest_day")),
        # A correct guess gets no notice until its game is settled, so it is still among the pending guesses.
        in_room(rooms.c.kind != RoomKind.DAILY)
        & games.c.id.in_(select(guesses.c.game_id).where(is_waiting(), is_crack())),
        in_room(rooms.c.kind == RoomKind.PRIVATE) & has_guess(guesses.c.number >= games.c.guess_limit),
    )
    return select(games.c.id).where(games.c.state == IS_OPEN, reason)


_SELECT_UNSETTLED_GAMES = _select_unsettled()


def games_to_settle(tx: Connection, now: datetime, tz: str) -> list[int]:
    """Return the ids of the open games that are due to end. Pass each to `settlement.settle`.

    Args:
        tz: DAILY_TZ, the time zone in which a daily puzzle ends.
    """
    game_ids = tx.execute(_SELECT_UNSETTLED_GAMES, {"now": now, "oldest_day": daily.oldest_day(now, tz)})
    # Sort here, because with ORDER BY, SQLite would scan all games by id instead of only the open ones.
    return sorted(game_ids.scalars())


def any_missing_notice(tx: Connection) -> bool:
    """Return whether any scored guess has no notice. This includes a correct guess in a game that is not settled."""
    return tx.execute(select(guesses.c.id).where(*_WITHOUT_NOTICE).limit(1)).first() is not None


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
    rankings = standings(tx, {result.game_id for result in results}, ids)
    refs = outbox.write_many(tx, mint, now, result_notices(results, rankings))
    return refs + cards.refresh_games(tx, mint, now, group_games_with_app_guesses(results))


# Matches scored guesses that have no notice. `is_waiting` lets the query use the partial index, which leaves out
# guesses whose notices were dropped. Those accumulate as players block the bot.
_WITHOUT_NOTICE = (
    is_waiting(),
    guesses.c.scored_at.is_not(None),
    ~exists().where(notices.c.guess_id == guesses.c.id),
)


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


def expire_future_claims(tx: Connection, now: datetime) -> int:
    """Expire the notifiers' claims on notices if those claims are dated in the future, and return how many."""
    has_future_claim = PENDING & (notices.c.sending_at > now + GRACE_PERIOD)
    return tx.execute(update(notices).where(has_future_claim).values(sending_at=now - GRACE_PERIOD)).rowcount


def mark_exhausted_delivered(tx: Connection, limit: int, now: datetime) -> int:
    """Mark notices as delivered if their last allowed attempt got no response in time, and return how many."""
    is_exhausted = PENDING & EXHAUSTED & (notices.c.sending_at < now - GRACE_PERIOD)
    ids = sorted(tx.execute(select(notices.c.id).where(is_exhausted).limit(limit)).scalars())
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
    cards.retry(tx, [row.id for row in rows_to_retry if row.card_id is not None])
    not_retryable_count = sum(not row.fresh for row in rows)
    return RetryResult(
        len(rows_to_retry), len(rows) - len(rows_to_retry) - not_retryable_count, not_retryable_count
    )


def overdue_notices(tx: Connection, limit: int, now: datetime) -> list[NoticeRef]:
    """Return up to ``limit`` notices that have been pending for longer than `NOTICE_GRACE_PERIOD`."""
    is_overdue = SENDABLE & (notices.c.created_at < now - NOTICE_GRACE_PERIOD)
    rows = tx.execute(select(notices.c.id, notices.c.chat_id).where(is_overdue).limit(limit))
    return [NoticeRef(row.id, row.chat_id) for row in rows]


def forget_unregistered(tx: Connection, limit: int, after: int = 0) -> ForgetResult:
    """Delete the messages sent to people who are not registered players, and anonymize their updates.

    These people have asked to be forgotten, or have only asked for help. A person with pending notices is skipped until
    a later run.

    Args:
        limit: the maximum number of people to examine, in id order.
        after: examine only higher ids. Pass `ForgetResult.last_id` to get the next page.
    """
    rows = list(tx.execute(_SELECT_RECENT_CHATS, {"after": after, "limit": limit}))
    unregistered_ids = [row.id for row in rows if row.unregistered]
    for chunk in chunks(unregistered_ids):
        is_finished = or_(notices.c.sent_at.is_not(None), notices.c.failure.is_not(None))
        tx.execute(delete(notices).where(notices.c.chat_id.in_(chunk), NOT_FOR_CHAT_OWNER, is_finished))
        tx.execute(delete(told_once).where(told_once.c.chat_id.in_(chunk)))
        anonymized_values = {"chat_id": None, "message_id": None}
        tx.execute(update(updates).where(updates.c.chat_id.in_(chunk)).values(**anonymized_values))
    return ForgetResult(len(unregistered_ids), rows[-1].id if len(rows) == limit else None)


def _select_recent_chats() -> AnySelect:
    """Build the query for recent private chats, flagging those with no player row and no pending notices.

    The recursive query makes one index lookup per chat, however many updates the chat has.
    """
    first_chat = select(func.min(updates.c.chat_id).label("id"), literal(1).label("nth"))
    chat = first_chat.where(updates.c.chat_id > bindparam("after")).cte("chat", recursive=True)
    next_id = select(func.min(updates.c.chat_id)).where(updates.c.chat_id > chat.c.id).scalar_subquery()
    step = select(next_id, chat.c.nth + 1).where(chat.c.id.is_not(None), chat.c.nth < bindparam("limit"))
    chat = chat.union_all(step)
    is_registered = exists().where(players.c.id == chat.c.id)
    has_pending = exists().where(notices.c.chat_id == chat.c.id, outbox.PENDING)
    query = select(chat.c.id, (~is_registered & ~has_pending).label("unregistered")).where(
        chat.c.id.is_not(None)
    )
    return query.order_by(chat.c.nth)


_SELECT_RECENT_CHATS = _select_recent_chats()
