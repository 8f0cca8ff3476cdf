"""Shared results, which reveal none of a game's symbols."""

from __future__ import annotations

from datetime import date
from typing import Any
from urllib.parse import urlencode

from codemojex.play.daily.daily import SharedDaily
from codemojex.play.rooms.challenges import FinishedGame
from codemojex.texts.buttons import menu
from codemojex.texts.daily import DailyTexts, number, peg_row
from codemojex.texts.language import blocks, rows
from codemojex.texts.markup import Html, plain

_MOST_ROWS = 12  # of a long game the last ones

Button = tuple[str, str]


class SharingTexts(DailyTexts):
    """Results to send to friends."""

    def share_buttons(self, game_id: int | None = None) -> list[Button]:
        """A row for `menu`, under the end of a game: it shows friends how its reader did, and passes the code on.

        Args:
            game_id: None for the puzzle of the day.
        """
        return [(self._say("share-button"), "/share" if game_id is None else f"/share {game_id}")]

    def shared(self, found: SharedDaily | FinishedGame, *, words: bool = False) -> Html:
        """How somebody did: a row of marks for each guess, or a sentence for who listens to it; and a dare."""
        if isinstance(found, SharedDaily):
            if not words:
                return self.share(found)
            day = self._say("share", number=number(found.day), result=_used(found, found.limit))
            return rows(day, self._result(found.cracked, len(found.guesses), found.limit))
        dare = self._say("share-challenge" if found.alone else "share-play")
        return blocks(self._game(found, words=words), dare)

    def share_menu(self, said: str, link: str, game_id: int | None, look: str) -> dict[str, Any]:
        """Below what is shared: to a friend with it, and the other ways to show it.

        Args:
            said: what a friend is sent, with ``link`` below it.
            game_id: None for the puzzle of the day.
            look: how it is shown now: marks, words or picture.
        """
        which = "" if game_id is None else f" {game_id}"
        labels = {"picture": self._say("share-picture"), "words": self._say("share-words")}
        # A picture cannot become words again: Telegram edits texts into texts.
        others = [] if look == "picture" else [other for other in labels if other != look]
        buttons = [(labels[other], f"/share {other}{which}") for other in others]
        rows_ = menu(buttons)["inline_keyboard"]
        return {"inline_keyboard": [[self._send_button(said, link)], *rows_]}

    def short_day(self, day: str) -> str:
        """The same in digits, as a picture can have it."""
        return self._language.short_day(date.fromisoformat(day))

    def _send_button(self, text: str, link: str) -> dict[str, str]:
        """Opens the list of chats, to send ``text`` and ``link``: that works in any client, without inline mode."""
        query = urlencode({"url": link, "text": plain(text)})
        return {"text": plain(self._say("share-send")), "url": f"https://t.me/share/url?{query}"}

    def _game(self, found: FinishedGame, *, words: bool = False) -> Html:
        game = found.game
        places, keys = game.places, len(game.keyboard.symbols)
        head = self._say("share-game", places=places, keys=keys, result=_used(found, game.guess_limit))
        if words:
            return rows(head, self._result(found.cracked, len(found.guesses), game.guess_limit))
        cut = [Html("…")] if len(found.guesses) > _MOST_ROWS else []
        return rows(head, *cut, *(peg_row(*guess, game.places) for guess in found.guesses[-_MOST_ROWS:]))

    def offer_game(self, shared: FinishedGame, link: str) -> dict[str, Any]:
        """The code the reader played last, as an inline result; ``link`` opens it."""
        said = self.shared(shared)
        result = self._result(shared.cracked, len(shared.guesses), shared.game.guess_limit)
        return self._offer("game", "offer-game", result, said, ("offer-accept", link))

    def offer_daily(self, shared: SharedDaily, link: str) -> dict[str, Any]:
        """How the reader's day went, as an inline result; ``link`` opens the puzzle."""
        result = self._result(shared.cracked, len(shared.guesses), shared.limit)
        return self._offer("daily", "offer-daily", result, self.share(shared), ("offer-play", link))

    def offer_puzzle(self, link: str) -> dict[str, Any]:
        """An invitation to today's puzzle, as an inline result; ``link`` opens it."""
        what = self._say("offer-puzzle-what")
        said = rows(self._say("share-daily"), link)
        return self._offer("puzzle", "offer-puzzle", what, said, ("offer-play", link))

    def _offer(self, id: str, title: str, what: Html, said: Html, button: tuple[str, str]) -> dict[str, Any]:
        label, link = button
        return {
            "type": "article",
            "id": id,
            "title": plain(self._say(title)),
            "description": plain(what),
            "input_message_content": {
                "message_text": said,
                "parse_mode": "HTML",
                "link_preview_options": {"is_disabled": True},
            },
            "reply_markup": {"inline_keyboard": [[{"text": plain(self._say(label)), "url": link}]]},
        }

    def _result(self, cracked: bool, guesses: int, limit: int) -> Html:
        return (
            self._say("share-cracked", guesses, limit=limit)
            if cracked
            else self._say("share-missed", limit=limit)
        )


def _used(found: SharedDaily | FinishedGame, limit: int) -> str:
    return f"{len(found.guesses) if found.cracked else '✗'}/{limit}"
