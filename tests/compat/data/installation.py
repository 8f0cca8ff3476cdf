"""A release's recorded database and queue, operated with the current version."""

from __future__ import annotations

from contextlib import AbstractAsyncContextManager
from pathlib import Path

from sqlalchemy import make_url

from codemojex.testing.game import Game
from codemojex.testing.groups import Group
from codemojex.testing.setup import Servers
from tests.compat.data import database_dump, queue_dump
from tests.compat.data.changes import migrated
from tests.compat.data.recorders.restart import restarted
from tests.compat.data.recorders.stage import QUEUE
from tests.compat.data.recordings import DOWNTIME, data_of, read, read_json
from tests.compat.data.rows import Tables, as_text, read_tables
from tests.support.commands import run_codemojex


class Installation:
    """Loads a recording into an empty database and an empty queue server.

    Attributes:
        files: the recording's folder.
        report: what the release's players exported; see recorders/history.py.
        restarts: what they saw each time the release restarted on this data; see recorders/restart.py.
            Releases before 0.2.0 recorded no restarts, and their replies are in ``report``.
        expected: the rows that must exist after the upgrade.
    """

    def __init__(self, release: str, database_url: str, redis_url: str, home: Path) -> None:
        self.release, self.database_url = release, database_url
        self.files = data_of(release) / make_url(database_url).get_backend_name()
        self.report = read_json(self.files / "report.json.gz")
        self.restarts = self.report.get("restarts", [])
        self._servers = Servers(redis_url, QUEUE, database_url, home)
        database_dump.load(read(self.files / "database.gz"), database_url)
        queue_dump.load(self.files / "queue.json", redis_url, age=DOWNTIME)
        self._recorded = read_tables(database_url)
        self.expected = migrated(release, self._recorded)

    def command(self, *words: str) -> None:
        """Run `codemojex` and assert that it succeeds."""
        run = run_codemojex(*words, home=self._servers.home, DATABASE_URL=self.database_url)
        assert run.returncode == 0, run.stdout + run.stderr

    def running(self) -> AbstractAsyncContextManager[Game]:
        """Run the bot and a worker with default settings, shortly after the release stopped."""
        return restarted(self.report, self._servers, DOWNTIME)

    async def group(self, game: Game) -> Group:
        """Return the recorded group chat, with every player in it."""
        chat = self.report["group"]
        group = game.show(Group(game, game.telegram.groups[chat["id"]], chat["title"]))
        for player in self.report["players"]:
            group.add(await game.person(player["name"]))
        return group

    def settled_rows(self) -> Tables:
        """Return the expected rows that finishing the work in flight does not change."""
        tables = {}
        for name, rows in self._recorded.items():
            changed = {row for restart in self.restarts for row in restart["changed"].get(name, ())}
            tables[name] = [row for row in rows if as_text(row) not in changed] if changed else rows
        tables["guesses"] = [
            guess for guess in tables["guesses"] if guess["told_at"] or guess.get("dropped_at")
        ]
        tables["notices"] = [notice for notice in tables["notices"] if notice["sent_at"] or notice["failure"]]
        return migrated(self.release, tables)

    def replies(self, name: str) -> list[dict[str, str]]:
        """Return each recorded set of the release's replies to a player's commands."""
        [player] = [each for each in self.report["players"] if each["name"] == name]
        return [restart["replies"][name] for restart in self.restarts] or [player["replies"]]
