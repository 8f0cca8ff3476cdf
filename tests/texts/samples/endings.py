"""Sample messages of `endings.ftl`."""

from __future__ import annotations

from codemojex.texts import Texts
from codemojex.texts.markup import Html
from tests.texts import makers


def samples(texts: Texts, name: str) -> list[Html]:
    return [
        texts.notice(
            "ended", makers.ended(mode="pegs", guesses=n, streak=n, lost_duel=lost_duel, winner=name)
        )
        for n in range(1, 13)
        for lost_duel in (False, True)
    ]
