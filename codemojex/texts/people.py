"""Messages with a player's rating, statistics and recent games, and the leaderboards."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from codemojex.game.keyboards import Level
from codemojex.play.rooms.games import GameView
from codemojex.play.views.boards import FeedLine
from codemojex.play.views.leaderboards import RANKED, Leader, LeaderBoard, Period
from codemojex.play.views.points import PointsBoard, PointsRow
from codemojex.play.views.stats import LevelStats, PlayedGame, StatsView, Totals
from codemojex.texts import cards, daily, options
from codemojex.texts.buttons import menu
from codemojex.texts.language import Language, Topic, blocks, rows
from codemojex.texts.markup import Html, fits

_DOT = " · "
_NO_POINTS = PointsBoard(())
_BAR, _WIDEST = "█", 12  # so that a row fits a phone's narrowest screen


class PeopleTexts(Topic):
    """What /stats and /top say."""

    def stats(
        self, view: StatsView, level: Level | None = None, name: Html | None = None, *, bars: bool = True
    ) -> Html:
        """A player's rating and games in numbers.

        Args:
            level: whose guesses are shown, one by one; None: that which was played most.
            name: of the player, where others read it too.
            bars: False for a screen reader, which hears words.
        """
        head = self._say("stats") if name is None else self._say("stats-of", name=name)
        streak = view.streak
        going = [daily.streak(self._language, streak.days, streak.best)] if streak.best else []
        if not (view.games or view.together or view.totals.games):
            return rows(head, self._say("stats-none"), *going)
        said = [
            *self._rating(view),
            *daily.pending(self._language, view.pending_rating),
            *self._cracked(view),
        ]
        if view.together:
            said.append(self._say("stats-together", view.together, first=view.first))
        shown = _chosen(view, level)
        guesses = [] if shown is None else [_guesses(self._language, shown, bars=bars)]
        return blocks(rows(head, *said, *going), *self._totals(view.totals), *guesses)

    def stats_buttons(self, view: StatsView, level: Level | None = None) -> dict[str, Any]:
        """Other levels, the last games, and the board of the best."""
        shown = _chosen(view, level)
        levels = [
            (_marked(options.name(self._language, each.level), each is shown), f"/stats {each.level}")
            for each in view.levels
        ]
        return menu(
            levels if len(levels) > 1 else [],
            [(self._say("stats-button-games"), "/stats games"), (self._say("stats-button-top"), "/top")],
        )

    def played(self, games: Sequence[PlayedGame], name: Html | None = None) -> Html:
        """A player's last games, one under the other."""
        head = self._say("played") if name is None else self._say("played-of", name=name)
        if not games:
            return rows(head, self._say("stats-none"))
        return rows(head, *(_played(self._language, n, game) for n, game in enumerate(games, 1)))

    def played_buttons(self, games: Sequence[PlayedGame], page: int, *, more: bool) -> dict[str, Any]:
        """A button for each of these games, and those before and after them."""
        turns = [(self._say("played-newer"), f"/stats games {page - 1}")] if page > 1 else []
        turns += [(self._say("played-older"), f"/stats games {page + 1}")] if more else []
        return menu(
            [(f"▶ {n}", f"/stats game {game.game_id}") for n, game in enumerate(games, 1)],
            turns,
            [(self._say("played-back"), "/stats")],
        )

    def replay(self, game: GameView, guesses: Sequence[FeedLine]) -> Html:
        """A game that is over, as one player has played it."""
        day = self._language.day((game.closed_at or game.opened_at).date())
        said = [options.name(self._language, game.level), self._say(f"mode-{game.mode}"), day]
        head = self._say("replay", about=_DOT.join(said))
        told = rows(*(cards.line(self._language, each, game) for each in guesses))
        return blocks(head, told, self._say("board-code", symbols="".join(game.secret or ())))

    def replay_buttons(self) -> dict[str, Any]:
        """The way back."""
        return menu([(self._say("played-back"), "/stats games")])

    def no_replay(self) -> Html:
        """The reader has not played this game, or it is not over."""
        return self._say("replay-none")

    def top(
        self, ratings: LeaderBoard, group: str | None, period: Period, points: PointsBoard = _NO_POINTS
    ) -> Html:
        """Return a period's leaderboards: by rating where the period has one, then by points.

        Args:
            group: the title of the chat whose players these are; None: everybody.
        """
        scope = self._say("top-global") if group is None else self._language.title(group)
        title = self._say("top-title", scope=scope, period=self._say(f"top-{period}"))
        by_points = self._ranking(points)
        if not period.has_ratings:
            return rows(title, *by_points or [self._say("top-no-points")])
        below = rows(self._say("top-by-points"), *by_points) if by_points else ""
        if not ratings.rows:
            return blocks(title, self._say("top-none" if group is None else "top-none-here"), below)
        open_ = any(row.provisional or row.rating is None for row in ratings.rows)
        text = blocks(rows(title, *self._ranking(ratings)), self._say("top-how") if open_ else "", below)
        if points.rows and not fits(text):  # two full lists of long, escaped names
            return self.top(ratings, group, period, replace(points, rows=points.rows[:-1]))
        return text

    def top_buttons(self, period: Period, *, grouped: bool, here: bool) -> dict[str, Any]:
        """The other periods, and in a group the other board.

        Args:
            grouped: this is said in a group; here: and of it.
        """
        scope = "" if here or not grouped else " global"
        scopes = [(self._say("top-here"), here, ""), (self._say("top-global"), not here, " global")]
        periods = {
            each: (_marked(_capital(self._say(f"top-{each}")), each is period), f"/top {each}{scope}")
            for each in Period
        }
        return menu(
            [button for each, button in periods.items() if not each.has_ratings],
            [button for each, button in periods.items() if each.has_ratings],
            [(_marked(label, on), f"/top {period}{word}") for label, on, word in scopes] if grouped else [],
        )

    def ranked(self, rating: int) -> Html:
        """The reader has a place among everybody from now on; whether their name may stand there."""
        return self._say("ranked", rating=rating)

    def ranked_buttons(self) -> dict[str, Any]:
        """To be named there, or not."""
        return menu([(self._say("ranked-yes"), "/top shown")], [(self._say("ranked-no"), "/top hidden")])

    def _ranking(self, board: LeaderBoard | PointsBoard) -> list[Html]:
        lines = [_row(self._language, row) for row in board.rows]
        if board.mine is not None:
            lines += [Html(""), self._say("top-mine", place=_row(self._language, board.mine))]
        return lines

    def _totals(self, totals: Totals) -> list[Html]:
        if not totals.games:
            return []
        pairs = (
            (self._say("stats-games", totals.games), self._say("stats-wins", totals.wins)),
            (self._say("stats-guesses", totals.guesses), self._say("stats-cracks", totals.cracks)),
            (self._say("stats-best", best=totals.best), self._say("stats-average", average=totals.average)),
        )
        head = self._say("stats-totals", points=self._say("top-points", totals.points))
        return [rows(head, *(Html(_DOT.join(pair)) for pair in pairs))]

    def _rating(self, view: StatsView) -> list[Html]:
        if view.rating is None:
            return []
        if view.missing:
            return [self._say("stats-provisional", view.missing, rating=view.rating)]
        said = [self._say("stats-rating", rating=view.rating)]
        if view.trend:
            said.append(self._say("stats-up" if view.trend > 0 else "stats-down", by=abs(view.trend)))
        return [Html(_DOT.join(said))]

    def _cracked(self, view: StatsView) -> list[Html]:
        if not view.games:
            return []
        percent = round(100 * view.cracked / view.games)
        said = [self._say("stats-cracked", view.cracked, games=view.games, percent=percent)]
        if view.fastest is not None:
            guesses, level = view.fastest
            said.append(self._say("stats-fastest", guesses, level=options.name(self._language, level)))
        return said


