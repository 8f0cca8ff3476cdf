"""Warn that edited messages and guesses from anonymous senders are ignored. Each warning is sent only once."""

from __future__ import annotations

from telegram.ext import filters

from codemojex.bot.filters import EDITED, SENT_AS_CHAT, Handler, MessageHandler
from codemojex.bot.turn import Turn
from codemojex.game.keyboards import CODE_LENGTHS
from codemojex.game.parsing import extract_emojis, looks_like_guess
from codemojex.play.actions import chats


def warn_about_edit(turn: Turn) -> None:
    """Warn a sender who seems to be correcting a guess or a command by editing it."""
    text = turn.text
    is_correction = text.startswith("/") or looks_like_guess(text) if turn.private else _has_code_length(text)
    if is_correction and not turn.quiet and chats.record_first_warning(turn.ctx, "edited"):
        turn.reply(turn.texts.edited_hint())


def warn_anonymous_guess(turn: Turn) -> None:
    """Warn an anonymous sender whose message looks like a guess."""
    if _has_code_length(turn.text):
        turn.warn_anonymous()


def _has_code_length(text: str) -> bool:
    return len(extract_emojis(text)) in CODE_LENGTHS


def handlers() -> list[Handler]:
    """Return the handlers that warn about edited messages and anonymous guesses."""
    return [
        MessageHandler(EDITED & filters.TEXT, warn_about_edit),
        MessageHandler(SENT_AS_CHAT & filters.TEXT, warn_anonymous_guess),
    ]
