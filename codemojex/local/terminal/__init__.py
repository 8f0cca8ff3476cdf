"""A terminal client in which one person chats with the bot. It also works on a dumb terminal or a pipe."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from types import MappingProxyType
from typing import TextIO

from prompt_toolkit.utils import is_dumb_terminal

from codemojex.local.telegram import Person
from codemojex.local.terminal.incoming import InboxReader
from codemojex.local.terminal.letters import Key, Keyboard, Letters, Slots, assign_letters, unpinned
from codemojex.local.terminal.pipe import run_dumb_terminal, run_pipe
from codemojex.local.terminal.screen import Choices, Screen
from codemojex.texts.console import ConsoleTexts, console

__all__ = ["ChatContext", "Key", "Keyboard", "Letters", "assign_letters", "chat"]


async def _do_nothing(_: str) -> None:
    pass


@dataclass(frozen=True, slots=True)
class ChatContext:
    """The game state and environment that the terminal client needs besides the chat.

    Attributes:
        pins: returns the symbol currently pinned to each place of a guess.
        names: emojis by lowercase name.
        words: returns the terminal's texts in the current language.
        greeting: the status of the running game, or "" if there is none. It is not printed on a pipe.
        downloads: the folder for files that the bot sends. With None, files are not saved.
        before_line: called with each line that is typed at a terminal, before it is handled.
    """

    pins: Callable[[], Slots] = unpinned
    names: Mapping[str, str] = field(default_factory=dict)
    words: Callable[[], ConsoleTexts] = console
    greeting: str = ""
    downloads: Path | None = None
    before_line: Callable[[str], Awaitable[None]] = _do_nothing


async def chat(
    person: Person,
    *,
    settled: Callable[[], Awaitable[None]],
    keyboard: Keyboard,
    context: ChatContext | None = None,
    choices: Choices = MappingProxyType({}),
    stdin: TextIO,
    stdout: TextIO,
    tty: bool,
) -> int:
    """Chat as ``person`` on ``stdin`` and ``stdout``. Return the exit code, which is 0 when the input ends.

    Args:
        settled: an async function that waits until the bot has answered everything sent so far.
        keyboard: (letter, emoji, name) of each symbol, or a callable that returns the current list.
        choices: the Tab completions for command arguments.
        tty: if True, draw a prompt, colours and a toolbar, or prompt line by line on a dumb terminal. If False, send
            each line of ``stdin`` as a message and print the replies as plain text.

    Raises:
        TimeoutError: ``settled`` timed out, on a pipe or a dumb terminal.
    """
    context = ChatContext() if context is None else context
    letters = Letters(keyboard, context.pins, context.names, context.words)
    reader = InboxReader(person, letters, context.downloads, show_hints=tty)
    if tty and is_dumb_terminal():
        return await run_dumb_terminal(
            person, settled, letters, reader, context.greeting, context.before_line, stdin, stdout
        )
    if tty:
        screen = Screen(person, letters, reader, choices, context.before_line)
        return await screen.run(settled, context.greeting, stdin, stdout)
    return await run_pipe(person, settled, letters, reader, stdin, stdout)
