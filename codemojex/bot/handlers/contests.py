"""Handlers for ``/daily``, ``/join`` and ``/leave`` in a group, and for ``/daily leave`` in a private chat."""

from __future__ import annotations

import re

from codemojex.bot.commands import only_in_private
from codemojex.bot.turn import Turn
from codemojex.play.actions import contests
from codemojex.texts import times
from codemojex.texts.deep_links import daily_link, parse_post_link
from codemojex.texts.markup import to_plain_text
from codemojex.texts.steps import PLAY_AND_JOIN_COMMAND, POST_COMMAND

_GROUP_ID = re.compile(r"-[1-9][0-9]{0,17}")


def answer_in_group(turn: Turn) -> None:
    """Send the group's daily post, or handle its buttons.

    A channel's comments cannot hold a post, so they get only a link.
    """
    ctx = turn.ctx
    if turn.words == ["join"] and not ctx.actor.post_id:
        contests.join(ctx, turn.message.message_id)
        _confirm(turn, "contest-joined")
    elif turn.words == ["leave"]:
        _confirm(turn, "contest-left" if contests.leave(ctx, ctx.actor.chat.id) else "contest-not-member")
    elif ctx.actor.post_id and turn.pressed is None:
        turn.reply(turn.texts.daily_in_group(daily_link(turn.bot)))
    elif ctx.actor.post_id:
        turn.toast(link=daily_link(turn.bot))
    elif turn.pressed is not None and turn.text != POST_COMMAND:
        _play(turn, turn.pressed.message_id)
    elif turn.pressed is None and turn.args:
        _offer_for_arguments(turn)
    else:
        contests.post(ctx, by_button=turn.pressed is not None)
        turn.toast(to_plain_text(turn.texts.say("contest-posted")))


def _play(turn: Turn, message_id: int) -> None:
    """Lead the player to the puzzle, and list them for as long as the message with the button has promised."""
    if turn.text == PLAY_AND_JOIN_COMMAND:
        contests.play(turn.ctx, message_id)
    else:  # old buttons in players' chats: "/daily play" under an offer, and "/daily" under a post
        contests.play_once(turn.ctx, None if turn.words == ["play"] else message_id)
    turn.toast(link=daily_link(turn.bot))


def _offer_for_arguments(turn: Turn) -> None:
    """Answer ``/daily`` with words that are meant for the settings or for the private chat, or that may be a guess."""
    words = times.translate_keywords(turn.args)
    if words[:1] in (["remind"], ["zone"], ["clock"]):
        turn.reply(turn.texts.reminders_in_private(daily_link(turn.bot)))
    elif words in (["off"], ["usual"]) or times.read_time(words):  # "on" is a synonym of "usual"
        turn.reply(*turn.texts.contest_offer("schedule"))
    else:
        turn.reply(*turn.texts.contest_offer("play"))


def offer_to_join(turn: Turn) -> None:
    """Answer ``/join`` in a group. With a code, it is about a friends' room."""
    if turn.args or turn.ctx.actor.post_id:
        only_in_private(turn)
    else:
        turn.reply(*turn.texts.contest_offer("join"))


def offer_to_leave(turn: Turn) -> None:
    """Answer ``/leave`` in a group. Leaving deletes the player's wins, so it takes a tap."""
    turn.reply(*turn.texts.contest_offer("leave"))


def answer_guess_at_post(turn: Turn) -> bool:
    """Lead a player who has replied to a daily post with a guess to its puzzle. Return False for any other guess."""
    quoted = turn.message.reply_to_message
    if turn.private or turn.quiet or quoted is None or not contests.is_post(turn.ctx, quoted.message_id):
        return False
    turn.reply(*turn.texts.contest_offer("play"))
    return True


def warn_if_left_out(turn: Turn, payload: str) -> None:
    """Tell a player how to join, if a post's link has led them here through the Mini App without listing them."""
    if (link := parse_post_link(payload)) is not None and contests.is_left_out(turn.ctx, link.token):
        turn.reply(turn.texts.say("contest-left-out"))


def leave(turn: Turn, argument: str) -> None:
    """Leave the contest of the group whose id is ``argument``, if any, and offer to leave the others."""
    has_left = bool(_GROUP_ID.fullmatch(argument)) and contests.leave(turn.ctx, int(argument))
    turn.show(*turn.texts.contest_menu(contests.memberships(turn.ctx), has_left=has_left))


def _confirm(turn: Turn, key: str) -> None:
    if turn.pressed is None:
        turn.reply(turn.texts.say(key))
    else:
        turn.toast(to_plain_text(turn.texts.say(key)), alert=True)
