"""Hello, help, rules, ping; and where a deep link leads."""

from __future__ import annotations

from datetime import timedelta

from telegram import Update

from codemojex.bot.deep_links import DAILY, challenge_in, code_in, group_link
from codemojex.bot.filters import GROUP, IN_DISGUISE, PERSON, PRIVATE, Handler, command, parts
from codemojex.bot.handlers import daily, friend_rooms, games, sharing
from codemojex.bot.turn import Turn
from codemojex.game.keyboards import THEMES
from codemojex.play.rooms import rooms
from codemojex.texts.greetings import HelpTab


def start(update: Update, turn: Turn) -> None:
    """Greet, or go where the link leads that the person came by."""
    message, user = parts(update)
    turn.player(user)
    turn.room(message.chat)
    payload = turn.args[0] if turn.args else ""
    code = code_in(payload)
    if code is not None:
        friend_rooms.enter(message, user, code, turn)
    elif (sent := challenge_in(payload)) is not None:
        sharing.accept_challenge(message, user, sent, turn)
    elif payload == DAILY:
        daily.begin(message, user, turn)
    else:
        buttons = turn.texts.start_buttons(group_link(message.get_bot()))
        turn.reply(message, turn.texts.start(user.first_name), buttons)


def greet(update: Update, turn: Turn) -> None:
    """Introduce the bot to a group; not once more to one that it was just added to by a link, which says so itself."""
    if turn.args:
        return
    message, _ = parts(update)
    bot = message.get_bot()
    sees_all = bool(bot.bot.can_read_all_group_messages) or rooms.sees_all(turn.tx, message.chat_id)
    turn.reply(
        message, turn.texts.greet_group(bot.username, sees_all), turn.texts.steps("new", "settings", "help")
    )


def help_(update: Update, turn: Turn) -> None:
    """Show a page of the help: how to play, or what was asked for."""
    message, _ = parts(update)
    word = turn.args[0].lower() if turn.args else ""
    tab = HelpTab(word) if word in {each.value for each in HelpTab} else HelpTab.START
    turn.show(message, turn.texts.help(tab), turn.texts.help_buttons(tab))


def rules(update: Update, turn: Turn) -> None:
    """The rules, with the names of the symbols: those of the running game, or of a theme."""
    message, user = parts(update)
    word = turn.args[0].lower() if turn.args else ""
    if word in THEMES:
        turn.show(message, turn.texts.rules(theme=word), turn.texts.rules_buttons())
        return
    game = turn.running(games.here(message, user, turn))
    said = turn.texts.rules(None if game is None else game.keyboard)
    turn.show(message, said, turn.texts.rules_buttons())


def ping(update: Update, turn: Turn) -> None:
    """Say how long the message took to get here."""
    message, _ = parts(update)
    took = max(turn.now - message.date, timedelta(0))
    turn.reply(message, turn.texts.ping(took // timedelta(milliseconds=1)))


def handlers() -> list[Handler]:
    """The bot's own words."""
    return [
        command("start", start, PRIVATE),
        command("start", greet, GROUP),
        command("help", help_, PERSON | IN_DISGUISE),
        command("rules", rules, PERSON | IN_DISGUISE),
        command("ping", ping, PERSON | IN_DISGUISE),
    ]
