"""Defines `Texts`, which renders every message that the handlers and the notifier send in one language."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from functools import lru_cache
from typing import Any, TypeVar, cast

from codemojex.game.keyboards import Keyboard
from codemojex.game.refusals import GameRefused, GuessRefused
from codemojex.play.outbox import kinds, payloads
from codemojex.play.people.languages import SCREEN_READER_SUFFIX, language_for
from codemojex.texts import app_buttons, coach, daily, endings, friends, refusals, reminders, results
from codemojex.texts.boards import BoardTexts
from codemojex.texts.buttons import split_to_fit
from codemojex.texts.cards import CardTexts
from codemojex.texts.challenges import ChallengeTexts
from codemojex.texts.coach import CoachTexts
from codemojex.texts.commands import describe_commands
from codemojex.texts.contests import ContestTexts
from codemojex.texts.friends import FriendTexts
from codemojex.texts.games import GameTexts
from codemojex.texts.greetings import GreetingTexts
from codemojex.texts.hints import HintTexts
from codemojex.texts.language import Language, language
from codemojex.texts.markup import Html, to_plain_text
from codemojex.texts.people import PeopleTexts
from codemojex.texts.posts import PostTexts
from codemojex.texts.proof import ProofTexts
from codemojex.texts.reminders import ReminderTexts
from codemojex.texts.rooms import RoomTexts
from codemojex.texts.screen_reader import screen_reader_for
from codemojex.texts.settings import SettingTexts
from codemojex.texts.sharing import SharingTexts
from codemojex.texts.suggestions import SuggestionTexts

DEFAULT = "en"

_Rendered = TypeVar("_Rendered")


def _for_kind(
    kind: kinds.Kind[kinds.Payload], render: Callable[[kinds.Payload], _Rendered]
) -> tuple[str, Callable[[Any], _Rendered]]:
    """Pair a kind's name with its renderer, so that mypy checks the fields that the renderer reads."""
    return kind.name, render


