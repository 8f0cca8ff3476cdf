"""Find what Telegram's own client would show badly in a chat that is as narrow as a phone."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

import regex

from codemojex.bot.handlers import command_table
from codemojex.texts import options, times
from codemojex.texts.widths import shown_label

_COMMAND_AND_WORD = regex.compile(r"/(\w+)(?:@\w+)? (\w+|\p{Extended_Pictographic})")
_DAILY_WORDS = {"remind", "zone", "clock", "off"}
# The arguments that the terminal does not complete.
_OTHER_ARGUMENTS = {"all", "game", "games", "global", "join", "leave", "new", "solo", "start", "yes"}


def cut_labels(keyboard: Iterable[Sequence[Mapping[str, Any]]]) -> list[str]:
    """Return the labels that do not fit, as the client shows them: ``assert not cut_labels(message.keyboard)``."""
    shown = ((key["text"], shown_label(key["text"], len(row))) for row in keyboard for key in row)
    return [cut for label, cut in shown if cut != label]


def half_linked_commands(text: str, entities: Iterable[Mapping[str, Any]]) -> list[str]:
    """Return the commands that are links, but are followed by an argument. A tap sends only the first word."""
    units, found = text.encode("utf-16-le"), []
    for entity in entities:
        if entity["type"] == "bot_command":
            match = _COMMAND_AND_WORD.match(units[2 * entity["offset"] :].decode("utf-16-le"))
            if match and _is_argument(*match.groups()):
                found.append(match[0])
    return found


def _is_argument(command: str, word: str) -> bool:
    """Tell an argument from the next word of a sentence, as in "Send /new to play"."""
    completions = {each for words in command_table().completions().get(command, ()) for each in words}
    is_daily_word = command == "daily" and bool(_DAILY_WORDS.intersection(times.translate_keywords([word])))
    is_option = command == "new" and len(word) > 2 and options.option(word) is not None
    return not word.isalpha() or word in completions | _OTHER_ARGUMENTS or is_daily_word or is_option
