"""Build the notices that announce the end of a game."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from sqlalchemy import Connection, select, union

from codemojex.game.names import namesake_numbers
from codemojex.play.outbox import kinds, payloads
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.results.standings import PlayerStanding, Standings
from codemojex.play.rooms.games import EndReason
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store.schema import (
    AnyRow,
    guesses,
    members,
)
from codemojex.store.statements import in_list


def for_game(
    tx: Connection,
    game: AnyRow,
    reason: EndReason,
    winner: PlayerStanding | None,
    final_standings: Standings,
    topics: Mapping[tuple[int, int], int],
    *,
    has_next_round: bool = False,
) -> list[NewNotice]:
    """Return a game's game-over notices: one for the room's chat or, if it has no chat, one for each player.

    Args:
        game: the game's row with its room's ``kind``, ``chat_id``, ``thread_id`` and ``day``.
        final_standings: the standings with every guess scored.
        topics: the result of `private_topics`.
        has_next_round: another round starts automatically.
    """
    if reason is EndReason.REPLACED:
        return []
    shared_fields = outcome(game, reason, winner, has_next_round=has_next_round)
    if winner is not None:
        # The number is stored apart from the name, because a deletion finds the name by comparing it.
        names = {each.player_id: " ".join(each.name.split()) for each in final_standings.players}
        if (number := namesake_numbers(names)[winner.player_id]) > 1:
            shared_fields["winner_number"] = number
    # Telegram gives a private chat the id of the person in it.
    return [
        kinds.ENDED.to(
            chat_id,
            {
                **shared_fields,
                **own_result(final_standings.of(chat_id), final_standings.ranked_count, winner),
            },
            thread_id=topics.get((game.id, chat_id), game.thread_id),
            game_id=game.id,
        )
        for chat_id in _recipients(tx, game)
    ]


def outcome(
    game: AnyRow, reason: EndReason, winner: PlayerStanding | None = None, *, has_next_round: bool = False
) -> payloads.GameOutcome:
    """Return the fields of an ending that all its recipients share."""
    return {
        "game": game.id,
        "reason": str(reason),
        "winner": None if winner is None else winner.name,
        "winner_id": None if winner is None else winner.player_id,
        "secret": list(game.secret),
        "nonce": game.nonce,
        "commitment": game.commitment,
        "mode": game.mode,
        "level": game.level,
        "room": game.kind,
        "day": game.day,
        "next": has_next_round,
    }


def own_result(
    standing: PlayerStanding | None, ranked_count: int, winner: PlayerStanding | None = None
) -> payloads.OwnResult:
    """Return the recipient's own result for an ending. In a group, ``standing`` is None and the values are empty."""
    return {
        "you_won": winner is not None and winner is standing,
        "guesses": standing.guesses if standing else 0,
        "best": standing.best if standing else None,
        "exact": standing.exact if standing else None,
        "misplaced": standing.misplaced if standing else None,
        "hints": standing.hints if standing else 0,
        "rank": standing.rank if standing else None,
        "of": ranked_count,
    }


def _recipients(tx: Connection, game: AnyRow) -> list[int]:
    """Return the chats that receive a game's ending. Forgotten players have negative ids and no chat."""
    if game.chat_id is not None:
        return [game.chat_id]
    members_query = select(members.c.player_id).where(
        members.c.room_id == game.room_id, members.c.left_at.is_(None)
    )
    guessers_query = select(guesses.c.player_id).where(guesses.c.game_id == game.id)
    player_ids = tx.execute(union(members_query, guessers_query)).scalars()
    return sorted(player_id for player_id in player_ids if player_id > 0)


def private_topics(tx: Connection, games: Sequence[AnyRow]) -> dict[tuple[int, int], int]:
    """Return the topic in which each private chat last guessed, by game id and chat id, in at most one statement.

    Chats without topics are omitted.
    """
    ids = [game.id for game in games if game.kind not in (RoomKind.GROUP, RoomKind.TOPIC)]
    rows = tx.execute(_SELECT_TOPICS, {"games": ids}) if ids else ()
    return {(row.game_id, row.chat_id): row.thread_id for row in rows}


_SELECT_TOPICS = (
    select(guesses.c.game_id, guesses.c.chat_id, guesses.c.thread_id)
    .where(in_list(guesses.c.game_id, "games"), guesses.c.thread_id != 0)
    .order_by(guesses.c.game_id, guesses.c.ordinal)
)
