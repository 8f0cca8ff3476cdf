"""Format chat messages for the terminal: add the sender and time, and convert Telegram's entities to text styles."""

from __future__ import annotations

import io
import re
from bisect import bisect_left
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from itertools import accumulate
from typing import Any, TypeVar

from rich.cells import cell_len
from rich.console import Console
from rich.panel import Panel
from rich.text import Text

from codemojex.local.telegram import EventKind, Message
from codemojex.local.terminal.incoming import ShownMessage
from codemojex.local.terminal.letters import Letters

T = TypeVar("T")

_STYLES = {
    "bold": "bold",
    "italic": "italic",
    "underline": "underline",
    "strikethrough": "strike",
    "spoiler": "reverse dim",
    "code": "cyan",
    "pre": "cyan",
    "blockquote": "italic dim",
    "expandable_blockquote": "italic dim",
    "bot_command": "bold cyan",
    "text_mention": "bold",
    "text_link": "underline",
}


# Matches a score bar, like ▰▰▱▱. The bar is coloured according to how full it is.
_SCORE_BAR = re.compile("(▰*)(▱*)")
_LOW_SCORE_THRESHOLD, _HIGH_SCORE_THRESHOLD = 0.4, 0.75
_BUTTON_GAP = "  "

# Terminals interpret these characters, so they must not reach the terminal from a message.
_CONTROL_TO_SPACE = dict.fromkeys((*range(10), *range(11, 32), *range(127, 160), *range(0x202A, 0x202F)), " ")


def sanitize(text: str) -> str:
    """Replace each control character, including bidirectional overrides, with one space."""
    return text.translate(_CONTROL_TO_SPACE)


def render_plain(shown_message: ShownMessage, edit_label: str) -> str:
    """Render an event as plain text for a pipe. ``edit_label`` marks a change to an earlier message."""
    event, message = shown_message.event, shown_message.event.message
    if message is None:
        parts = [f"({sanitize(event.detail)})"]
    else:
        lines = _select_lines(sanitize(_with_link_targets(message)).split("\n"), shown_message.lines)
        if event.kind is EventKind.EDITED and not shown_message.show_as_new:
            lines = [f"({edit_label}) {lines[0]}", *lines[1:]] if lines else [f"({edit_label})"]
        parts = [
            *lines,
            *filter(None, [file_line(message)]),
            *(sanitize(_BUTTON_GAP.join(row)) for row in shown_message.buttons),
        ]
    return "\n".join([*parts, *(f"({sanitize(remark)})" for remark in shown_message.remarks)])


def render_lines(shown_message: ShownMessage) -> list[Text]:
    """Render an event's message as styled lines."""
    message = shown_message.event.message
    if message is None:
        return []
    lines = _select_lines(list(styled_text(message).split("\n", allow_blank=True)), shown_message.lines)
    rows = [_button_row(row) for row in shown_message.buttons]
    return [*lines, *(Text(line, "dim") for line in [file_line(message)] if line), *rows]


def _select_lines(lines: list[T], indexes: frozenset[int] | None) -> list[T]:
    """Return the lines at the wanted indexes, or all lines for None. A message without text has no lines."""
    if indexes is not None:
        return [line for index, line in enumerate(lines) if index in indexes]
    return lines if any(map(str, lines)) else []


def _button_row(labels: Sequence[str]) -> Text:
    row = Text(sanitize(_BUTTON_GAP.join(labels)), "dim")
    row.highlight_regex(r"(?<=\[)\d+", "not dim bold yellow")
    return row


def styled_text(message: Message) -> Text:
    """Return a message's text with its entities as styles and its link targets written out."""
    text = Text(sanitize(message.text))
    offsets = _Utf16Index(message.text)
    for entity in message.entities:
        begin, end = offsets.span(entity)
        style = _STYLES.get(entity["type"])
        if style:
            text.stylize(style, begin, end)
    _colour_bars(text)
    for position, address in _link_targets(message):
        text = text[:position] + Text(sanitize(address), style="dim") + text[position:]
    return text


