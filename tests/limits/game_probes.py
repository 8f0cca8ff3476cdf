"""Oversized input to the game and the `codemojex` command."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Iterator
from pathlib import Path
from tempfile import NamedTemporaryFile, TemporaryDirectory

import pytest

from codemojex.game.keyboards import keyboard
from codemojex.game.parsing import TooLong, parse_guess
from codemojex.local.telegram import LocalTelegram
from codemojex.local.terminal import ChatContext
from codemojex.local.terminal.buttons import prepare
from codemojex.local.terminal.letters import Letters
from codemojex.local.terminal.pipe import read_lines
from tests.limits.registry import HUGE_TEXT, Case, exceeds
from tests.support.commands import run_codemojex


@contextlib.contextmanager
def huge_file() -> Iterator[str]:
    """Yield the path of a sparse file with a single line, twice the size of the memory cap."""
    with NamedTemporaryFile() as file:
        file.truncate(256 * 2**20)
        yield file.name


async def refusal(*words: str, stdin: str = "") -> str:
    """Run a command that must fail without a traceback, and return its error."""
    async with LocalTelegram() as telegram:
        with TemporaryDirectory() as home:
            done = await asyncio.to_thread(
                run_codemojex, *words, home=Path(home), stdin=stdin, TELEGRAM_API_URL=telegram.url
            )
    assert (done.returncode, "Traceback" in done.stderr) == (1, False), done.stderr
    return done.stderr


@exceeds("codemojex.game.parsing.MAX_CODE_POINTS")
async def guess(case: Case) -> None:
    with pytest.raises(TooLong):
        parse_guess(HUGE_TEXT, keyboard())


@exceeds("codemojex.local.terminal.buttons.MAX_MESSAGE_LENGTH")
async def piped_line(case: Case) -> None:
    with huge_file() as path, await asyncio.to_thread(Path(path).open) as file:
        (line,) = [line async for line in read_lines(file)]
    context = ChatContext()
    message, notice = prepare(line, Letters([], context.pins, context.names, context.words))
    assert len(message) == case.limit
    assert notice


@exceeds("codemojex.cli.broadcast.MAX_LENGTH")
async def broadcast(case: Case) -> None:
    assert f"{case.limit:,}" in await refusal("broadcast", "x" * 100_000)


@exceeds("codemojex.config.env_file.MAX_BYTES")
async def settings_file(case: Case) -> None:
    with huge_file() as path:
        assert "1 MiB" in await refusal("--env-file", path, "stats")


@exceeds("codemojex.cli.setup.MAX_TOKEN_LENGTH")
async def token(case: Case) -> None:
    assert f"{case.limit:,}" in await refusal("init", stdin=HUGE_TEXT)


@exceeds("codemojex.swarm.options.MAX_PLAYERS")
async def swarm_players(case: Case) -> None:
    assert f"{case.limit:,}" in await refusal("swarm", "--players", str(case.limit + 1))


@exceeds("codemojex.swarm.options.MAX_PROCESSES")
async def swarm_workers(case: Case) -> None:
    assert f"{case.limit:,}" in await refusal("swarm", "--workers", str(case.limit + 1))
