"""Turn a typed line into a message or a button press.

Buttons are numbered. To press one, type its number, or ``/press`` with its number or label.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass

from codemojex.local.telegram import CannotDo, Event, EventKind, Message, Person
from codemojex.local.terminal.letters import Letters

_PRESS_COMMAND_PATTERN = re.compile(r"/press(?:@\w+)?(?:\s+(\S.*?))?\s*", re.IGNORECASE)
_BUTTON_NUMBER_PATTERN = re.compile(r"\s*([1-9][0-9]?)\s*")
_QUIT_PATTERN = re.compile(r"\s*/?(?:quit|exit)\s*", re.IGNORECASE)

# Buttons with this link are hidden: it opens Telegram's chat picker, and the terminal has only one chat.
_SHARE_URL = "https://t.me/share/url"


@dataclass(frozen=True, slots=True)
class Press:
    """A pressed button, with the version of the message that was on screen."""

    message: Message
    data: str
    label: str


class Buttons:
    """Tracks the buttons that can currently be pressed.

    The emoji keyboard for composing a guess is not numbered, because guesses are typed at the prompt. Its buttons can
    still be pressed by label.
    """

    def __init__(self, letters: Letters) -> None:
        self._letters = letters
        self._numbered_message: Message | None = None
        self._newest_with_buttons: Message | None = None
        self._last_message_id = 0
        self.last_pressed_id = 0
        """The id of the message whose button was pressed last."""

    def track(self, event: Event) -> None:
        """Update the available buttons after a message is sent, edited or deleted."""
        message = event.message
        if message is None or event.kind not in (EventKind.MESSAGE, EventKind.EDITED, EventKind.DELETED):
            return
        is_deleted = event.kind is EventKind.DELETED
        if event.kind is EventKind.MESSAGE:
            self._last_message_id = message.message_id
        self._newest_with_buttons = _latest_with_buttons(
            self._newest_with_buttons, message, bool(_callback_buttons(message)) and not is_deleted
        )
        self._numbered_message = _latest_with_buttons(
            self._numbered_message, message, bool(self.labels(message)) and not is_deleted
        )

    def is_composer(self, message: Message) -> bool:
        """Return whether the message has the emoji keyboard for composing a guess."""
        return any(self._letters.is_symbol(str(button["text"])) for row in message.keyboard for button in row)

    def rows(self, message: Message) -> list[list[str]]:
        """Return the numbered labels to display, by row. Links have no number, and Mini App buttons are omitted."""
        if self.is_composer(message):
            return []
        number, rows = 0, []
        for row in message.keyboard:
            cells = []
            for button in row:
                if "callback_data" in button:
                    number += 1
                    cells.append(f"[{number} {button['text']}]")
                elif "web_app" not in button and not str(button.get("url")).startswith(_SHARE_URL):
                    cells.append(f"[{button['text']}] {button.get('url', '')}".rstrip())
            rows += [cells] if cells else []
        return rows

    def labels(self, message: Message) -> list[str]:
        """Return the labels of the numbered buttons, starting with number 1."""
        return [] if self.is_composer(message) else [label for label, _ in _callback_buttons(message)]

    def read(self, line: str) -> Press | str | None:
        """Parse a line as a button press. Return the press, an error text if no button matches, or None otherwise.

        A number without ``/press`` counts as a press only if the numbered buttons are on the bot's latest message.
        """
        bare_number, command = _BUTTON_NUMBER_PATTERN.fullmatch(line), _PRESS_COMMAND_PATTERN.fullmatch(line)
        numbered_message = self._numbered_message
        if bare_number is not None:
            if numbered_message is None or numbered_message.message_id != self._last_message_id:
                return None
            return self._find(bare_number[1])
        return None if command is None else self._find(command[1] or "")

    def _find(self, query: str) -> Press | str:
        numbered_message = self._numbered_message
        if numbered_message is not None:
            for number, (label, data) in enumerate(_callback_buttons(numbered_message), 1):
                if query.casefold() in (str(number), label.casefold()):
                    return self._press(numbered_message, data, label)
        symbols = self._letters.symbols(query) or [query]
        for label, data in (
            [] if self._newest_with_buttons is None else _callback_buttons(self._newest_with_buttons)
        ):
            if self._newest_with_buttons is not None and label in (query, symbols[0]):
                return self._press(self._newest_with_buttons, data, label)
        labels = [] if numbered_message is None else self.labels(numbered_message)
        choices = [f"{number} {label}" for number, label in enumerate(labels, 1)]
        return self._letters.words().no_button(query, choices)

    def _press(self, message: Message, data: str, label: str) -> Press:
        self.last_pressed_id = message.message_id
        return Press(message, data, label)


def _callback_buttons(message: Message) -> list[tuple[str, str]]:
    return [
        (str(button["text"]), str(button["callback_data"]))
        for row in message.keyboard
        for button in row
        if "callback_data" in button
    ]


def _latest_with_buttons(previous: Message | None, message: Message, has_buttons: bool) -> Message | None:
    """Return the latest message that has buttons, after ``message`` was sent, edited or deleted.

    ``previous`` is the previous result. Return None if that same message has now lost its buttons.
    """
    if has_buttons and (previous is None or message.message_id >= previous.message_id):
        return message
    return (
        None
        if previous is not None and previous.message_id == message.message_id and not has_buttons
        else previous
    )


MAX_MESSAGE_LENGTH = 4096
"""The maximum length of a Telegram message in code points."""

# A pasted deep link is sent as /start with its payload, as if it had been opened. This also applies after /join,
# which expects a room code, because people paste the whole link there.
_DEEP_LINK_PATTERN = re.compile(
    r"(?:/join(?:@\w+)?\s+)?(?:https?://)?(?:t|telegram)\.me/\w+\?start(?:app)?=([A-Za-z0-9_-]{1,64})"
)


def is_quit(line: str) -> bool:
    """Return whether a line typed at a terminal asks to quit. On a pipe it is a message like any other."""
    return _QUIT_PATTERN.fullmatch(line) is not None


def explain_typo(line: str, letters: Letters, commands: Iterable[tuple[str, str]]) -> str | None:
    """Return an error text if the line looks like a mistyped guess and should not be sent, or else None.

    A command name without its slash is not treated as a typo, because the bot has its own reply for that.
    """
    if len(line) > MAX_MESSAGE_LENGTH or line.strip().lower() in {
        *dict(commands),
        *letters.words().commands(),
    }:
        return None
    return letters.explain_typo(line)


def prepare(line: str, letters: Letters) -> tuple[str, str | None]:
    """Return the text to send for ``line``, and a note for the user if it was truncated."""
    text = line.strip()
    if len(text) > MAX_MESSAGE_LENGTH:
        return text[:MAX_MESSAGE_LENGTH], letters.words().truncated(MAX_MESSAGE_LENGTH)
    link = _DEEP_LINK_PATTERN.fullmatch(text)
    return (letters.translate(text) if link is None else f"/start {link[1]}"), None


async def send(person: Person, text: str, letters: Letters) -> str | None:
    """Send the text. Return a note for the user if it cannot be sent."""
    words = letters.words()
    if not text:
        return words.empty()
    try:
        await person.send(text)
    except CannotDo as error:
        return words.empty() if "empty message" in str(error) else words.refused(str(error))
    return None


async def press(person: Person, buttons: Buttons, line: str) -> Press | str | None:
    """Press the button that ``line`` names, if any, and return the result of `Buttons.read`."""
    result = buttons.read(line)
    if isinstance(result, Press):
        await person.press(result.message, result.data)
    return result
