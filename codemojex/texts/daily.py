"""Messages about the daily, including the result that a player can share."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import date
from typing import Any

from codemojex.game.calendar import clock
from codemojex.play.daily.puzzles import SharedDaily
from codemojex.play.daily.reminders import Reminder
from codemojex.play.daily.streaks import WEEKS, Mark
from codemojex.texts import options
from codemojex.texts.buttons import menu
from codemojex.texts.language import Language, Topic, blocks, rows
from codemojex.texts.markup import Html

# By shape: nobody has to tell colours apart.
_EXACT, _ELSEWHERE, _MISS = "●", "○", "·"
_SQUARES = {Mark.DONE: "✅", Mark.MISSED: "⬜", Mark.FROZEN: "🧊", Mark.OPEN: "🔲"}
_OTHER = "⬜"  # a day before they played, or one to come; smaller signs would shift the columns
_FIRST = date(2026, 1, 1)
_DOT = " · "
_SATURDAY = 5
_EVENING = "20:00"


class DailyTexts(Topic):
    """One code a day for everybody."""

    def daily_already(self) -> Html:
        """The reader has finished today's puzzle, and the last score is on its way."""
        return self._say("daily-already")

    def daily_left(self) -> Html:
        """The reader goes back from the puzzle to their other games."""
        return self._say("daily-left")

    def in_daily(self) -> Html:
        """A game has begun in the reader's room, and their guesses go to the puzzle of the day."""
        return self._say("in-daily")

    def daily_in_group(self, link: str) -> Html:
        """The daily is played in private; ``link`` leads there."""
        return self._say("daily-in-group", link=link)

    def share(self, shared: SharedDaily) -> Html:
        """How a day went, without a symbol of it: a row for each guess, whose order says nothing of the places."""
        used = len(shared.guesses) if shared.cracked else "✗"
        head = [self._say("share", number=number(shared.day), result=f"{used}/{shared.limit}")]
        if shared.streak:
            head.append(self._say("share-streak", shared.streak))
        return rows(Html(_DOT.join(head)), *shapes(shared.guesses, shared.places))

    def daily_next(self) -> dict[str, Any]:
        """What to do after the puzzle of the day, as ``reply_markup``."""
        return menu(
            [(self._say("share-button"), "/share"), (self._say("button-stats"), "/stats")],
            [(self._say("step-coach"), "/coach")],
            [(self._say("button-play-on"), "/new")],
        )

    def daily_options(self) -> tuple[str, ...]:
        """What may stand after `/daily`."""
        remind, usual, off, clock = (options.daily_word(self._language, word) for word in options.DAILY)
        return f"{remind} {_EVENING}", f"{remind} {usual}", f"{remind} {off}", f"{clock} 21:05"

    def reminder_button(self) -> tuple[str, str]:
        """Leads to the reader's reminder; for `menu`."""
        return self._say("button-reminder"), "/daily remind"

    def remind_ask(self, at: int) -> Html:
        """Whether the reader wants to be reminded.

        Args:
            at: when they would be for the first time, seconds since 1970.
        """
        return self._say("remind-ask", time=self._language.moment(at))

    def remind_answers(self) -> dict[str, Any]:
        """What the reader may say to that, as ``reply_markup``."""
        return menu(
            [(self._say("button-remind-yes"), "/daily remind usual")],
            [
                (self._say("button-remind-when"), "/daily remind"),
                (self._say("button-remind-no"), "/daily remind off"),
            ],
        )

    def reminder_answers(self) -> dict[str, Any]:
        """What to do about a reminder, as ``reply_markup``."""
        return menu(
            [(self._say("button-daily"), "/daily")],
            [(self._say("button-remind-stop"), "/daily remind off")],
        )

    def reminder_chosen(self, chosen: Reminder) -> Html:
        """When the reader is reminded, and how to have it otherwise."""
        if chosen.at is None:
            return self._say("remind-off")
        key = "remind-usual" if chosen.usual else "remind-on"
        time = self._language.moment(int(chosen.at.timestamp()))
        return blocks(self._say(key, time=time), self._say("remind-how"))

    def reminder_choices(self, chosen: Reminder) -> dict[str, Any]:
        """The buttons below that, as ``reply_markup``."""
        usual = self._say("button-remind-usual"), "/daily remind usual"
        if chosen.at is None:
            return menu([usual, (_EVENING, f"/daily remind {_EVENING}")])
        hours = [
            (self._say("button-remind-earlier"), f"/daily remind {clock(chosen.minute - 60)}"),
            (self._say("button-remind-later"), f"/daily remind {clock(chosen.minute + 60)}"),
        ]
        return menu(hours, [usual, (self._say("button-remind-stop"), "/daily remind off")])

    def share_not_yet(self) -> Html:
        """Today's puzzle is not finished."""
        return self._say("share-not-yet")


