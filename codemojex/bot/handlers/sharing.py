"""Handlers for ``/share`` and inline queries."""

from __future__ import annotations

import re
from functools import partial

from codemojex.bot.commands import command
from codemojex.bot.filters import Handler, InlineQueryHandler
from codemojex.bot.turn import Turn
from codemojex.game.refusals import UnknownArgument
from codemojex.play.actions import sharing
from codemojex.play.actions.sharing import SharedResult
from codemojex.play.actions.types import InlineAnswer, Touches
from codemojex.texts.deep_links import daily_link, share_link
from codemojex.texts.language import rows
from codemojex.texts.sharing import ShareFormat

_GAME_ID_OR_DATE = re.compile(r"(?P<id>[1-9][0-9]{0,17})|[0-9]{4}-[0-9]{2}-[0-9]{2}")


@command("share", touches=Touches.PLAYER, order=150, after_guesses=True)
def share(turn: Turn) -> None:
    """Show a result with a button that sends it to a friend. The arguments are a format, and a game id or a date."""
    share_format: ShareFormat | None = None
    game: int | str | None = None
    for argument, word in zip(turn.args, turn.words, strict=True):
        if word in set(ShareFormat):
            share_format = ShareFormat(word)
        elif match := _GAME_ID_OR_DATE.fullmatch(word):
            game = int(word) if match["id"] else word
        else:
            raise UnknownArgument("/share", argument, tuple(ShareFormat))
    result = sharing.share(turn.ctx, game)
    if result is None:
        turn.reply(turn.texts.share_not_yet())
    else:
        _show_result(turn, result, share_format)


def inline_query(turn: Turn) -> None:
    """Offer the player's last challenge, their daily result, and an invitation to the daily."""
    query, texts = turn.update.inline_query, turn.texts
    if query is None:
        return
    offers = [
        texts.offer_result(result.card, _link(turn, result, app=turn.links_open_app))
        for result in sharing.shareable(turn.ctx)
    ]
    invitation = texts.offer_puzzle(daily_link(turn.bot, app=turn.links_open_app))
    turn.answer(InlineAnswer(query.id, [*offers, invitation]))


def _show_result(turn: Turn, result: SharedResult, requested_format: ShareFormat | None) -> None:
    texts, card, link = turn.texts, result.card, _link(turn, result)
    share_format = requested_format or ShareFormat.MARKS
    summary = partial(texts.shared, card, challenge=result.challenge_code is not None)
    text = rows(summary(words=share_format is not ShareFormat.MARKS), link)
    # A share link can carry only text, so the Send button under a picture shares the marks as text.
    markup = texts.share_menu(
        card, summary(words=share_format is ShareFormat.WORDS), link, share_format, in_words=texts.in_words
    )
    if share_format is ShareFormat.PICTURE:
        turn.send_picture({"text": text, "card": texts.picture(card), "markup": markup})
    elif requested_format is None:  # the button is on another message, which must not be overwritten
        turn.reply(text, markup)
    else:
        turn.show(text, markup)


def _link(turn: Turn, result: SharedResult, *, app: bool = False) -> str:
    return share_link(turn.bot, result.challenge_code, result.friend_token, app=app)


def handlers() -> list[Handler]:
    """Return the handler for inline queries."""
    return [InlineQueryHandler(inline_query)]
