"""Read a game's board, a player's standing and the latest guesses.

An open game shows only what its mode allows, and never its secret.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from sqlalchemy import Connection, bindparam, func, or_, select

from codemojex.game.modes import Feedback, feedback
from codemojex.play.aids import hints
from codemojex.play.people.players import full_name
from codemojex.play.results.standings import PlayerStanding, Standings, standings
from codemojex.play.rooms import games
from codemojex.play.rooms.games import GameView
from codemojex.store.records import fetch
from codemojex.store.schema import AnyRow, AnySelect, cards, guesses, notices, players
from codemojex.store.statements import in_list


class BoardRow(NamedTuple):
    """One player on the board.

    Attributes:
        rank: 1-based; None without points, and while a blind game is open.
        name: the full name. It is untrusted text and must be escaped.
        best: the value of their best guess, before the cost of hints; None if unscored or hidden by the mode.
        exact, misplaced: the feedback for the best guess; None if the mode hides it.
        guesses: the number of guesses that count so far.
        hints: the number of hints taken. The rank includes their cost.
    """

    rank: int | None
    player_id: int
    name: str
    best: int | None
    exact: int | None
    misplaced: int | None
    guesses: int
    hints: int = 0


@dataclass(frozen=True, slots=True)
class ViewerStanding:
    """One player's standing, as they may see it.

    Attributes:
        best, rank: None if there is none yet, or if the mode hides it.
        of: the number of ranked players; 0 while a blind game is open.
        guesses: the number of their guesses that count so far.
        hints: the number of hints taken, even before their first guess.
    """

    best: int | None
    rank: int | None
    of: int
    guesses: int = 0
    hints: int = 0


@dataclass(frozen=True, slots=True)
class BoardView:
    """The board of one game.

    Attributes:
        rows: best first. In an open blind game they are ordered by player id, so that the order reveals nothing.
        mine: the viewer's standing; None if there is no viewer.
        is_lost_duel: the game answered a challenge, and the challenger did better.
    """

    game: GameView
    rows: tuple[BoardRow, ...]
    mine: ViewerStanding | None = None
    is_lost_duel: bool = False


def board(tx: Connection, game_id: int, viewer_id: int | None = None) -> BoardView:
    """Return the board of a game as ``viewer_id`` may see it.

    Raises:
        LookupError: there is no such game.
    """
    view = games.game(tx, game_id)
    if view is None:
        raise LookupError(f"no game has the id {game_id}")
    game_standings = standings(tx, [game_id])[game_id]
    viewer_standing = None if viewer_id is None else _standing(tx, view, game_standings, viewer_id)
    return BoardView(view, board_rows(view, game_standings), viewer_standing)


def boards(tx: Connection, views: Collection[GameView]) -> dict[int, BoardView]:
    """Return the boards of these games without a viewer's standing, by game id."""
    standings_by_game = standings(tx, [view.id for view in views])
    return {view.id: BoardView(view, board_rows(view, standings_by_game[view.id])) for view in views}


def _is_ranking_hidden(view: GameView) -> bool:
    """Return whether the ranking, and with it each player's best guess, is still secret."""
    return view.open and not view.mode.spec.live_ranking


def board_rows(view: GameView, game_standings: Standings) -> tuple[BoardRow, ...]:
    """Return the board's rows with only the values that the mode reveals.

    While the ranking is hidden, the rows are sorted by player id, so that their order does not reveal it.
    """
    rows = [_board_row(standing, view) for standing in game_standings.players]
    if _is_ranking_hidden(view):
        rows.sort(key=lambda row: row.player_id)
    return tuple(rows)


def _board_row(standing: PlayerStanding, view: GameView) -> BoardRow:
    best_score = Feedback()
    if not _is_ranking_hidden(view):
        best_score = feedback(
            view.mode, standing.best, standing.exact, standing.misplaced, over=not view.open
        )
    return BoardRow(
        rank=None if _is_ranking_hidden(view) else standing.rank,
        player_id=standing.player_id,
        name=standing.name,
        best=best_score.points,
        exact=best_score.exact,
        misplaced=best_score.misplaced,
        guesses=standing.guesses,
        hints=standing.hints,
    )


def _standing(tx: Connection, view: GameView, game_standings: Standings, player_id: int) -> ViewerStanding:
    standing, ranked_count = (
        game_standings.of(player_id),
        0 if _is_ranking_hidden(view) else game_standings.ranked_count,
    )
    if standing is None:
        return ViewerStanding(
            None, None, ranked_count, hints=len(hints.revealed_symbols(tx, view.id, player_id))
        )
    row = _board_row(standing, view)
    return ViewerStanding(row.best, row.rank, ranked_count, standing.guesses, standing.hints)