def title(language: Language, day: date, places: int) -> Html:
    """What the puzzle of a day is called; those of Saturday and Sunday are bigger."""
    weekend = day.weekday() >= _SATURDAY
    return language.say("daily-title-big" if weekend else "daily-title", day=language.day(day), places=places)


def done(language: Language, data: Mapping[str, Any]) -> Html:
    """A player has finished the day: how it went, their streak, their code, and when the next one comes."""
    if "calendar" not in data:  # a notice of an earlier version
        return _done_before(language, data)
    cracked, guesses = data["cracked"], data["guesses"]
    head = [language.say("daily-cracked", len(guesses)) if cracked else language.say("daily-missed")]
    if better := data["better_than"]:
        head.append(language.say("daily-best" if better == 100 else "daily-better", percent=better))
    run = [streak(language, data["streak"], data["best_streak"])] if data["streak"] else []
    if data["kept"]:
        run.append(language.say("daily-kept"))
    return blocks(
        rows(Html(" ".join(head)), *shapes(guesses, data["places"])),
        rows(*run, *weeks(data["calendar"], date.fromisoformat(data["today"]), language.first_weekday)),
        rows(language.say("daily-code", symbols=data["code"]), _next(language, data)),
    )


def _done_before(language: Language, data: Mapping[str, Any]) -> Html:
    number = data["number"]
    head = language.say("daily-missed") if number is None else language.say("daily-cracked", number)
    return rows(head, streak(language, data["streak"], data["best_streak"]))


def reminder(language: Language, data: Mapping[str, Any]) -> Html:
    """Today's puzzle is not finished."""
    said = [language.say("reminder", left=language.left(data["ends_at"], data["now"]))]
    if data["streak"]:
        said.append(language.say("reminder-streak", data["streak"]))
    if data["last"]:
        said.append(language.say("reminder-last"))
    return rows(*said)


def _next(language: Language, data: Mapping[str, Any]) -> Html:
    """When the next puzzle comes."""
    at, now = data["next_at"], data["now"]
    if at is None:
        return language.say("daily-next-now")
    return language.say("daily-next", left=language.left(at, now), time=language.moment(at))


def streak(language: Language, days: int, best: int) -> Html:
    """Days in a row, and the most ever where that is more."""
    now = language.say("daily-streak", days)
    return Html(f"{now} {language.say('daily-best-streak', best)}") if best > days else now


def pending(language: Language, moved: int | None) -> list[Html]:
    """Return the line of `/stats` about the rating change of an unsettled daily, if there is one."""
    return [language.say("daily-pending", change=f"{moved:+}".replace("-", "−"))] if moved else []


def shapes(guesses: Sequence[Sequence[int]], places: int) -> list[Html]:
    """A row for each guess."""
    return [Html(peg_row(exact, elsewhere, places)) for exact, elsewhere in guesses]


def peg_row(exact: int, elsewhere: int, places: int) -> str:
    """A peg for each place, told apart by shape; their order says nothing of the positions."""
    return _EXACT * exact + _ELSEWHERE * elsewhere + _MISS * (places - exact - elsewhere)


def weeks(calendar: str, today: date, first_weekday: int) -> list[Html]:
    """Days as small squares, a row for each week; the newest is this one, with the days that are to come.

    Args:
        calendar: a `Mark` for each day, ``today`` last.
        first_weekday: on which weeks begin; Monday is 0.
    """
    rest = 6 - (today.weekday() - first_weekday) % 7
    squares = [_SQUARES[Mark(mark)] for mark in calendar[-(7 * WEEKS - rest) :]] + [_OTHER] * rest
    squares = [_OTHER] * (-len(squares) % 7) + squares
    return [Html("".join(squares[n : n + 7])) for n in range(0, len(squares), 7)]


def number(day: str) -> int:
    """The puzzle's number: one a day, so that friends know which they talk about."""
    return date.fromisoformat(day).toordinal() - _FIRST.toordinal() + 1
