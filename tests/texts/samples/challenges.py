"""Sample messages of `challenges.ftl`."""

from __future__ import annotations

from dataclasses import asdict
from itertools import product

from codemojex.game.duels import DuelResult, DuelScore
from codemojex.play.friends.rivalries import Rivalry
from codemojex.play.rooms.challenges import Challenge
from codemojex.texts import Texts
from codemojex.texts.markup import Html
from tests.texts import makers

RESULTS = (DuelResult(True, 1), DuelResult(True, 5, 2), DuelResult(False, 10))


def samples(texts: Texts, name: str) -> list[Html]:
    who, rivalry = {"name": name, "id": 5}, Rivalry(5, name, DuelScore(21, 3, 2), 7)
    return [
        *(texts.challenged(Challenge(makers.game(), 5, name, result)) for result in RESULTS),
        texts.challenge_postponed(),
        *(
            texts.notice("duel", who | {"mine": asdict(mine), "theirs": asdict(theirs), "score": {"won": 1}})
            for mine, theirs in product(RESULTS, RESULTS)
        ),
        *(texts.notice("rematch", who | {"theirs": asdict(result)}) for result in RESULTS),
        texts.notice("rematch_sent", who),
        texts.rematch_started(rivalry),
        texts.rematch_pending(rivalry),
        *(texts.rivals([rivalry] * count) for count in (0, 5)),
    ]
