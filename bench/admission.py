"""Admission throughput, from received updates to their commit, in batches up to Telegram's maximum."""

from __future__ import annotations

import contextlib
import itertools
import os
import random
import tempfile
import time
import uuid
from collections.abc import AsyncIterator, Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

import psycopg
from psycopg import sql
from telegram import Bot, User

import emq
from bench.rig import Round, Section, compare
from codemojex.bot.intake import Intake
from codemojex.game.keyboards import Level, keyboard
from codemojex.game.modes import Mode
from codemojex.play.actions.runner import Runner
from codemojex.play.admission.guesses import GuessJob
from codemojex.play.context import AfterCommit, Rules
from codemojex.play.rooms.game_options import Wishes
from codemojex.play.rooms.games import Limits
from codemojex.store import revision
from codemojex.store.engine import Store, open_store
from codemojex.swarm.monitor import backends

BATCHES = (1, 10, 100)
GUESSES = 2_000
PLAYERS = 400
_SERVER = "CODEMOJEX_TEST_POSTGRES"  # as the tests have it
_FIRST = 5_000_000_000
_TALKER = _FIRST + PLAYERS
_SHOTS = 1_500  # guesses beside which somebody talks

Raw = dict[str, Any]


def _nothing(_: object) -> None:
    """Nobody is told of a commit here."""


class Players:
    """People in chats of their own, each with a game, whose messages come as updates.

    Args:
        store: where their guesses go.
        admitted: told of each batch of them.
    """

    def __init__(self, store: Store, admitted: Callable[[Sequence[GuessJob]], None] = _nothing) -> None:
        self._store = store
        bot = Bot("7000000001:noTokenOfAnyBotInTheWorld0000000000")
        bot._bot_user = User(7_000_000_001, "codemojex", True, username="codemojex_bot")
        limits = Limits(alone=1_000_000, per_second=1_000.0, burst=1_000)
        usual = Wishes(Level.HARD, Mode.CLASSIC)
        rules = Rules(limits, emq.mint, random.Random(1), usual, acts_per_second=1.0)
        after = AfterCommit(admitted, _nothing, _nothing, lambda: None, lambda: None)
        self._intake = Intake(Runner(store, rules, after), bot)
        self._numbers = itertools.count(1)
        self._dice = random.Random(2)
        self._ids = itertools.cycle(range(_FIRST, _FIRST + PLAYERS))

    async def sit_down(self) -> None:
        """Everybody opens a game."""
        for _ in range(0, PLAYERS, 100):
            await self._intake.handle([self._update("/new") for _ in range(100)])

    async def guess(self, count: int, batch: int) -> float:
        """Guesses a second, admitted in batches of a size."""
        board = keyboard(level=Level.HARD)
        updates = [self._update("".join(self._dice.sample(board.chars, board.places))) for _ in range(count)]
        began = time.perf_counter()
        for at in range(0, count, batch):
            await self._intake.handle(updates[at : at + batch])
        return count / (time.perf_counter() - began)

    async def cost(self, count: int, *, talker: bool) -> float:
        """Processor time a guess, µs, the database's own included, in batches of 100 updates.

        Args:
            talker: one other person says something after each of them.
        """
        board, updates = keyboard(level=Level.HARD), []
        for _ in range(count):
            updates.append(self._update("".join(self._dice.sample(board.chars, board.places))))
            updates += [self._update("hello", _TALKER)] if talker else []
        before, began = await backends(self._store), time.process_time()
        for at in range(0, len(updates), 100):
            await self._intake.handle(updates[at : at + 100])
        own, after = time.process_time() - began, await backends(self._store)
        return 1e6 * (own + sum(used - before.get(pid, 0.0) for pid, used in after.items())) / count

    def _update(self, text: str, who: int | None = None) -> Raw:
        number, who = next(self._numbers), who or next(self._ids)
        name = {"id": who, "first_name": f"Player {who}"}
        message: Raw = {
            "message_id": number,
            "date": int(time.time()),
            "chat": {**name, "type": "private"},
            "from": {**name, "is_bot": False, "language_code": "en"},
            "text": text,
        }
        if text.startswith("/"):
            message["entities"] = [{"type": "bot_command", "offset": 0, "length": len(text)}]
        return {"update_id": number, "message": message}


async def admission() -> Section:
    """Batches of 1, 10 and 100 updates, on each database there is."""
    contenders: dict[str, Round] = {}
    async with contextlib.AsyncExitStack() as stack:
        for name, url in stack.enter_context(databases()).items():
            players = await stack.enter_async_context(_seated(url))
            for batch in BATCHES:
                contenders[f"{name}, batches of {batch}"] = _round(players, batch)
        lines = await compare(contenders, rounds=5)
    return Section(
        "Admission",
        "Throughput from receiving raw updates to committing them, "
        f"with {PLAYERS} players who each play their own game.",
        "guesses/s",
        lines,
        "Medians of five rounds. On SQLite, a commit returns once the operating system has the data. "
        "On PostgreSQL, it returns once the data is on disk.",
    )


async def talker() -> list[Section]:
    """For each database: what guesses cost beside somebody who talks."""
    with databases() as found:
        return [await _beside_talker(name, url) for name, url in found.items()]


async def _beside_talker(name: str, url: str) -> Section:
    async with _seated(url) as players:
        contenders: dict[str, Round] = {
            "guesses alone": lambda: players.cost(_SHOTS, talker=False),
            "with a message after each": lambda: players.cost(_SHOTS, talker=True),
        }
        lines = await compare(contenders, rounds=5)
    return Section(
        f"Chatter, {name}",
        f"The cost of {_SHOTS:,} guesses when another person sends a message after each guess.",
        "CPU µs per guess",
        lines,
        "Batches have 100 updates, including the chat messages. "
        "A ratio above 2 would mean that a chat message costs more than a guess.",
    )


def _round(players: Players, batch: int) -> Round:
    count = GUESSES if batch >= 100 else GUESSES * batch // 100 or 1
    return lambda: players.guess(max(count, 100), batch)


@contextlib.contextmanager
def databases() -> Iterator[dict[str, str]]:
    """Fresh databases with the tables of this version, by name; PostgreSQL only where a server answers."""
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="cmx-bench-")))
        found = {"SQLite": f"sqlite:///{folder / 'game.sqlite3'}"}
        with contextlib.suppress(psycopg.OperationalError):
            found["PostgreSQL"] = stack.enter_context(_postgres())
        for url in found.values():
            revision.upgrade(url)
        yield found


@contextlib.contextmanager
def _postgres() -> Iterator[str]:
    server = os.environ.get(_SERVER, "postgresql://postgres@127.0.0.1:5432/postgres")
    name = f"codemojex_bench_{uuid.uuid4().hex}"
    with psycopg.connect(server, autocommit=True, connect_timeout=3) as connection:
        connection.execute(sql.SQL("CREATE DATABASE {}").format(sql.Identifier(name)))
        try:
            yield f"{server.rpartition('/')[0]}/{name}"
        finally:
            connection.execute(sql.SQL("DROP DATABASE {} WITH (FORCE)").format(sql.Identifier(name)))


@contextlib.asynccontextmanager
async def _seated(url: str) -> AsyncIterator[Players]:
    store = open_store(url)
    try:
        players = Players(store)
        await players.sit_down()
        yield players
    finally:
        await store.aclose()
