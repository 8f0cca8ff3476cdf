"""Messages with a player's rating, statistics and recent games, and the leaderboards."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict, replace
from datetime import date
from typing import Any

from codemojex.game.calendar import local_date
from codemojex.game.keyboards import Level
from codemojex.game.names import number_namesakes
from codemojex.game.rating import PROVISIONAL_GAMES
from codemojex.play.rooms.games import GameView
from codemojex.play.views.boards import FeedLine
from codemojex.play.views.leaderboards import MAX_RANK, Leader, LeaderBoard, Period, ViewerStatus
from codemojex.play.views.points import PointsBoard, PointsRow
from codemojex.play.views.posts import Week
from codemojex.play.views.stats import LevelStats, PlayedGame, StatsView
from codemojex.texts import cards, contests, daily, options
from codemojex.texts.buttons import menu
from codemojex.texts.daily_chart import chart_row
from codemojex.texts.language import Language, TextsMixin, join_paragraphs, rows
from codemojex.texts.markup import Html, collapsed_quote, fits_in_message
from codemojex.texts.names import Names

_SEPARATOR = " · "
_NO_POINTS = PointsBoard(())


class PeopleTexts(TextsMixin):
    """The replies to /stats and /top."""

    def stats(self, view: StatsView, level: Level | None = None, name: Html | None = None) -> Html:
        """Return a player's key statistics, a chart of guesses, and their totals in a collapsed quote.

        Args:
            level: the level to chart. The default is the one played most.
            name: the player's name, in a group.
        """
        heading = self._say("stats") if name is None else self._say("stats-of", name=name)
        streak = view.streak
        streak_lines = (
            [daily.describe_streak(self._language, streak.days, streak.best)] if streak.best else []
        )
        if not (view.games or view.group_games or view.totals.games or view.duels.played):
            return rows(heading, self._say("stats-none"), *streak_lines)
        lines = [] if view.plays_only_dailies else self._rating(view)
        if view.games:
            percent = round(100 * view.cracked / view.games)
            lines.append(self._say("stats-cracked", view.cracked, games=view.games, percent=percent))
        lines += streak_lines
        if view.duels.played:
            lines.append(
                self._say("stats-duels-drawn" if view.duels.drawn else "stats-duels", **asdict(view.duels))
            )
        if view.group_games:
            lines.append(self._say("stats-together", view.group_games, first=view.group_wins))
        chart_stats = _level_to_chart(view, level)
        chart = "" if chart_stats is None else _guess_chart(self._language, chart_stats)
        return join_paragraphs(rows(heading, *lines), chart, self._totals(view))

    def stats_buttons(
        self, view: StatsView, level: Level | None = None, *, private: bool = True
    ) -> dict[str, Any]:
        """Return buttons for the other levels, the history, and the rivals in private or the leaderboard in a group."""
        chart_stats = _level_to_chart(view, level)
        levels = [
            (
                _mark_selected(options.name(self._language, level_stats.level), level_stats is chart_stats),
                f"/stats {level_stats.level}",
            )
            for level_stats in view.levels
        ]
        rivals = [(self._say("stats-button-rivals"), "/rivals")] if private and view.duels.played else []
        return menu(
            levels if len(levels) > 1 else [],
            [
                (self._say("stats-button-games"), "/stats games"),
                *rivals,
                *([] if private else [(self._say("stats-button-top"), "/top")]),
            ],
        )

    def history(self, games: Sequence[PlayedGame], name: Html | None = None, *, tz: str) -> Html:
        """List a page of a player's games, with their dates in ``tz``, which is DAILY_TZ."""
        heading = self._say("played") if name is None else self._say("played-of", name=name)
        if not games:
            return rows(heading, self._say("stats-none"))
        return rows(heading, *(_history_row(self._language, n, game, tz) for n, game in enumerate(games, 1)))

    def history_buttons(self, games: Sequence[PlayedGame], page: int, *, more: bool) -> dict[str, Any]:
        """Return a button for each listed game, and buttons to turn the page."""
        paging = [(self._say("played-newer"), f"/stats games {page - 1}")] if page > 1 else []
        paging += [(self._say("played-older"), f"/stats games {page + 1}")] if more else []
        return menu(
            [(f"▶ {n}", f"/stats game {game.game_id}") for n, game in enumerate(games, 1)],
            paging,
            [(self._say("played-back"), "/stats")],
        )

    def replay(self, game: GameView, guesses: Sequence[FeedLine], played_on: date) -> Html:
        """Show one player's guesses in a finished game."""
        day = self._language.day(played_on)
        parts = [options.name(self._language, game.level), self._say(f"mode-{game.mode}"), day]
        heading = self._say("replay", about=_SEPARATOR.join(parts))
        lines = rows(*(cards.render_guess_line(self._language, guess, game) for guess in guesses))
        return join_paragraphs(heading, lines, self._say("board-code", symbols="".join(game.secret or ())))

    def replay_buttons(self) -> dict[str, Any]:
        """Return the button back to the history."""
        return menu([(self._say("played-back"), "/stats games")])

    def no_replay(self) -> Html:
        """Say that the game cannot be shown, because it is still open or the reader did not play it."""
        return self._say("replay-none")

    def top(
        self,
        ratings: LeaderBoard,
        group: str | None,
        period: Period,
        points: PointsBoard = _NO_POINTS,
        viewer: ViewerStatus | None = None,
        week: Week | None = None,
    ) -> Html:
        """Render the leaderboards of a period: by rating (if the period has ratings) and by points.

        If both are shown, the second is in a collapsed quote. Points come first for a viewer who has no rating to find.

        Args:
            group: the title of the group whose players are ranked; None for the global leaderboard.
            viewer: the reader's own state, in their private chat.
            week: the table of the group's weekly contest, which comes first.
        """
        names, contest_names = _leaderboard_names(self._language, (ratings, points), week)
        contest = Html("") if week is None else contests.table(self._language, week, contest_names)
        scope = self._say("top-leaderboard") if group is None else self._language.title(group)
        title = self._say("top-title", scope=scope, period=self._say(f"top-{period}"))
        # On the global leaderboard, a "win" would suggest the fewest guesses, as it does for the daily elsewhere.
        points_ranking = self._ranking(points, names, "top-firsts" if group is None else "top-wins")
        notes = [self._say("top-you-anonymous")] if points_ranking and viewer and viewer.is_anonymous else []
        # A group's lists have different leaders than its contest, so their headings say that they are about races.
        points_heading = self._say("top-by-points" if group is None else "top-races-by-points")
        if not period.has_ratings:
            headings = [title, points_heading] if group is not None and points_ranking else [title]
            return join_paragraphs(
                contest, rows(*headings, *points_ranking or [self._say("top-no-points")]), rows(*notes)
            )
        sections = []
        if any(row.rating is not None for row in ratings.rows):
            heading = self._say("top-by-rating" if group is None else "top-races-by-rating")
            sections.append(rows(heading, *self._ranking(ratings, names)))
        elif winners := self._ranking(_winners(ratings), names):
            sections.append(rows(self._say("top-races-by-wins"), *winners))
        if points_ranking:
            sections.append(rows(points_heading, *points_ranking))
        if viewer is not None and viewer.games_until_ranked:
            sections.reverse()
            if viewer.games_until_ranked < PROVISIONAL_GAMES:  # they have played a rated game
                notes.insert(0, self._say("stats-provisional", viewer.games_until_ranked))
        first_section, *other_sections = sections or [
            self._say("top-no-points" if group is None or ratings.rows else "top-none-here")
        ]
        text = join_paragraphs(
            contest, title, first_section, *map(collapsed_quote, other_sections), rows(*notes)
        )
        if points.rows and not fits_in_message(text):  # with long names, the two lists can exceed one message
            return self.top(ratings, group, period, replace(points, rows=points.rows[:-1]), viewer, week)
        return text

    def top_buttons(
        self, period: Period, *, in_group: bool, group_only: bool, viewer: ViewerStatus | None = None
    ) -> dict[str, Any]:
        """Return buttons for the periods and, in a group, for switching between its leaderboard and the global one.

        Args:
            in_group: the message is sent to a group.
            group_only: it shows that group's leaderboard.
            viewer: the reader's own state, in their private chat. An anonymous reader is offered to be named.
        """
        scope = "" if group_only or not in_group else " global"
        scopes = [
            (self._say("top-here"), group_only, ""),
            (self._say("top-global"), not group_only, " global"),
        ]
        periods = {
            choice: (
                _mark_selected(_capitalize(self._say(f"top-{choice}")), choice is period),
                f"/top {choice}{scope}",
            )
            for choice in Period
        }
        return menu(
            [button for choice, button in periods.items() if not choice.has_ratings],
            [button for choice, button in periods.items() if choice.has_ratings],
            [
                (_mark_selected(label, is_selected), f"/top {period}{word}")
                for label, is_selected, word in scopes
            ]
            if in_group
            else [],
            [(self._say("top-show-name"), f"/top {period} shown")] if viewer and viewer.is_anonymous else [],
        )

    def ranked(self) -> Html:
        """Announce that the reader is now on the leaderboard, and ask whether it may show their name."""
        return self._say("ranked")

    def ranked_buttons(self) -> dict[str, Any]:
        """Return the yes and no buttons for the question in `ranked`."""
        return menu([(self._say("ranked-yes"), "/top shown")], [(self._say("ranked-no"), "/top hidden")])

    def _ranking(
        self, board: LeaderBoard | PointsBoard, names: Names, wins_key: str = "top-wins"
    ) -> list[Html]:
        lines = [_row(self._language, row, names, wins_key) for row in board.rows]
        if board.mine is not None:
            lines += [
                Html(""),
                self._say("top-mine", place=_row(self._language, board.mine, names, wins_key)),
            ]
        return lines

    def _totals(self, view: StatsView) -> str:
        if not view.totals.games:
            return ""
        lines = []
        if view.fastest is not None:
            guesses, level = view.fastest
            lines.append(self._say("stats-fastest", guesses, level=options.name(self._language, level)))
        if view.plays_only_dailies:  # the daily is scored in guesses, so they have never seen points
            return rows(*lines)
        totals = self._say("stats-totals", **asdict(view.totals), average=view.totals.average)
        return collapsed_quote(rows(totals, *lines))

    def _rating(self, view: StatsView) -> list[Html]:
        if view.rating is None or view.games_until_ranked:
            return [self._say("stats-provisional", view.games_until_ranked)] if view.games else []
        parts = [self._say("stats-rating", rating=view.rating)]
        if view.trend:
            parts.append(self._say("stats-up" if view.trend > 0 else "stats-down", by=abs(view.trend)))
        return [Html(_SEPARATOR.join(parts))]


