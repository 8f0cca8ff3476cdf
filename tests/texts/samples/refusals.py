"""Sample messages of `refusals.ftl`."""

from __future__ import annotations

from codemojex.texts import Texts
from codemojex.texts.markup import Html
from tests.texts.refused import SAMPLE_REFUSALS


def samples(texts: Texts, name: str) -> list[Html]:
    return [message for message in map(texts.refused, SAMPLE_REFUSALS) if message is not None]
