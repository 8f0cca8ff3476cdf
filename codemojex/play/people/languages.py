"""Choose a supported language for a player or a group."""

from __future__ import annotations

from sqlalchemy import Connection, bindparam, update

from codemojex.config.locales import DEFAULT, LANGUAGES
from codemojex.store.schema import chats

__all__ = ["DEFAULT", "LANGUAGES", "SCREEN_READER_SUFFIX", "adopt_language", "language_for"]

SCREEN_READER_SUFFIX = "-x-words"
"""The suffix of a language tag that selects screen reader output, without bars or rows of marks."""


def language_for(code: str | None) -> str:
    """Return the supported language for a Telegram language code such as ``ru-RU``, or English if there is none."""
    language = (code or "").lower().replace("_", "-").split("-")[0]
    return language if language in LANGUAGES else DEFAULT


def adopt_language(tx: Connection, chat_id: int, code: str | None) -> None:
    """Set a group's language if it has none. ``code`` comes from the user who added the bot or started a game."""
    tx.execute(_ADOPT_LANGUAGE, {"chat": chat_id, "locale": language_for(code)})


_ADOPT_LANGUAGE = update(chats).where(chats.c.id == bindparam("chat"), chats.c.locale.is_(None))
