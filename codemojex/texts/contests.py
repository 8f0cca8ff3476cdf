"""Messages about a group's weekly contest: its winners, its table and a player's memberships."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from datetime import date
from functools import partial
from typing import TypeVar

from codemojex.game.names import MAX_NAME_LENGTH
from codemojex.play.daily.contestants import ContestMembership, ContestRank
from codemojex.play.daily.contests import Entrant
from codemojex.play.views.posts import Week, WeekRow
from codemojex.texts import scores
from codemojex.texts.buttons import Menu, menu
from codemojex.texts.language import Language, TextsMixin, join_paragraphs, rows
from codemojex.texts.markup import Html, looks_blank, short_name
from codemojex.texts.names import Names
from codemojex.texts.steps import PLAY_AND_JOIN_COMMAND

T = TypeVar("T")

OFFERS = {
    "play": PLAY_AND_JOIN_COMMAND,
    "join": "/daily join",
    "leave": "/daily leave",
    "schedule": "/settings daily",
}

_MAX_PER_LINE = 5
_MAX_ROWS = 10
_MAX_BUTTONS = 20


class ContestTexts(TextsMixin):
    """Messages about joining, leaving and scheduling a contest."""

    def contest_offer(self, subject: str) -> Menu:
        """Answer a group member who was looking for the contest, with the button for one of the `OFFERS`."""
        key = f"contest-offer-{subject}"
        return self._say(key), menu([(self._say(f"{key}.button"), OFFERS[subject])])

    def top_without_races(self, empty_leaderboard: Html, week: Week | None) -> Menu:
        """Render ``/top`` for a group that has never raced, and so has no periods to choose from."""
        text = week and join_paragraphs(table(self._language, week), self._say("contest-no-races"))
        return text or empty_leaderboard, menu([(self._say("top-global"), "/top month global")])

    def contest_lapsed(self, title: str) -> Html:
        """Say that the reader's membership in the group with this title has lapsed."""
        return self._say("contest-lapsed", group=self._language.title(title))

    def contest_menu(self, groups: Sequence[ContestMembership], *, has_left: bool = False) -> Menu:
        """Offer to leave each of the reader's groups. Those that do not fit appear as others are left."""
        text = self._say("contest-menu" if groups else "contest-none")
        buttons = [
            [(self._say("contest-leave", group=self._language.title(title)), f"/daily leave {chat_id}")]
            for chat_id, title, *_ in groups[:_MAX_BUTTONS]
        ]
        return join_paragraphs(self._say("contest-left") if has_left else "", text), menu(*buttons)


def membership_lines(
    language: Language, groups: Sequence[ContestMembership], standings: Mapping[int, ContestRank | None]
) -> list[Html]:
    """Give the reader's rank in each group, and name the groups that show their result or are new.

    A warning about a membership that is about to lapse comes first, where it is seen without scrolling. The other lines
    repeat a name only to tell groups apart.
    """
    title = partial(_short_title, language)

    def naming(key: str, named: Sequence[ContestMembership], **values: object) -> list[Html]:
        return [language.say(key, groups=_join(language, named, title), **values)] if named else []

    listed, new = (
        [each for each in groups if each.chat_id in standings],
        [each for each in groups if each.is_new],
    )
    return [
        *naming("contest-lapsing", [each for each in groups if each.lapses_soon]),
        *(
            _standing_line(
                language, title(each) if len(listed) > 1 else language.say("contest-your-group"), standing
            )
            for each in listed
            if (standing := standings[each.chat_id])
        ),
        *naming("contest-listed", listed),
        *naming("contest-first-result", new, is_listed=int(new == listed)),
    ]


def _standing_line(language: Language, group: Html, standing: ContestRank) -> Html:
    rank = language.say("rank", standing.rank, of=standing.finishers)
    return language.say("contest-standing", standing.finishers, group=group, rank=rank)


def _short_title(language: Language, group: ContestMembership) -> Html:
    """Shorten a group's title, because a result can name twenty groups and must fit in one message."""
    return language.title("") if looks_blank(group.title) else short_name(group.title, MAX_NAME_LENGTH)


def crown_lines(language: Language, winners: Sequence[Entrant], day: date | None = None) -> list[Html]:
    """Name the winners of ``day``, or else of yesterday. Tied winners share one score, unless their hints differ."""
    if not winners:
        return []
    best, count = winners[0], len(winners)
    if all(each.hints == best.hints for each in winners):
        score = scores.in_words(language, best.result.guesses, best.hints)
    else:
        score = language.say(
            "contest-with-hints", score=scores.in_words(language, best.result.guesses + best.hints, 0)
        )
    names = _join(language, winners, partial(name, language))
    if day is None:
        return [language.say("contest-day-won", count, names=names, score=score)]
    return [language.say("contest-day-won-on", count, names=names, score=score, day=language.day(day))]


def week_lines(language: Language, week: Week) -> list[Html]:
    """Summarize the week for a post: any champions, the days won so far and the streak."""
    lines = _champion_lines(language, week, partial(name, language))
    if week.rows:
        parts = [f"{name(language, row)} {row.days_won}" for row in week.rows[:_MAX_PER_LINE]]
        results = Html(" · ".join(parts if len(parts) == len(week.rows) else [*parts, "…"]))
        lines.append(language.say("friends-week", results=results))
    return lines + _streak_lines(language, week)


def table(language: Language, week: Week, names: Names | None = None) -> Html:
    """Render the week for ``/top``. Players with equally many days share a rank.

    Args:
        names: the names that replace the contest's own, to match the other lists in the message.
    """

    def name_of(row: WeekRow) -> Html:
        return (names or {}).get(row.player_id) or name(language, row)

    counts = [row.days_won for row in week.rows]
    lines = [
        f"{counts.index(row.days_won) + 1}. {name_of(row)} · {language.say('top-wins', row.days_won)}"
        for row in week.rows[:_MAX_ROWS]
    ]
    if len(counts) > _MAX_ROWS:
        lines.append(language.say("board-more", len(counts) - _MAX_ROWS))
    return rows(
        language.say("contest-title"),
        *lines or [language.say("contest-no-wins")],
        *_champion_lines(language, week, name_of),
        *_streak_lines(language, week),
    )


def name(language: Language, player: Entrant | WeekRow) -> Html:
    """Return a player's name as the contest shows it."""
    if looks_blank(player.name):
        return language.name(None, player.player_id)
    return short_name(player.name, MAX_NAME_LENGTH)


def _champion_lines(language: Language, week: Week, name_of: Callable[[WeekRow], Html]) -> list[Html]:
    if not week.champions:
        return []
    names = _join(language, week.champions, name_of)
    wins = language.say("top-wins", week.champions[0].days_won)
    return [language.say("contest-week-won", len(week.champions), names=names, wins=wins)]


def _streak_lines(language: Language, week: Week) -> list[Html]:
    return [language.say("contest-streak", week.streak)] if week.streak else []


def _join(language: Language, items: Sequence[T], render: Callable[[T], str]) -> Html:
    """Render the first few items on one line, and count the rest."""
    parts = [render(item) for item in items[:_MAX_PER_LINE]]
    if len(items) > len(parts):
        return language.say("contest-more", len(items) - len(parts), names=Html(", ".join(parts)))
    return language.listing(parts)
