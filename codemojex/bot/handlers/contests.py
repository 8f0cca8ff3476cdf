"""Handlers for ``/daily`` in a group, and for ``/daily leave`` in a private chat."""

from __future__ import annotations

import re

from codemojex.bot.turn import Turn
from codemojex.play.actions import contests
from codemojex.texts.deep_links import daily_link
from codemojex.texts.markup import to_plain_text

_GROUP_ID = re.compile(r"-[1-9][0-9]{0,17}")


def answer_in_group(turn: Turn) -> None:
    """Send the group's daily post, or handle its buttons: Play leads to the private chat, and Join lasts.

    Reminders are private, and a channel's comments cannot hold a post, so those get only a link.
    """
    ctx, link = turn.ctx, daily_link(turn.bot)
    if turn.words == ["join"] and not ctx.actor.post_id:
        contests.join(ctx, turn.message.message_id)
        _confirm(turn, "contest-joined")
    elif turn.words == ["leave"]:
        _confirm(turn, "contest-left" if contests.leave(ctx, ctx.actor.chat.id) else "contest-not-member")
    elif turn.pressed is not None:
        contests.enter_post(ctx, turn.pressed.message_id)
        turn.toast(link=link)
    elif turn.args or ctx.actor.post_id:
        turn.reply(turn.texts.daily_in_group(link))
    else:
        contests.post(ctx)


def leave(turn: Turn, argument: str) -> None:
    """Leave the contest of the group whose id is ``argument``, if any, and offer to leave the others."""
    has_left = bool(_GROUP_ID.fullmatch(argument)) and contests.leave(turn.ctx, int(argument))
    turn.show(*turn.texts.contest_menu(contests.memberships(turn.ctx), has_left=has_left))


def _confirm(turn: Turn, key: str) -> None:
    if turn.pressed is None:
        turn.reply(turn.texts.say(key))
    else:
        turn.toast(to_plain_text(turn.texts.say(key)), alert=True)
