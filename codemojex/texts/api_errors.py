"""The messages of the Mini App API's errors, as plain text."""

from __future__ import annotations

import math

from codemojex.game.refusals import GameRefused, GuessRefused, TooManyRequests
from codemojex.texts.language import Language
from codemojex.texts.markup import to_plain_text
from codemojex.texts.refusals import render_refusal


def error_message(language: Language, reason: str, **values: str) -> str:
    """Return the message for ``reason``. Errors that only a faulty client causes share one message."""
    key = _key(reason)
    return to_plain_text(language.say(key if language.has_message(key) else "api-other", **values))


def refusal_message(language: Language, refusal: GuessRefused | GameRefused) -> str:
    """Return the message for a refusal.

    This is the same message as in the chat, unless the catalog has an ``api-*`` version (one that names no command).
    """
    if isinstance(refusal, TooManyRequests):
        return to_plain_text(language.say(_key(refusal.reason), max(1, math.ceil(refusal.wait_s))))
    if not language.has_message(_key(refusal.reason)) and (message := render_refusal(language, refusal)):
        return to_plain_text(message)
    return error_message(language, refusal.reason)


def _key(reason: str) -> str:
    return f"api-{reason.replace('_', '-')}"
