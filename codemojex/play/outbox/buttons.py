"""Buttons for composing a guess, and for turning the pages of a group's card.

A button carries ``g:<game>:<key>:<version>``. Callback data is untrusted, and parsing checks only its format. The
action checks that the game is open and that the player may play it.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum
from typing import Any, NamedTuple

from codemojex.game.keyboards import Keyboard

MOST_BYTES = 64  # Telegram's limit of callback data
_A_ROW = 6  # at most
_FORM = re.compile(r"g:([1-9]\d{0,18}):(\d{1,2}|del|clear|submit|page):(\d{1,9}|-)", re.ASCII)


class Action(StrEnum):
    """A button that is no symbol."""

    DELETE = "del"
    CLEAR = "clear"
    SUBMIT = "submit"
    PAGE = "page"


_FACES = {Action.DELETE: "⌫", Action.CLEAR: "🗑", Action.SUBMIT: "✅"}


class Tap(NamedTuple):
    """What a button stands for.

    Attributes:
        key: the place of a symbol on the game's keyboard, from 0, or an action.
        version: of the draft it was made for, None on buttons that several people share; or the page it turns to.
    """

    game_id: int
    key: int | Action
    version: int | None


@dataclass(frozen=True, slots=True)
class CallbackAnswer:
    """What a tap is answered with.

    Attributes:
        id: Telegram's id of the tap.
        text: at most 200 characters of plain text, or None: nothing is to be said.
        alert: shown until it is put away, where a toast would be gone too soon.
        link: what the client opens; Telegram takes only links to the bot itself.
    """

    id: str
    text: str | None = None
    alert: bool = False
    link: str | None = None


@dataclass(frozen=True, slots=True)
class Offers:
    """What somebody may send who has typed the bot's name in a chat.

    Attributes:
        id: Telegram's id of the query.
        results: as Telegram takes them.
    """

    id: str
    results: Sequence[Mapping[str, Any]]


@dataclass(frozen=True, slots=True)
class Removal:
    """A message that says nothing to anybody."""

    chat_id: int
    message_id: int


Answer = CallbackAnswer | Offers | Removal


def tap_data(tap: Tap) -> str:
    """The callback data of a button."""
    version = "-" if tap.version is None else tap.version
    data = f"g:{tap.game_id}:{tap.key}:{version}"
    if len(data.encode()) > MOST_BYTES:
        raise ValueError(f"callback data must be at most {MOST_BYTES} bytes")
    return data


def read_tap(data: str | None) -> Tap | None:
    """The button behind callback data; None for anything that is none of ours."""
    found = _FORM.fullmatch(data or "")
    if found is None:
        return None
    game, key, version = found.groups()
    if int(game) >= 2**63:
        return None
    return Tap(
        int(game), int(key) if key.isdigit() else Action(key), None if version == "-" else int(version)
    )


def key_rows(game_id: int, keyboard: Keyboard, version: int | None) -> dict[str, Any]:
    """Telegram's ``reply_markup`` for a game: its symbols, then the actions.

    Args:
        version: of the one draft these buttons are for; None where everybody in a group has their own.
    """
    symbols = [
        _button(symbol.char, Tap(game_id, place, version)) for place, symbol in enumerate(keyboard.symbols)
    ]
    actions = [_button(face, Tap(game_id, action, version)) for action, face in _FACES.items()]
    return {"inline_keyboard": [*_rows(symbols), actions]}


def page_row(game_id: int, *pages: tuple[str, int]) -> list[dict[str, str]]:
    """Buttons that turn to other pages of a game's guesses, each with its label."""
    return [_button(label, Tap(game_id, Action.PAGE, page)) for label, page in pages]


def _button(face: str, tap: Tap) -> dict[str, str]:
    return {"text": face, "callback_data": tap_data(tap)}


def _rows(buttons: Sequence[dict[str, str]]) -> list[Sequence[dict[str, str]]]:
    # As many rows as it takes, all equally long: eight are four and four.
    width = -(-len(buttons) // -(-len(buttons) // _A_ROW))
    return [buttons[start : start + width] for start in range(0, len(buttons), width)]
