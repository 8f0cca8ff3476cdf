"""Messages about a group's weekly contest: its winners, its table and a player's memberships."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import TypeVar

from codemojex.play.daily.contestants import Membership
from codemojex.play.daily.contests import Entrant
from codemojex.play.views.posts import DayResult, Week, WeekRow
from codemojex.texts import scores
from codemojex.texts.buttons import Menu, menu
from codemojex.texts.cards import name_for_list
from codemojex.texts.language import Language, TextsMixin, join_paragraphs, rows
from codemojex.texts.markup import Html

T = TypeVar("T")

_MAX_PER_LINE = 5
_MAX_ROWS = 10
_MAX_BUTTONS = 20


class ContestTexts(TextsMixin):
    """Private messages about leaving a contest."""

    def contest_lapsed(self, title: str) -> Html:
        """Say that the reader's membership in the group with this title has lapsed."""
        return self._say("contest-lapsed", group=self._language.title(title))

    def contest_menu(self, groups: Sequence[Membership], *, has_left: bool = False) -> Menu:
        """Offer to leave each of the reader's groups. Those that do not fit appear as others are left."""
        text = self._say("contest-menu" if groups else "contest-none")
        buttons = [
            [(self._say("contest-leave", group=self._language.title(title)), f"/daily leave {chat_id}")]
            for chat_id, title, _ in groups[:_MAX_BUTTONS]
        ]
        return join_paragraphs(self._say("contest-left") if has_left else "", text), menu(*buttons)


def membership_lines(language: Language, groups: Sequence[Membership]) -> list[Html]:
    """Name the groups that list the reader's result, and those that soon will not."""
    groups_by_key = {
        "contest-listed": groups,
        "contest-lapsing": [each for each in groups if each.lapses_soon],
    }
    return [
        language.say(key, groups=_join(language, named, lambda each: language.title(each.title)))
        for key, named in groups_by_key.items()
        if named
    ]


def yesterday_lines(language: Language, day: DayResult) -> list[Html]:
    """Name yesterday's winners and reveal the code. Tied winners share one score, unless their hints differ."""
    code = language.say("post-yesterday", day.players, symbols=day.code, cracked=day.cracked)
    if not day.winners:
        return [code]
    best, count = day.winners[0], len(day.winners)
    if all(each.hints == best.hints for each in day.winners):
        score = scores.in_words(language, best.result.guesses, best.hints)
    else:
        score = language.say(
            "contest-with-hints", score=scores.in_words(language, best.result.guesses + best.hints, 0)
        )
    names = _join(language, day.winners, partial(_name, language))
    return [language.say("contest-day-won", count, names=names, score=score), code]


def week_lines(language: Language, week: Week) -> list[Html]:
    """Summarize the week for a post: the days won so far or, on Monday, its winners; and the streak."""
    lines = _champion_lines(language, week)
    if week.rows and not week.is_over:
        parts = [f"{_name(language, row)} {row.days_won}" for row in week.rows[:_MAX_PER_LINE]]
        results = Html(" · ".join(parts if len(parts) == len(week.rows) else [*parts, "…"]))
        lines.append(language.say("friends-week", results=results))
    return lines + _streak_lines(language, week)


def table(language: Language, week: Week) -> Html:
    """Render the week for ``/top``. Members with equally many days share a rank."""
    current = () if week.is_over else week.rows
    counts = [row.days_won for row in current]
    lines = [
        f"{counts.index(row.days_won) + 1}. {_name(language, row)} · {language.say('top-wins', row.days_won)}"
        for row in current[:_MAX_ROWS]
    ]
    if len(current) > _MAX_ROWS:
        lines.append(language.say("board-more", len(current) - _MAX_ROWS))
    return rows(
        language.say("contest-title"),
        *lines or [language.say("contest-no-wins")],
        *_champion_lines(language, week),
        *_streak_lines(language, week),
    )


def _champion_lines(language: Language, week: Week) -> list[Html]:
    if not (week.is_over and week.rows):
        return []
    champions = [row for row in week.rows if row.days_won == week.rows[0].days_won]
    names = _join(language, champions, partial(_name, language))
    wins = language.say("top-wins", champions[0].days_won)
    return [language.say("contest-week-won", len(champions), names=names, wins=wins)]


def _streak_lines(language: Language, week: Week) -> list[Html]:
    return [language.say("contest-streak", week.streak)] if week.streak else []


def _name(language: Language, player: Entrant | WeekRow) -> Html:
    return name_for_list(language, player.name, player.player_id)


def _join(language: Language, items: Sequence[T], render: Callable[[T], str]) -> Html:
    """Render the first few items on one line, and count the rest."""
    parts = [render(item) for item in items[:_MAX_PER_LINE]]
    if len(items) > len(parts):
        return language.say("contest-more", len(items) - len(parts), names=Html(", ".join(parts)))
    return language.listing(parts)
