"""Check that the guess in each Telegram update was admitted exactly once."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from sqlalchemy import exists, select

from codemojex.audit.check import (
    Check,
    ago,
    guesses_where,
    guesses_with_games_where,
    has_duplicate,
    is_overdue,
)
from codemojex.audit.slices import Scope
from codemojex.store.predicates import is_waiting
from codemojex.store.schema import (
    games,
    guesses,
    poison,
    updates,
)

NOT_QUEUED = "not_queued_in_time"

# Retention always keeps rows in `updates` for longer than this.
_UPDATE_RETENTION_CUTOFF = ago(timedelta(hours=24))


def admission_checks() -> Iterator[Check]:
    yield Check(
        "message_admitted_twice",
        "A message produces at most one guess.",
        guesses_where(has_duplicate(guesses.c.chat_id, guesses.c.message_id)),
        enforced_by="uq_guesses_chat_id_message_id",
    )
    yield Check(
        "number_given_twice",
        "A player's guesses in a game have distinct numbers.",
        guesses_where(has_duplicate(guesses.c.game_id, guesses.c.player_id, guesses.c.number)),
        enforced_by="uq_guesses_game_id_player_id_number",
    )
    yield Check(
        "order_unclear",
        "A game's guesses have distinct positions in the admission order.",
        guesses_where(has_duplicate(guesses.c.game_id, guesses.c.ordinal)),
        enforced_by="uq_guesses_game_id_ordinal",
    )
    yield Check(
        "over_the_limit",
        "No player has more guesses than the game allows.",
        guesses_with_games_where(guesses.c.number > games.c.guess_limit),
    )
    yield Check(
        "admitted_after_the_end",
        "No guess is admitted after its game has closed.",
        guesses_with_games_where(guesses.c.admitted_at > games.c.closed_at),
    )
    yield Check(
        "guess_without_its_update",
        "Every guess has a record of the update that delivered it.",
        guesses_where(
            guesses.c.update_id.is_not(None),
            guesses.c.admitted_at > _UPDATE_RETENTION_CUTOFF,
            ~exists().where(updates.c.update_id == guesses.c.update_id),
        ),
    )
    yield Check(
        "poison_not_recorded",
        "Every failed update is stored for inspection.",
        select(updates.c.update_id).where(
            updates.c.outcome == "poison", ~exists().where(poison.c.update_id == updates.c.update_id)
        ),
    )
    yield Check(
        NOT_QUEUED,
        "Every admitted guess is enqueued within ten minutes.",
        guesses_where(
            is_waiting(),
            guesses.c.enqueued_at.is_(None),
            guesses.c.scored_at.is_(None),
            is_overdue(guesses.c.admitted_at),
        ),
        Scope.WHOLE,
    )
