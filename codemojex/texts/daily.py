"""Messages about the daily: its result, the streak and the calendar."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import date
from typing import Any

from codemojex.game.modes import Mode
from codemojex.play.daily.daily import level_of
from codemojex.play.daily.streaks import CALENDAR_WEEKS, DayState
from codemojex.play.friends.news import News, news_of
from codemojex.play.outbox import payloads
from codemojex.texts import contests, friends, scores
from codemojex.texts.buttons import Menu, menu
from codemojex.texts.daily_chart import render_chart
from codemojex.texts.endings import Button, par_lines
from codemojex.texts.language import Language, TextsMixin, join_paragraphs, rows
from codemojex.texts.markup import Html
from codemojex.texts.steps import today_button

_SQUARES = {
    DayState.DONE: "✅",
    DayState.LOST: "❌",
    DayState.MISSED: "⬜",
    DayState.FROZEN: "🧊",
    DayState.OPEN: "🔲",
}
# A future day, or one before the player's first. A narrower symbol would misalign the columns.
_BLANK_DAY = "⬜"
_MIN_CALENDAR_DAYS = 3  # a shorter calendar says no more than the streak does
_FIRST_PUZZLE_DAY = date(2026, 1, 1)
_SATURDAY = 5


class DailyTexts(TextsMixin):
    """Messages about the daily puzzle."""

    def daily_already_finished(self) -> Html:
        """Say that the reader has finished today's puzzle. Used while their last guess is still being scored."""
        return self._say("daily-already")

    def daily_paused(self) -> Html:
        """Say that the daily is paused."""
        return self._say("daily-left")

    def daily_paused_button(self) -> dict[str, Any]:
        """Return the button that resumes a paused daily."""
        return menu([(self._say("button-resume-daily"), "/daily")])

    def daily_left_for_good(self, day: str) -> Menu:
        """Say that the reader has left yesterday's puzzle and cannot return to it, and offer today's."""
        text = self._say("daily-left-for-good", day=self._language.day(date.fromisoformat(day)))
        return text, menu([(self._say("step-todays-puzzle"), "/daily")])

    def in_daily(self) -> Html:
        """Say that a game has started in the reader's room, but that their guesses still go to the daily."""
        return self._say("in-daily")

    def daily_in_group(self, link: str) -> Html:
        """Say that the daily is played in a private chat, with a ``link`` to it."""
        return self._say("daily-in-group", link=link)

    def reminders_in_private(self, link: str) -> Html:
        """Say that reminders are set in a private chat, with a ``link`` to the daily there."""
        return self._say("daily-remind-in-private", link=link)

    def daily_done_buttons(self, data: payloads.DailyDone) -> dict[str, Any]:
        """Return the buttons of a ``daily_done`` notice: Share, at most two others, any groups and today's puzzle."""
        news = news_of(data) or News()
        share_button = self._say("share-button"), f"/share {data['day']}" if "day" in data else "/share"
        offers = (
            [] if data.get("reminded", True) else [(self._say("button-remind-me"), "/daily remind usual")]
        )
        friends_button = self._say("friends-button"), "/friends"
        practice_button = self._say("button-play-on"), "/new"
        button_rows: tuple[Sequence[Button], ...]
        if news.invitation is not None:
            key = "friends-button-result" if data.get("cracked") else "friends-button-add"
            accept_button = friends.accept_button(self._language, news.invitation, key)
            button_rows = [accept_button], [share_button, *offers]
        elif offers:
            button_rows = [share_button, *offers], [friends_button if news.requests else practice_button]
        else:
            button_rows = [share_button], [friends_button, practice_button]
        groups = [(self._say("contest-groups"), "/daily leave")] if news.groups else []
        return menu(*button_rows, [*groups, today_button(self._language)])

    def share_not_yet(self) -> Html:
        """Say that there is nothing to share until today's puzzle is finished."""
        return self._say("share-not-yet")


