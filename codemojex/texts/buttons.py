"""Build inline keyboards whose buttons run a command or open a link.

Pressing a command button is subject to the same permission checks as typing the command.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Any
from urllib.parse import quote, urlencode

from codemojex.texts.markup import Html, to_plain_text
from codemojex.texts.widths import label_fits

MAX_CALLBACK_BYTES = 64  # Telegram's limit on callback data
_MAX_COLUMNS = 6

Row = Sequence[dict[str, Any]]
Menu = tuple[Html, dict[str, Any]]
"""A message with its ``reply_markup``."""


def menu(*rows: Sequence[tuple[str, str]]) -> dict[str, Any]:
    """Return a Telegram ``reply_markup`` for rows of buttons, omitting empty rows.

    Args:
        rows: each button is a label, which may be `Html`, and either a command such as ``/new easy`` or a link.

    Raises:
        ValueError: a command exceeds Telegram's limit on callback data.
    """
    buttons = [[_button(label, command) for label, command in row] for row in rows if row]
    return {"inline_keyboard": buttons}


def app_button(label: str, url: str) -> dict[str, Any]:
    """Return a button that opens the Mini App. Use it only in private chats: in a group, Telegram rejects it."""
    return {"text": to_plain_text(label), "web_app": {"url": url}}


def share_url(text: str, link: str) -> str:
    """Return a URL that lets the user pick a chat and send ``link`` and ``text`` to it, without using inline mode."""
    return f"https://t.me/share/url?{urlencode({'url': link, 'text': to_plain_text(text)}, quote_via=quote)}"


def arrange_in_rows(buttons: Sequence[tuple[str, str]]) -> list[Sequence[tuple[str, str]]]:
    """Arrange buttons in a grid, with as many columns as their labels allow on a phone."""
    columns = _MAX_COLUMNS
    while columns > 1 and not all(label_fits(to_plain_text(label), columns) for label, _ in buttons):
        columns -= 1
    if buttons:  # balance the rows: five buttons make three and two, not four and one
        columns = math.ceil(len(buttons) / math.ceil(len(buttons) / columns))
    return [buttons[start : start + columns] for start in range(0, len(buttons), columns)]


def split_to_fit(row: Row) -> list[Row]:
    """Split a row of a ``reply_markup`` until no label is cut on a phone. The buttons keep their order."""
    if len(row) == 1 or all(label_fits(button["text"], len(row)) for button in row):
        return [row]
    # In an odd row, the first button gets more room, unless the other split needs fewer rows.
    middles = dict.fromkeys((len(row) // 2, (len(row) + 1) // 2))
    return min((split_to_fit(row[:middle]) + split_to_fit(row[middle:]) for middle in middles), key=len)


def _button(label: str, command: str) -> dict[str, str]:
    if command.startswith("https://"):
        return {"text": to_plain_text(label), "url": command}
    if not command.startswith("/") or len(command.encode()) > MAX_CALLBACK_BYTES:
        raise ValueError(f"a button's command must be at most {MAX_CALLBACK_BYTES} bytes, not {command!r}")
    return {"text": to_plain_text(label), "callback_data": command}
