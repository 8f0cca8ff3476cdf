"""Find the button that a flow asks to press."""

from __future__ import annotations

from collections.abc import Sequence

from codemojex.local.telegram import CannotDo, Message
from codemojex.play.outbox.buttons import ButtonAction, read_tap
from codemojex.texts.steps import PLAY_AND_JOIN_COMMAND


def find_button(wanted: str, messages: Sequence[Message], chat_title: str) -> tuple[Message, str]:
    """Return the newest message with the button, and the button's callback data.

    A label or whole callback data takes precedence over the first words of a command. "/daily" also means Play on a
    group's post, as docs/testing.md shows.

    Raises:
        CannotDo: no message has the button, or the command fits several buttons of one message.
    """
    for message in reversed(messages):
        if (data := message.callback_data(wanted)) is not None:
            return message, data
        if wanted == "/daily" and PLAY_AND_JOIN_COMMAND in _labels_by_data(message):
            return message, PLAY_AND_JOIN_COMMAND
    for message in reversed(messages):
        matches = [data for data in _labels_by_data(message) if f"{_command(data)} ".startswith(f"{wanted} ")]
        # "/share" means "/share 7" rather than "/share picture 7".
        fewest_spaces = min((data.count(" ") for data in matches), default=0)
        matches = [data for data in matches if data.count(" ") == fewest_spaces]
        if len(matches) == 1:
            return message, matches[0]
        if matches:
            raise CannotDo(f"{wanted!r} fits several buttons in {chat_title}; press one of {matches}")
    newest = next(filter(None, map(_labels_by_data, reversed(messages))), {})
    choices = [
        f"{label} ({command})" if (command := _command(data)).startswith("/") else label
        for data, label in newest.items()
    ]
    raise CannotDo(f"no message in {chat_title} has a button {wanted!r}; there are {choices}")


def _labels_by_data(message: Message) -> dict[str, str]:
    buttons = (button for row in message.keyboard for button in row if "callback_data" in button)
    return {str(button["callback_data"]): str(button["text"]) for button in buttons}


def _command(data: str) -> str:
    """Return the command that a button runs. Except for the keys of a board, that is its callback data."""
    tap = read_tap(data)
    return "/hint" if tap is not None and tap.key is ButtonAction.HINT else data