def title(language: Language, day: date, places: int) -> Html:
    """Return the title of a day's puzzle. Weekend puzzles are larger and have their own title."""
    is_weekend = day.weekday() >= _SATURDAY
    return language.say(
        "daily-title-big" if is_weekend else "daily-title", day=language.day(day), places=places
    )


def render_result(language: Language, data: payloads.DailyDone) -> Html:
    """Render a ``daily_done`` notice: the result, how others did, the streak and the time of the next puzzle."""
    streak_lines = [describe_streak(language, data["streak"], data["best_streak"])] if data["streak"] else []
    if "guesses" not in set(data):  # early builds of version 0.1.0 wrote notices without the guesses
        return rows(_headline(language, data["number"], 0), *streak_lines)
    guess_count = len(data["guesses"]) if data["cracked"] else None
    heading_lines = [_headline(language, guess_count, data.get("hints", 0))]
    if guess_count is None:
        heading_lines.append(language.say("daily-code", symbols=data["code"]))
    else:
        heading_lines += par_lines(
            language, level_of(data["day"]), Mode.PEGS, guess_count + data.get("hints", 0)
        )
    if data["streak"] and data["streak"] % 7 == 0:
        streak_lines.append(language.say("daily-weeks", data["streak"] // 7))
    if data["kept"]:
        streak_lines.append(language.say("daily-kept"))
    calendar = data["days"] if "days" in data else data["calendar"]
    calendar_lines = []
    if len(calendar) >= _MIN_CALENDAR_DAYS:
        weeks = render_calendar(calendar, date.fromisoformat(data["today"]), language.first_weekday)
        calendar_lines = [language.say("daily-calendar"), *weeks]
    news = news_of(data)
    return join_paragraphs(
        rows(*heading_lines),
        "" if news is None else rows(*friends.result_lines(language, news)),
        "" if news is None else rows(*contests.membership_lines(language, news.groups, news.standings)),
        "" if news is None else render_chart(language, news.distribution, guess_count),
        rows(*streak_lines, *calendar_lines),
        _next_puzzle(language, data),
    )


def _headline(language: Language, guesses: int | None, hints: int) -> Html:
    if guesses is None:
        return language.say("daily-missed")
    return scores.win_headline(language, "daily-cracked", guesses, hints)


def _next_puzzle(language: Language, data: payloads.DailyDone) -> Html:
    """Say when the next puzzle starts."""
    next_at, now = data["next_at"], data["now"]
    if next_at is None:
        return language.say("daily-next-now")
    return language.say("daily-next", left=language.time_left(next_at, now))


def describe_streak(language: Language, days: int, best_days: int) -> Html:
    """Describe the current streak, and the best one if that was longer."""
    streak_text = language.say("daily-streak", days)
    return (
        Html(f"{streak_text} {language.say('daily-best-streak', best_days)}")
        if best_days > days
        else streak_text
    )


def render_calendar(calendar: str, today: date, first_weekday: int) -> list[Html]:
    """Render the calendar as squares, one row per week. The last row is the current week, including future days.

    Args:
        calendar: a `DayState` for each day, ending with ``today``.
        first_weekday: the first day of the week; Monday is 0.
    """
    days_ahead = 6 - (today.weekday() - first_weekday) % 7
    squares = [_SQUARES[DayState(state)] for state in calendar[-(7 * CALENDAR_WEEKS - days_ahead) :]] + [
        _BLANK_DAY
    ] * days_ahead
    squares = [_BLANK_DAY] * (-len(squares) % 7) + squares
    return [Html("".join(squares[n : n + 7])) for n in range(0, len(squares), 7)]


def puzzle_number(day: str) -> int:
    """Return the puzzle's serial number, which lets friends see that they played the same one."""
    return date.fromisoformat(day).toordinal() - _FIRST_PUZZLE_DAY.toordinal() + 1