def _leaderboard_names(
    language: Language, boards: Sequence[LeaderBoard | PointsBoard], week: Week | None
) -> tuple[Names, Names]:
    """Return the names for the leaderboards and for the contest's table, with namesakes numbered across all of them.

    A contest has already numbered its own members, and they keep those numbers. It may also call a player by a shorter
    name than the leaderboards do. That name stays as it is, and is left out of the result.
    """
    names = {
        row.player_id: language.name(row.name, row.player_id)
        for board in boards
        for row in (*board.rows, board.mine)
        if row is not None and row.name is not None
    }
    contest_names: dict[int, Html] = {}
    for entry in () if week is None else (*week.rows, *week.champions):
        name, full_name = contests.name(language, entry), names.get(entry.player_id)
        if full_name in (None, name) or name.startswith(f"{full_name} ("):
            contest_names[entry.player_id] = name
    numbered = {id: Html(name) for id, name in number_namesakes(names | contest_names).items()}
    return numbered, {id: numbered[id] for id in contest_names}


def _winners(board: LeaderBoard) -> LeaderBoard:
    """Return a group's leaderboard without the players who have won no race."""
    mine = board.mine if board.mine is not None and board.mine.wins else None
    return LeaderBoard(tuple(row for row in board.rows if row.wins), mine)


