"""The buttons on a game's card: the keys that compose a guess, Hint, and the pages.

A button carries ``g:<game>:<key>:<version>``, followed by ``:x`` if it takes its symbol out of the draft. Callback data
is untrusted, and parsing checks only its format. The action checks that the player may play the game.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum
from typing import Any, NamedTuple

from codemojex.game.keyboards import Keyboard

MOST_BYTES = 64  # Telegram's limit of callback data
_A_ROW = 6  # at most
_FORM = re.compile(r"g:([1-9]\d{0,18}):(\d{1,2}|del|clear|submit|page|last|hint):(\d{1,9}|-)(:x)?", re.ASCII)


class Action(StrEnum):
    """A button other than a symbol."""

    DELETE = "del"
    CLEAR = "clear"
    SUBMIT = "submit"
    PAGE = "page"
    LAST = "last"
    HINT = "hint"


USED = "primary"
"""The ``style`` of a key whose symbol is in the draft or pinned. Telegram shows it in blue."""
_READY = "success"  # green


class Tap(NamedTuple):
    """What a button stands for.

    Attributes:
        key: the place of a symbol on the game's keyboard, from 0, or an action.
        version: of the draft it was made for, None on buttons that several people share; or the page it turns to.
        removes: it takes its symbol out of the draft. Adding and removing are separate so that both are idempotent.
    """

    game_id: int
    key: int | Action
    version: int | None
    removes: bool = False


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
    data = f"g:{tap.game_id}:{tap.key}:{version}{':x' if tap.removes else ''}"
    if len(data.encode()) > MOST_BYTES:
        raise ValueError(f"callback data must be at most {MOST_BYTES} bytes")
    return data


def read_tap(data: str | None) -> Tap | None:
    """The button behind callback data; None for anything that is none of ours."""
    found = _FORM.fullmatch(data or "")
    if found is None:
        return None
    game, key, version, removes = found.groups()
    if int(game) >= 2**63 or (removes and not key.isdigit()):
        return None
    pressed = int(key) if key.isdigit() else Action(key)
    return Tap(int(game), pressed, None if version == "-" else int(version), bool(removes))


def key_rows(
    game_id: int,
    keyboard: Keyboard,
    version: int | None,
    *,
    used: Collection[str] = (),
    removable: Collection[str] = (),
    complete: bool = False,
) -> dict[str, Any]:
    """Return the ``reply_markup`` that composes a guess: the game's symbols, then Delete, Clear and Submit.

    Args:
        version: of the draft that these buttons edit; None in a group, where each player has their own.
        used: the symbols to highlight.
        removable: the symbols whose keys take them out of the draft.
        complete: the draft can be submitted.
    """
    symbols = [
        button(char, Tap(game_id, place, version, char in removable), USED if char in used else None)
        for place, char in enumerate(keyboard.chars)
    ]
    actions = [
        button("⌫", Tap(game_id, Action.DELETE, version)),
        button("🗑", Tap(game_id, Action.CLEAR, version)),
        button("✅", Tap(game_id, Action.SUBMIT, version), _READY if complete else None),
    ]
    return {"inline_keyboard": [*_rows(symbols), actions]}


def page_row(game_id: int, *pages: tuple[str, int]) -> list[dict[str, str]]:
    """Return a row of buttons that turn to other pages of a card, given their labels and page numbers."""
    return [button(label, Tap(game_id, Action.PAGE, page)) for label, page in pages]


def button(label: str, tap: Tap, style: str | None = None) -> dict[str, str]:
    """Return an inline keyboard button."""
    plain = {"text": label, "callback_data": tap_data(tap)}
    return plain if style is None else plain | {"style": style}


def _rows(buttons: Sequence[dict[str, str]]) -> list[Sequence[dict[str, str]]]:
    # As many rows as it takes, all equally long: eight are four and four.
    width = -(-len(buttons) // -(-len(buttons) // _A_ROW))
    return [buttons[start : start + width] for start in range(0, len(buttons), width)]
