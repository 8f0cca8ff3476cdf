"""How often each person may use commands, buttons and codes, remembered by this process alone.

A flood must not cost the database anything. A restart forgets the counts, and of several processes behind a webhook
each counts for itself; a flood is slowed down all the same.
"""

from __future__ import annotations

from datetime import datetime

from telegram import Chat, Update
from telegram.ext import CommandHandler

from codemojex.bot.deep_links import pasted_code, pasted_payload
from codemojex.bot.filters import is_reply_to_bot
from codemojex.bot.handlers import Handler
from codemojex.game.parsing import looks_like_guess
from codemojex.play.context.rate_limits import Act


def acts_of(update: Update, handler: Handler) -> list[Act]:
    """What of these ``update`` is, once ``handler`` has taken it; nothing for what is nobody's business here."""
    if update.callback_query is not None or update.inline_query is not None:
        return [Act.TAP]
    message = update.message
    if message is None:
        return []
    if message.text is None:
        return [Act.WORD] if message.chat.type == Chat.PRIVATE and message.effective_attachment else []
    first, *rest = message.text.split(maxsplit=2) or [""]
    if isinstance(handler, CommandHandler):
        return _of_command(first[1:].partition("@")[0].lower(), [word.lower() for word in rest])
    return acts_of_words(message.text, message.chat.type == Chat.PRIVATE, asked=is_reply_to_bot(message))


def acts_of_words(text: str, private: bool, *, asked: bool = False) -> list[Act]:
    """What a message without a command is; ``asked``: it was said to the bot itself, as in private everything is."""
    if looks_like_guess(text):
        return [Act.GUESS]
    of_code = pasted_code(text) is not None or (pasted_payload(text) or "").startswith("c_")
    if private and of_code:
        return [Act.WORD, Act.CODE]
    return [Act.WORD] if private or asked else []


def actor_of(update: Update) -> int | None:
    """Whose act it is: a person's, or that of the chat they write as; None where nobody acts."""
    message = update.message
    if message is not None and message.sender_chat is not None:
        return message.sender_chat.id
    user = update.effective_user
    return None if user is None else user.id


def time_of(update: Update, now: datetime) -> datetime:
    """When it was done: a message has its own time, a tap has none."""
    return now if update.message is None else update.message.date


def _of_command(name: str, words: list[str]) -> list[Act]:
    if name == "guess":
        return [Act.GUESS]
    if name == "join" or (name == "start" and words and words[0].startswith(("r_", "c_"))):
        return [Act.WORD, Act.CODE]
    if name == "coach":
        return [Act.WORD, Act.COUNT]
    if name == "privacy" and words and words[0] in ("export", "forget"):
        return [Act.WORD, Act.EXPORT]
    return [Act.WORD]
