"""Publish the bot's description and short description, unless the operator has set their own.

Telegram does not say who wrote a text, so the database keeps a digest of each one that the bot has published.
"""

from __future__ import annotations

import hashlib
from collections.abc import Awaitable, Callable, Mapping
from datetime import UTC, datetime

from telegram import Bot

from codemojex.play.outbox import once
from codemojex.play.people.languages import DEFAULT, LANGUAGES
from codemojex.store.engine import Store
from codemojex.texts import texts_in

# Digests of the descriptions that version 0.1.0 published without recording them in the database.
_V0_1_DIGESTS = frozenset({"b0c5449dfec5fa15", "f9b4e57207046b20", "4f4d506d4cb66e19", "6ae32c1a761dfd89"})


async def publish_description(bot: Bot, store: Store) -> None:
    """Publish the text that an empty chat with the bot shows."""

    async def read(language: str | None) -> str:
        return (await bot.get_my_description(language)).description

    texts = {code: texts_in(code).about() for code in LANGUAGES}
    await _publish(bot.id, store, texts, read, bot.set_my_description)


async def publish_short_description(bot: Bot, store: Store) -> None:
    """Publish the text on the bot's profile page, which BotFather calls "About"."""

    async def read(language: str | None) -> str:
        return (await bot.get_my_short_description(language)).short_description

    texts = {code: texts_in(code).about_short() for code in LANGUAGES}
    await _publish(bot.id, store, texts, read, bot.set_my_short_description)


async def _publish(
    bot_id: int,
    store: Store,
    texts: Mapping[str, str],
    read: Callable[[str | None], Awaitable[str]],
    write: Callable[[str, str | None], Awaitable[bool]],
) -> None:
    """Update each language's text, but only if the current one is empty or was published by the bot."""
    now, digests = datetime.now(UTC), sorted({_digest(text) for text in texts.values()})
    await store.transact(lambda tx: [once.record_if_new(tx, bot_id, digest, now) for digest in digests])
    own_digests = (
        _V0_1_DIGESTS | {_digest("")} | await store.read(lambda tx: once.recorded_subjects(tx, bot_id))
    )

    # The text without a language code is the fallback for all other languages.
    fallback = await read(None)
    is_customized = _digest(fallback) not in own_digests
    for code, text in texts.items():
        language = None if code == DEFAULT else code
        current_text = fallback if language is None else await read(language)
        # If the operator wrote the fallback, clear our translations, because they would take precedence over it..
        desired_text = "" if is_customized else text
        if current_text != desired_text and _digest(current_text) in own_digests:
            await write(desired_text, language)


def _digest(text: str) -> str:
    return hashlib.sha256(text.strip().encode()).hexdigest()[:16]
