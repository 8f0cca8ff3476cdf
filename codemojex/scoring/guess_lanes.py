"""Route each guess to its player's lane in its game's queue.

A queue lives on one server of a cluster, so games can be spread over several queues, called shards. Each process
registers the shards that it sends to, and all processes read every registered shard. The number of shards can therefore
change while guesses are waiting.
"""

from __future__ import annotations

import asyncio
import itertools
import time
from collections.abc import Sequence

import structlog

import emq
from codemojex.concurrency.retry import rest, should_log
from codemojex.config.settings import Settings
from codemojex.play.admission.guesses import GuessJob
from emq.errors import MalformedArgument
from emq.ids import group_number
from emq.keys import Keyspace, slot

log = structlog.get_logger(__name__)

_PLAYER = "PLR"
_LOOK_S = 1.0
_UNUSED_S = 600.0  # more than clocks differ, and than a process needs to start again
_SLOTS = 16_384


class GuessLanes:
    """The queues of guesses, or another queue with a lane for each player.

    Args:
        conn: an open connector.
        queue: the queue's name, which the first shard has, too.
        shards: over how many queues this process spreads games.

    Attributes:
        queues: every shard that may hold guesses, as of the last look; those of this process first.
    """

    def __init__(self, conn: emq.Connector, queue: str, shards: int = 1) -> None:
        self._conn = conn
        self._own = [conn.queue(name) for name in shard_names(queue, shards)]
        self._lanes = [shard.lanes for shard in self._own]
        self._key = f"codemojex:{{{queue}}}:shards"
        self._stop = asyncio.Event()
        self.queues: Sequence[emq.Queue] = self._own

    @classmethod
    async def of(cls, conn: emq.Connector, settings: Settings) -> GuessLanes:
        """Those of a deployment, for whoever looks once.

        Raises:
            EmqError: the queue does not answer, or refuses.
        """
        found = cls(conn, settings.guess_queue, settings.guess_shards)
        await found.look()
        return found

    def shard_of(self, job: GuessJob) -> int:
        """Which of this process's shards a guess is sent to: the same for all of a game."""
        return job.game_id % len(self._lanes)

    async def enqueue_many(self, jobs: Sequence[GuessJob]) -> list[emq.Verdict]:
        """Put guesses into their players' lanes, in one flush for each shard; a verdict each, in this order.

        A guess that waits outside of lanes, where earlier versions put them, is a duplicate and stays there.

        Raises:
            NotSent, Uncertain: send the same again.
        """
        parts: dict[int, list[tuple[str, str, bytes]]] = {}
        for job in jobs:
            item = lane_or_none(_PLAYER, job.player_id), job.id, job.payload
            parts.setdefault(self.shard_of(job), []).append(item)
        verdicts = {
            shard: iter(await self._lanes[shard].enqueue_many(items)) for shard, items in parts.items()
        }
        return [next(verdicts[self.shard_of(job)]) for job in jobs]

    async def pause(self, player_id: int) -> bool:
        """Score no more of a player's guesses until `resume`; they are admitted and wait. False when paused before.

        Raises:
            EmqError: the queue does not answer, or refuses.
        """
        return any([await queue.lanes.pause(lane_of(player_id)) for queue in self.queues])

    async def resume(self, player_id: int) -> bool:
        """Score a player's guesses again. False when they were not paused.

        Raises:
            EmqError: the queue does not answer, or refuses.
        """
        return any([await queue.lanes.resume(lane_of(player_id)) for queue in self.queues])

    async def waiting(self, player_id: int) -> int:
        """How many guesses wait in a player's lanes."""
        return sum([await queue.lanes.depth(lane_of(player_id)) for queue in self.queues])

    async def paused(self) -> list[int]:
        """The players who are paused, by id.

        Raises:
            EmqError: the queue does not answer, or refuses.
        """
        groups = await self._own[0].lanes.parked()
        return sorted(group_number(group) for group in groups if group.startswith(_PLAYER))

    async def look(self) -> None:
        """Learn which shards there are.

        Raises:
            EmqError: the queue does not answer, or refuses.
        """
        own = {queue.name for queue in self._own}
        named = await self._conn.command("ZRANGE", self._key, 0, -1)
        others = sorted({name.decode() for name in named} - own)
        self.queues = [*self._own, *map(self._conn.queue, others)]

    async def announce(self) -> None:
        """Let all processes know the shards of this one, unless there is only the one that each of them knows.

        Raises:
            EmqError: the queue does not answer, or refuses.
        """
        if len(self._own) == 1:
            return
        known = await self._conn.command("ZRANGE", self._key, 0, -1)
        for queue in self._own:
            if queue.name.encode() not in known:
                await self._pause_like_the_first(queue)
        now = round(time.time())
        named = [word for queue in self._own for word in (now, queue.name)]
        await self._conn.command("ZADD", self._key, *named)

    async def drop_unused(self) -> None:
        """Look no more into shards that nobody sends to and that are empty.

        Raises:
            EmqError: the queue does not answer, or refuses.
        """
        before = round(time.time() - _UNUSED_S)
        for name in await self._conn.command("ZRANGEBYSCORE", self._key, "-inf", before):
            counts = await self._conn.queue(name.decode()).counts()
            if not counts.waiting + counts.active + counts.scheduled + counts.dead:
                await self._conn.command("ZREM", self._key, name)

    async def run(self) -> None:
        """Name the shards of this process and learn of others, until `stop`; an outage is waited out."""
        failures = 0
        while not self._stop.is_set():
            try:
                await self.announce()
                await self.look()
                failures = 0
            except emq.EmqError as error:
                failures += 1
                if should_log(failures):
                    log.warning(
                        "cannot read the list of shards; using the last known one",
                        event_key="queue.shards_unknown",
                        error=str(error),
                        times=failures,
                    )
            await rest(self._stop, _LOOK_S)

    def stop(self) -> None:
        """Let `run` return."""
        self._stop.set()

    async def _pause_like_the_first(self, queue: emq.Queue) -> None:
        """Who is paused is so in a new shard, too, and nobody else from the last time it was used."""
        wanted, there = set(await self._own[0].lanes.parked()), set(await queue.lanes.parked())
        for group in wanted - there:
            await queue.lanes.pause(group)
        for group in there - wanted:
            await queue.lanes.resume(group)


def shard_names(queue: str, count: int) -> tuple[str, ...]:
    """Names for so many shards, one in each of as many equal parts of a cluster's slots.

    So they are spread evenly over as many primaries, or half or a third as many.
    """
    names: dict[int, str] = {}
    numbered = (f"{queue}.{number}" for number in itertools.count(1))
    for name in itertools.chain([queue], numbered):
        names.setdefault(slot(Keyspace(name).base) * count // _SLOTS, name)
        if len(names) == count:
            break
    return tuple(names.values())


def lane_of(player_id: int) -> str:
    """The group of a player's guesses; of any Telegram id, and of the negative ones of forgotten players."""
    return emq.group(_PLAYER, player_id)


def lane_or_none(namespace: str, number: int) -> str:
    """The group of ``number``; for one that can have none a name that the queue refuses, at its place in a burst."""
    try:
        return emq.group(namespace, number)
    except MalformedArgument:
        return ""


def in_queue(jobs: Sequence[GuessJob], verdicts: Sequence[emq.Verdict]) -> list[str]:
    """The ids of the guesses that the queue has, after `GuessLanes.enqueue_many`: a duplicate is there as well."""
    return [
        job.id
        for job, verdict in zip(jobs, verdicts, strict=True)
        if verdict in (emq.ENQUEUED, emq.DUPLICATE)
    ]
