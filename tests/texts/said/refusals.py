"""Sample messages of `refusals.ftl`."""

from __future__ import annotations

from codemojex.texts import Texts
from codemojex.texts.markup import Html
from tests.texts.refused import REFUSED


def samples(texts: Texts, name: str) -> list[Html]:
    return [said for said in map(texts.refused, REFUSED) if said is not None]
