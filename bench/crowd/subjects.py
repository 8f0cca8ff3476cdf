"""Start the system for one run: a version of the bot, on a new database."""

from __future__ import annotations

import contextlib
import dataclasses
import gc
import random
import secrets
import shlex
import sys
from collections.abc import AsyncIterator
from datetime import UTC, datetime
from pathlib import Path

from sqlalchemy import Connection

from bench.databases import POSTGRES, SQLITE, empty_database
from bench.distant.measuring import ROUND_TRIP_MS
from bench.records import ROOT
from codemojex.game.calendar import local_day
from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.local.telegram import LocalTelegram
from codemojex.play.daily import daily
from codemojex.play.people import players
from codemojex.play.people.players import Person
from codemojex.play.rooms import games
from codemojex.play.rooms.games import GameOptions, GameView, Limits
from codemojex.store.engine import Store, open_store
from codemojex.swarm.options import SwarmOptions
from codemojex.swarm.system import System, start
from tests.support.relay import distant_database
from tests.support.releases import Release, prepare

LATENCY_MS = 150
"""The round trip of every request to the simulated Telegram."""

CURRENT = "This version"
FAR = f"{POSTGRES} {ROUND_TRIP_MS} ms away"
DATABASES = {"sqlite": SQLITE, "far": FAR, "postgres": POSTGRES}
"""The name of each database, by its key on the command line."""

DAILY_LEVEL = Level.EASY
"""The level of a weekday's daily. A weekend's takes more taps, so runs on different days would not compare."""

_UNPACKED = ROOT / "build/previous-release"


@dataclasses.dataclass(frozen=True, slots=True)
class Subject:
    """What one run measures.

    Attributes:
        version: `CURRENT` for the working tree, or else a commit.
    """

    version: str
    database: str

    @property
    def source(self) -> Path:
        """The folder with this version's code."""
        return ROOT if self.version == CURRENT else _UNPACKED / self.version

    @contextlib.asynccontextmanager
    async def running(self, options: SwarmOptions) -> AsyncIterator[tuple[SwarmOptions, System]]:
        """Start every role in one process, as `codemojex up` does. Yield the options used, and the system."""
        gc.collect()  # the last run's garbage would otherwise be frozen
        with contextlib.ExitStack() as stack:
            url = stack.enter_context(empty_database(SQLITE if self.database == SQLITE else POSTGRES))
            if self.database == FAR:
                url = stack.enter_context(distant_database(url, ROUND_TRIP_MS))
            python = None if self.version == CURRENT else interpreter(self.version)
            options = dataclasses.replace(options, database=url, python=python, workers=0)
            async with start(options) as system:
                await system.until(
                    lambda: all(member.runs() for member in system.members), "the bot did not start in time"
                )
                async with contextlib.aclosing(open_store(url)) as store:
                    await open_daily(store, system.telegram)
                yield options, system


async def open_daily(store: Store, telegram: LocalTelegram) -> GameView:
    """Open today's daily at `DAILY_LEVEL`, before the bot can open it at the level for the day of the week."""
    now = datetime.now(UTC)
    day, opener = local_day(now, "UTC"), Person(telegram.person("Opener", known=True).id, "Opener")
    options = GameOptions(DAILY_LEVEL, Mode.PEGS, daily.theme_of(day))

    def write(tx: Connection) -> GameView:
        room, player = daily.create_room(tx, day, now), players.upsert_player(tx, opener, now)
        return games.open_game(
            tx, room, player, options, now, random.Random(), secrets.token_hex(16), Limits()
        )

    return await store.transact(write)


def interpreter(commit: str) -> str:
    """Unpack a commit under build/, and return a program that runs this Python with that commit's code."""
    prepare(release := Release(commit, "", _UNPACKED / commit))
    program = ROOT / "build" / f"python-{commit}"
    if not program.exists():
        source, python = shlex.quote(str(release.root)), shlex.quote(sys.executable)
        program.write_text(f'#!/bin/sh\nPYTHONPATH={source} exec {python} "$@"\n', "utf-8")
        program.chmod(0o755)
    return str(program)
