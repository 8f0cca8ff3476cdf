"""A language's messages, with its formats for names, dates and numbers."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import UTC, date, datetime, timedelta
from functools import cache, cached_property

import babel
from babel.core import get_global
from babel.dates import format_skeleton
from babel.lists import format_list
from babel.numbers import format_decimal

from codemojex.config.locales import DEFAULT, LANGUAGES, LOCALES_DIR
from codemojex.texts.catalog import Catalog
from codemojex.texts.markup import Html, looks_blank, sanitize


class Language:
    """Renders text in one language.

    Attributes:
        code: the ISO 639-1 code, as in Telegram's ``language_code``.
        catalog: its Fluent messages.
    """

    def __init__(self, code: str, catalog: Catalog) -> None:
        self.code = code
        self.catalog = catalog
        self._locale = babel.Locale.parse(code)

    def say(self, key: str, n: int | None = None, /, **values: object) -> Html:
        """Format a message; see `Catalog.format`. ``n`` is shorthand for the variable ``$n``."""
        if n is not None:
            values["n"] = n
        return self.catalog.format(key, values)

    def has_message(self, key: str) -> bool:
        """Whether the message exists, in this language or in English."""
        return key in self.catalog

    def name(self, name: str | None, player_id: int) -> Html:
        """Return a player's name, safe to embed in any message. A blank name becomes "Player 1234".

        Args:
            name: the name as received from Telegram.
            player_id: the Telegram id, whose last four digits distinguish nameless players.
        """
        if name is None or looks_blank(name):
            return self.say("player-nameless", digits=str(abs(player_id))[-4:])
        return sanitize(name)

    def title(self, title: str) -> Html:
        """Return a chat's title, safe to embed in any message. A blank title becomes "This chat"."""
        return self.say("chat-untitled") if looks_blank(title) else sanitize(title)

    def day(self, day: date) -> str:
        """Format a date without its year, as in "November 29"."""
        return format_skeleton("MMMMd", day, locale=self._locale)

    def number(self, number: int) -> str:
        """Format a number with digit grouping, as in "13,366,080"."""
        return format_decimal(number, locale=self._locale)

    def listing(self, items: Sequence[str]) -> Html:
        """Join pieces of markup, as in "Ada, Bo, and Cy"."""
        return Html(format_list(items, locale=self._locale))

    def time_of_day(self, timestamp: int) -> Html:
        """Format a Unix time as a time of day. Telegram shows it in the reader's time zone; older clients show UTC.

        The tag requires Bot API 9.5. If an older server rejects it, the sender resends the message as plain text.
        """
        clock = datetime.fromtimestamp(timestamp, UTC).strftime("%H:%M")
        return Html(f'<tg-time unix="{timestamp}" format="t">{clock} UTC</tg-time>')

    def deadline(self, moment: datetime, now: datetime) -> Html:
        """Format a UTC time so that it stays true in a message that is not edited. A distant one gets its date."""
        timestamp = int(moment.timestamp())
        if moment - now < timedelta(hours=12):
            return self.time_of_day(timestamp)
        text = f"{self.day(moment.date())}, {moment:%H:%M} UTC"
        return Html(f'<tg-time unix="{timestamp}" format="dt">{text}</tg-time>')

    def time_left(self, timestamp: int, now: int) -> Html:
        """Format the time until ``timestamp`` as a countdown that Telegram updates by itself.

        The client writes it in its own language, so a message must set it off with a colon.
        """
        hours, minutes = divmod(-(-max(60, timestamp - now) // 60), 60)
        key = "in-minutes" if not hours else "in-hours-minutes" if minutes else "in-hours"
        text = self.say(key, hours=hours, minutes=minutes)
        return Html(f'<tg-time unix="{timestamp}" format="r">{text}</tg-time>')

    @cached_property
    def first_weekday(self) -> int:
        """The first day of the week in the language's main country; Monday is 0."""
        likely_locale = babel.Locale.parse(get_global("likely_subtags").get(self.code, self.code))
        return likely_locale.first_week_day


def languages() -> list[str]:
    """Return the codes of all languages, English first."""
    return list(LANGUAGES)


@cache
def language(code: str) -> Language:
    """Load a language from its folder and cache it. Missing messages fall back to English.

    Raises:
        CatalogError: its files define an id twice.
    """
    files = sorted((LOCALES_DIR / code).iterdir(), key=lambda file: file.name)
    sources = {str(file): file.read_text(encoding="utf-8") for file in files if file.name.endswith(".ftl")}
    return Language(code, Catalog(code, sources, None if code == DEFAULT else language(DEFAULT).catalog))


def native_name(code: str) -> str:
    """Return a language's name in that language, such as "Русский"."""
    name = babel.Locale.parse(code).display_name or code
    return name[0].upper() + name[1:]


class TextsMixin:
    """Base class of the mixins that make up `Texts`. Each renders the messages about one subject."""

    def __init__(self, language: Language) -> None:
        self._language = language
        self._say = language.say


def rows(*parts: str) -> Html:
    """Join the parts with newlines."""
    return Html("\n".join(parts))


def join_paragraphs(*parts: str) -> Html:
    """Join the non-empty parts with blank lines."""
    return Html("\n\n".join(block for block in parts if block))
