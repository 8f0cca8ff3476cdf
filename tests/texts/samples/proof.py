"""Sample messages of `proof.ftl`."""

from __future__ import annotations

from codemojex.texts import Texts
from codemojex.texts.markup import Html
from tests.texts import makers


def samples(texts: Texts, name: str) -> list[Html]:
    finished, running = makers.game(closed=True), makers.game()
    return [texts.verify(last, current) for last in (finished, None) for current in (running, None)]
