"""One language's Fluent catalog, with cached formatting.

Fluent (https://projectfluent.org) selects plural forms by the CLDR rules. Each message is formatted once per number,
with placeholders for its values, and cached. Values never pass through Fluent, so a player's name cannot be interpreted
as markup or as Fluent syntax.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from datetime import UTC, date, datetime
from functools import cache, cached_property, lru_cache
from importlib.resources import files
from importlib.resources.abc import Traversable
from typing import Any

import babel
from babel.core import get_global
from babel.dates import format_skeleton
from babel.numbers import format_decimal
from fluent.runtime import FluentBundle
from fluent.runtime.types import fluent_number
from fluent.syntax import FluentParser, ast
from fluent.syntax.visitor import Visitor

from codemojex.texts.markup import Html, as_html, looks_blank, typed

# A sentence of a number is kept once for each number it was said of.
_KEPT = 8_192
# Private use: no sentence holds them, so what stands between two is the name of a value.
_OPENS, _CLOSES = "\ue000", "\ue001"
# Where a sentence begins: its key, at the start of a line.
_ENTRY = re.compile(r"^(?=[a-z][a-z0-9-]* *=)", re.MULTILINE)
_MARK = re.compile(f"{_OPENS}([a-z]+){_CLOSES}")


class Language:
    """The sentences of one language. Each is parsed when it is first said: most processes say few of them.

    Attributes:
        code: the IETF tag, as in Telegram's ``language_code``.
    """

    def __init__(self, code: str, *resources: str) -> None:
        """Find the sentences of ``code`` in Fluent resources.

        Raises:
            ValueError: a resource does not begin with a sentence, or two sentences have one key.
        """
        self.code = code
        self._locale = babel.Locale.parse(code)
        self._bundle = FluentBundle([code], functions={"ORDINAL": self._ordinal}, use_isolating=False)
        self._sources: dict[str, str] = {}
        for resource in resources:
            self._find(resource)
        self._values = cache(self._read)
        self._template = lru_cache(maxsize=_KEPT)(self._ask)

    @cached_property
    def fields(self) -> Mapping[str, frozenset[str]]:
        """Key -> the names of the values that its sentence takes.

        Raises:
            ValueError: a sentence cannot be read.
        """
        return {key: self._values(key) for key in self._sources}

    def say(self, key: str, n: int | None = None, /, **values: object) -> Html:
        """The sentence ``key`` with ``values`` put in, each escaped unless it is `Html`.

        Args:
            n: the number that the sentence is said of; ``{ $n }`` is the number itself.

        Raises:
            KeyError: there is no such sentence, or it needs another value.
        """
        template = self._template(key, n)
        return Html(template.format_map({name: as_html(value) for name, value in values.items()}))

    def knows(self, key: str) -> bool:
        """Whether there is such a sentence."""
        return key in self._sources

    def listed(self, key: str) -> str:
        """A sentence of one line and without values, as it is written: Fluent would take long to read hundreds.

        Raises:
            KeyError: there is no such sentence.
        """
        return self._sources[key].partition("=")[2].partition("\n")[0].strip()

    def name(self, name: str | None, player_id: int) -> Html:
        """A player's name as it may stand in any sentence; "Player 1234" for one that looks blank.

        Args:
            name: what the player is called, as Telegram tells it.
            player_id: Telegram's id; its last four digits tell nameless players apart.
        """
        if name is None or looks_blank(name):
            return self.say("player-nameless", digits=str(abs(player_id))[-4:])
        return typed(name)

    def title(self, title: str) -> Html:
        """The title of a chat as it may stand in any sentence; "This chat" for one that looks blank."""
        return self.say("chat-untitled") if looks_blank(title) else typed(title)

    def day(self, day: date) -> str:
        """A day of the year, as in "November 29"."""
        return format_skeleton("MMMMd", day, locale=self._locale)

    def number(self, number: int) -> str:
        """A number with its digits in groups, as in "13,366,080"."""
        return format_decimal(number, locale=self._locale)

    def short_day(self, day: date) -> str:
        """The same in digits, as in "11/29"."""
        return format_skeleton("Md", day, locale=self._locale)

    def moment(self, unix: int) -> Html:
        """A time of day: Telegram shows it by the reader's own clock, and what cannot do that by UTC."""
        clock = datetime.fromtimestamp(unix, UTC).strftime("%H:%M")
        return Html(f'<tg-time unix="{unix}" format="t">{clock} UTC</tg-time>')

    def left(self, unix: int, now: int) -> Html:
        """How long it is until a time; Telegram counts down by itself."""
        hours, minutes = divmod(-(-max(60, unix - now) // 60), 60)
        key = "in-minutes" if not hours else "in-hours-minutes" if minutes else "in-hours"
        said = self.say(key, hours=hours, minutes=minutes)
        return Html(f'<tg-time unix="{unix}" format="r">{said}</tg-time>')

    @cached_property
    def first_weekday(self) -> int:
        """On which day weeks begin where most people speak it; Monday is 0."""
        likely = babel.Locale.parse(get_global("likely_subtags").get(self.code, self.code))
        return likely.first_week_day

    def _find(self, resource: str) -> None:
        before, *entries = _ENTRY.split(resource)
        self._parse(before)
        for entry in entries:
            key = entry.partition("=")[0].rstrip()
            if key in self._sources:
                raise ValueError(f"duplicate message {key} in the {self.code} catalog")
            self._sources[key] = entry

    def _parse(self, source: str) -> ast.Resource:
        parsed = FluentParser().parse(source)
        for entry in parsed.body:
            if isinstance(entry, ast.Junk):
                raise ValueError(f"invalid Fluent syntax in the {self.code} catalog: {entry.content!r}")
        return parsed

    def _read(self, key: str) -> frozenset[str]:
        """Make the sentence ``key`` known to Fluent; the names of its values."""
        parsed = self._parse(self._sources[key])
        self._bundle.add_resource(parsed)
        names = _Names()
        names.visit(parsed)
        return frozenset(names.found)

    def _ask(self, key: str, n: int | None) -> str:
        """The sentence for ``n``, as a template of `str.format_map`."""
        values: dict[str, Any] = {name: f"{_OPENS}{name}{_CLOSES}" for name in self._values(key)}
        if "n" in values:
            if n is None:
                raise KeyError(f"message {key} requires a number")
            values["n"] = fluent_number(n, useGrouping=False)  # no "1,440 minutes"
        pattern = self._bundle.get_message(key).value
        if pattern is None:
            raise KeyError(key)
        said, errors = self._bundle.format_pattern(pattern, values)
        if errors:
            raise ValueError(f"cannot format message {key} of the {self.code} catalog: {errors[0]}")
        return _MARK.sub(r"{\1}", str(said).replace("{", "{{").replace("}", "}}"))

    def _ordinal(self, n: int) -> Any:  # Fluent takes a word, and types it as one of its own values
        """Fluent's ``ORDINAL($n)``: the CLDR category of n in "the nth"."""
        return self._locale.ordinal_form(n)


class _Names(Visitor):
    """Collects the values that a sentence takes."""

    def __init__(self) -> None:
        super().__init__()
        self.found: set[str] = set()

    def visit_VariableReference(self, node: ast.VariableReference) -> None:  # noqa: N802 (Fluent's own name)
        self.found.add(node.id.name)


def languages() -> list[str]:
    """The codes of the languages that there are sentences in."""
    return sorted(folder.name for folder in _locales().iterdir() if folder.is_dir())


@lru_cache
def language(code: str) -> Language:
    """The sentences shipped for ``code``, read once."""
    folder = _locales() / code
    resources = sorted(
        (file for file in folder.iterdir() if file.name.endswith(".ftl")), key=lambda file: file.name
    )
    return Language(code, *(file.read_text(encoding="utf-8") for file in resources))


def _locales() -> Traversable:
    return files("codemojex.texts") / "locales"


class Topic:
    """Sentences about one thing, in one language; `Texts` puts all topics together."""

    def __init__(self, language: Language) -> None:
        self._language = language
        self._say = language.say


def rows(*said: str) -> Html:
    """One under the other."""
    return Html("\n".join(said))


def blocks(*said: str) -> Html:
    """One under the other, with a gap; what is empty is left out."""
    return Html("\n\n".join(block for block in said if block))
