"""In-game messages other than the card: the keyboard, drafts, pins and votes."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from codemojex.game.consistency import DraftCheck
from codemojex.game.keyboards import Keyboard, Level
from codemojex.game.pins import no_pins
from codemojex.play.outbox import payloads
from codemojex.play.rooms.games import GameOptions
from codemojex.texts import options as options_
from codemojex.texts import symbols
from codemojex.texts.buttons import menu
from codemojex.texts.language import TextsMixin, join_paragraphs, rows
from codemojex.texts.markup import Html, to_plain_text
from codemojex.texts.symbols import Pins
from codemojex.texts.tutorial import describe_check


class GameTexts(TextsMixin):
    """In-game messages other than results and boards."""

    def levels(self, options: GameOptions) -> Html:
        """Return the level chooser's text: list the levels, and explain the mode in ``options``."""
        mode_help = self._say(f"new-{options.mode}")
        return join_paragraphs(self._say("levels"), options_.describe_levels(self._language), mode_help)

    def next_level_queued(self, level: Level) -> Html:
        """Confirm that the next game will be at this level."""
        return self._say("new-next", level=options_.name(self._language, level))

    def game_replaced(self) -> Html:
        """Confirm that a new game replaces the open one. This text overwrites the message that offered to do so."""
        return self._say("new-instead")

    def level_name(self, level: Level) -> str:
        """Return a level's name, for a button."""
        return options_.name(self._language, level)

    def keyboard(self, keyboard: Keyboard) -> Html:
        """List a keyboard's symbols with their names, three per row."""
        return symbols.keyboard_listing(self._language, keyboard)

    def composer_line(self, draft: Sequence[str], pins: Pins, keyboard: Keyboard) -> Html:
        """Render the draft and the pins, omitting symbols that are not on ``keyboard``."""
        valid_symbols = [symbol for symbol in draft if symbol in keyboard.chars]
        return symbols.composer_line(self._language, valid_symbols, pins or no_pins(keyboard.places))

    def toast(
        self, draft: Sequence[str], pins: Pins, check: DraftCheck | None = None, *, copied: bool = False
    ) -> str:
        """Return the draft as a plain-text toast. If it was ``copied`` from a guess, say how to edit it."""
        slots = symbols.render_slots(draft, pins)
        if copied:
            return to_plain_text(self._say("composer-copied", slots=slots))
        if check is None:
            return slots
        return f"{slots}\n{to_plain_text(describe_check(self._language, check, by_number=False))}"

    def guess_accepted(self, guess: Sequence[str]) -> str:
        """Return the toast that confirms a guess submitted with buttons."""
        return to_plain_text(self._say("accepted", symbols="".join(guess)))

    def pinned(self, pins: Pins) -> Html:
        """Show the pins, and how many symbols a guess still needs."""
        if not any(pins):
            return self._say("pins-none")
        return rows(
            self._say("pins", slots=symbols.render_slots("", pins)),
            self._say("pins-rest", pins.count(None), places=len(pins)),
        )

    def unpinned(self, pins: Pins) -> Html:
        """Show the pins that remain after `/unpin`."""
        return self.pinned(pins) if any(pins) else self._say("pins-cleared")

    def vote(self, votes: int, votes_needed: int) -> Html:
        """Show the votes to give up, and how many are needed. There are none once every voter has left."""
        return self._say("vote", votes, needed=votes_needed) if votes else self._say("vote-none")

    def vote_button(self, data: payloads.Vote) -> dict[str, Any] | None:
        """Return the button that votes to give up, or None if the message's only recipient has already voted."""
        if "game" not in data or data.get("voted"):  # notices from earlier releases have no game id
            return None
        label = to_plain_text(self._say("vote-button", votes=data["votes"], needed=data["needed"]))
        return menu([(label, f"/giveup {data['game']}")])

    def give_up_prompt(self) -> Html:
        """Ask a solo player to confirm giving up."""
        return self._say("giveup-ask")

    def give_up_buttons(self) -> tuple[str, str]:
        """Return the labels of the buttons that give up and keep playing."""
        return self._say("giveup-yes"), self._say("giveup-no")

    def given_up(self) -> Html:
        """Confirm giving up. The ending, which reveals the code, is a separate message."""
        return self._say("giveup-done")

    def give_up_cancelled(self) -> Html:
        """Confirm that the reader has decided to keep playing."""
        return self._say("giveup-kept")

    def confirm_guess(self, guess: Sequence[str]) -> tuple[Html, dict[str, Any]]:
        """Ask whether the emojis found in a longer text were meant as a guess, with a button that submits them."""
        symbols = "".join(guess)
        return self._say("perhaps"), menu([(symbols, f"/guess {symbols}")])
