"""Descriptions of commands. `bot.commands` decides which ones a menu lists."""

from __future__ import annotations

from collections.abc import Iterable

from codemojex.texts.language import Language
from codemojex.texts.markup import to_plain_text


def describe_commands(language: Language, names: Iterable[str]) -> list[tuple[str, str]]:
    """Return each name with its description, in plain text."""
    return [(name, to_plain_text(language.say(f"command-{name}"))) for name in names]
