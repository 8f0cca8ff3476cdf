"""Ask for a hint, or turn off the tips for newcomers."""

from __future__ import annotations

from codemojex.game.pins import with_hints
from codemojex.play.actions.action import action
from codemojex.play.aids import drafts, hints
from codemojex.play.aids.hints import Hint
from codemojex.play.context import Context
from codemojex.play.context.rate_limits import RateLimitKind
from codemojex.play.outbox import kinds, once, payloads
from codemojex.play.rooms import rooms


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
