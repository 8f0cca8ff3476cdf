"""Messages that never count: edits, and guesses from anonymous senders."""

from __future__ import annotations

from telegram import Chat, Message, Update

from codemojex.bot.turn import Turn
from codemojex.game.keyboards import LENGTHS
from codemojex.game.parsing import MAX_CODE_POINTS, clusters, looks_like_guess
from codemojex.play.outbox import once

# What takes a player; an anonymous admin's own commands are handled before.
_FOR_PLAYERS = (
    "new",
    "again",
    "guess",
    "pin",
    "unpin",
    "hint",
    "coach",
    "giveup",
    "daily",
    "share",
    "stats",
    "settings",
    "rules",
)


def edited(update: Update, turn: Turn) -> None:
    """Somebody edited a message, maybe to correct a guess."""
    message = update.edited_message
    if message is None or message.from_user is None:
        return
    words = message.text or ""
    private = message.chat.type == Chat.PRIVATE
    meant = words.startswith("/") or looks_like_guess(words) if private else _is_as_long(words)
    subject = once.subject_for("edited", message.from_user.id)
    if meant and not turn.quiet and once.first_time(turn.tx, message.chat_id, subject, turn.now):
        turn.reply(message, turn.texts.edited_hint())


def in_disguise(update: Update, turn: Turn) -> None:
    """An anonymous admin, or somebody writing as a channel, wants to play."""
    if update.message is not None:
        _tell_who_cannot(update.message, turn)


def in_disguise_text(update: Update, turn: Turn) -> None:
    """The same without a command: only what looks like a guess is meant for the game."""
    message = update.message
    if message is not None and _is_as_long(message.text or ""):
        _tell_who_cannot(message, turn)


def _tell_who_cannot(message: Message, turn: Turn) -> None:
    # Whoever stands behind a chat is not known; that chat stands for them.
    sender = message.sender_chat
    if sender is None or turn.quiet:
        return
    subject = once.subject_for("disguise", sender.id)
    if once.first_time(turn.tx, message.chat_id, subject, turn.now):
        turn.reply(message, turn.texts.anonymous_hint())


def _is_as_long(words: str) -> bool:
    """Nothing but emojis, and as many as some code has."""
    return looks_like_guess(words) and len(clusters(words[:MAX_CODE_POINTS])) in LENGTHS
