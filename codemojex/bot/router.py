"""Choose the handler for an update, without any I/O."""

from __future__ import annotations

from datetime import datetime
from enum import StrEnum
from typing import Any, NamedTuple

from telegram import Bot, Update
from telegram.ext import CommandHandler

from codemojex.bot.filters import Handler
from codemojex.bot.handlers import command_table, handlers
from codemojex.bot.raw_updates import (
    RawUpdate,
    as_typed_command,
    chat_of,
    check_ids,
    command_name,
    kind_of,
    part,
    pressed_command,
    text_of,
)
from codemojex.net.bot_api_fields import trim_update
from codemojex.play.actions.touches import Touches
from codemojex.texts.deep_links import pasted_code, pasted_payload


class UpdateOutcome(StrEnum):
    """What happened to an update; stored in the `updates` table."""

    HANDLED = "handled"
    REFUSED = "refused"
    DUPLICATE = "duplicate"
    IGNORED = "ignored"
    UNKNOWN = "unknown"
    POISON = "poison"
    WAITING = "waiting"


class Match(NamedTuple):
    """A parsed update, its handler, and the result of the handler's ``check_update``."""

    update: Update
    handler: Handler
    check_result: Any


class Router:
    """Selects the handler for an update."""

    def __init__(self, bot: Bot) -> None:
        self.menu = command_table().listed()
        self._bot = bot
        self._handlers = handlers()
        self._non_command_handlers = [each for each in self._handlers if not isinstance(each, CommandHandler)]

    def match(self, raw: RawUpdate, now: datetime) -> Match | UpdateOutcome:
        """Return the first handler that matches, or the update's outcome if none does."""
        check_ids(raw)
        update = Update.de_json(trim_update(as_typed_command(raw, now)), self._bot)
        for handler in self._handlers if command_name(raw) else self._non_command_handlers:
            check_result = handler.check_update(update)
            if check_result is not None and check_result is not False:
                return Match(update, handler, check_result)
        is_known_type = kind_of(raw) in Update.ALL_TYPES
        return UpdateOutcome.IGNORED if is_known_type else UpdateOutcome.UNKNOWN


def touches_of(raw: RawUpdate) -> Touches:
    """Return whose rows the handler of an update writes. A command declares that itself."""
    if text := text_of(raw) or pressed_command(raw):
        command = command_table().find(command_name(raw))
        # Other text may be a guess, which takes the next number in a game that other people share.
        return Touches.OTHERS if command is None else command.touches_with(text.split()[1:])
    is_migration = any(name.startswith("migrate_") for name in part(raw, "message"))
    return Touches.OTHERS if is_migration else Touches.CHAT


def runs_after_guesses(raw: RawUpdate) -> bool:
    """Return whether the handler of an update needs the outcome of earlier guesses. A command declares that itself."""
    is_private = chat_of(raw).get("type") == "private"
    if (command := command_table().find(command_name(raw))) is not None:
        return command.after_guesses and (is_private or command.in_groups is None)
    return is_private and (pasted_code(text_of(raw)) or pasted_payload(text_of(raw))) is not None
