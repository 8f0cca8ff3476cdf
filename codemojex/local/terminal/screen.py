"""Run the chat on an interactive terminal, with a fixed prompt, the game's emojis below it and Tab completion."""

from __future__ import annotations

import asyncio
import contextlib
import re
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from typing import TextIO

from prompt_toolkit import PromptSession
from prompt_toolkit.application import create_app_session, in_terminal
from prompt_toolkit.application.current import get_app, get_app_session
from prompt_toolkit.completion import CompleteEvent, Completer, Completion
from prompt_toolkit.document import Document
from prompt_toolkit.filters import Condition
from prompt_toolkit.formatted_text import StyleAndTextTuples
from prompt_toolkit.input import create_input
from prompt_toolkit.key_binding import KeyBindings, KeyPressEvent
from prompt_toolkit.layout.processors import AfterInput
from prompt_toolkit.output import create_output
from prompt_toolkit.patch_stdout import patch_stdout
from prompt_toolkit.styles import Style
from prompt_toolkit.utils import get_cwidth

from codemojex.local.telegram import EventKind, Person
from codemojex.local.terminal.buttons import Press, explain_typo, is_quit, prepare, press, send
from codemojex.local.terminal.incoming import InboxReader
from codemojex.local.terminal.letters import Letters
from codemojex.local.terminal.output import Output

STYLE = Style.from_dict(
    {
        "prompt": "bold ansigreen",
        "hint": "ansibrightblack",
        "bottom-toolbar": "noreverse bg:ansidefault",
        "letter": "bold ansiyellow",
        "used": "ansibrightblack",
        "keys": "ansibrightblack",
        "leave": "bold ansiyellow",
        "slot": "ansibrightblack",
    }
)


def render_footer(letters: Letters, input_text: str, quit_pending: bool) -> StyleAndTextTuples:
    """Render the keyboard, wrapped to the terminal's width. Symbols that are already typed are dimmed."""
    typed_symbols = set(letters.symbols(input_text) or ())
    columns = get_app().output.get_size().columns
    fragments: StyleAndTextTuples = []
    columns_left = 0
    for letter, char, _ in letters.current_keys():
        width = get_cwidth(letter) + get_cwidth(char) + 1
        if columns_left < width:
            fragments.append(("", "\n " if fragments else " "))
            columns_left = columns - 1
        columns_left -= width
        fragments.append(("class:used", f"{letter}  ") if char in typed_symbols else ("class:letter", letter))
        if char not in typed_symbols:
            fragments.append(("", char))
        fragments.append(("", " "))
    words = letters.words()
    fragments.append(
        ("class:leave", f"\n {words.quit_hint()}") if quit_pending else ("class:keys", f"\n {words.keys()}")
    )
    return fragments


def render_guess_preview(letters: Letters, input_text: str) -> StyleAndTextTuples:
    """Render the typed guess as emojis, with the pinned symbols filled in. Return nothing if it is not a guess."""
    symbols = letters.symbols(input_text)
    if not symbols or len(symbols) > letters.places() + 1:
        return []
    pins, remaining_symbols = letters.pins(), iter(symbols)
    if len(symbols) > pins.count(None):  # too many for the unpinned places, so ignore the pins
        places: list[str | None] = [*symbols]
    else:
        places = [pin or next(remaining_symbols, None) for pin in pins]
    fragments: StyleAndTextTuples = [("", "  ")]
    for index, place in enumerate(places):
        gap = " " if index == 0 or places[index - 1] is None else ""
        fragments.append(("class:slot", " ·") if place is None else ("", f"{gap}{place}"))
    return fragments


Choices = Mapping[str, Sequence[Sequence[str]]]
"""Argument completions, keyed by the command without its slash, optionally followed by its earlier arguments.

Each value is a list of word groups. At most one word from each group may be used.
"""

_TRAILING_WORD = re.compile(r"[^\W\d_]+\Z")


class ChatCompleter(Completer):
    """Completes commands (``/n`` to ``/new``), arguments (``/new h`` to ``/new hard``) and symbols (``ban`` to 🍌)."""

    def __init__(
        self, letters: Letters, commands: Callable[[], Sequence[tuple[str, str]]], choices: Choices
    ) -> None:
        self._letters = letters
        self._commands = commands
        self._choices = choices

    def get_completions(self, document: Document, complete_event: CompleteEvent) -> Iterable[Completion]:
        text_before_cursor = document.text_before_cursor
        if text_before_cursor.startswith("/"):
            command, space, words = text_before_cursor.partition(" ")
            if space:
                yield from self._matching_choices(command[1:].lower(), words.lower().split(" "))
            else:
                yield from self._matching_commands(text_before_cursor)
            return
        word = _TRAILING_WORD.search(text_before_cursor)
        if word is not None:
            yield from self._matching_symbols(word.group())

    def _matching_commands(self, prefix: str) -> Iterable[Completion]:
        for name, description in self._commands():
            if f"/{name}".startswith(prefix.lower()):
                yield Completion(f"/{name}", -len(prefix), display_meta=description)

    def _matching_choices(self, command: str, words: Sequence[str]) -> Iterable[Completion]:
        *earlier_words, prefix = words
        typed_command = " ".join([command, *earlier_words])
        for group in self._choices.get(typed_command, self._choices.get(command, ())):
            if not set(earlier_words) & set(group):
                yield from (Completion(word, -len(prefix)) for word in group if word.startswith(prefix))

    def _matching_symbols(self, prefix: str) -> Iterable[Completion]:
        for _, char, name in self._letters.current_keys():
            if name.lower().startswith(prefix.lower()):
                yield Completion(char, -len(prefix), display=f"{char} {name}")