class FeedLine(NamedTuple):
    """A guess whose result has been reported, or is being reported in this message.

    Attributes:
        name: the player's full name. It is untrusted text and must be escaped.
        symbols: the emojis, concatenated.
        total, exact, misplaced: None if the mode hides them.
        late: it was admitted after the winning guess, and does not count.
        ordinal: its position among all guesses of the game.
        typed: it was sent as a message, not composed with buttons or in the Mini App.
    """

    name: str
    player_id: int
    symbols: str
    total: int | None
    exact: int | None
    misplaced: int | None
    late: bool
    ordinal: int
    typed: bool = False


class Feed(NamedTuple):
    """A page of a game's guesses in admission order, and the game's total number of guesses."""

    lines: Sequence[FeedLine]
    total: int


def feed(tx: Connection, game: GameView, carried: Collection[str], limit: int, page: int = 1) -> Feed:
    """Return the guesses listed in ``carried``, plus as many others from the given page as fit within ``limit``.

    Args:
        carried: the ids of the guesses whose results this message delivers.
        limit: the maximum number of lines, exceeded only if there are more carried guesses.
        page: 1 has the newest guesses.
    """
    params = {"game": game.id, "carried": carried, "max_rows": limit, "skip": (page - 1) * limit}
    rows = fetch(tx, _SELECT_FEED_PAGE, params)
    carried_ids = {row.id for row in rows if row.id in carried}
    other_ids = [row.id for row in rows if row.id not in carried_ids]
    shown_ids = carried_ids.union(other_ids[: max(0, limit - len(carried_ids))])
    lines = [_feed_line(row, game) for row in reversed(rows) if row.id in shown_ids]
    return Feed(lines, rows[0].last if rows else 0)


def guesses_by_card(tx: Connection, games_by_card: Mapping[int, GameView]) -> dict[int, list[FeedLine]]:
    """Return each card owner's guesses in admission order, by card id.

    Args:
        games_by_card: the game of each card.
    """
    lines_by_card: dict[int, list[FeedLine]] = {}
    for row in fetch(tx, _SELECT_GUESSES_BY_CARD, {"cards": games_by_card.keys()}) if games_by_card else ():
        lines_by_card.setdefault(row.card, []).append(_feed_line(row, games_by_card[row.card]))
    return lines_by_card


def delivered_guesses(tx: Connection, game: GameView, player_id: int) -> list[FeedLine]:
    """Return a player's guesses whose results were delivered, in admission order."""
    query = (
        select(*_LINE_COLUMNS)
        .join(players, players.c.id == guesses.c.player_id)
        .where(guesses.c.game_id == game.id, guesses.c.player_id == player_id, guesses.c.told_at.is_not(None))
        .order_by(guesses.c.number)  # for the order of `ordinal`, SQLite would read every player's guesses
    )
    return [_feed_line(row, game) for row in tx.execute(query)]


# The columns that `_feed_line` needs. Timestamps are left out, because they are slow to convert.
_LINE_COLUMNS = (
    *(guesses.c.id, guesses.c.player_id, guesses.c.symbols, guesses.c.late, guesses.c.ordinal),
    *(guesses.c.points, guesses.c.exact, guesses.c.misplaced, guesses.c.message_id),
    *(players.c.first_name, players.c.last_name),
)
# Select only guesses that have a notice. A guess without one may be correct, and must stay hidden until the game is
# settled.
_SELECT_REPORTED_GUESSES: AnySelect = (
    select(*_LINE_COLUMNS)
    .join(players, players.c.id == guesses.c.player_id)
    .join(notices, notices.c.guess_id == guesses.c.id)
)
_SELECT_GUESSES_BY_CARD = (
    _SELECT_REPORTED_GUESSES.add_columns(cards.c.id.label("card"))
    .join(cards, (cards.c.game_id == guesses.c.game_id) & (cards.c.player_id == guesses.c.player_id))
    .where(in_list(cards.c.id, "cards"))
    .order_by(guesses.c.ordinal)
)


def _page_query() -> AnySelect:
    in_game = guesses.c.game_id == bindparam("game")
    other_guess = guesses.alias()
    last_ordinal: Any = (
        select(func.max(other_guess.c.ordinal))
        .where(other_guess.c.game_id == bindparam("game"))
        .scalar_subquery()
    )
    top_ordinal = last_ordinal - bindparam("skip")
    on_page = (guesses.c.ordinal <= top_ordinal) & (guesses.c.ordinal > top_ordinal - bindparam("max_rows"))
    return (
        _SELECT_REPORTED_GUESSES.add_columns(last_ordinal.label("last"))
        .where(in_game, or_(in_list(guesses.c.id, "carried"), on_page))
        .order_by(guesses.c.ordinal.desc())
    )


_SELECT_FEED_PAGE = _page_query()


def _feed_line(row: AnyRow, game: GameView) -> FeedLine:
    visible_score = feedback(game.mode, row.points, row.exact, row.misplaced, over=not game.open)
    name = full_name(row.first_name, row.last_name)
    return FeedLine(
        name, row.player_id, row.symbols, *visible_score, row.late, row.ordinal, row.message_id > 0
    )
