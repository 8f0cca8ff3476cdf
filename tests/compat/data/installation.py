"""A release's recorded database and queue, operated with the current version."""

from __future__ import annotations

import contextlib
from collections.abc import AsyncIterator
from datetime import datetime, timedelta
from pathlib import Path
from unittest import mock

from sqlalchemy import make_url

from codemojex.local.telegram import LocalTelegram, Options
from codemojex.testing.game import Game
from codemojex.testing.groups import Group
from codemojex.testing.setup import Servers, Setup, running_game
from tests.commands import codemojex_here
from tests.compat.data import database_dump, queue_dump
from tests.compat.data.changes import migrated
from tests.compat.data.recordings import data_of, read, read_json
from tests.compat.data.rows import read_tables

_DOWNTIME = timedelta(minutes=5)
_ABOVE_RECORDED_IDS = 1_000_000


class Installation:
    """Loads a recording into an empty database and an empty queue server.

    Attributes:
        files: the recording's folder.
        report: what the release told its players; see recorders/history.py.
        expected: the rows that must exist after the upgrade.
    """

    def __init__(self, release: str, database_url: str, redis_url: str, home: Path) -> None:
        self.release, self.database_url = release, database_url
        self.files = data_of(release) / make_url(database_url).get_backend_name()
        self.report = read_json(self.files / "report.json.gz")
        self._servers = Servers(redis_url, "cm", database_url, home)
        database_dump.load(read(self.files / "database.gz"), database_url)
        queue_dump.load(self.files / "queue.json", redis_url, age=_DOWNTIME)
        self.expected = migrated(release, read_tables(database_url))

    def command(self, *words: str) -> None:
        """Run `codemojex` and assert that it succeeds."""
        run = codemojex_here(*words, home=self._servers.home, DATABASE_URL=self.database_url)
        assert run.returncode == 0, run.stdout + run.stderr

    @contextlib.asynccontextmanager
    async def running(self) -> AsyncIterator[Game]:
        """Run the bot and a worker with default settings, shortly after the release stopped."""
        setup = Setup(secret=None, at=datetime.fromisoformat(self.report["stopped_at"]) + _DOWNTIME)
        with mock.patch("codemojex.testing.setup.LocalTelegram", self._telegram):
            async with running_game(setup, self._servers) as game:
                for player in self.report["players"]:
                    await game.person(player["name"], id=player["id"])
                await game.sweep()  # includes retention
                yield game

    async def group(self, game: Game) -> Group:
        """Return the recorded group chat, with every player in it."""
        chat = self.report["group"]
        group = game.show(Group(game, game.telegram.groups[chat["id"]], chat["title"]))
        for player in self.report["players"]:
            group.add(await game.person(player["name"]))
        return group

    def _telegram(self, options: Options) -> LocalTelegram:
        """Return a Telegram that continues the recorded one: same bot, same chats, later ids."""
        telegram = LocalTelegram(self.report["token"], options=options)
        for counter in ("update", "message"):
            telegram.world.counters.past(counter, _ABOVE_RECORDED_IDS)
        people = [
            telegram.person(player["first_name"], player["id"], player["language"], known=True)
            for player in self.expected["players"]
            if player["id"] > 0
        ]
        telegram.group(members=people[1:], owner=people[0], known=True, **self.report["group"])
        return telegram