def _chosen(view: StatsView, level: Level | None) -> LevelStats | None:
    """The level that was asked for, else that which was played most."""
    asked = next((each for each in view.levels if each.level is level), None)
    return asked or max(view.levels, key=lambda each: each.games, default=None)


def _guesses(language: Language, stats: LevelStats, *, bars: bool) -> Html:
    """How many codes of a level took how many guesses: a bar for each number, or words."""
    level = stats.level
    head = language.say("level", name=options.name(language, level), places=level.places, size=level.size)
    numbers = range(min(stats.cracked, default=1), max(stats.cracked, default=0) + 1)
    found = [(n, stats.cracked.get(n, 0)) for n in numbers]
    if not bars:
        said = [language.say("stats-took", n, games=games) for n, games in found if games]
        if stats.missed:
            said.append(language.say("stats-missed", games=stats.missed))
        return rows(head, *said)
    most = max([stats.missed, *stats.cracked.values()])
    drawn = [(str(n), games) for n, games in found] + ([("×", stats.missed)] if stats.missed else [])
    lines = [f"{label:>2} {_bar(games, most)}{games}" for label, games in drawn]
    return Html(f"{head}\n<pre>{chr(10).join(lines)}</pre>")


def _bar(games: int, most: int) -> str:
    """Blocks for a number, and a gap; nothing for none."""
    return f"{_BAR * max(1, round(_WIDEST * games / most))} " if games else ""


def _played(language: Language, number: int, game: PlayedGame) -> Html:
    """One game: how it ended, its level, its day, and what it did to the rating."""
    result = language.say("played-cracked", game.guesses) if game.cracked else language.say("played-missed")
    said = [result, Html(options.name(language, game.level)), Html(language.day(game.closed_at.date()))]
    if game.moved is not None:
        said.append(Html(f"{game.moved:+}".replace("-", "−")))
    return Html(f"{language.say('board-rank', rank=number)} {_DOT.join(said)}")


def _row(language: Language, row: Leader | PointsRow) -> Html:
    name = language.say("top-unnamed") if row.name is None else language.name(row.name, row.player_id)
    rank = language.say("board-rank", rank=row.rank)
    if row.rank > RANKED:
        rank = language.say("board-rank-far", rank=RANKED)
    said = [Html(f"{rank} {name}")]
    if isinstance(row, PointsRow):
        said.append(language.say("top-points", row.points))
    elif row.rating is not None:
        said.append(Html(f"<b>{row.rating}</b>{'?' if row.provisional else ''}"))
    if row.wins:
        said.append(language.say("top-wins", row.wins))
    return Html(_DOT.join(said))


def _marked(label: str, on: bool) -> str:
    """The label of a button, marked where it is what is shown."""
    return f"• {label}" if on else label


def _capital(label: str) -> str:
    return label[:1].upper() + label[1:]
