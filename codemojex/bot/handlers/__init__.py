"""Telegram handlers. Each parses an update, calls an action in `play.actions`, and renders the result.

A handler lets refusals propagate; `Turn.refuse` answers them.
"""

from __future__ import annotations

import pkgutil
from functools import cache
from importlib import import_module

from codemojex.bot.commands import Command, CommandTable
from codemojex.bot.filters import Handler
from codemojex.bot.handlers import buttons, chats, guessing, ignored, sharing

__all__ = ["command_table", "handlers"]


@cache
def command_table() -> CommandTable:
    """Return the commands that the modules of this package declare."""
    modules = [import_module(f"{__name__}.{module.name}") for module in pkgutil.iter_modules(__path__)]
    return CommandTable(
        value for module in modules for value in vars(module).values() if isinstance(value, Command)
    )


def handlers() -> list[Handler]:
    """Return all handlers in the order in which they are tried. Only the first match is called."""
    return [
        *command_table().handlers(),
        *guessing.handlers(),  # first of the others, because most messages are guesses
        *sharing.handlers(),
        *buttons.handlers(),
        *chats.handlers(),
        *ignored.handlers(),
    ]