def _colour_bars(text: Text) -> None:
    for bar in _SCORE_BAR.finditer(text.plain):
        filled_cells, empty_cells = map(len, bar.groups())
        if filled_cells + empty_cells > 1:
            share = filled_cells / (filled_cells + empty_cells)
            colour = (
                "red"
                if share < _LOW_SCORE_THRESHOLD
                else "yellow"
                if share < _HIGH_SCORE_THRESHOLD
                else "green"
            )
            text.stylize(colour, bar.start(), bar.end(1))
            text.stylize("dim", bar.start(2), bar.end())


def file_line(message: Message) -> str:
    """Return a line that describes the attached file, or "" if there is none."""
    if "photo" in message.raw:
        return sanitize("[{width} × {height}]".format_map(message.raw["photo"][-1]))
    document = message.raw.get("document")
    return "" if document is None else sanitize(f"[{document['file_name']}, {document['file_size']:,} bytes]")


def _with_link_targets(message: Message) -> str:
    text = message.text
    for position, address in _link_targets(message):
        text = f"{text[:position]}{address}{text[position:]}"
    return text


def _link_targets(message: Message) -> Iterator[tuple[int, str]]:
    """Yield (end position, URL text to insert there) for each link, from the last link to the first."""
    offsets = _Utf16Index(message.text)
    for entity in reversed(message.entities):
        if entity["type"] == "text_link":
            yield offsets.span(entity)[1], f" ({entity['url']})"


class _Utf16Index:
    """Converts the UTF-16 offsets of entities to indexes in a Python string."""

    def __init__(self, text: str) -> None:
        self._ends = list(accumulate(2 if char > "\uffff" else 1 for char in text))

    def span(self, entity: dict[str, Any]) -> tuple[int, int]:
        begin, length = entity["offset"], entity["length"]
        return self._index(begin), self._index(begin + length)

    def _index(self, offset: int) -> int:
        return bisect_left(self._ends, offset) + 1 if offset else 0


_CLOCK_WIDTH = 5
_TITLE = "codemojex"
# To keep a symbol and its name on one line, `_SPACE_PLACEHOLDER` replaces the space between them during wrapping.
_SPACE_AFTER_EMOJI = re.compile("(?<=[\U0001f300-\U0001faff])[ \u00a0](?=[^\\W\\d_])")
_SPACE_PLACEHOLDER = "\ue000"
_MAX_ECHO_LENGTH = 400


@dataclass(frozen=True, slots=True)
class _Gutter:
    """The marker to the left of a block's first line, and the one for its other lines."""

    first: str
    rest: str
    style: str


_USER_GUTTER = _Gutter("❯", " ", "bold green")
_BOT_GUTTER = _Gutter("●", "│", "magenta")
_EDIT_GUTTER = _Gutter("✎", "│", "blue")
_NOTE_GUTTER = _Gutter("·", " ", "yellow")


