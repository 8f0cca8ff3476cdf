"""Ask for a hint, or turn off the tips for newcomers."""

from __future__ import annotations

from datetime import timedelta

from codemojex.game.pins import with_hints
from codemojex.game.refusals import HintJustGiven
from codemojex.play.actions.action import action
from codemojex.play.aids import drafts, hints
from codemojex.play.aids.hints import Hint
from codemojex.play.context import Context
from codemojex.play.context.rate_limits import RateLimitKind
from codemojex.play.outbox import kinds, once, payloads
from codemojex.play.rooms import rooms
from codemojex.play.rooms.games import GameView

# The card may be redrawn between the halves of a double tap, so even its new button waits this long after a hint.
_DOUBLE_TAP_WINDOW = timedelta(seconds=1.5)
# Taps have no date, and Telegram keeps an undelivered one for this long.
_DELAYED_TAP_WINDOW = timedelta(seconds=150)


@action()
def ask(ctx: Context, game_id: int | None = None, position: int | None = None) -> Hint | None:
    """Reveal a symbol and its position in the player's private chat. See `hints.ask` for refusals.

    Args:
        game_id: the game; by default the one that the player's guesses go to.
        position: the result of the hint's search, if the caller has already run it and charged `RateLimitKind.HINT`.

    Returns:
        None, without spending a hint, if the player asks in a group and has no private chat with the bot.
    """
    game = ctx.current_game() if game_id is None else ctx.game(game_id)[0]
    return _give(ctx, game, position)


@action()
def tap(ctx: Context, game_id: int, shown_count: int | None) -> Hint | None:
    """Like `ask`, for a card's Hint button.

    Args:
        shown_count: the number of hints that the card showed, if the button says.

    Raises:
        HintJustGiven: the tap repeats the one that took the player's latest hint.
    """
    game = ctx.game(game_id)[0]
    # Finding the player locks their row, so the second tap sees the hint that the first one took.
    times = hints.times_asked(ctx.tx, game.id, ctx.player_id())
    window = _DOUBLE_TAP_WINDOW if shown_count in (None, len(times)) else _DELAYED_TAP_WINDOW
    if game.open and 0 < len(times) < hints.MAX_HINTS and abs(ctx.now - times[-1]) < window:
        ctx.redraw(game)  # a hint from the Mini App has left the card outdated
        raise HintJustGiven
    return _give(ctx, game)


def _give(ctx: Context, game: GameView, position: int | None = None) -> Hint | None:
    player_id, is_private = ctx.player_id(), ctx.actor.private
    if not (is_private or ctx.actor.in_app) and not rooms.has_private_chat(ctx.tx, player_id):
        return None
    player = ctx.resume(game)
    earlier_hints = hints.revealed_symbols(ctx.tx, game.id, player.id)
    if position is None and len(earlier_hints) < hints.MAX_HINTS:
        ctx.session.rates.charge(player.id, [RateLimitKind.HINT], ctx.at)
    earlier_slots = with_hints(drafts.load_pins(ctx.tx, game, player.id), earlier_hints)
    hint = hints.ask(ctx.tx, game, player, ctx.now, ctx.today, position, earlier_slots)
    drafts.place_hint(ctx.tx, game, player.id, hint, earlier_slots)
    data = payloads.Hint(
        symbol=hint.symbol,
        position=hint.position,
        number=hint.number,
        left=hint.remaining_count,
        mode=str(game.mode),
        in_group=not is_private,
    )
    if not is_private:
        data["group"] = ctx.actor.chat.title or ""
    ctx.write(kinds.HINT.to(player.id, data, player_id=player.id, game_id=game.id))
    ctx.redraw(game)
    return hint


@action()
def skip_tips(ctx: Context) -> None:
    """Stop showing the player tips for newcomers."""
    once.record_if_new(ctx.tx, ctx.player().id, once.NO_TIPS_SUBJECT, ctx.now)
    game = ctx.running(ctx.target_room())
    if game is not None:
        ctx.redraw(game)
