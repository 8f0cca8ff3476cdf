"""Warn that edited messages and guesses from anonymous senders are ignored. Each warning is sent only once.

Telegram may report a message's first reaction as an edit that changes nothing, and the bot does not store the old text.
An edit is therefore answered only if it looks like an attempt to make a guess that the game does not have.
"""

from __future__ import annotations

import re

from telegram.ext import filters

from codemojex.bot.filters import EDITED, SENT_AS_CHAT, Handler, MessageHandler
from codemojex.bot.handlers.guessing import typed_input
from codemojex.bot.turn import Turn
from codemojex.play.actions import chats, guesses

_GUESS_COMMAND = re.compile(r"/guess\b(?:@\w+)?", re.IGNORECASE)


def warn_about_edit(turn: Turn) -> None:
    """Warn a sender who seems to be correcting a guess, or a command in a private chat, by editing it."""
    is_correction = (turn.private and turn.text.startswith("/")) or _is_new_guess(turn)
    if is_correction and chats.record_first_warning(turn.ctx, "edited"):
        turn.reply(turn.texts.edited_hint())


def warn_anonymous_guess(turn: Turn) -> None:
    """Warn an anonymous sender whose message would otherwise have been a guess."""
    if _is_new_guess(turn) and chats.record_first_warning(turn.ctx, "disguise"):
        turn.warn_anonymous()


def _is_new_guess(turn: Turn) -> bool:
    command = _GUESS_COMMAND.match(turn.text)
    typed_text = typed_input(turn, prefix_length=0 if command is None else command.end())
    return not turn.quiet and guesses.is_new_guess(turn.ctx, typed_text, turn.message.date)


def handlers() -> list[Handler]:
    """Return the handlers that warn about edited messages and anonymous guesses."""
    return [
        MessageHandler(EDITED & filters.TEXT, warn_about_edit),
        MessageHandler(SENT_AS_CHAT & filters.TEXT, warn_anonymous_guess),
    ]
