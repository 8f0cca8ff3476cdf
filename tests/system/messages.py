"""Expected player messages, rendered from the catalog so that tests do not depend on their wording."""

from __future__ import annotations

from codemojex.texts.language import language
from codemojex.texts.markup import to_plain_text


def english(key: str, n: int | None = None, /, **values: object) -> str:
    """Return the English message with this key, as plain text."""
    return to_plain_text(language("en").say(key, n, **values))


HARD_GAME_STARTED = english("new-title", places=6)
"""The title of the reply to ``/new hard``."""
