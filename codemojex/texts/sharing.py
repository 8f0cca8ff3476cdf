"""Results to share with friends. They reveal none of a game's symbols."""

from __future__ import annotations

from enum import StrEnum
from typing import Any

from codemojex.game.modes import Mode
from codemojex.play.views.scorecards import Scorecard
from codemojex.texts import marks, options, scores
from codemojex.texts.buttons import menu, share_url
from codemojex.texts.daily import DailyTexts, puzzle_number
from codemojex.texts.language import join_paragraphs, rows
from codemojex.texts.markup import Html, to_plain_text

Button = tuple[str, str]


class ShareFormat(StrEnum):
    """How a result is shown."""

    MARKS = "marks"
    PICTURE = "picture"
    WORDS = "words"


_LABEL_KEYS = {
    ShareFormat.MARKS: "share-marks",
    ShareFormat.PICTURE: "share-picture",
    ShareFormat.WORDS: "share-words",
}


class SharingTexts(DailyTexts):
    """Shared results and answers to inline queries."""

    def share_buttons(self, game: int | str | None) -> list[Button]:
        """Return a row with the Share button. ``game`` is a game id, a daily's date, or None for the latest result."""
        return [(self._say("share-button"), "/share" if game is None else f"/share {game}")]

    def shared(self, card: Scorecard, *, words: bool = False, challenge: bool = False) -> Html:
        """Return a result and an invitation to play, to be followed by a link.

        Args:
            words: describe the result in a sentence instead of showing the marks of each guess.
            challenge: the link lets a friend play the same code.
        """
        body: list[str] = [self._outcome(card)] if words or card.limit is None else []
        if not words:
            body += ["…"] if card.used > len(card.rows) else []
            body += [marks.format_grid_row(*row, card.places) for row in card.rows]
        if card.is_past:
            invitation = "share-daily-past"
        elif card.day:
            invitation = "share-daily-compare" if card.cracked else "share-daily-lost"
        elif challenge:
            invitation = "share-challenge" if card.cracked else "share-challenge-lost"
        else:
            invitation = "share-play"
        return join_paragraphs(rows(self._title(card), *body), self._say(invitation))

    def share_menu(
        self, card: Scorecard, text: str, link: str, current_format: ShareFormat, *, in_words: bool = False
    ) -> dict[str, Any]:
        """Return a button that sends ``text`` and ``link`` to a friend, and one for another format.

        Args:
            in_words: the reader uses a screen reader, so offer words instead of a picture.
        """
        alternative = ShareFormat.WORDS if in_words else ShareFormat.PICTURE
        other_format = ShareFormat.MARKS if current_format is alternative else alternative
        other_button = (
            self._say(_LABEL_KEYS[other_format]),
            f"/share {other_format} {card.day or card.game_id}",
        )
        # Telegram cannot edit a picture into a text.
        other_buttons = [] if current_format is ShareFormat.PICTURE else [other_button]
        return menu([(self._say("share-send"), share_url(text, link))], other_buttons)

    def picture(self, card: Scorecard) -> dict[str, Any]:
        """Return the data that `outbound.pictures` draws."""
        return {
            "rows": card.rows,
            "places": card.places,
            "limit": card.limit,
            "cracked": card.cracked,
            "note": f"#{puzzle_number(card.day)}" if card.day else "",
            "skipped": card.used - len(card.rows),
            "hints": card.hints,
            "streak": card.streak,
        }

    def offer_result(self, card: Scorecard, link: str, *, challenge: bool = True) -> dict[str, Any]:
        """Return an inline result that shares ``card``, with a button for ``link``; see `shared` for ``challenge``."""
        text, outcome = self.shared(card, challenge=challenge), self._outcome(card)
        if card.day:
            return self._inline_result("daily", "offer-daily", outcome, text, ("offer-play", link))
        title, label = ("offer-game", "offer-accept") if challenge else ("share-button", "offer-play")
        return self._inline_result("game", title, outcome, text, (label, link))

    def offer_puzzle(self, link: str) -> dict[str, Any]:
        """Return an inline result that invites a friend to the daily."""
        text = rows(self._say("share-daily"), link)
        return self._inline_result(
            "puzzle", "offer-puzzle", self._say("offer-puzzle-what"), text, ("offer-play", link)
        )

    def _inline_result(
        self, id: str, title: str, description: Html, text: Html, button: Button
    ) -> dict[str, Any]:
        label, link = button
        return {
            "type": "article",
            "id": id,
            "title": to_plain_text(self._say(title)),
            "description": to_plain_text(description),
            "input_message_content": {
                "message_text": text,
                "parse_mode": "HTML",
                "link_preview_options": {"is_disabled": True},
            },
            "reply_markup": menu([(self._say(label), link)]),
        }

    def _title(self, card: Scorecard) -> Html:
        parts: list[str] = [
            self._say("share-daily-title", number=puzzle_number(card.day)) if card.day else "Codemojex"
        ]
        if card.level is not None:
            parts.append(options.name(self._language, card.level))
        if card.mode is not Mode.PEGS:
            parts.append(self._say(f"mode-{card.mode}"))
        score = (
            f"{card.used if card.cracked else 'X'}/{card.limit}" if card.limit else self._say("share-group")
        )
        parts.append(scores.with_hints(self._language, score, card.hints))
        if card.streak:
            parts.append(self._say("share-streak", card.streak))
        return Html(" · ".join(parts))

    def _outcome(self, card: Scorecard) -> Html:
        if not card.cracked:
            return self._say("share-group-missed" if card.limit is None else "share-missed")
        if card.limit is not None:
            return scores.win_headline(self._language, "share-cracked", card.used, card.hints)
        return self._say("share-group-first" if card.first else "share-group-cracked", card.used)
