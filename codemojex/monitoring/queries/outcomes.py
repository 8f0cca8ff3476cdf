"""Read what became of the latest updates, guesses and replies, at a cost that no table's size raises.

Each query reads the newest rows of its table, and the rows that were the newest `OVERDUE_AFTER` ago. The second window
is needed in a crowd, where every row of the first is too young to be overdue.
"""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from sqlalchemy import Column, Connection, select

import emq
from codemojex.outbound.failures import is_ordinary
from codemojex.play.outbox.buttons import ButtonAction, read_tap
from codemojex.play.outbox.outbox import ANSWER_LOST
from codemojex.play.outbox.priority import Priority
from codemojex.store.schema import AnyRow, AnySelect, guesses, notices, poison, updates
from codemojex.store.statements import in_list
from codemojex.telemetry.outcomes import MAX_AGE, PEOPLE_JUDGED, Cause, Outcome

OVERDUE_AFTER = timedelta(minutes=2)

_WINDOW_ROWS = 500
# A row that is further in the future was written before the clock was set back.
_MAX_CLOCK_ERROR = timedelta(minutes=1)
_SNOWFLAKES_PER_MS = 1 << 22

_LOCKED = Cause(
    "their updates have been held for over two minutes, because another database session has locked the players",
    "end the `psql` session or the program that has an open transaction",
)
_UNQUEUED = Cause(
    "their guesses have not reached the queue for over two minutes",
    "check the bot's log, and that its account on the queue server may write to GUESS_QUEUE",
)
_UNSCORED = Cause(
    "their guesses have been in the queue for over two minutes without a score",
    "check the worker's log, and run `codemojex queue queues`",
)
_UNSENT = Cause(
    "their replies have been pending for over two minutes, as happens if Telegram keeps answering 429 or 5xx",
    "check the notifier's log and `codemojex notices list`, and stop any other program that uses this token",
)
_UNRENDERED = Cause(
    "the notifier cannot render their replies",
    "look for `card.render_failed` and `notice.render_failed` in its log; after an upgrade, roll back",
)
_UNCONFIRMED = Cause(
    "Telegram did not confirm their replies, although each was sent twice",
    "look for `send.reply_lost` in the notifier's log, and check the network and any proxy",
)
DELAYS = frozenset({_LOCKED, _UNQUEUED, _UNSCORED, _UNSENT})
"""The causes that stand for work that is overdue, rather than failed."""

Samples = Sequence[Sequence[Outcome]]
"""Lists of outcomes that are judged separately, so that a frequent request that works cannot hide one that fails."""


@dataclass(frozen=True, slots=True)
class Outcomes:
    """The outcomes at each stage. Work that is pending, but not yet overdue, has none."""

    updates: Samples
    guesses: Samples
    replies: Samples

    @classmethod
    def read(cls, tx: Connection, now: datetime) -> Outcomes:
        """Read the outcomes of the last hour. Groups are left out, except that their guesses must be scored too."""
        update_rows = _read_private_updates(tx, now)
        guess_rows = _read_windows(tx, _SELECT_GUESSES, guesses.c.id, now)
        notice_rows = _read_windows(tx, _SELECT_NOTICES, notices.c.id, now)
        return cls(
            _sample_updates(tx, update_rows, guess_rows, now),
            [list(_guess_outcomes(guess_rows, now))],
            _sample_replies(notice_rows, update_rows, now),
        )


def _read_private_updates(tx: Connection, now: datetime) -> list[AnyRow]:
    """Return the messages and taps in private chats, newest first."""
    rows: dict[int, AnyRow] = {}
    for end in (now + _MAX_CLOCK_ERROR, now - OVERDUE_AFTER):
        window = tx.execute(
            _SELECT_UPDATES.where(updates.c.seen_at.between(now - MAX_AGE, end)).limit(_WINDOW_ROWS)
        ).all()
        rows |= {row.update_id: row for row in window if (row.chat_id or 0) > 0}
        if len(window) < _WINDOW_ROWS:
            break
    return sorted(rows.values(), key=lambda row: row.at, reverse=True)


def _read_windows(tx: Connection, query: AnySelect, id: Column[str], now: datetime) -> list[AnyRow]:
    """Return both windows of a table whose time, labelled ``at``, has no index. Its ids sort by time instead."""
    newest = tx.execute(query.limit(1)).first()
    if newest is None or newest.at <= now - MAX_AGE:
        return []
    query = query.limit(_WINDOW_ROWS)
    rows = list(tx.execute(query))
    if len(rows) == _WINDOW_ROWS and rows[-1].at > now - OVERDUE_AFTER:
        # An id has the time of the machine that made it, which need not agree with the game's clock.
        rewind_ms = (rows[-1].at - (now - OVERDUE_AFTER)) // timedelta(milliseconds=1)
        snowflake = emq.parse(rows[-1].id).snowflake - rewind_ms * _SNOWFLAKES_PER_MS
        rows += tx.execute(query.where(id < emq.encode("JOB", max(snowflake, 0))))
    return [row for row in rows if row.at <= now + _MAX_CLOCK_ERROR]


