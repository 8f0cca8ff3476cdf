"""Check pins, notes, hints and coaching. Hints are compared with the secret in SQL, so no secret is loaded."""

from __future__ import annotations

from collections.abc import Iterator

from sqlalchemy import ColumnElement, exists, func, or_, select

from codemojex.audit.check import (
    Check,
)
from codemojex.play.aids.hints import MAX_HINTS
from codemojex.store.schema import (
    AnySelect,
    coachings,
    finishes,
    games,
    hints,
    notes,
    pins,
)

_pin, _hint = pins.alias("pin"), hints.alias("hint")


def aid_checks() -> Iterator[Check]:
    yield Check(
        "pin_impossible",
        "A symbol that a player pinned is valid, has a valid position, and is pinned only once.",
        _games_with_pins(
            or_(
                ~games.c.keyboard.contains(pins.c.symbol),
                func.length(pins.c.symbol) != 1,
                ~pins.c.position.between(1, func.length(games.c.secret)),
                exists().where(
                    _pin.c.game_id == pins.c.game_id,
                    _pin.c.player_id == pins.c.player_id,
                    _pin.c.symbol == pins.c.symbol,
                    _pin.c.position != pins.c.position,
                ),
            )
        ),
    )
    yield Check(
        "notes_invalid",
        "A player's notes have one entry for each position of the code.",
        select(notes.c.game_id)
        .join(games, games.c.id == notes.c.game_id)
        .where(func.length(notes.c.locked) != func.length(games.c.secret))
        .distinct(),
    )
    yield Check(
        "too_many_hints",
        "A player has at most two hints in a game, numbered 1 and 2.",
        _games_with_hints(~hints.c.number.between(1, MAX_HINTS)),
    )
    yield Check(
        "hint_untrue",
        "A hint is a symbol of the secret, in its true position, that the player has not already been given.",
        _games_with_hints(
            or_(
                ~games.c.secret.contains(hints.c.symbol),
                func.length(hints.c.symbol) != 1,
                # Both conditions are null, and so pass, for a hint without a position.
                hints.c.position < 1,  # SQLite counts a negative position from the end
                func.substr(games.c.secret, hints.c.position, 1) != hints.c.symbol,
                exists().where(
                    _hint.c.game_id == hints.c.game_id,
                    _hint.c.player_id == hints.c.player_id,
                    _hint.c.symbol == hints.c.symbol,
                    _hint.c.number != hints.c.number,
                ),
            )
        ),
    )
    # Earlier releases left coached games unrated. Their rating change (`moved`) is null, so they pass this check.
    was_coached = exists().where(
        coachings.c.game_id == finishes.c.game_id,
        coachings.c.player_id == finishes.c.player_id,
        coachings.c.helped,
    )
    yield Check(
        "coached_gain",
        "A game in which the coach helped does not raise the player's rating.",
        select(finishes.c.game_id).where(finishes.c.moved > 0, was_coached).distinct(),
    )


def _games_with_pins(condition: ColumnElement[bool]) -> AnySelect:
    query = select(pins.c.game_id).join(games, games.c.id == pins.c.game_id).where(condition)
    return query.distinct()


def _games_with_hints(condition: ColumnElement[bool]) -> AnySelect:
    query = select(hints.c.game_id).join(games, games.c.id == hints.c.game_id).where(condition)
    return query.distinct()
