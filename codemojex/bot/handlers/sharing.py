"""``/share`` and inline queries."""

from __future__ import annotations

import re
from enum import StrEnum
from typing import Any

from codemojex.bot.commands import command
from codemojex.bot.deep_links import bot_link, challenge_link, daily_link
from codemojex.bot.filters import Handler, InlineQueryHandler
from codemojex.bot.turn import Turn
from codemojex.game.refusals import UnknownArgument
from codemojex.play.actions import sharing
from codemojex.play.actions.sharing import Shared
from codemojex.play.actions.types import FinishedGame, Offers, SharedDaily
from codemojex.texts import Texts
from codemojex.texts.markup import Html

_MAX_PICTURE_ROWS = 12
_GAME_ID = re.compile(r"[1-9][0-9]{0,17}")


class ShareFormat(StrEnum):
    """How a result is shown."""

    MARKS = "marks"
    WORDS = "words"
    PICTURE = "picture"


@command("share", order=150, players_only=True)
def share(turn: Turn) -> None:
    """Show a result with a button that sends it to a friend. The arguments are a format and a game id."""
    look, game_id = None, None
    for typed, word in zip(turn.args, turn.words, strict=True):
        if word in set(ShareFormat):
            look = ShareFormat(word)
        elif _GAME_ID.fullmatch(word):
            game_id = int(word)
        else:
            raise UnknownArgument("/share", typed)
    shared = sharing.share(turn.ctx, game_id)
    if shared is None:
        turn.reply(turn.texts.share_not_yet())
    else:
        _show(turn, shared, look)


def inline_query(turn: Turn) -> None:
    """Offer the player's last challenge, their daily result, and an invitation to the daily."""
    query, texts = turn.update.inline_query, turn.texts
    if query is None:
        return
    offers = [
        texts.offer_daily(each.result, _link(turn, each))
        if isinstance(each.result, SharedDaily)
        else texts.offer_game(each.result, _link(turn, each))
        for each in sharing.shareable(turn.ctx)
    ]
    turn.answer(Offers(query.id, [*offers, texts.offer_puzzle(daily_link(turn.bot))]))


def _show(turn: Turn, shared: Shared, asked: ShareFormat | None) -> None:
    result, link, look = shared.result, _link(turn, shared), asked or ShareFormat.MARKS
    summary = turn.texts.shared(result, words=look is not ShareFormat.MARKS)
    game_id = None if isinstance(result, SharedDaily) else result.game.id
    text, markup = Html(f"{summary}\n{link}"), turn.texts.share_menu(summary, link, game_id, look)
    if look is ShareFormat.PICTURE:
        turn.send("picture", {"text": text, "card": _picture(turn.texts, result), "markup": markup})
    elif asked is None:  # a button without a format is under a message that must stay
        turn.reply(text, markup)
    else:
        turn.show(text, markup)


def _link(turn: Turn, shared: Shared) -> str:
    if isinstance(shared.result, SharedDaily):
        return daily_link(turn.bot)
    return (
        bot_link(turn.bot)
        if shared.challenge_code is None
        else challenge_link(turn.bot, shared.challenge_code)
    )


def _picture(texts: Texts, result: SharedDaily | FinishedGame) -> dict[str, Any]:
    """Return the data that `outbound.pictures` draws."""
    if isinstance(result, SharedDaily):
        places, limit, note = result.places, result.limit, texts.short_day(result.day)
    else:
        places, limit, note = result.game.places, result.game.guess_limit, ""
    rows = result.guesses[-_MAX_PICTURE_ROWS:]
    return {"rows": rows, "places": places, "limit": limit, "cracked": result.cracked, "note": note}


def handlers() -> list[Handler]:
    """Return the handler for inline queries."""
    return [InlineQueryHandler(inline_query)]
