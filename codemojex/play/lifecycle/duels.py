"""The notices that two rivals get when a challenge game or a rematch ends."""

from __future__ import annotations

from dataclasses import asdict
from typing import Any

from sqlalchemy import Connection

from codemojex.play.outbox.outbox import NewNotice
from codemojex.play.people import players
from codemojex.play.results.standings import Standings
from codemojex.play.rooms import rivalries
from codemojex.store.schema import AnyRow


def endings(tx: Connection, game: AnyRow, standings: Standings) -> list[NewNotice]:
    """Return one notice for each rival, or none if either was forgotten. An ordinary game costs no query.

    Call this after the game is closed and its results are written.

    Args:
        game: its row in `games`.
    """
    if game.challenge_id is None and game.rematch_of is None:
        return []
    rival_id = rivalries.rival_in(tx, game.id, game.opened_by)
    rivalry = None if rival_id is None else rivalries.between(tx, game.opened_by, rival_id)
    player = players.known_player(tx, game.opened_by)
    if rivalry is None or player is None:
        return []
    to_player: dict[str, Any] = {"name": rivalry.name, "id": rivalry.rival_id}
    to_rival: dict[str, Any] = {"name": player.name, "id": player.id}
    if game.challenge_id is not None:
        mine, theirs = map(asdict, rivalries.results(tx, game.id, player.id, rivalry.rival_id))
        to_player |= {"mine": mine, "theirs": theirs, "score": asdict(rivalry.score)}
        to_rival |= {"mine": theirs, "theirs": mine, "score": asdict(rivalry.score.reversed())}
        kinds = "duel", "duel"
    elif (standing := standings.of(player.id)) is not None:
        to_rival["theirs"] = {
            "cracked": standing.cracked,
            "guesses": standing.guesses,
            "hints": standing.hints,
        }
        kinds = "rematch_sent", "rematch"
    else:  # a rematch that ended without a guess has no result to beat
        return []
    return [
        NewNotice(player.id, kinds[0], to_player, player_id=rivalry.rival_id, game_id=game.id),
        NewNotice(rivalry.rival_id, kinds[1], to_rival, player_id=player.id, game_id=game.id),
    ]
