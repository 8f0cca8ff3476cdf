"""The buttons that suggest a next step."""

from __future__ import annotations

from codemojex.texts.deep_links import RESUME_PAYLOAD
from codemojex.texts.language import Language

PLAY_COMMAND = f"/start {RESUME_PAYLOAD}"
"""What Play runs in a private chat. It opens an unfinished game, else today's daily, else a solo game."""


def step_button(language: Language, name: str) -> tuple[str, str]:
    """Return the button that runs the command ``name``, or the private chat's Play button if it is ``play``."""
    if name == "play":
        return language.say("step-new"), PLAY_COMMAND
    return language.say(f"step-{name}"), f"/{name}"


def today_button(language: Language) -> tuple[str, str]:
    """Return the button for a message that may be the last of a day, so that the player finds it there tomorrow."""
    return language.say("button-today"), "/daily"
