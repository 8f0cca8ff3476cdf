"""The terminal client's messages, in plain text: its prompt, keyboard help and status messages."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import lru_cache

from codemojex.game.scoring import max_points, percent
from codemojex.play.people.languages import DEFAULT, language_for
from codemojex.play.views.boards import FeedLine
from codemojex.texts import marks
from codemojex.texts.commands import describe_commands
from codemojex.texts.language import Language, language
from codemojex.texts.markup import to_plain_text
from codemojex.texts.symbols import name as name_of


class ConsoleTexts:
    """The terminal client's messages in one language."""

    def __init__(self, loaded_language: Language) -> None:
        self._language = loaded_language
        self.code = loaded_language.code

    def _say(self, key: str, n: int | None = None, /, **values: object) -> str:
        return to_plain_text(self._language.say(key, n, **values))

    # -- the prompt --------------------------------------------------------------------------------

    def you(self) -> str:
        """Return the display name of the person at the terminal."""
        return self._say("terminal-you")

    def welcome(self) -> str:
        """Return the welcome line."""
        return self._say("terminal-welcome")

    def first_step(self, example: str, *, playing: bool) -> str:
        """Explain how to start, or how to continue if the player is already ``playing``."""
        return self._say("terminal-on" if playing else "terminal-begin", example=example)

    def line_mode_intro(self, example: str) -> str:
        """Return the introduction for line mode: the welcome, how to start and how to quit."""
        return self._say("terminal-line", example=example)

    def placeholder(self, free_places: int, places: int) -> str:
        """Return the prompt's placeholder. ``free_places`` is the number of unpinned positions."""
        return self._say("terminal-placeholder", free_places, places=places)

    def keys(self) -> str:
        """Return the summary of keyboard shortcuts."""
        return self._say("terminal-keys")

    def quit_hint(self) -> str:
        """Explain that pressing Ctrl-C again quits."""
        return self._say("terminal-leave")

    def bye(self) -> str:
        """Return the goodbye line."""
        return self._say("terminal-bye")

    def edited(self) -> str:
        """Return the label that marks a message as edited."""
        return self._say("terminal-edited")

    # -- help --------------------------------------------------------------------------------------

    def letters(self, row: str) -> str:
        """Return the legend that maps key letters to emojis."""
        return self._say("terminal-letters", row=row)

    def help_title(self) -> str:
        """Return the heading of the terminal's help."""
        return self._say("terminal-help-title")

    def help_letters(self, example: str, name: str) -> str:
        """Explain how to guess without typing emojis."""
        return self._say("terminal-help-letters", example=example, name=name)

    def help_keys(self) -> str:
        """Explain the keyboard shortcuts, buttons and links."""
        return f"{self._say('terminal-help-keys')}\n{self._say('terminal-help-buttons')}"

    def commands(self) -> Mapping[str, str]:
        """Return the description of each command of the bot and of the terminal, by name."""
        keys = language(DEFAULT).catalog.entries
        names = [key.removeprefix("command-") for key in keys if key.startswith("command-")]
        own_commands = {
            "press": self._say("terminal-command-press"),
            "quit": self._say("terminal-command-quit"),
        }
        return dict(describe_commands(self._language, names)) | own_commands

    def symbol(self, char: str) -> str:
        """Return an emoji's name."""
        return to_plain_text(name_of(self._language, char))

    # -- buttons, links, files ---------------------------------------------------------------------

    def press(self) -> str:
        """Explain how to press a button."""
        return self._say("terminal-press")

    def no_button(self, button: str, buttons: Sequence[str]) -> str:
        """Say that there is no such button, and list the available ``buttons``."""
        if not buttons:
            return self._say("terminal-no-buttons")
        return self._say("terminal-no-button", button=button, buttons=", ".join(buttons))

    def link(self) -> str:
        """Explain that a link to the bot can be opened only by pasting it into this terminal."""
        return self._say("terminal-link")

    def saved(self, path: str) -> str:
        """Say where a file was saved."""
        return self._say("terminal-saved", path=path)

    def save_failed(self, reason: str) -> str:
        """Say why a file could not be saved."""
        return self._say("terminal-unsaved", why=reason)

    # -- invalid input -----------------------------------------------------------------------------

    def empty(self) -> str:
        """Say that the input was empty."""
        return self._say("terminal-empty")

    def truncated(self, limit: int) -> str:
        """Say that the input was truncated to the maximum length of a message."""
        return self._say("terminal-cut", most=f"{limit:,}")

    def refused(self, reason: str) -> str:
        """Say why the input cannot be sent as a Telegram message."""
        return self._say("terminal-refused", why=reason)

    def long_line(self, excerpt: str, length: int) -> str:
        """Echo the start of a long line, with its full length."""
        return self._say("terminal-long", shown=excerpt, length=f"{length:,}")

    def wrong_length(self, word: str, free_places: int, places: int) -> str:
        """Say that a guess in key letters has the wrong length."""
        return self._say(
            "terminal-length", len(word), word=word, needs=self._length_hint(free_places, places)
        )

    def unknown_letters(self, letters: Sequence[str], span: str, free_places: int | None, places: int) -> str:
        """List the letters that are not on the keyboard. Pass ``free_places`` if the length is wrong as well."""
        values = {"letters": self._join_with_and(letters), "span": span}
        if free_places is None:
            return self._say("terminal-strange", len(letters), **values)
        return self._say(
            "terminal-strange-needs", len(letters), **values, needs=self._length_hint(free_places, places)
        )

    def unknown_names(self, names: Sequence[str]) -> str:
        """List the words that are not names of emojis."""
        return self._say("terminal-no-name", len(names), names=self._join_with_and(names))

    def _length_hint(self, free_places: int, places: int) -> str:
        if free_places == places:
            return self._say("terminal-needs-all", places=places)
        return self._say("terminal-needs", free_places, places=places)

    def _join_with_and(self, words: Sequence[str]) -> str:
        *leading_words, last_word = words
        return (
            self._say("terminal-and", some=", ".join(leading_words), last=last_word)
            if leading_words
            else last_word
        )

    # -- resuming a game ---------------------------------------------------------------------------

    def past_guesses(self, lines: Sequence[FeedLine]) -> str:
        """List the player's earlier guesses with their results. Returns an empty string if there are none."""
        if not lines:
            return ""
        rows = [f"{number}. {self._guess(line)}" for number, line in enumerate(lines, 1)]
        return "\n".join([self._say("terminal-past"), *rows])

    def _guess(self, line: FeedLine) -> str:
        if line.exact is not None:
            return marks.describe_marks(
                self._language, "result", line.exact, line.misplaced, symbols=line.symbols
            )
        if line.total is None:
            return self._say("result-blind", symbols=line.symbols)
        total = {
            "total": line.total,
            "most": max_points(len(line.symbols)),
            "percent": percent(line.total, len(line.symbols)),
        }
        return self._say("result-classic", symbols=line.symbols, **total)


@lru_cache
def console(code: str | None = DEFAULT) -> ConsoleTexts:
    """Return the terminal's messages for an IETF language tag; see `texts_in`."""
    return ConsoleTexts(language(language_for(code)))
