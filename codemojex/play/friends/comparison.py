"""Read how a player, their friends and all players did in a daily. Only counts are read, never a guess."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection
from dataclasses import dataclass
from datetime import date, timedelta

from sqlalchemy import Connection, bindparam, func, select

from codemojex.game.duels import DuelResult
from codemojex.game.friends import Progress, day_winners
from codemojex.play.friends import friendships
from codemojex.play.friends.friendships import Contact
from codemojex.store.merging import merged
from codemojex.store.predicates import any_row
from codemojex.store.schema import days, games, guesses, hints, players, rooms, tallies
from codemojex.store.statements import in_list

_NO_RESULT = DuelResult(cracked=False, guesses=0)


@dataclass(frozen=True, slots=True)
class FriendResult:
    """One row of a comparison.

    Attributes:
        name: untrusted text that must be escaped; empty in the viewer's own row.
        guesses: the number needed to crack the code; 0 unless it was cracked.
        is_leading: no other player in the comparison has done better that day.
        days_won: the days on which they led, since Monday. That day itself counts once everyone has finished.
    """

    player_id: int
    name: str
    is_viewer: bool
    progress: Progress
    guesses: int
    hints: int
    is_leading: bool
    days_won: int

    @property
    def cost(self) -> int:
        """The number that decides who wins: a hint counts as a guess."""
        return self.guesses + self.hints


@dataclass(frozen=True, slots=True)
class FriendToBeat:
    """The friend with the best result in a daily so far."""

    contact: Contact
    result: DuelResult


def friends_to_beat(tx: Connection, player_ids: Collection[int], day: str) -> dict[int, FriendToBeat]:
    """Return each player's friend to beat on ``day``, if one has cracked the code, in at most two statements."""
    friends = friendships.friends_by_player(tx, player_ids)
    friend_ids = {contact.player_id for contacts in friends.values() for contact in contacts}
    rows = (
        tx.execute(_SELECT_RESULTS, {"players": friend_ids, "since": day, "day": day}) if friend_ids else ()
    )
    wins = {row.player_id: DuelResult(True, row.guesses, row.hints) for row in rows if row.guesses}
    return {
        player_id: min(rivals, key=lambda rival: rival.result.cost)
        for player_id, contacts in friends.items()
        if (
            rivals := [
                FriendToBeat(each, wins[each.player_id]) for each in contacts if each.player_id in wins
            ]
        )
    }


def compare(tx: Connection, player_id: int, day: str) -> list[FriendResult]:
    """Return the rows of a player and their friends for ``day``, best first. The list is empty without friends."""
    friends = friendships.friends_of(tx, player_id)
    if not friends:
        return []
    contacts = [Contact(player_id, ""), *friends]
    player_ids = [contact.player_id for contact in contacts]
    results_by_day = _load_week(tx, player_ids, day)
    results, leaders = results_by_day[day], day_winners(results_by_day[day])
    if len(results) < len(contacts):  # the day can still be won by someone else
        del results_by_day[day]
    days_won = Counter(winner for each_day in results_by_day.values() for winner in day_winners(each_day))
    started_ids = set(tx.scalars(_SELECT_STARTED, {"players": player_ids, "day": day}))

    def as_row(contact: Contact) -> FriendResult:
        id = contact.player_id
        result = results.get(id, _NO_RESULT)
        if id in results:
            progress = Progress.CRACKED if result.cracked else Progress.MISSED
        else:
            progress = Progress.PLAYING if id in started_ids else Progress.NOT_STARTED
        return FriendResult(
            id,
            contact.name,
            id == player_id,
            progress,
            result.guesses,
            result.hints,
            id in leaders,
            days_won[id],
        )

    return sorted(map(as_row, contacts), key=_display_order)


def distribution(tx: Connection, day: str) -> dict[int, int]:
    """Return how many players have finished a daily, by the number of guesses needed; 0 stands for not cracked."""
    return _distributions(tx, [day])[day]


@merged
def _distributions(tx: Connection, days: Collection[str]) -> dict[str, dict[int, int]]:
    return {
        day: {row.guesses: row.players for row in tx.execute(_SELECT_TALLIES, {"day": day})} for day in days
    }


def _display_order(row: FriendResult) -> tuple[int, int]:
    return list(Progress).index(row.progress), row.cost


def _load_week(
    tx: Connection, player_ids: Collection[int], day: str
) -> defaultdict[str, dict[int, DuelResult]]:
    """Return the finished dailies from Monday to ``day``, by day and player."""
    last_day = date.fromisoformat(day)
    monday = last_day - timedelta(days=last_day.weekday())
    results: defaultdict[str, dict[int, DuelResult]] = defaultdict(dict)
    for row in tx.execute(_SELECT_RESULTS, {"players": player_ids, "since": monday.isoformat(), "day": day}):
        results[row.day][row.player_id] = DuelResult(row.guesses > 0, row.guesses, row.hints)
    return results


# The game is selected in a scalar subquery, so that its guesses and hints are looked up by game and player. A join
# would let the planner read those of every player.
_select_game_id = select(games.c.id).join(rooms, rooms.c.id == games.c.room_id)
_HINT_COUNT = select(func.count()).where(
    hints.c.game_id == _select_game_id.where(rooms.c.day == days.c.day).correlate(days).scalar_subquery(),
    hints.c.player_id == days.c.player_id,
)
_SELECT_RESULTS = select(days.c.player_id, days.c.day, days.c.guesses, _HINT_COUNT.label("hints")).where(
    in_list(days.c.player_id, "players"), days.c.day.between(bindparam("since"), bindparam("day"))
)
_SELECT_STARTED = select(players.c.id).where(
    in_list(players.c.id, "players"),
    any_row(
        guesses.c.number,
        guesses.c.game_id == _select_game_id.where(rooms.c.day == bindparam("day")).scalar_subquery(),
        guesses.c.player_id == players.c.id,
    ),
)
_SELECT_TALLIES = select(tallies).where(tallies.c.day == bindparam("day")).order_by(tallies.c.guesses)