_EXIT_TIMEOUT_S = 5.0
"""How long to wait for outstanding replies when the user quits."""
_REDRAW_INTERVAL_S = 1.0
"""How often the prompt is redrawn, to show changes to the pins, letters or language."""
_QUIT_WINDOW_S = 3.0
"""The client quits if Ctrl-C is pressed twice within this many seconds."""


class Screen:
    """The interactive terminal interface for one person's chat."""

    def __init__(
        self,
        person: Person,
        letters: Letters,
        reader: InboxReader,
        choices: Choices,
        before_line: Callable[[str], Awaitable[None]],
    ) -> None:
        self._person = person
        self._letters = letters
        self._reader = reader
        self._choices = choices
        self._before_line = before_line
        self._help_pending = False
        self._quit_timer: asyncio.TimerHandle | None = None

    async def run(
        self, settled: Callable[[], Awaitable[None]], greeting: str, stdin: TextIO, stdout: TextIO
    ) -> int:
        """Chat until /quit, Ctrl-D or a double Ctrl-C, then show any outstanding replies."""
        with create_app_session(input=create_input(stdin), output=create_output(stdout)):
            output = get_app_session().output
            self._output = Output(self._letters, output.write_raw, lambda: output.get_size().columns)
            self._output.header(greeting)
            output.flush()
            follow_task = asyncio.create_task(self._follow())
            try:
                with patch_stdout(raw=True):
                    await self._prompt_loop(self._session())
            finally:
                follow_task.cancel()
                await asyncio.gather(follow_task, return_exceptions=True)
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(settled(), _EXIT_TIMEOUT_S)
            self._print_new_events()
            self._output.note(self._letters.words().bye())
            output.flush()
        return 0

    async def _prompt_loop(self, session: PromptSession[str]) -> None:
        while True:
            try:
                input_text = await session.prompt_async()
            except EOFError:
                return
            self._cancel_quit()
            # prompt_toolkit reads invalid bytes as lone surrogates, which no Telegram message can contain.
            for line in input_text.encode(errors="surrogateescape").decode(errors="replace").splitlines():
                if is_quit(line):
                    return
                await self._before_line(line)
                await self._submit_line(line)

    async def _submit_line(self, line: str) -> None:
        typo = explain_typo(line, self._letters, self._commands())
        if typo:
            async with in_terminal():
                self._output.echo(line.strip())
                self._output.note(typo)
            return
        press_result = await press(self._person, self._reader.buttons, line)
        if press_result is not None:
            async with in_terminal():
                self._output.echo(
                    f"[{press_result.label}]" if isinstance(press_result, Press) else line.strip()
                )
                if isinstance(press_result, str):
                    self._output.note(press_result)
            return
        text, note = prepare(line, self._letters)
        if not text:
            return
        self._help_pending = self._help_pending or text.split()[0].partition("@")[0] == "/help"
        async with in_terminal():
            self._output.echo(text)
            if note:
                self._output.note(note)
        send_error = await send(self._person, text, self._letters)
        if send_error:
            async with in_terminal():
                self._output.note(send_error)

    async def _follow(self) -> None:
        """Print the bot's actions above the prompt as they arrive."""
        stream = self._person.events()
        while True:
            if not self._reader.up_to_date:
                async with in_terminal():
                    self._print_new_events()
            await anext(stream)

    def _print_new_events(self) -> None:
        for shown_message in self._reader.read_new():
            self._output.print_event(shown_message)
            if self._help_pending and shown_message.event.kind is EventKind.MESSAGE:
                self._help_pending = False
                self._output.letters()

    # -- the prompt --------------------------------------------------------------------------------

    def _session(self) -> PromptSession[str]:
        session: PromptSession[str] = PromptSession(
            message=[("class:prompt", "\n      ❯ ")],
            placeholder=lambda: [
                (
                    "class:hint",
                    self._letters.words().placeholder(self._letters.unpinned_count(), self._letters.places()),
                )
            ],
            completer=ChatCompleter(self._letters, self._commands, self._choices),
            complete_while_typing=Condition(lambda: session.default_buffer.text.startswith("/")),
            bottom_toolbar=lambda: render_footer(
                self._letters, session.default_buffer.text, self._quit_timer is not None
            ),
            input_processors=[
                AfterInput(lambda: render_guess_preview(self._letters, session.default_buffer.text))
            ],
            key_bindings=self._key_bindings(),
            style=STYLE,
            erase_when_done=True,
            reserve_space_for_menu=6,
            refresh_interval=_REDRAW_INTERVAL_S,
        )
        session.default_buffer.on_text_changed += lambda _: self._cancel_quit()
        return session

    def _commands(self) -> list[tuple[str, str]]:
        """Return the commands to complete: the bot's menu first, then the other commands."""
        return list((dict(self._person.commands) | dict(self._letters.words().commands())).items())

    def _key_bindings(self) -> KeyBindings:
        keys = KeyBindings()

        @keys.add("c-c")
        def _(event: KeyPressEvent) -> None:
            is_empty = not event.current_buffer.text
            if is_empty and self._quit_timer is not None:
                event.app.exit(exception=EOFError())
                return
            event.current_buffer.reset()
            self._cancel_quit()
            self._quit_timer = asyncio.get_running_loop().call_later(_QUIT_WINDOW_S, self._cancel_quit)

        return keys

    def _cancel_quit(self) -> None:
        """Cancel the pending quit from a first Ctrl-C, because the user has typed or the time is up."""
        if self._quit_timer is not None:
            self._quit_timer.cancel()
            self._quit_timer = None
