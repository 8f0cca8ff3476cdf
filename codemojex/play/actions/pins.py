"""Pin symbols to positions in the player's current game. Each action returns the resulting pins."""

from __future__ import annotations

from codemojex.game import words
from codemojex.game.pins import Slots
from codemojex.game.refusals import BadPosition, NotOnKeyboard
from codemojex.game.words import Vocabulary
from codemojex.play.actions.action import action
from codemojex.play.aids import drafts
from codemojex.play.context import Context
from codemojex.play.rooms.games import GameView


@action()
def show(ctx: Context) -> Slots:
    """Redraw the player's card, and return their current pins."""
    game = ctx.current_game()
    ctx.redraw(game)
    return drafts.load_pins(ctx.tx, game, ctx.actor.id)


@action()
def pin(ctx: Context, position: str, symbol: str, vocabulary: Vocabulary) -> Slots:
    """Keep a symbol at a position in later guesses. See `drafts.pin` for refusals.

    Args:
        position, symbol: as the player typed them; what they mean depends on the game.
    """
    game = ctx.current_game()
    place, emoji = (
        _parse_position(position, game),
        words.parse_symbol(symbol, game.keyboard.chars, vocabulary),
    )
    if emoji.isalpha():  # an unknown name, rather than several symbols
        raise NotOnKeyboard(emoji)
    slots = drafts.pin(ctx.tx, game, ctx.player_in(game), place, emoji, ctx.moved_at)
    ctx.redraw(game)
    return slots


@action()
def unpin(ctx: Context, position: str | None = None) -> Slots:
    """Unpin one position, or all positions if ``position`` is None."""
    game = ctx.current_game()
    slots = drafts.unpin(
        ctx.tx, game, ctx.player_in(game), None if position is None else _parse_position(position, game)
    )
    ctx.redraw(game)
    return slots


def _parse_position(position: str, game: GameView) -> int:
    if not (position.isascii() and position.isdigit() and len(position) <= 2):
        raise BadPosition(position, game.places)
    return int(position)
