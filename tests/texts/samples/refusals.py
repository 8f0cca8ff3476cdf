"""Sample messages of `refusals.ftl`."""

from __future__ import annotations

from codemojex.texts import Texts
from codemojex.texts.markup import Html
from tests.texts.refused import REFUSED


def samples(texts: Texts, name: str) -> list[Html]:
    return [message for message in map(texts.refused, REFUSED) if message is not None]
