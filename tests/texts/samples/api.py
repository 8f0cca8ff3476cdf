"""Sample messages of `api.ftl`."""

from __future__ import annotations

from codemojex.texts import Texts
from codemojex.texts.language import language
from codemojex.texts.markup import Html


def samples(texts: Texts, name: str) -> list[Html]:
    return [
        texts.say(key, 30, bot="codemojex_bot")
        for key in language("en").catalog.entries
        if key.startswith("api-")
    ]