class Texts(
    GreetingTexts,
    GameTexts,
    HintTexts,
    BoardTexts,
    CardTexts,
    PostTexts,
    ProofTexts,
    ReminderTexts,
    ContestTexts,
    RoomTexts,
    FriendTexts,
    CoachTexts,
    SharingTexts,
    ChallengeTexts,
    PeopleTexts,
    SettingTexts,
    SuggestionTexts,
):
    """All messages in one language, as Telegram HTML within the limits of one message."""

    def __init__(self, loaded_language: Language | None = None, *, in_words: bool = False) -> None:
        super().__init__(language(DEFAULT) if loaded_language is None else loaded_language)
        lang = self._language
        self._screen_reader = screen_reader_for(lang) if in_words else None
        self._notices = dict(
            [
                _for_kind(kinds.TEXT, lambda data: Html(data["text"])),
                _for_kind(kinds.PICTURE, lambda data: Html(data["text"])),
                _for_kind(kinds.RESULT, lambda data: results.render_result(lang, data)),
                _for_kind(kinds.SAFE, lambda data: lang.say("guess-safe", data["guesses"])),
                _for_kind(kinds.LATE, lambda data: results.render_late_result(lang, data)),
                _for_kind(kinds.ENDED, lambda data: endings.render_ending(lang, data)),
                _for_kind(kinds.HINT, self.hint_notice),
                _for_kind(kinds.VOTE, self._vote),
                _for_kind(
                    kinds.JOINED,
                    lambda data: self.member_joined(
                        data["name"], data["id"], data.get("here", 0), data.get("awaits")
                    ),
                ),
                _for_kind(kinds.LEFT, lambda data: self.member_left(data["name"], data["id"])),
                _for_kind(kinds.PUT_OUT, lambda _: self.removed_from_room()),
                _for_kind(kinds.IN_DAILY, lambda _: self.in_daily()),
                _for_kind(kinds.DUEL, self.duel),
                _for_kind(kinds.REMATCH, self.rematch_offered),
                _for_kind(kinds.REMATCH_SENT, self.rematch_sent),
                _for_kind(kinds.DAILY_DONE, lambda data: daily.render_result(lang, data)),
                _for_kind(kinds.COACH_HELPS, lambda data: coach.tip(lang, data)),
                _for_kind(kinds.COACH_REVIEWS, lambda data: coach.review(lang, data)),
                _for_kind(kinds.COACH_WAITS, lambda _: lang.say("coach-waits")),
                _for_kind(kinds.COACH_FAILS, lambda _: lang.say("coach-fails")),
                _for_kind(kinds.REMIND_ASK, lambda data: self.remind_ask(data["at"])),
                _for_kind(kinds.REMINDER, lambda data: reminders.reminder(lang, data)),
                _for_kind(kinds.FRIEND_REPORT, lambda data: friends.render_report(lang, data)),
                _for_kind(kinds.RANKED, lambda _: self.ranked()),
                _for_kind(
                    kinds.DOCUMENT, lambda data: self.exported(data.get("part"), more=data.get("more", False))
                ),
            ]
        )
        self._buttons = dict(
            [
                _for_kind(kinds.DAILY_DONE, self.daily_done_buttons),
                _for_kind(kinds.COACH_REVIEWS, lambda _: self.review_buttons()),
                _for_kind(kinds.REMIND_ASK, lambda _: self.reminder_offer_buttons()),
                _for_kind(kinds.REMINDER, lambda _: self.reminder_buttons()),
                _for_kind(kinds.FRIEND_REPORT, lambda data: friends.report_buttons(lang, data)),
                _for_kind(kinds.RANKED, lambda _: self.ranked_buttons()),
                _for_kind(kinds.VOTE, self.vote_button),
                _for_kind(
                    kinds.JOINED,
                    lambda data: self.member_joined_button(
                        data.get("awaits"), playing=data.get("playing", False)
                    ),
                ),
                _for_kind(kinds.PUT_OUT, lambda _: self.step_buttons("play")),
            ]
        )

    @property
    def in_words(self) -> bool:
        """Whether messages are adapted for a screen reader."""
        return self._screen_reader is not None

    @property
    def code(self) -> str:
        """The language, as an IETF tag."""
        return self._language.code

    def adapt_text(self, text: str) -> str:
        """Adapt ``text``, with or without markup, for a screen reader if the reader uses one."""
        return text if self._screen_reader is None else self._screen_reader.text(text)

    def adapt_buttons(
        self, markup: dict[str, Any] | None, app_url: str | None = None
    ) -> dict[str, Any] | None:
        """Adapt a ``reply_markup`` for a screen reader if the reader uses one, or else for the Mini App and a phone.

        A screen reader speaks a label whole even if it is cut, so its rows are never split.

        Args:
            app_url: the app's address, if this chat can open it; see `app_buttons.prefer_app`.
        """
        if self._screen_reader is not None:
            return self._screen_reader.buttons(markup)
        if markup is None or "inline_keyboard" not in markup:
            return markup
        if app_url is not None:
            markup = app_buttons.prefer_app(self._language, markup, app_url)
        rows = [part for row in markup["inline_keyboard"] for part in split_to_fit(row)]
        return {**markup, "inline_keyboard": rows}

    def open_app_button(self, app_url: str | None, payload: str) -> dict[str, Any] | None:
        """Return a button that follows a deep link's ``payload`` in the Mini App; None if there is no app."""
        rows = app_buttons.open_app_rows(self._language, app_url, payload)
        return {"inline_keyboard": rows} if rows else None

    def notice(self, kind: str, data: Mapping[str, Any]) -> Html:
        """Render an outbox notice.

        Raises:
            KeyError: the kind is unknown, or ``data`` lacks a required field.
        """
        return self._notices[kind](data)

    def buttons(
        self, kind: str, data: Mapping[str, Any], game_id: int | None = None
    ) -> dict[str, Any] | None:
        """Return the ``reply_markup`` for an outbox notice, or None if it has no buttons.

        Args:
            game_id: the game that the notice is about.
        """
        if kind == kinds.ENDED.name:
            share_buttons = self.share_buttons(data.get("day") or game_id)
            return endings.buttons(self._language, cast(payloads.Ending, data), share_buttons)
        if kind in (kinds.DUEL.name, kinds.REMATCH.name):
            markup = self.rematch_button(kind, data, game_id)
            if markup is not None and kind == kinds.DUEL.name:
                markup["inline_keyboard"] += self.compare_with_rival_button(game_id)["inline_keyboard"]
            return markup
        render = self._buttons.get(kind)
        return None if render is None else render(data)

    def say(self, key: str, n: int | None = None, /, **values: object) -> Html:
        """Return a catalog entry with its values filled in and escaped; see `Language.say`."""
        return self._say(key, n, **values)

    def commands(self, names: Iterable[str]) -> list[tuple[str, str]]:
        """Return each command name with its description, in plain text."""
        return describe_commands(self._language, names)

    def name(self, name: str | None, player_id: int) -> Html:
        """Return a player's name, safe to embed in any message; see `Language.name`."""
        return self._language.name(name, player_id)

    def refused(self, refusal: GuessRefused | GameRefused) -> Html | None:
        """Return the message for a refusal, or None to stay silent; see `refusals.render_refusal`."""
        return refusals.render_refusal(self._language, refusal)

    def refusal_buttons(
        self, refusal: GuessRefused | GameRefused, *, private: bool = False
    ) -> dict[str, Any] | None:
        """Return the ``reply_markup`` that suggests a next step after a refusal, or None if there is none."""
        return refusals.refusal_buttons(self._language, refusal, private=private)

    def bad_length(self, count: int) -> str:
        """Explain in plain text that a secret given on the command line has a length that no level uses."""
        return to_plain_text(refusals.bad_length(self._language, count))

    def bad_secret(self, refusal: GuessRefused, keyboard: Keyboard) -> str:
        """Explain in plain text why a secret given on the command line is invalid on ``keyboard``."""
        return to_plain_text(refusals.bad_secret(self._language, refusal, keyboard))

    def _vote(self, data: Mapping[str, Any]) -> Html:
        count = self.vote(data["votes"], data["needed"])
        if "name" not in data:  # notices written by earlier releases do not name the voter
            return count
        voter = self._say("vote-named", name=self.name(data["name"], data["player_id"]))
        return Html(f"{voter}\n{count}")


def texts_in(code: str | None) -> Texts:
    """Return the texts for an IETF language tag such as ``ru-RU``. An unknown language falls back to English.

    A tag that ends with `SCREEN_READER_SUFFIX` selects screen reader mode.
    """
    return _texts(language_for(code), (code or "").endswith(SCREEN_READER_SUFFIX))


@lru_cache
def _texts(code: str, in_words: bool) -> Texts:
    return Texts(language(code), in_words=in_words)