class Output:
    """Lays out blocks of text for the terminal's current width, and passes the ANSI output to ``write``.

    Args:
        columns: returns the terminal's width. It is called for each block.
    """

    def __init__(self, letters: Letters, write: Callable[[str], None], columns: Callable[[], int]) -> None:
        self._letters = letters
        self._write = write
        self._columns = columns
        self._minute = ""

    def header(self, greeting: str) -> None:
        """Print the welcome panel with a hint on how to start, followed by the running game's status, if any."""
        words = self._letters.words()
        body = Text(f"{words.welcome()}\n{words.first_step(self._letters.example(), playing=bool(greeting))}")
        self._highlight(body)
        with self._console() as console:
            console.print(
                Panel(body, title=Text(_TITLE, "bold magenta"), border_style="magenta", padding=(0, 1))
            )
        if greeting:
            self._print_block(Text(sanitize(greeting)), None, _BOT_GUTTER)

    def echo(self, text: str) -> None:
        """Echo a line that the user sent, after a blank line that separates turns."""
        echo_text = sanitize(text)
        if len(echo_text) > _MAX_ECHO_LENGTH:
            echo_text = self._letters.words().long_line(echo_text[:_MAX_ECHO_LENGTH], len(echo_text))
        self._write("\n")
        self._print_block(Text(echo_text, "bold"), datetime.now().astimezone(), _USER_GUTTER)

    def print_event(self, shown_message: ShownMessage) -> None:
        """Print one of the bot's actions."""
        event = shown_message.event
        if event.kind is EventKind.ANSWER:
            self.note(sanitize(event.detail))
        else:
            gutter = (
                _EDIT_GUTTER
                if event.kind is EventKind.EDITED and not shown_message.show_as_new
                else _BOT_GUTTER
            )
            self._print_block(Text("\n").join(render_lines(shown_message)), event.at.astimezone(), gutter)
        for remark in shown_message.remarks:
            self.note(remark)

    def note(self, text: str) -> None:
        """Print a note from the terminal client itself."""
        self._print_block(Text(text, "dim"), None, _NOTE_GUTTER)

    def letters(self) -> None:
        """Print instructions for typing guesses as letters. They are shown after the bot's reply to /help."""
        keys, words = self._letters.current_keys(), self._letters.words()
        cells = [f"{letter} {char} {name}" for letter, char, name in keys]
        cell_width = max(map(cell_len, cells), default=0) + 2
        cells_per_line = max(1, self._width() // cell_width)
        instructions = Text(words.help_letters(self._letters.example(), keys[0][2] if keys else ""))
        self._highlight(instructions)
        text = Text("\n").join([Text(words.help_title(), "bold"), instructions, Text()])
        for number, cell in enumerate(cells, 1):
            padded_cell = cell if number % cells_per_line == 0 else cell + " " * (cell_width - cell_len(cell))
            text.append(padded_cell[0], "bold yellow").append(padded_cell[1:])
            if number % cells_per_line == 0 or number == len(cells):
                text.append("\n")
        text.append(words.help_keys())
        self._print_block(text, None, _NOTE_GUTTER)

    def _highlight(self, text: Text) -> None:
        """Highlight commands and the example guess."""
        text.highlight_regex(r"/[a-z]+", "bold cyan")
        if example := self._letters.example():
            text.highlight_regex(rf"\b{re.escape(example)}\b", "bold yellow")

    def _width(self) -> int:
        return max(20, self._columns() - _CLOCK_WIDTH - 4)

    def _print_block(self, text: Text, at: datetime | None, gutter: _Gutter) -> None:
        clock, marker = self._clock(at), gutter.first
        text.plain = _SPACE_AFTER_EMOJI.sub(_SPACE_PLACEHOLDER, text.plain)
        with self._console() as console:
            for line in text.wrap(console, self._width()):
                line.plain = line.plain.replace(_SPACE_PLACEHOLDER, " ")
                console.print(
                    Text.assemble((clock, "dim"), " ", (marker, gutter.style), " ", line), soft_wrap=True
                )
                clock, marker = " " * _CLOCK_WIDTH, gutter.rest

    def _clock(self, at: datetime | None) -> str:
        """Return the text of the time column: HH:MM, or spaces if that minute has already been printed."""
        minute = "" if at is None else f"{at:%H:%M}"
        if not minute or minute == self._minute:
            return " " * _CLOCK_WIDTH
        self._minute = minute
        return minute

    def _console(self) -> _BufferedConsole:
        return _BufferedConsole(self._write, self._columns())


class _BufferedConsole:
    """A console that buffers its output and writes it in one call on exit, to avoid flicker."""

    def __init__(self, write: Callable[[str], None], columns: int) -> None:
        self._write = write
        self._buffer = io.StringIO()
        self._console = Console(
            file=self._buffer, width=columns, force_terminal=True, highlight=False, emoji=False, markup=False
        )

    def __enter__(self) -> Console:
        return self._console

    def __exit__(self, *_: object) -> None:
        self._write(self._buffer.getvalue())
