"""Route each guess to its game's queue, and within that queue to its player's lane.

A lane holds one player's jobs, and a queue serves its lanes in turn.

A queue lives on only one server of a cluster. To use more servers, games can be spread over several queues, called
shards. Each process registers the shards that it sends to in a shared list, and all processes read every registered
shard. No shard is left unread, so the number of shards can be changed while guesses are waiting.
"""

from __future__ import annotations

import asyncio
import itertools
import time
from collections.abc import Sequence
from weakref import WeakSet

import structlog

import emq
from codemojex.concurrency.outages import OutageLog
from codemojex.concurrency.part import Part
from codemojex.config.settings import Settings
from codemojex.play.admission.guesses import GuessJob
from emq import Keyspace, MalformedArgument, group_number, slot

log = structlog.get_logger(__name__)

_PLAYER_NAMESPACE = "PLR"
_POLL_INTERVAL_S = 5.0
# Each process registers its shards again every few seconds. A shard can be unregistered once no process has done so for
# this long. The time is longer than any clock skew or process restart, so a shard that is still in use does not expire.
_SHARD_EXPIRY_S = 600.0
_CLUSTER_SLOTS = 16_384


class GuessLanes(Part):
    """A queue, optionally sharded, with one lane per player.

    The game has one such queue for guesses, and another for players' requests to the coach.

    Args:
        conn: an open connector.
        queue: the queue's name, which is also the name of the first shard.
        shards: the number of queues over which this process spreads games.

    Attributes:
        queues: every shard that may hold guesses, as of the last `discover_shards`. This process's shards come first.
    """

    def __init__(self, conn: emq.Connector, queue: str, shards: int = 1) -> None:
        super().__init__()
        self._conn = conn
        self._own_shards = [conn.queue(name) for name in shard_names(queue, shards)]
        self._lanes = [shard.lanes for shard in self._own_shards]
        self._registry_key = f"codemojex:{{{queue}}}:shards"
        self.queues: Sequence[emq.Queue] = self._own_shards
        self._change_events: WeakSet[asyncio.Event] = WeakSet()
        self._is_any_shard_paused, self._paused_ids = False, frozenset[int]()
        self._pauses_lock = asyncio.Lock()  # so that an older reading never replaces a newer one

    @classmethod
    async def of(cls, conn: emq.Connector, settings: Settings) -> GuessLanes:
        """Create an instance for short-lived use from the settings, reading the list of registered shards only once.

        Raises:
            EmqError: the queue is unavailable or refused the call.
        """
        lanes = cls(conn, settings.guess_queue, settings.guess_shards)
        await lanes.discover_shards()
        return lanes

    def shard_of(self, job: GuessJob) -> int:
        """Return the index of the shard for a guess. All guesses of a game go to the same shard."""
        return job.game_id % len(self._lanes)

    async def enqueue_many(self, jobs: Sequence[GuessJob]) -> list[emq.Verdict]:
        """Enqueue guesses in their players' lanes, with one call per shard, and return their verdicts in order.

        Earlier releases enqueued guesses outside any lane. If such a guess is still in the queue and is enqueued again,
        it is reported as a duplicate, and is not moved into a lane.

        Raises:
            NotSent, Uncertain: retry with the same jobs.
        """
        items_by_shard: dict[int, list[tuple[str, str, bytes]]] = {}
        for job in jobs:
            item = lane_or_none(_PLAYER_NAMESPACE, job.player_id), job.id, job.payload
            items_by_shard.setdefault(self.shard_of(job), []).append(item)
        verdicts = {
            shard: iter(await self._lanes[shard].enqueue_many(items))
            for shard, items in items_by_shard.items()
        }
        return [next(verdicts[self.shard_of(job)]) for job in jobs]

    async def restore(self, jobs: Sequence[GuessJob]) -> int:
        """Return the lanes of these guesses to the ring if they are missing from it, and return their number.

        The ring lists the lanes to serve. If the server loses it, as to eviction, the jobs still exist, so enqueueing
        them again would only return `duplicate`. Pass the oldest guesses first; see `emq.Lanes.restore_to_ring`.

        Raises:
            EmqError: the queue is unavailable or refused the call.
        """
        groups = dict.fromkeys(filter(None, (lane_or_none(_PLAYER_NAMESPACE, job.player_id) for job in jobs)))
        return sum([await queue.lanes.restore_to_ring(groups) for queue in self.queues])

    async def pause(self, player_id: int) -> bool:
        """Stop scoring a player's guesses until `resume`, and return False if the player was already paused.

        Their guesses are still admitted, and wait in the queue.

        Raises:
            EmqError: the queue is unavailable or refused the call.
        """
        return any([await queue.lanes.pause(lane_of(player_id)) for queue in self.queues])

    async def resume(self, player_id: int) -> bool:
        """Resume scoring a player's guesses, and return False if the player was not paused.

        Raises:
            EmqError: the queue is unavailable or refused the call.
        """
        return any([await queue.lanes.resume(lane_of(player_id)) for queue in self.queues])

    async def waiting(self, player_id: int) -> int:
        """Return the number of guesses that are waiting in a player's lanes."""
        return sum([await queue.lanes.depth(lane_of(player_id)) for queue in self.queues])

    async def paused(self) -> list[int]:
        """Return the ids of the paused players, in ascending order.

        Raises:
            EmqError: the queue is unavailable or refused the call.
        """
        groups = await self._own_shards[0].lanes.parked()
        return sorted(group_number(group) for group in groups if group.startswith(_PLAYER_NAMESPACE))

    def is_paused(self, player_id: int) -> bool:
        """Return whether a pause of the player or of the queue holds their guesses, as of the last `read_pauses`."""
        return self._is_any_shard_paused or player_id in self._paused_ids

    async def read_pauses(self) -> None:
        """Update `is_paused`.

        Raises:
            EmqError: the queue is unavailable or refused the call.
        """
        async with self._pauses_lock:
            self._is_any_shard_paused = any([await queue.admin.paused() for queue in self.queues])
            self._paused_ids = frozenset(await self.paused())

    async def discover_shards(self) -> None:
        """Update `queues` from the list of registered shards.

        Raises:
            EmqError: the queue is unavailable or refused the call.
        """
        own_names = {queue.name for queue in self._own_shards}
        registered_names = await self._conn.command("ZRANGE", self._registry_key, 0, -1)
        other_names = sorted({name.decode() for name in registered_names} - own_names)
        if other_names != [queue.name for queue in self.queues[len(self._own_shards) :]]:
            self.queues = [*self._own_shards, *map(self._conn.queue, other_names)]
            for event in self._change_events:
                event.set()

    def signal_changes(self, event: asyncio.Event) -> None:
        """Set ``event`` whenever `queues` changes."""
        self._change_events.add(event)

    async def register_shards(self) -> None:
        """Register this process's shards for the other processes.

        A process with only one shard registers nothing, because every process reads the first shard anyway.

        Raises:
            EmqError: the queue is unavailable or refused the call.
        """
        if len(self._own_shards) == 1:
            return
        registered_names = await self._conn.command("ZRANGE", self._registry_key, 0, -1)
        for queue in self._own_shards:
            if queue.name.encode() not in registered_names:
                await self._copy_pauses(queue)
        now = round(time.time())
        args = [arg for queue in self._own_shards for arg in (now, queue.name)]
        await self._conn.command("ZADD", self._registry_key, *args)

    async def drop_unused_shards(self) -> None:
        """Unregister the shards that are empty and that no process has registered recently.

        Raises:
            EmqError: the queue is unavailable or refused the call.
        """
        cutoff = round(time.time() - _SHARD_EXPIRY_S)
        for name in await self._conn.command("ZRANGEBYSCORE", self._registry_key, "-inf", cutoff):
            counts = await self._conn.queue(name.decode()).counts()
            if not counts.waiting + counts.active + counts.scheduled + counts.dead:
                await self._conn.command("ZREM", self._registry_key, name)

    async def run(self) -> None:
        """Register this process's shards, and read the others and the pauses, until `stop`. Outages do not end this."""
        outages = OutageLog(
            "cannot read the list of shards; using the last known one",
            event_key="queue.shards_unknown",
            log=log,
            errors=emq.EmqError,
        )
        while not self._stop.is_set():
            with outages:
                await self.register_shards()
                await self.discover_shards()
                await self.read_pauses()
            await self._sleep(_POLL_INTERVAL_S)

    async def _copy_pauses(self, queue: emq.Queue) -> None:
        """Make the paused lanes of ``queue`` match those of the first shard, pausing and resuming lanes as needed."""
        expected_pauses, current_pauses = (
            set(await self._own_shards[0].lanes.parked()),
            set(await queue.lanes.parked()),
        )
        for group in expected_pauses - current_pauses:
            await queue.lanes.pause(group)
        for group in current_pauses - expected_pauses:
            await queue.lanes.resume(group)