def _level_to_chart(view: StatsView, level: Level | None) -> LevelStats | None:
    """Return the stats of ``level`` if it has been played, otherwise those of the level played most."""
    requested_stats = next((stats for stats in view.levels if stats.level is level), None)
    return requested_stats or max(view.levels, key=lambda stats: stats.games, default=None)


def _guess_chart(language: Language, stats: LevelStats) -> Html:
    """Chart how many guesses the player needed per game at one level."""
    level = stats.level
    level_description = language.say(
        "level", name=options.name(language, level), places=level.places, size=level.size
    )
    heading = language.say("stats-guesses-needed", level=level_description)
    counts = {language.say("stats-chart-guesses", n): games for n, games in sorted(stats.cracked.items())}
    counts[language.say("stats-chart-missed")] = stats.missed
    lines = [
        chart_row(games, max(counts.values()), f"{label} · {language.say('stats-chart-games', games)}")
        for label, games in counts.items()
        if games
    ]
    return rows(heading, *lines)


def _history_row(language: Language, number: int, game: PlayedGame, tz: str) -> Html:
    """Return one row of the history: the result, the level or kind of game and the day."""
    result = language.say("played-cracked", game.guesses) if game.cracked else language.say("played-missed")
    kind, day = Html(options.name(language, game.level)), local_date(game.closed_at, tz)
    if game.day is not None:  # a daily closes after midnight, so use its own date, not the closing date
        kind, day = language.say("played-daily"), date.fromisoformat(game.day)
    elif game.challenge:
        kind = language.say("played-challenge")
    parts = [result, kind, Html(language.day(day))]
    return Html(f"{language.say('board-rank', rank=number)} {_SEPARATOR.join(parts)}")


def _row(language: Language, row: Leader | PointsRow, names: Names, wins_key: str) -> Html:
    name = language.say("top-unnamed") if row.name is None else names[row.player_id]
    rank = language.say("board-rank", rank=row.rank)
    if row.rank > MAX_RANK:
        rank = language.say("board-rank-far", rank=MAX_RANK)
    parts = [Html(f"{rank} {name}")]
    if isinstance(row, PointsRow):
        parts.append(language.say("top-points", row.points))
    elif row.rating is not None:
        parts.append(Html(f"<b>{row.rating}</b>"))
    if row.wins:
        parts.append(language.say(wins_key, row.wins))
    if isinstance(row, Leader) and row.games_until_ranked:
        parts.append(language.say("top-provisional", row.games_until_ranked))
    return Html(_SEPARATOR.join(parts))


def _mark_selected(label: str, is_selected: bool) -> str:
    """Mark a button's label if it is the current choice."""
    return f"• {label}" if is_selected else label


def _capitalize(label: str) -> str:
    return label[:1].upper() + label[1:]
