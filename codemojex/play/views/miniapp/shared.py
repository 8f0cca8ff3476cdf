"""Read the board, latest guesses and votes of games with several players, once per game for all of its viewers."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import islice
from typing import Final

from sqlalchemy import Connection, func, select

from codemojex.game.modes import Feedback, feedback
from codemojex.play.lifecycle import votes
from codemojex.play.people.players import full_name
from codemojex.play.results.standings import Standings, published_standings
from codemojex.play.views.boards import BoardRow, board_rows
from codemojex.play.views.miniapp.seats import Seat
from codemojex.play.views.miniapp.snapshots import FeedGuess, GameKind, PlayerRow, VoteCount
from codemojex.store.predicates import is_published
from codemojex.store.records import fetch
from codemojex.store.schema import AnyRow, guesses, players
from codemojex.store.statements import in_list

MAX_PLAYERS: Final = 20
"""The number of top players shown. A viewer who ranks lower is appended to the list."""
MAX_FEED_GUESSES: Final = 20


@dataclass(frozen=True, slots=True)
class SharedGames:
    """The state of shared games, by game id.

    Attributes:
        boards: each game's board rows in display order, keyed by player id.
        latest: the latest guesses in groups.
        voters: the ids of the players who have voted to give up an open game.
    """

    boards: Mapping[int, Mapping[int, BoardRow]]
    latest: Mapping[int, Sequence[AnyRow]]
    voters: Mapping[int, set[int]]

    @classmethod
    def read(cls, tx: Connection, seats: Sequence[Seat]) -> SharedGames:
        """Read the games of these seats."""
        seats_by_game = {seat.game.id: seat for seat in seats}
        standings_by_game = published_standings(tx, seats_by_game.keys()) if seats else {}
        boards = {
            id: _board_rows_by_player(seat, standings_by_game.get(id, Standings()))
            for id, seat in seats_by_game.items()
        }
        group_game_ids = [id for id, seat in seats_by_game.items() if seat.kind is GameKind.GROUP]
        latest_guesses: dict[int, list[AnyRow]] = {}
        for row in fetch(tx, _SELECT_LATEST_GUESSES, {"games": group_game_ids}) if group_game_ids else ():
            latest_guesses.setdefault(row.game_id, []).append(row)
        return cls(
            boards,
            latest_guesses,
            votes.voters_by_game(tx, [id for id, seat in seats_by_game.items() if seat.game.open]),
        )

    def players(self, seat: Seat) -> tuple[PlayerRow, ...]:
        """Return the rows of the top players, plus the viewer's own row."""
        board = self.boards.get(seat.game.id, {})
        rows = list(islice(board.values(), MAX_PLAYERS))
        if (own_row := board.get(seat.player_id)) is not None and own_row not in rows:
            rows.append(own_row)
        return tuple(
            PlayerRow(
                row.player_id,
                row.name,
                row.player_id == seat.player_id,
                row.guesses,
                row.rank,
                Feedback(row.best, row.exact, row.misplaced),
            )
            for row in rows
        )

    def feed(self, seat: Seat) -> tuple[FeedGuess, ...]:
        """Return the latest guesses of a group's game. In a friends' room, guesses are private."""
        game = seat.game
        return tuple(
            FeedGuess(
                row.player_id,
                full_name(row.first_name, row.last_name),
                row.player_id == seat.player_id,
                tuple(row.symbols),
                feedback(game.mode, row.points, row.exact, row.misplaced, over=not game.open),
            )
            for row in self.latest.get(game.id, ())
        )

    def vote(self, seat: Seat) -> VoteCount | None:
        """Return the count of votes to give up, or None if no eligible player has voted."""
        voters = self.voters.get(seat.game.id)
        if voters is None:
            return None
        guessers = {id for id, row in self.boards[seat.game.id].items() if row.guesses}
        member_ids = [member.player_id for member in seat.members] if seat.kind is GameKind.ROOM else None
        vote = votes.tally(voters, votes.eligible_voters(guessers | voters, member_ids))
        return VoteCount(vote.votes, vote.needed, seat.player_id in voters) if vote.votes else None


def _board_rows_by_player(seat: Seat, standings: Standings) -> dict[int, BoardRow]:
    """Return a game's board. While it is open, the members of its room who have not guessed come last."""
    rows = {row.player_id: row for row in board_rows(seat.game, standings)}
    for member in seat.members if seat.game.open else ():
        rows.setdefault(member.player_id, BoardRow(None, member.player_id, member.name, None, None, None, 0))
    return rows


_other = guesses.alias("other")
_last_ordinal = (
    select(func.max(_other.c.ordinal)).where(_other.c.game_id == guesses.c.game_id).scalar_subquery()
)
_SELECT_LATEST_GUESSES = (
    select(
        guesses.c.game_id, guesses.c.player_id, guesses.c.symbols, players.c.first_name, players.c.last_name
    )
    .add_columns(guesses.c.points, guesses.c.exact, guesses.c.misplaced)
    .join(players, players.c.id == guesses.c.player_id)
    .where(
        in_list(guesses.c.game_id, "games"),
        guesses.c.ordinal > _last_ordinal - MAX_FEED_GUESSES,
        is_published(),
        ~guesses.c.late,
    )
    .order_by(guesses.c.ordinal)
)