def _sample_updates(
    tx: Connection, rows: Sequence[AnyRow], guess_rows: Sequence[AnyRow], now: datetime
) -> Samples:
    """Return the outcomes of all updates, of messages alone, and of the attempts to submit a guess in chat."""
    quarantined = _read_quarantined(tx, rows)
    all_updates, messages = [], []
    submissions = [Outcome(row.chat_id, row.at) for row in guess_rows if row.chat_id > 0 and not row.in_app]
    for row in rows:
        if row.outcome in ("handled", "refused"):
            outcome = Outcome(row.chat_id, row.at)
        elif row.outcome == "waiting" and now - row.at > OVERDUE_AFTER:
            outcome = Outcome(row.chat_id, row.at, _LOCKED)
        elif stored := quarantined.get(row.update_id):
            outcome = Outcome(row.chat_id, row.at, _quarantine_cause(stored.error))
            if _is_submit_tap(stored.raw):
                submissions.append(outcome)
        else:
            continue
        all_updates.append(outcome)
        if row.kind == "message":
            messages.append(outcome)
    return all_updates, messages, submissions


def _read_quarantined(tx: Connection, rows: Sequence[AnyRow]) -> dict[int, AnyRow]:
    """Return, by id, the latest quarantined message and tap of as many chats as the rule can count."""
    latest_ids: dict[tuple[int, str], int] = {}
    for row in rows:
        if row.outcome == "poison" and len(latest_ids) < 2 * PEOPLE_JUDGED:
            latest_ids.setdefault((row.chat_id, row.kind), row.update_id)
    if not latest_ids:
        return {}
    return {row.update_id: row for row in tx.execute(_SELECT_QUARANTINED, {"ids": [*latest_ids.values()]})}


def _quarantine_cause(error: str) -> Cause:
    # The stored text is the exception's `repr`. Its arguments may quote a player or a secret.
    error_type = error.partition("(")[0]
    return Cause(
        f"their updates failed with {error_type if error_type.isidentifier() else 'an error'}, and are quarantined",
        "read the errors in `codemojex updates list`. After a fix or a rollback, run `codemojex updates replay`, "
        "and restart the bot",
    )


def _is_submit_tap(raw: str) -> bool:
    with contextlib.suppress(
        ValueError, KeyError, TypeError
    ):  # it is a message, or is malformed or truncated
        tap = read_tap(json.loads(raw)["callback_query"]["data"])
        return tap is not None and tap.key is ButtonAction.SUBMIT
    return False


def _guess_outcomes(rows: Sequence[AnyRow], now: datetime) -> Iterator[Outcome]:
    for row in rows:
        if row.scored_at:
            yield Outcome(row.player_id, row.at)
        elif not row.dropped_at and now - row.at > OVERDUE_AFTER:
            yield Outcome(row.player_id, row.at, _UNSCORED if row.enqueued_at else _UNQUEUED)


def _sample_replies(rows: Sequence[AnyRow], update_rows: Sequence[AnyRow], now: datetime) -> Samples:
    """Return the outcomes of all replies, and of boards alone: whether they can be rendered, and edited after a tap.

    A reply is the result of a guess, or a notice that was written together with an update from its chat. Other notices
    go to people who may have left long ago, and can be pending for hours by design.
    """
    requests = {(row.chat_id, row.at) for row in update_rows}
    replies, boards = [], []
    for row in rows:
        is_in_app = row.sent_at and not row.sends
        if row.chat_id < 0 or is_in_app or not (row.guess_id or (row.chat_id, row.at) in requests):
            continue
        if outcome := _reply_outcome(row, now):
            replies.append(outcome)
            if row.card_id and (outcome.cause in (None, _UNRENDERED) or row.priority == Priority.DRAFT):
                boards.append(outcome)
    return replies, boards


def _reply_outcome(row: AnyRow, now: datetime) -> Outcome | None:
    if row.failure == ANSWER_LOST:
        return Outcome(row.chat_id, row.at, _UNCONFIRMED)
    if row.failure:
        fix = (
            "see `codemojex notices list --dropped`. If this began with an upgrade, roll back; otherwise check the bot "
            "in @BotFather, and TELEGRAM_API_URL. Once sending works, "
            "`codemojex notices retry CHAT` sends a chat's messages again"
        )
        cause = Cause(f"their replies failed with: {row.failure[:200]}", fix)
        return None if is_ordinary(row.failure) else Outcome(row.chat_id, row.at, cause)
    if row.sent_at:
        return Outcome(row.chat_id, row.at)
    if row.unreadable_by:
        return Outcome(row.chat_id, row.at, _UNRENDERED)
    # In a rush, the edit of a draft waits by design, because a toast has already shown the tap.
    is_overdue = row.priority == Priority.REPLY and now - row.at > OVERDUE_AFTER
    return Outcome(row.chat_id, row.at, _UNSENT) if is_overdue else None


_SELECT_UPDATES = select(
    *updates.c["update_id", "chat_id", "kind", "outcome"], updates.c.seen_at.label("at")
).order_by(updates.c.seen_at.desc())
_SELECT_QUARANTINED = select(*poison.c["update_id", "error", "raw"]).where(in_list(poison.c.update_id, "ids"))
_SELECT_GUESSES = select(
    *guesses.c["id", "player_id", "chat_id", "in_app", "enqueued_at", "scored_at", "dropped_at"],
    guesses.c.admitted_at.label("at"),
).order_by(guesses.c.id.desc())
_SELECT_NOTICES = select(
    *notices.c["id", "chat_id", "guess_id", "card_id", "priority", "sends", "sent_at", "failure"],
    notices.c.unreadable_by,
    notices.c.created_at.label("at"),
).order_by(notices.c.id.desc())
