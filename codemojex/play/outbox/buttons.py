"""Build the buttons on a game's card (symbol keys, Hint and paging), and encode and decode their callback data.

A button's callback data is ``g:<game>:<key>:<version>``, followed by ``:x`` if it takes its symbol out of the draft.
Callback data
is untrusted, and parsing checks only its format. The code that handles a tap checks access to the game.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum
from typing import Any, NamedTuple

from codemojex.game.keyboards import Keyboard

MAX_CALLBACK_BYTES = 64  # Telegram's limit for callback data
_MAX_ROW_WIDTH = 6
_TAP_PATTERN = re.compile(
    r"g:([1-9]\d{0,18}):(\d{1,2}|del|clear|submit|page|last|hint):(\d{1,9}|-)(:x)?", re.ASCII
)


class ButtonAction(StrEnum):
    """A button other than a symbol."""

    DELETE = "del"
    CLEAR = "clear"
    SUBMIT = "submit"
    PAGE = "page"
    LAST = "last"
    HINT = "hint"


USED_STYLE = "primary"
"""The ``style`` of a key whose symbol is in the draft or pinned. Telegram shows it in blue."""
_READY_STYLE = "success"  # green


class Tap(NamedTuple):
    """The meaning of a button, as encoded in its callback data.

    Attributes:
        key: an action, or the zero-based index of a symbol on the game's keyboard.
        version: the version of the draft that the button edits, or None if several players share the button. For a page
            button, the page number. For Hint, the number of hints that its card shows; None on cards before 0.13.0.
        removes: the button removes its symbol from the draft. Adding and removing are separate so that both are
            idempotent.
    """

    game_id: int
    key: int | ButtonAction
    version: int | None
    removes: bool = False

    @property
    def is_draft_key(self) -> bool:
        """Whether the button edits or submits the player's draft."""
        return self.key not in (ButtonAction.PAGE, ButtonAction.HINT)


@dataclass(frozen=True, slots=True)
class CallbackAnswer:
    """The response to a button tap.

    Attributes:
        id: Telegram's id of the callback query.
        text: at most 200 characters of plain text, or None to show nothing.
        alert: show the text in a dialog, for cases where a toast would disappear too soon.
        link: a URL for the client to open. Telegram accepts only links to the bot itself.
    """

    id: str
    text: str | None = None
    alert: bool = False
    link: str | None = None


@dataclass(frozen=True, slots=True)
class InlineAnswer:
    """The response to an inline query: the messages that a user can share after typing the bot's name.

    Attributes:
        id: Telegram's id of the query.
        results: ``InlineQueryResult`` objects in the Bot API's format.
    """

    id: str
    results: Sequence[Mapping[str, Any]]


@dataclass(frozen=True, slots=True)
class MessageDeletion:
    """A request to delete a message that is no longer needed."""

    chat_id: int
    message_id: int


Answer = CallbackAnswer | InlineAnswer | MessageDeletion


def tap_data(tap: Tap) -> str:
    """Encode a tap as callback data."""
    version = "-" if tap.version is None else tap.version
    data = f"g:{tap.game_id}:{tap.key}:{version}{':x' if tap.removes else ''}"
    if len(data.encode()) > MAX_CALLBACK_BYTES:
        raise ValueError(f"callback data must be at most {MAX_CALLBACK_BYTES} bytes")
    return data


def read_tap(data: str | None) -> Tap | None:
    """Decode callback data, or return None if it does not belong to a card's button."""
    match = _TAP_PATTERN.fullmatch(data or "")
    if match is None:
        return None
    game, key, version, removal_suffix = match.groups()
    if int(game) >= 2**63 or (removal_suffix and not key.isdigit()):
        return None
    pressed_key = int(key) if key.isdigit() else ButtonAction(key)
    return Tap(int(game), pressed_key, None if version == "-" else int(version), bool(removal_suffix))


def key_rows(
    game_id: int,
    keyboard: Keyboard,
    version: int | None,
    *,
    used: Collection[str] = (),
    removable: Collection[str] = (),
    complete: bool = False,
) -> dict[str, Any]:
    """Return the ``reply_markup`` for composing a guess: the game's symbols, then Delete, Clear and Submit.

    Args:
        version: the version of the draft that these buttons edit; None in a group, where each player has a draft.
        used: the symbols to highlight.
        removable: the symbols whose keys take them out of the draft.
        complete: the draft can be submitted.
    """
    symbols = [
        button(char, Tap(game_id, index, version, char in removable), USED_STYLE if char in used else None)
        for index, char in enumerate(keyboard.chars)
    ]
    actions = [
        button("⌫", Tap(game_id, ButtonAction.DELETE, version)),
        button("🗑", Tap(game_id, ButtonAction.CLEAR, version)),
        button("✅", Tap(game_id, ButtonAction.SUBMIT, version), _READY_STYLE if complete else None),
    ]
    return {"inline_keyboard": [*_split_into_rows(symbols), actions]}


def page_row(game_id: int, *pages: tuple[str, int]) -> list[dict[str, str]]:
    """Return a row of buttons that turn to other pages of a card, given their labels and page numbers."""
    return [button(label, Tap(game_id, ButtonAction.PAGE, page)) for label, page in pages]


def button(label: str, tap: Tap, style: str | None = None) -> dict[str, str]:
    """Return an inline keyboard button."""
    fields = {"text": label, "callback_data": tap_data(tap)}
    return fields if style is None else fields | {"style": style}


def _split_into_rows(buttons: Sequence[dict[str, str]]) -> list[Sequence[dict[str, str]]]:
    # Use as few rows as possible and balance their lengths: eight buttons make two rows of four.
    width = -(-len(buttons) // -(-len(buttons) // _MAX_ROW_WIDTH))
    return [buttons[start : start + width] for start in range(0, len(buttons), width)]
