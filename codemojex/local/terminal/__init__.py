"""A terminal client for the local Telegram, acting as one person. It also works on a dumb terminal or a pipe."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from types import MappingProxyType
from typing import TextIO

from prompt_toolkit.utils import is_dumb_terminal

from codemojex.local.telegram import Person
from codemojex.local.terminal.incoming import InboxReader
from codemojex.local.terminal.letters import Key, Keyboard, Letters, Slots, lettered, unpinned
from codemojex.local.terminal.pipe import converse, talk
from codemojex.local.terminal.screen import Choices, Screen
from codemojex.texts.console import ConsoleTexts, console

__all__ = ["ChatContext", "Key", "Keyboard", "Letters", "chat", "lettered"]


@dataclass(frozen=True, slots=True)
class ChatContext:
    """What else there is at the place of whoever chats.

    Attributes:
        pins: gives what is pinned to each place of a guess now.
        names: every name of an emoji, in lower case, with its emoji.
        words: gives the terminal's words, in the language of the moment.
        greeting: where a game stands that goes on; empty without one. A pipe is not greeted.
        downloads: the folder for files that the bot sends; None keeps none.
    """

    pins: Callable[[], Slots] = unpinned
    names: Mapping[str, str] = field(default_factory=dict)
    words: Callable[[], ConsoleTexts] = console
    greeting: str = ""
    downloads: Path | None = None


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
    """Let whoever sits at ``stdin`` be ``person``; the exit code, 0 when the input ended.

    Args:
        settled: returns once everything sent so far has its answer.
        keyboard: (letter, emoji, name) of each symbol, or a callable giving the current ones.
        choices: what Tab offers after a command.
        tty: True draws a prompt, colours and a toolbar, or asks line by line where TERM says that the
            terminal can do no more; False sends each line of ``stdin`` as a message and prints the answers
            as plain text, one message at a time.

    Raises:
        TimeoutError: ``settled`` did, on a pipe or line by line.
    """
    context = ChatContext() if context is None else context
    letters = Letters(keyboard, context.pins, context.names, context.words)
    hearing = InboxReader(person, letters, context.downloads, talkative=tty)
    if tty and is_dumb_terminal():
        return await converse(person, settled, letters, hearing, context.greeting, stdin, stdout)
    if tty:
        screen = Screen(person, letters, hearing, choices)
        return await screen.run(settled, context.greeting, stdin, stdout)
    return await talk(person, settled, letters, hearing, stdin, stdout)
