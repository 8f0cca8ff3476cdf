"""Sample messages of `groups.ftl`."""

from __future__ import annotations

from codemojex.texts import Texts
from codemojex.texts.markup import Html


def samples(texts: Texts, name: str) -> list[Html]:
    return [texts.board_moved()]
