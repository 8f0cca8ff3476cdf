"""Messages about hints."""

from __future__ import annotations

from codemojex.game.modes import Mode
from codemojex.game.scoring import HINT_COST
from codemojex.play.outbox import payloads
from codemojex.texts import symbols
from codemojex.texts.language import Language, TextsMixin, rows
from codemojex.texts.markup import Html


def group_heading(language: Language, title: str | None) -> list[Html]:
    """Return the line that names the group whose game a private hint or tip is for, if there is one."""
    return [] if title is None else [language.say("hint-group", title=language.title(title))]


class HintTexts(TextsMixin):
    """A hint, and where it was sent."""

    def hint_notice(self, data: payloads.Hint) -> Html:
        """Render a ``hint`` notice."""
        mode = Mode(data.get("mode", Mode.CLASSIC))
        in_group, position = data.get("in_group", False), data.get("position")
        hint = self.hint(data["symbol"], data["left"], mode, in_group=in_group, position=position)
        return rows(*group_heading(self._language, data.get("group")), hint)

    def hint(
        self,
        symbol: str,
        hints_left: int,
        mode: Mode = Mode.CLASSIC,
        *,
        in_group: bool = False,
        position: int | None = None,
    ) -> Html:
        """Reveal a symbol and its 1-based position, with the hint's cost in this mode and the number of hints left."""
        name = symbols.name(self._language, symbol)
        if position is None:
            headline = self._say("hint-symbol", symbol=symbol, name=name)
        else:
            headline = self._say("hint", symbol=symbol, name=name, position=position)
        if mode.spec.ranks_by_points:
            cost = self._say("hint-cost", cost=HINT_COST)
        else:
            cost = self._say("hint-cost-board" if in_group else "hint-cost-guess")
        return rows(headline, f"{cost} {self._say('hint-left', hints_left)}")

    def hint_in_private(self) -> Html:
        """Say that the hint was sent to the player's private chat."""
        return self._say("hint-private")

    def hint_needs_start(self, bot: str | None) -> Html:
        """Ask the player to start the bot, which cannot message them yet. ``bot`` is its username."""
        if bot is None:
            return self._say("hint-start-first-nameless")
        return self._say("hint-start-first", bot=f"@{bot}")
