"""The handler for ``/friends``, and the offer to compare that a friend's link makes."""

from __future__ import annotations

import re
from collections.abc import Sequence

from codemojex.bot.commands import Menu, command, only_in_private
from codemojex.bot.turn import Turn
from codemojex.game.refusals import UnknownArgument
from codemojex.play.actions import friends
from codemojex.play.actions.friends import Addition
from codemojex.play.actions.types import Touches
from codemojex.texts.deep_links import daily_link

_GAME_ID = re.compile(r"[1-9][0-9]{0,17}")
_TYPED_ARGUMENTS = ("invite", "edit")


def _touches(arguments: Sequence[str]) -> Touches:
    only_looks_or_invites = not arguments or arguments[0].lower() in _TYPED_ARGUMENTS
    return Touches.PLAYER if only_looks_or_invites else Touches.OTHERS


@command(
    "friends",
    touches=_touches,
    menu=Menu.PRIVATE,
    order=25,
    in_groups=only_in_private,
    after_guesses=True,
    completions={"": (_TYPED_ARGUMENTS,)},
)
def friends_(turn: Turn) -> None:
    """Compare today's daily with the player's friends. ``invite`` shows their link, and ``edit`` removes friends.

    The other arguments are sent by buttons.
    """
    ctx, texts = turn.ctx, turn.texts
    match turn.words:
        case []:
            turn.show(*texts.friends_menu(friends.review(ctx)))
        case ["invite"] | ["invite", "new"]:
            is_replaced = turn.words[-1] == "new"
            link = daily_link(turn.bot, friends.link_token(ctx, replace=is_replaced), app=turn.links_open_app)
            turn.show(*texts.friend_link_menu(link, is_replaced=is_replaced))
        case ["edit"] | ["remove"]:
            turn.show(*texts.edit_friends_menu(friends.overview(ctx)))
        case ["remove", key]:
            removed_contact = friends.remove(ctx, key)
            turn.show(*texts.edit_friends_menu(friends.overview(ctx), removed_contact))
        case ["accept", token]:
            _accept(turn, token.upper())
        case ["add", key]:
            _show_addition(turn, friends.add(ctx, key))
        case ["rival", game_id] if _GAME_ID.fullmatch(game_id):
            _show_addition(turn, friends.add_rival(ctx, int(game_id)))
        case _:
            raise UnknownArgument("/friends", " ".join(turn.args), _TYPED_ARGUMENTS)


def offer_comparison(turn: Turn, token: str) -> None:
    """Offer to compare with the sender of a link, or say that the link no longer works."""
    offer = friends.open_link(turn.ctx, token)
    if offer.sender is not None:
        turn.reply(*turn.texts.friend_offer(offer.sender, token, turn.ctx.rules.app_url))
    elif not offer.is_valid:
        turn.reply(turn.texts.friend_unavailable())


def _accept(turn: Turn, token: str) -> None:
    """Accept a link's offer. A forwarded message is not the player's consent, so it only repeats the offer."""
    if turn.forwarded and (sender := friends.inspect_link(turn.ctx, token).sender) is not None:
        turn.reply(*turn.texts.friend_offer(sender, token, turn.ctx.rules.app_url))
    else:
        _show_addition(turn, friends.accept_link(turn.ctx, token))


def _show_addition(turn: Turn, addition: Addition | None) -> None:
    texts, view = turn.texts, friends.overview(turn.ctx)
    headline = texts.friend_unavailable() if addition is None else texts.friend_added(addition, view.results)
    turn.show(*texts.friends_menu(view, headline))
