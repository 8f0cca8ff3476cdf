"""One rolling upgrade and its rollback, with players active throughout."""

from __future__ import annotations

import asyncio
import json
from collections import Counter
from collections.abc import Coroutine, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from codemojex.texts import texts_in
from tests.compat.rolling.activities import NOT_CAUSED, Activity
from tests.compat.rolling.cluster import SLOTS, Setup, open_cluster
from tests.compat.rolling.observer import Observer, connect
from tests.compat.rolling.players import Crowd, Player
from tests.support.releases import NEW, OLD, Release

BOTS_FIRST = ("bot 1", "bot 2", "worker", "notifier")
SENDERS_FIRST = ("notifier", "worker", "bot 1", "bot 2")
INTERLEAVED = ("bot 1", "notifier", "bot 2", "worker")


@dataclass(frozen=True)
class Plan:
    """The order of an upgrade and of its rollback.

    Attributes:
        restart: the processes that restart on the old release after `db upgrade`.
        regulars: how many players keep playing during each step.
        activities_after: the replacements after which the activities run. By default, they run after every step.
    """

    setup: Setup
    upgrade: Sequence[str]
    rollback: Sequence[str]
    restart: Sequence[str] = SLOTS
    regulars: int = 3
    activities_after: Sequence[tuple[str, Release]] | None = None


class _Rehearsal:
    """The operator's steps. Regular players keep playing during each, and the activities run after it."""

    def __init__(self, observer: Observer, plan: Plan, activities: Sequence[Activity]) -> None:
        self._plan = plan
        self._observer, self._cluster = observer, observer.cluster
        self._activities = activities
        self._crowd = Crowd(observer)
        self._regulars: list[Player] = []

    async def run(self) -> None:
        cluster, plan = self._cluster, self._plan
        await asyncio.gather(*(cluster.start(slot, OLD) for slot in SLOTS))
        self._regulars = [await self._crowd.player() for _ in range(plan.regulars)]
        await asyncio.gather(*(player.say("/new easy") for player in self._regulars))

        await self._while_playing(cluster.command(NEW, "db", "upgrade"))
        for slot in plan.restart:
            await self._while_playing(self._replace(slot, OLD))
        if plan.activities_after is None:
            await self._run_activities()
        for release, order in ((NEW, plan.upgrade), (OLD, plan.rollback)):
            for slot in order:
                await self._while_playing(self._replace(slot, release))
                if plan.activities_after is None or (slot, release) in plan.activities_after:
                    await self._run_activities()

        await self._check_guesses()
        await self._check_notices()
        await asyncio.gather(*(cluster.stop(slot) for slot in SLOTS))
        for release in (OLD, NEW):
            assert json.loads(await cluster.command(release, "audit", "--all", "--json"))["violations"] == []
        await self._observer.check()

    async def _replace(self, slot: str, release: Release) -> None:
        await self._cluster.stop(slot)
        await self._cluster.start(slot, release)

    async def _while_playing(self, change: Coroutine[Any, Any, object]) -> None:
        """Make a change while the regulars play. Each keeps a game open, with buttons from before the change."""

        async def play(player: Player) -> None:
            while True:
                await player.tap_guess(await player.game())
                await player.win()
                await player.say("/new easy")
                await player.guess(await player.game())
                if changing.done():
                    return

        async with asyncio.TaskGroup() as tasks:
            changing = tasks.create_task(change)
            for player in self._regulars:
                tasks.create_task(play(player))

    async def _run_activities(self) -> None:
        async with asyncio.TaskGroup() as tasks:
            for activity in self._activities:
                tasks.create_task(activity(self._crowd))
        await self._observer.check()
        print(f"{self._cluster}: {self._crowd.guesses.total()} guesses so far")

    async def _check_guesses(self) -> None:
        """Every guess is stored and scored once. The players have already seen each result."""
        scored = "SELECT player_id, game_id, symbols FROM guesses WHERE scored_at IS NOT NULL"
        assert Counter(await self._observer.rows(scored)) == self._crowd.guesses

    async def _check_notices(self) -> None:
        """No notice is pending, each is in its chat, and the activities caused every kind."""
        chats = {each.id for each in (*self._crowd.players, *self._crowd.groups)}
        await self._observer.until(chats, "the last messages")
        notices = await self._observer.rows("SELECT kind, chat_id, message_id, sent_at FROM notices")
        assert [kind for kind, _, _, sent_at in notices if sent_at is None] == []
        chat = self._cluster.telegram.chat
        assert [kind for kind, id, number, _ in notices if number and number not in chat(id).versions] == []
        missing = texts_in("en")._notices.keys() - {kind for kind, *_ in notices} - NOT_CAUSED.keys()
        assert not missing, f"no activity caused notices of the kinds {sorted(missing)}; see activities.py"
        print(f"{len(chats)} chats, {self._crowd.guesses.total()} guesses, {len(notices)} notices")


async def rehearse(
    plan: Plan, activities: Sequence[Activity], folder: Path, servers: Mapping[str, str]
) -> None:
    """Carry out a plan on an empty database, and fail at the first fault."""
    async with (
        open_cluster(plan.setup, folder, servers) as cluster,
        await connect(servers["DATABASE_URL"]) as database,
        asyncio.TaskGroup() as tasks,
    ):
        await cluster.command(OLD, "db", "upgrade")
        observer = Observer(cluster, database)
        watching = tasks.create_task(observer.run())
        await _Rehearsal(observer, plan, activities).run()
        watching.cancel()
