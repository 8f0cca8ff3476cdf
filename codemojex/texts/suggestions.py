"""Ask "Did you mean…?" about a mistyped command, option or guess."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cache
from typing import Any

import regex

from codemojex.game.refusals import (
    BadOption,
    GameRefused,
    GuessRefused,
    NotAName,
    NotASetting,
    UnknownArgument,
)
from codemojex.game.spelling import closest_match
from codemojex.game.words import normalize_name
from codemojex.texts import options
from codemojex.texts.buttons import MAX_CALLBACK_BYTES, menu
from codemojex.texts.language import TextsMixin, language, languages
from codemojex.texts.markup import Html, as_html, to_plain_text

_PLAIN_COMMAND = regex.compile(r"/[a-z]+(?: (?:[\p{L}\p{N}\p{So}\ufe0f?_-]+|[0-9]+:[0-9]+))*")
_SYNONYM_SIMILARITY = 0.8  # strict, because with so many synonyms a loose match is often a coincidence

Suggestion = tuple[Html, dict[str, Any]]
"""A question, and the ``reply_markup`` with the button that accepts it."""


class SuggestionTexts(TextsMixin):
    """Suggests corrections for mistyped commands, options and guesses."""

    def suggest_command(self, text: str, commands: Sequence[str]) -> Suggestion | None:
        """Suggest one of ``commands`` for a mistyped command, or for a command name without the slash."""
        commands_by_word, names = _command_words(tuple(commands)), {name: name for name in commands}
        if not text.startswith("/"):
            name = commands_by_word.get(
                " ".join(normalize_name(text[:MAX_CALLBACK_BYTES]).strip(" .!?").split())
            )
            return None if name is None else self._suggest([f"/{name}"])
        word, *arguments = text[1:].split() or [""]
        word = normalize_name(word.partition("@")[0])
        # The first two words may name a command together, as in "/give up".
        if arguments and (name := commands_by_word.get(f"{word} {normalize_name(arguments[0])}")):
            arguments = arguments[1:]
        elif (
            name := closest_match(word, commands_by_word, _SYNONYM_SIMILARITY) or closest_match(word, names)
        ) is None:
            return None
        return self._suggest([f"/{name}", *arguments]) or self._suggest([f"/{name}"])

    def suggest_option(self, text: str) -> Suggestion | None:
        """Suggest a new game for a message that only names a level, a mode or a theme."""
        option = options.named_option(text[:MAX_CALLBACK_BYTES].strip(" .!?"))
        return None if option is None else self._suggest(["/new", option[1]])

    def suggest_fix(self, refusal: GuessRefused | GameRefused, text: str) -> Suggestion | None:
        """Suggest a corrected form of the message ``text``, if it was refused for a likely typo."""
        match refusal:
            case NotAName(suggestion=symbols) if symbols:
                return self._suggest(["/guess", "".join(symbols)], label="".join(symbols))
            case BadOption(option=wrong):
                fixes = {wrong.lower(): options.closest_name(wrong)}
            case UnknownArgument(argument=wrong, known=known) | NotASetting(word=wrong, known=known):
                # Typed and known arguments may be phrases, such as "remind 20:00". Numbers are never corrected.
                words = {word: word for phrase in known for word in phrase.split() if word.isalpha()}
                fixes = {word: closest_match(word, words) for word in wrong.lower().split()}
            case _:
                return None
        command, *arguments = text.lower().split() or [""]
        fixed_arguments = [fixes.get(word) or word for word in arguments]
        return (
            None
            if fixed_arguments == arguments
            else self._suggest([command.partition("@")[0], *fixed_arguments])
        )

    def _suggest(self, words: Sequence[str], label: str | None = None) -> Suggestion | None:
        """Offer the command made of ``words``; None if it does not fit on a button or could carry a link."""
        command = " ".join(words)
        if not _PLAIN_COMMAND.fullmatch(command) or len(command.encode()) > MAX_CALLBACK_BYTES:
            return None
        # Show the command in a code span. Otherwise Telegram would make it a link that sends it without its arguments.
        display_text = label or Html(f"<code>{as_html(command)}</code>")
        return self._say("did-you-mean", suggestion=display_text), menu(
            [(as_html(label or command), command)]
        )


@cache
def _command_words(commands: tuple[str, ...]) -> Mapping[str, str]:
    """Map each command's name, and its synonyms in every language, to that name."""
    synonyms = {
        normalize_name(synonym.strip()): name
        for lang in map(language, reversed(languages()))  # English takes precedence
        for name in commands
        if lang.has_message(key := f"command-{name}.synonyms")
        for synonym in to_plain_text(lang.say(key)).split(",")
    }
    return synonyms | {name: name for name in commands}
