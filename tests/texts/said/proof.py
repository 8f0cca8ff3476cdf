"""Sample messages of `proof.ftl`."""

from __future__ import annotations

from codemojex.texts import Texts
from codemojex.texts.markup import Html
from tests.texts import makers


def samples(texts: Texts, name: str) -> list[Html]:
    return [
        *(texts.verify(makers.game(closed=True), playing=playing) for playing in (False, True)),
        *(texts.nothing_to_verify(playing=playing) for playing in (False, True)),
    ]
