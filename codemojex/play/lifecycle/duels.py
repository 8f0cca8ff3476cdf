"""Build the notices that are sent to both rivals when a challenge game or a rematch ends."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import asdict

from sqlalchemy import Connection

from codemojex.game.duels import DuelResult, Outcome, outcome
from codemojex.play.friends import rivalries
from codemojex.play.outbox import kinds, payloads
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.people import players
from codemojex.play.results.standings import Standings
from codemojex.store.schema import AnyRow


def ending_notices(tx: Connection, game: AnyRow, standings: Standings) -> list[NewNotice]:
    """Return one notice for each rival, or an empty list if either player's data was deleted.

    For a game that is neither a challenge nor a rematch, return an empty list without running a query.

    Call this after the game is closed and its results are written.

    Args:
        game: the game's row in the `games` table.
    """
    if game.challenge_id is None and game.rematch_of is None:
        return []
    rival_id = rivalries.find_opponent_id(tx, game.id, game.opened_by)
    rivalry = None if rival_id is None else rivalries.find_rivalry(tx, game.opened_by, rival_id)
    player = players.known_player(tx, game.opened_by)
    if rivalry is None or player is None:
        return []
    rival_data = payloads.Person(name=rivalry.name, id=rivalry.rival_id)
    player_data = payloads.Person(name=player.name, id=player.id)
    rival_id = rivalry.rival_id
    if game.challenge_id is not None:
        player_result, rival_result = map(asdict, rivalries.duel_results(tx, game.id, player.id, rival_id))
        score, reversed_score = asdict(rivalry.score), asdict(rivalry.score.reversed())
        player_payload: payloads.Duel = {
            **rival_data,
            "mine": player_result,
            "theirs": rival_result,
            "score": score,
        }
        rival_payload: payloads.Duel = {
            **player_data,
            "mine": rival_result,
            "theirs": player_result,
            "score": reversed_score,
        }
        return [
            kinds.DUEL.to(player.id, player_payload, player_id=rival_id, game_id=game.id),
            kinds.DUEL.to(rival_id, rival_payload, player_id=player.id, game_id=game.id),
        ]
    standing = standings.of(player.id)
    if standing is None:  # a rematch that ended without a guess has no result to beat
        return []
    target_result = asdict(DuelResult(standing.cracked, standing.guesses, standing.hints))
    return [
        kinds.REMATCH_SENT.to(player.id, rival_data, player_id=rival_id, game_id=game.id),
        kinds.REMATCH.to(
            rival_id, {**player_data, "theirs": target_result}, player_id=player.id, game_id=game.id
        ),
    ]


def losers(notices: Iterable[NewNotice]) -> set[tuple[int | None, int]]:
    """Return (game id, player id) for each recipient of `ending_notices` who lost their duel."""
    return {
        (notice.game_id, notice.chat_id)
        for notice in notices
        if notice.kind == kinds.DUEL.name
        and outcome(DuelResult(**notice.data["mine"]), DuelResult(**notice.data["theirs"])) is Outcome.LOST
    }
