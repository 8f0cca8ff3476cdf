"""The puzzle of the day: begun in private, shown to friends anywhere.

What friends are shown: results without a symbol, the same code as a challenge, and offers in any chat.
"""

from __future__ import annotations

import secrets as dice
from collections.abc import Sequence

from telegram import Message, Update, User

from codemojex.bot.deep_links import daily_link
from codemojex.bot.filters import GROUP, PRIVATE, Handler, InlineQueryHandler, command, parts
from codemojex.bot.handlers import games
from codemojex.bot.handlers.sharing import (
    offer,
    share,
)
from codemojex.bot.turn import Turn
from codemojex.game.calendar import local_day, read_clock
from codemojex.game.refusals import UnknownArgument
from codemojex.play.daily import daily as daily_
from codemojex.play.daily import posts, reminders
from codemojex.texts.options import of_daily


def daily(update: Update, turn: Turn) -> None:
    """Begin the puzzle of the day, or go on with it; or choose when to be reminded of it."""
    message, user = parts(update)
    if not turn.args:
        begin(message, user, turn)
        return
    turn.player(user)
    turn.room(message.chat)
    _choose(user.id, turn.args, turn)
    chosen = reminders.chosen(turn.tx, user.id, turn.now, turn.rules.tz)
    turn.show(message, turn.texts.reminder_chosen(chosen), turn.texts.reminder_choices(chosen))


def _choose(player_id: int, words: Sequence[str], turn: Turn) -> None:
    """Do what `remind 20:00`, `remind usual`, `remind off` or `clock 21:05` says; `remind` alone changes nothing.

    Raises:
        UnknownArgument: it says none of these.
    """
    tx, now, tz = turn.tx, turn.now, turn.rules.tz
    match [of_daily(word) for word in words]:
        case ["remind"]:
            return
        case ["remind", "off"]:
            reminders.stop(tx, player_id)
        case ["remind", "usual"]:
            reminders.choose(tx, player_id, None, now, tz)
        case ["remind", time] if (minute := read_clock(time)) is not None:
            reminders.choose(tx, player_id, minute, now, tz)
        case ["clock", time] if (minute := read_clock(time)) is not None:
            reminders.set_clock(tx, player_id, minute, now, tz)
        case _:
            raise UnknownArgument("/daily", " ".join(words), turn.texts.daily_options())


def begin(message: Message, user: User, turn: Turn) -> None:
    """Have the person's plain guesses go to the puzzle of the day of this message."""
    player = turn.player(user)
    turn.room(message.chat)  # the answers come here: from now on it is known
    rules = turn.rules
    nonce = dice.token_hex(16)
    game = daily_.today(turn.tx, message.date, rules.tz, turn.now, rules.dice, nonce, player)
    day = local_day(message.date, rules.tz)
    if daily_.finished(turn.tx, player.id, day):
        done = daily_.told(turn.tx, player.id, turn.now, rules.tz, day)
        if done is None:  # the score of the last guess is on its way, and tells it
            turn.reply(message, turn.texts.daily_already())
        else:
            turn.tell(message, "daily_done", done)
        return
    daily_.begin(turn.tx, player, day)
    games.deal(game, player.id, turn)


def daily_in_group(update: Update, turn: Turn) -> None:
    """Say where the puzzle is played, or lead there whoever has pressed a button; on a post they stand from now on."""
    message, user = parts(update)
    link = daily_link(message.get_bot())
    if turn.pressed is None:
        turn.reply(message, turn.texts.daily_in_group(link))
        return
    player = turn.player(user)
    here = message.chat_id, turn.pressed.message_id
    turn.noted(*posts.enter(turn.tx, turn.rules.mint, turn.now, *here, player.id))
    turn.answer(turn.pressed.id, link=link)


def handlers() -> list[Handler]:
    """The daily, and what friends are shown."""
    return [
        command("daily", daily, PRIVATE),
        command("daily", daily_in_group, GROUP),
        command("share", share),
        InlineQueryHandler(offer),
    ]
