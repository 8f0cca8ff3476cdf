"""What each update does. A handler calls one use case; a refusal is raised and answered elsewhere."""

from __future__ import annotations

from codemojex.bot.filters import Handler
from codemojex.bot.handlers import (
    chats,
    daily,
    friend_rooms,
    games,
    greetings,
    guessing,
    hints,
    records,
    settings,
)

__all__ = ["Handler", "handlers"]


def handlers() -> list[Handler]:
    """The handlers in the order they are asked; the first that takes an update is the only one."""
    return [
        *guessing.commands(),
        *games.handlers(),
        *hints.handlers(),
        *friend_rooms.handlers(),
        *daily.handlers(),
        *records.handlers(),
        *settings.handlers(),
        *greetings.handlers(),
        *guessing.buttons(),
        *chats.handlers(),
        *guessing.messages(),
    ]
