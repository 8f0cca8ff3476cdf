"""Sample messages of `boards.ftl`."""

from __future__ import annotations

from codemojex.game.modes import Mode
from codemojex.play.views.boards import ViewerStanding
from codemojex.texts import Texts
from codemojex.texts.markup import Html
from tests.texts import makers


def samples(texts: Texts, name: str) -> list[Html]:
    crowd = [makers.row(name, n, rank=n + 1, best=600 - n, hints=2) for n in range(100)]
    games = [makers.game(mode, minutes=90) for mode in Mode] + [makers.game(closed=True, winner_id=5)]
    mine = ViewerStanding(1, 150, 200, 12)
    return [
        *(
            message
            for game in games
            for message in texts.board(makers.board(game, *crowd, mine=mine), makers.NOON)
        ),
    ]
