"""Check that each notice is sent once and never too early."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from sqlalchemy import exists, or_, select

from codemojex.audit.check import (
    GRACE_PERIOD,
    Check,
    ago,
    guesses_where,
    is_daily,
    is_notice_retained,
    is_overdue,
    notices_where,
)
from codemojex.audit.slices import Scope
from codemojex.play.outbox import kinds
from codemojex.play.outbox.kinds import Trait
from codemojex.play.outbox.outbox import MAX_SENDS, PENDING
from codemojex.play.people.pseudonyms import MIN_CHAT_ID
from codemojex.store.predicates import IS_OPEN, is_crack, is_waiting
from codemojex.store.schema import AnySelect, games, guesses, notices

# How long a notice may stay unsent. This must be longer than Telegram's rate limiting can delay a chat's messages.
NOTICE_GRACE_PERIOD = timedelta(hours=1)
_OVERDUE_CUTOFF, _FUTURE_CUTOFF = ago(NOTICE_GRACE_PERIOD), ago(-GRACE_PERIOD)

_other = notices.alias("other")


def notice_checks() -> Iterator[Check]:
    notice_matches_guess = notices.c.guess_id == guesses.c.id
    yield Check(
        "scored_without_a_notice",
        "Every scored guess has a notice within ten minutes.",
        guesses_where(
            is_waiting(),
            is_overdue(guesses.c.scored_at),
            ~exists().where(notice_matches_guess),
        ),
        Scope.WHOLE,
    )
    yield Check(
        "told_without_a_message",
        "A guess is marked as delivered only if its notice was sent.",
        guesses_where(
            guesses.c.told_at.is_not(None),
            ~exists().where(notice_matches_guess, notices.c.sent_at.is_not(None)),
            is_notice_retained(),
        ),
    )
    yield Check(
        "sent_but_not_told",
        "A guess whose notice was sent is marked as delivered.",
        guesses_where(
            guesses.c.told_at.is_(None), exists().where(notice_matches_guess, notices.c.sent_at.is_not(None))
        ),
    )
    yield Check(
        "dropped_without_a_reason",
        "A guess whose result was dropped has a notice that records the reason.",
        guesses_where(
            guesses.c.dropped_at.is_not(None),
            guesses.c.told_at.is_(None),
            ~exists().where(notice_matches_guess, notices.c.failure.is_not(None)),
            is_notice_retained(),
        ),
    )
    yield Check(
        "told_by_two_notices",
        "A guess has at most one result notice.",
        notices_where(
            notices.c.guess_id.is_not(None),
            exists().where(_other.c.guess_id == notices.c.guess_id, _other.c.id != notices.c.id),
        ),
        enforced_by="uq_notices_guess_id",
    )
    yield Check(
        "sent_too_often",
        "A message is resent only if Telegram's reply was lost, and at most once.",
        notices_where(notices.c.sends > MAX_SENDS),
    )
    yield Check(
        "not_told_in_time",
        "Every pending message is sent within an hour.",
        notices_where(
            PENDING,
            notices.c.created_at < _OVERDUE_CUTOFF,
        ),
    )
    yield Check(
        "sending_since_the_future",
        "No send attempt has a start time in the future, which would prevent it from timing out.",
        notices_where(PENDING, notices.c.sending_at > _FUTURE_CUTOFF),
    )
    yield Check(
        "waits_for_nobody",
        "No message is pending for a player whose data was deleted.",
        notices_where(PENDING, notices.c.chat_id < MIN_CHAT_ID),
    )
    yield Check("told_too_early", "No notice reveals an open game's secret.", _premature_notices())


def _premature_notices() -> AnySelect:
    """Select notices of open games that announce the ending, contain the nonce, or report a correct guess.

    A correct guess in a daily puzzle is exempt, because it is reported immediately, and only to its player.
    """
    reveals_secret = notices.c.kind.in_(kinds.names_with_trait(Trait.REVEALS_SECRET))
    is_for_crack = exists().where(guesses.c.id == notices.c.guess_id, is_crack())
    return (
        select(notices.c.id)
        .join(games, games.c.id == notices.c.game_id)
        .where(
            games.c.state == IS_OPEN,
            or_(reveals_secret, notices.c.data.contains(games.c.nonce), is_for_crack & ~is_daily()),
        )
    )
