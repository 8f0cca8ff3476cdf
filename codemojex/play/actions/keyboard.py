"""Use the buttons on a game's card: compose a draft, submit it, and turn the pages of a group's board.

Each action raises `NoSuchGame` or `NotYourGame` unless the actor may play the game.
"""

from __future__ import annotations

from dataclasses import dataclass

from codemojex.game.consistency import DraftCheck, check_draft
from codemojex.game.pins import Slots
from codemojex.play.actions.action import action
from codemojex.play.actions.guesses import SubmittedGuess, admit
from codemojex.play.admission.guesses import Source
from codemojex.play.aids import drafts, hints
from codemojex.play.context import Context
from codemojex.play.context.rate_limits import RateLimitKind
from codemojex.play.outbox import cards
from codemojex.play.outbox.priority import Priority
from codemojex.play.people import preferences

MAX_PAGE_NUMBER = 1_000_000


@dataclass(frozen=True, slots=True)
class ComposedDraft:
    """A draft: the symbols chosen so far, which fill the positions that no pin or hint has taken.

    Attributes:
        check: the check of a complete draft in a group, whose shared board cannot show it.
    """

    symbols: tuple[str, ...]
    pins: Slots
    check: DraftCheck | None = None


@action(cost=(RateLimitKind.TAP,))
def edit_draft(ctx: Context, game_id: int, key: drafts.Key, version: int | None) -> ComposedDraft:
    """Add a symbol to the player's draft, or remove some. See `drafts.tap` for arguments and refusals."""
    game, _ = ctx.game(game_id)
    player = ctx.player_in(game)
    draft = drafts.tap(ctx.tx, game, player, key, version, ctx.now)
    ctx.redraw(game, Priority.DRAFT, draft.gap_s)
    slots = drafts.fixed_slots(ctx.tx, game, player.id)
    guess = None if ctx.actor.private else drafts.complete_draft(draft.symbols, slots)
    if guess is None or preferences.chosen(ctx.tx, player.id).get("check") == "off":
        return ComposedDraft(draft.symbols, slots)
    return ComposedDraft(
        draft.symbols, slots, check_draft(guess, hints.visible_results(ctx.tx, game, player.id))
    )


@action(cost=(RateLimitKind.TAP,))
def submit_draft(
    ctx: Context, game_id: int, version: int | None, update_id: int | None = None
) -> SubmittedGuess:
    """Submit the draft with the player's pins, and replace it with an empty draft that has the next version number.

    Raises:
        StaleDraft: this version was already submitted.
        GuessRefused: the draft is incomplete, or `Guesses.submit` refused it.
    """
    game, room = ctx.game(game_id)
    symbols, draft = drafts.build_guess(ctx.tx, game, ctx.player_in(game), version)
    thread_id = ctx.actor.thread_id if ctx.actor.private else room.thread_id
    source = Source(ctx.actor.chat.id, draft.message_id, ctx.now, thread_id, update_id)
    submitted_guess = admit(ctx, game, symbols, source)
    drafts.start_next_version(ctx.tx, draft)
    ctx.redraw(game, Priority.DRAFT)  # usually the guess's result redraws the card before this does
    return submitted_guess


@action(cost=(RateLimitKind.TAP,))
def turn_page(ctx: Context, game_id: int, page: int) -> None:
    """Show a page of the card in the actor's chat; ``page`` is clamped to `MAX_PAGE_NUMBER`.

    In a group, page 1 has the newest guesses. In a private chat, page 1 is the keyboard and page 2 the More menu.
    """
    game, _ = ctx.game(game_id)
    page = max(1, min(page, MAX_PAGE_NUMBER))
    ctx.announce(*cards.show_page(ctx.tx, ctx.rules.mint, ctx.now, game.id, ctx.actor.chat.id, page))
