"""In-game messages other than the card: the keyboard, drafts, pins, hints and votes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from codemojex.game.keyboards import Keyboard, Level
from codemojex.game.modes import Mode
from codemojex.game.pins import no_pins
from codemojex.game.scoring import HINT_COST
from codemojex.play.rooms.games import GameOptions
from codemojex.texts import options as options_
from codemojex.texts import symbols
from codemojex.texts.buttons import menu
from codemojex.texts.language import Topic, blocks, rows
from codemojex.texts.markup import Html, plain
from codemojex.texts.symbols import Pins


class GameTexts(Topic):
    """Everything said about one game that is neither a result nor a board."""

    def levels(self, options: GameOptions) -> Html:
        """Which levels there are, above a button for each; ``options``: what such a game is like otherwise."""
        how = self._say(f"new-{options.mode}")
        return blocks(self._say("levels"), options_.levels(self._language), how)

    def is_next(self, level: Level) -> Html:
        """A game at this level follows the one that is on."""
        return self._say("new-next", level=options_.name(self._language, level))

    def instead(self) -> Html:
        """The reader chose to begin anew, in place of the buttons that offered it."""
        return self._say("new-instead")

    def level_name(self, level: Level) -> str:
        """What a level is called, for a button."""
        return options_.name(self._language, level)

    def keyboard(self, keyboard: Keyboard) -> Html:
        """The symbols of a keyboard with their names, three a row."""
        return symbols.listed(self._language, keyboard)

    def composer_line(self, draft: Sequence[str], pins: Pins, keyboard: Keyboard) -> Html:
        """The guess so far, and what is pinned; only emojis of ``keyboard`` are shown."""
        known = [symbol for symbol in draft if symbol in keyboard.chars]
        return symbols.composer_line(self._language, known, pins or no_pins(keyboard.places))

    def toast(self, draft: Sequence[str], pins: Pins, *, copied: bool = False) -> str:
        """Return the draft as the plain answer to a tap. If it was ``copied`` from a guess, say how to edit it."""
        slots = symbols.slots(draft, pins)
        return plain(self._say("composer-copied", slots=slots)) if copied else slots

    def guess_accepted(self, guess: Sequence[str]) -> str:
        """A guess put together with buttons was admitted, as the answer to the tap that sent it."""
        return plain(self._say("accepted", symbols="".join(guess)))

    def pinned(self, pins: Pins) -> Html:
        """What is pinned now, and what is left to send."""
        return rows(
            self._say("pins", slots=symbols.slots("", pins)),
            self._say("pins-rest", pins.count(None), places=len(pins)),
        )

    def unpinned(self, pins: Pins) -> Html:
        """What is still pinned."""
        return self.pinned(pins) if any(pins) else self._say("pins-none")

    def hint(self, symbol: str, left: int, mode: Mode = Mode.CLASSIC, *, in_group: bool = False) -> Html:
        """A symbol of the code, what it costs in a game of this mode, and how many hints are left."""
        named = self._say("hint", symbol=symbol, name=symbols.name(self._language, symbol))
        if mode.spec.ranks_by_points:
            cost = self._say("hint-cost", cost=HINT_COST)
        else:
            cost = self._say("hint-cost-board" if in_group else "hint-cost-rating")
        return rows(named, f"{cost} {self._say('hint-left', left)}")

    def hint_in_private(self) -> Html:
        """The hint went to the player's own chat."""
        return self._say("hint-private")

    def hint_needs_start(self, bot: str | None) -> Html:
        """The bot cannot write to the player yet; ``bot`` is its username."""
        if bot is None:
            return self._say("hint-start-first-nameless")
        return self._say("hint-start-first", bot=f"@{bot}")

    def vote(self, votes: int, needed: int) -> Html:
        """How many of the votes it takes to give up there are."""
        return self._say("vote", votes, needed=needed)

    def vote_button(self, data: Mapping[str, Any]) -> dict[str, Any] | None:
        """Return the button that adds a vote, unless the only reader has voted already."""
        if "game" not in data or data.get("voted"):  # notices from earlier releases name no game
            return None
        label = plain(self._say("vote-button", votes=data["votes"], needed=data["needed"]))
        return menu([(label, f"/giveup {data['game']}")])

    def give_up_ask(self) -> Html:
        """Whether to end the game that the reader plays alone."""
        return self._say("giveup-ask")

    def give_up_buttons(self) -> tuple[str, str]:
        """What the buttons below that say: to end it, and to go on."""
        return self._say("giveup-yes"), self._say("giveup-no")

    def given_up(self) -> Html:
        """The reader did it; what the code was follows."""
        return self._say("giveup-done")

    def plays_on(self) -> Html:
        """The reader thought better of it."""
        return self._say("giveup-kept")

    def perhaps(self, guess: Sequence[str]) -> tuple[Html, dict[str, Any]]:
        """Whether words with a whole guess among them were one, and the button that makes it one."""
        symbols = "".join(guess)
        return self._say("perhaps"), menu([(symbols, f"/guess {symbols}")])