def shard_names(queue: str, count: int) -> tuple[str, ...]:
    """Return ``count`` shard names, one in each of ``count`` equal ranges of a cluster's hash slots.

    The shards are therefore spread evenly over any number of primaries that divides ``count``.
    """
    names: dict[int, str] = {}
    numbered_names = (f"{queue}.{number}" for number in itertools.count(1))
    for name in itertools.chain([queue], numbered_names):
        names.setdefault(slot(Keyspace(name).base) * count // _CLUSTER_SLOTS, name)
        if len(names) == count:
            break
    return tuple(names.values())


def lane_of(player_id: int) -> str:
    """Return the name of a player's lane.

    A negative id is valid too. When a player has their data erased, such an id replaces theirs in shared games.
    """
    return emq.group(_PLAYER_NAMESPACE, player_id)


def lane_or_none(namespace: str, number: int) -> str:
    """Return the lane name for ``number``, or "" if the number is out of range.

    Given an empty lane name, the queue refuses only that one job. An exception here would fail the job's whole batch.
    """
    try:
        return emq.group(namespace, number)
    except MalformedArgument:
        return ""


def in_queue(jobs: Sequence[GuessJob], verdicts: Sequence[emq.Verdict]) -> list[str]:
    """Return the ids of the guesses that `GuessLanes.enqueue_many` reported as enqueued or as duplicates."""
    return [
        job.id
        for job, verdict in zip(jobs, verdicts, strict=True)
        if verdict in (emq.ENQUEUED, emq.DUPLICATE)
    ]
