"""Select what the terminal shows (new messages and the changed lines of edits), and save the files the bot sends."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from difflib import SequenceMatcher
from itertools import count
from pathlib import Path

from codemojex.local.telegram import Event, EventKind, Message, Person
from codemojex.local.terminal.buttons import Buttons
from codemojex.local.terminal.letters import Letters
from codemojex.texts.marks import ROW_POINTER_PATTERN
from codemojex.texts.symbols import DRAFT_PREFIX, HINTS_PREFIX, is_empty_draft


def save_file(folder: Path, name: str, content: bytes) -> Path:
    """Save a file in ``folder``, creating the folder if needed, and return its path. A duplicate name gets a suffix.

    Raises:
        OSError: the file cannot be written.
    """
    folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    safe_name = Path(name.rpartition("/")[2].lstrip(".") or "file")
    for number in count(1):
        path = folder / (safe_name.name if number == 1 else f"{safe_name.stem}-{number}{safe_name.suffix}")
        try:
            descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
        except FileExistsError:
            continue
        with os.fdopen(descriptor, "wb") as stream:
            stream.write(content)
        return path
    raise AssertionError("unreachable: count() is infinite")


_DEEP_LINK_PATTERN = re.compile(r"t\.me/\w+\?start=")
_SUBMIT_KEY = "✅"


@dataclass(frozen=True, slots=True)
class ShownMessage:
    """An event, and the parts of it to display.

    Attributes:
        lines: the zero-based indexes of the message's lines to show, or None for all.
        show_as_new: whether to show this edit as if it were a new message, as when a guess is added to a game card.
        buttons: rows of labels with their numbers.
        remarks: the terminal's own notes, shown below the message.
    """

    event: Event
    lines: frozenset[int] | None = None
    buttons: Sequence[Sequence[str]] = ()
    remarks: Sequence[str] = ()
    show_as_new: bool = False


class InboxReader:
    """Reads new events from a person's inbox and decides which parts of them to display.

    Args:
        downloads: the folder for files that the bot sends. With None, files are not saved.
        show_hints: add hints on how to use links and buttons. Off for pipes.
    """

    def __init__(
        self, person: Person, letters: Letters, downloads: Path | None = None, *, show_hints: bool = True
    ) -> None:
        self.buttons = Buttons(letters)
        self._person = person
        self._letters = letters
        self._downloads = downloads
        self._show_hints = show_hints
        self._read_count = 0
        self._last_versions: dict[int, Message] = {}
        self._deleted_card: Message | None = None  # a deleted game card that the bot is about to repost
        self._link_hint_shown = False

    @property
    def up_to_date(self) -> bool:
        """Whether every event in the inbox has been read."""
        return self._read_count == len(self._person.inbox)

    def read_new(self) -> Iterator[ShownMessage]:
        """Yield the events since the previous call. If a message was edited several times, skip all but the last."""
        events = self._person.inbox[self._read_count :]
        self._read_count += len(events)
        for event in _without_superseded_edits(events):
            shown_message = self._prepare_for_display(event)
            self.buttons.track(event)
            if shown_message is not None:
                yield shown_message

    def _prepare_for_display(self, event: Event) -> ShownMessage | None:
        message = event.message
        if event.kind is EventKind.ANSWER:
            return ShownMessage(event) if event.detail else None
        if event.kind is EventKind.DELETED and message is not None and self.buttons.is_composer(message):
            self._deleted_card = message
        if message is None or event.kind not in (EventKind.MESSAGE, EventKind.EDITED):
            return None
        if "pinned_message" in message.raw:
            return None  # skip pin notifications, because the pinned message has already been printed
        old_message, self._last_versions[message.message_id] = (
            self._last_versions.get(message.message_id),
            message,
        )
        if event.kind is EventKind.MESSAGE:
            card, self._deleted_card = self._deleted_card, None
            new_lines = frozenset() if card is None else self._new_card_lines(card.text, message.text)
            if new_lines:
                return ShownMessage(event, new_lines, self.buttons.rows(message), self._remarks(message))
        if event.kind is EventKind.MESSAGE or old_message is None:
            lines = self._visible_lines(message)
            if lines is not None and not lines:
                return None
            return ShownMessage(event, lines, self.buttons.rows(message), self._remarks(message))
        return self._show_edit(event, old_message, message)

    def _visible_lines(self, message: Message) -> frozenset[int] | None:
        """Return the indexes of the lines to show, or None for all.

        Guesses are typed at the prompt, so a card's empty draft is hidden. On a terminal, so is its tip about the keys.
        """
        lines = message.text.split("\n")
        if not self.buttons.is_composer(message) or not any(map(is_empty_draft, lines)):
            return None
        visible_indexes = [
            index
            for index, line in enumerate(lines)
            if not (is_empty_draft(line) or (self._show_hints and _SUBMIT_KEY in line))
        ]
        while visible_indexes and not lines[visible_indexes[-1]]:
            visible_indexes.pop()
        return frozenset(visible_indexes)

    def _show_edit(self, event: Event, old_message: Message, message: Message) -> ShownMessage | None:
        is_card = self.buttons.is_composer(old_message) or self.buttons.is_composer(message)
        is_typed_guess = is_card and self.buttons.last_pressed_id != message.message_id
        lines = (self._new_card_lines if is_typed_guess else changed_lines)(old_message.text, message.text)
        rows = self.buttons.rows(message)
        rows = rows if rows != self.buttons.rows(old_message) else []
        return ShownMessage(event, lines, rows, show_as_new=is_typed_guess) if lines or rows else None

    def _remarks(self, message: Message) -> list[str]:
        words, remarks = self._letters.words(), []
        if message.file_id is not None and self._downloads is not None:
            try:
                file = self._person.document(message)
                remarks.append(words.saved(str(save_file(self._downloads, file.name, file.content))))
            except OSError as error:
                remarks.append(words.save_failed(error.strerror or type(error).__name__))
        if self._show_hints and self.buttons.labels(message):
            remarks.append(words.press())
        if self._show_hints and not self._link_hint_shown and _DEEP_LINK_PATTERN.search(message.text):
            self._link_hint_shown = True
            remarks.append(words.link())
        return remarks

    def _new_card_lines(self, old_text: str, new_text: str) -> frozenset[int]:
        """Return the indexes of a game card's new lines above the draft. The draft is shown at the prompt instead.

        The lines below a new guess explain its result, so they are included even if the edit did not change them.
        So is the row that it contradicts. A row that has only lost that pointer is not new.
        The list of hints does not count as new either, because the bot announces each hint in a message of its own.
        """
        lines = new_text.split("\n")
        end = next((index for index, line in enumerate(lines) if line.startswith(DRAFT_PREFIX)), len(lines))
        plain_texts = (ROW_POINTER_PATTERN.sub("", text) for text in (old_text, new_text))
        new_lines = {index for index in changed_lines(*plain_texts) if index < end}
        if end < len(lines) and lines[end - 1].startswith(HINTS_PREFIX):
            new_lines.discard(end - 1)
        last_guess_index = max(
            (index for index in new_lines if self._letters.is_symbol(lines[index][0])), default=end
        )
        if last_guess_index < end:
            new_lines |= {index for index, line in enumerate(lines) if ROW_POINTER_PATTERN.search(line)}
        return frozenset(new_lines | {index for index in range(last_guess_index, end) if lines[index]})


def changed_lines(old_text: str, new_text: str) -> frozenset[int]:
    """Return the indexes of the non-blank lines in ``new_text`` that are new or changed."""
    old_lines, new_lines = old_text.split("\n"), new_text.split("\n")
    opcodes = SequenceMatcher(None, old_lines, new_lines, autojunk=False).get_opcodes()
    changed_indexes = [
        index for tag, _, _, begin, end in opcodes if tag != "equal" for index in range(begin, end)
    ]
    return frozenset(index for index in changed_indexes if new_lines[index].strip())


def _without_superseded_edits(events: Iterable[Event]) -> list[Event]:
    kept_events: list[Event] = []
    later_edit_ids: set[int | None] = set()
    for event in reversed(list(events)):
        if event.kind is EventKind.EDITED:
            if event.message_id in later_edit_ids:
                continue
            later_edit_ids.add(event.message_id)
        kept_events.append(event)
    return kept_events[::-1]
