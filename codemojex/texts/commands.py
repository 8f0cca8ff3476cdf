"""The command menu."""

from __future__ import annotations

from codemojex.texts.language import Language
from codemojex.texts.markup import plain

COMMANDS = (
    "new",
    "daily",
    "guess",
    "board",
    "pin",
    "unpin",
    "hint",
    "coach",
    "giveup",
    "invite",
    "join",
    "leave",
    "top",
    "stats",
    "share",
    "verify",
    "rules",
    "settings",
    "privacy",
    "ping",
    "help",
)
IN_GROUPS = frozenset(
    {"new", "guess", "board", "pin", "unpin", "hint", "giveup", "daily", "top", "rules", "settings", "help"}
)
"""Those that a group's menu lists."""


def commands_in(language: Language) -> list[tuple[str, str]]:
    """The commands of the bot's menu and what each does, in plain words."""
    return [(name, plain(language.say(f"command-{name}"))) for name in COMMANDS]
