"""Fixtures for the tests of admin methods and commands."""

from __future__ import annotations

import asyncio
import io
from collections.abc import AsyncIterator
from pathlib import Path

import pytest

import emq
from emq.queue.admin import Admin
from emq.queue.dead_letters import DeadLetters
from tests.emq.control.command import CliResult, Run, run_here
from tests.emq.control.work_command import Work, work_command


@pytest.fixture
async def real(real_server_url: str) -> AsyncIterator[emq.Connector]:
    """A connector to a real Redis, then to a real Valkey."""
    async with await emq.connect(real_server_url) as conn:
        yield conn


@pytest.fixture
def admin(conn: emq.Connector, queue: str) -> Admin:
    return conn.queue(queue).admin


@pytest.fixture
def letters(conn: emq.Connector, queue: str) -> DeadLetters:
    return conn.queue(queue).dead_letters


@pytest.fixture
async def work(tmp_path: Path, valkey_url: str, queue: str) -> AsyncIterator[Work]:
    async with work_command(tmp_path, valkey_url, queue) as work:
        yield work


@pytest.fixture
def emq_(anywhere_url: str, queue: str, monkeypatch: pytest.MonkeyPatch) -> Run:
    """A function that runs `emq SUBCOMMAND QUEUE ...` against the server."""
    for name, value in {"REDIS_URL": anywhere_url, "COLUMNS": "160", "TERM": "dumb"}.items():
        monkeypatch.setenv(name, value)

    async def run(verb: str, *more: str, input: str | io.StringIO = "", code: int = 0) -> CliResult:
        return await asyncio.to_thread(run_here, (verb, queue, *more), input, code)

    return run
