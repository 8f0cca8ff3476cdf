"""Manage this process's event streams: wake them, read their snapshots in batches, and poll for missed changes."""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Collection, Iterator, Sequence
from datetime import datetime
from functools import partial

from codemojex.concurrency.batcher import Batcher
from codemojex.concurrency.part import Part
from codemojex.game.refusals import GameRefused
from codemojex.miniapp.errors import ApiError
from codemojex.miniapp.push import reads
from codemojex.miniapp.push.limits import MAX_STREAMS_PER_PLAYER, REPLACEABLE_AFTER_S, SPARE_SHARE
from codemojex.miniapp.push.reads import Snapshot, Watch
from codemojex.miniapp.push.stream import Stream
from codemojex.miniapp.stats import MiniAppStats
from codemojex.play.actions.runner import Runner
from codemojex.store import changes
from codemojex.store.changes import Topic
from codemojex.store.errors import StoreDown

POLL_INTERVAL_S = 3.0
"""A stream that has been idle for this long is compared with the database, in case it missed a wake-up."""

MAX_URGENT_STREAMS = 10
"""If a change wakes more streams than this, they are read at low priority, so that players' own results go first."""

_TICK_INTERVAL_S = 0.5
_BATCH_INTERVAL_S = 0.025
# On SQLite each read blocks the event loop, so batches are small. On PostgreSQL a batch mostly waits for its round
# trips, so a busy process can only keep up with larger ones.
_SQLITE_SNAPSHOT_BATCH_SIZE, _POSTGRES_SNAPSHOT_BATCH_SIZE = 50, 200
_OUTLINE_BATCH_SIZE = 200


class Hub(Part):
    """Tracks this process's open event streams, and wakes them when their game or room changes.

    Args:
        capacity: the maximum number of streams.
    """

    def __init__(self, runner: Runner, stats: MiniAppStats, capacity: int) -> None:
        super().__init__()
        self.capacity = capacity
        self._runner = runner
        self._stats = stats
        self._streams: set[Stream] = set()
        self._by_topic: dict[Topic, set[Stream]] = {}
        is_sqlite = runner.store.file is not None
        batch_size = _SQLITE_SNAPSHOT_BATCH_SIZE if is_sqlite else _POSTGRES_SNAPSHOT_BATCH_SIZE
        self._urgent_reads = Batcher(self._read_snapshots, batch_size, _is_outage, _BATCH_INTERVAL_S)
        self._background_reads = Batcher(self._read_snapshots, batch_size, _is_outage, _BATCH_INTERVAL_S)

    @property
    def waited_s(self) -> float:
        """How long players' own results are waiting to be read; see `Batcher.waited_s`."""
        return self._urgent_reads.waited_s

    @property
    def free_streams(self) -> int:
        """How many more streams newcomers may open. It is negative while players are using spare streams."""
        return self.capacity - int(self.capacity * SPARE_SHARE) - len(self._streams)

    def has_stream(self, player_id: int) -> bool:
        """Return whether a player has an open stream."""
        return changes.player(player_id) in self._by_topic

    @contextlib.contextmanager
    def open(self, watch: Watch, expires_at: datetime) -> Iterator[Stream]:
        """Track a new stream for the duration of the block.

        Raises:
            ApiError: the player or the process has too many streams, or the process is stopping.
        """
        self._ensure_capacity(watch.actor.id)
        stream = Stream(watch, expires_at)
        self._streams.add(stream)
        self._wakeup.set()
        self._stats.streams += 1
        try:
            self._subscribe(stream, _topics(stream))
            stream.wake(urgent=True)
            yield stream
        finally:
            self._subscribe(stream, frozenset())
            self._streams.remove(stream)
            self._stats.streams -= 1

    def wake(self, topics: Collection[Topic]) -> None:
        """Wake the streams that watch any of ``topics``. This is a `changes.Listener`."""
        for topic in topics:
            streams = self._by_topic.get(topic, ())
            for stream in streams:
                stream.wake(urgent=len(streams) <= MAX_URGENT_STREAMS)

    def wake_all(self) -> None:
        """Make every stream repeat its access checks and reread its snapshot. Call this if wake-ups were lost."""
        for stream in self._streams:
            stream.wake(urgent=False)

    async def read(self, stream: Stream) -> Snapshot:
        """Return the stream's current snapshot.

        Raises:
            GameRefused, ApiError: the player has no access to the game, or their data was deleted.
            StoreDown: the database is unavailable. The next successful poll wakes the stream.
        """
        batcher = self._urgent_reads if stream.begin_read() else self._background_reads
        try:
            snapshot = await batcher.submit(stream.watch)
        except StoreDown:
            stream.outline = None
            raise
        if not isinstance(snapshot, Snapshot):
            raise snapshot
        if stream.is_registered and not snapshot.outline.version.registered:
            raise ApiError("forgotten")
        stream.outline, stream.is_registered = snapshot.outline, snapshot.outline.version.registered
        topics = _topics(stream)
        if not topics <= stream.topics:
            stream.wake(urgent=False)  # the room may have changed between the read and the subscription
        self._subscribe(stream, topics)
        return snapshot

    async def run(self) -> None:
        """Check idle streams for missed changes until `stop` is called."""
        while not self._stop.is_set():
            with contextlib.suppress(StoreDown):  # API requests and the sweep already log the outage
                await self._poll()
            await self._sleep(_TICK_INTERVAL_S)
            if not self._streams and not self._stop.is_set():
                self._wakeup.clear()
                await self._wakeup.wait()

    def stop(self) -> None:
        """End every stream, refuse new ones, and make `run` return."""
        super().stop()
        for stream in self._streams:
            stream.close()

    async def close(self) -> None:
        """Cancel the reads that are still waiting."""
        await self._urgent_reads.close()
        await self._background_reads.close()

    async def _poll(self) -> None:
        """Wake each idle stream whose state differs from the database or whose launch data has expired."""
        idle_since, now = time.monotonic() - POLL_INTERVAL_S, self._runner.rules.clock()
        idle_streams = [stream for stream in self._streams if stream.checked_at <= idle_since]
        for start in range(0, len(idle_streams), _OUTLINE_BATCH_SIZE):
            batch = idle_streams[start : start + _OUTLINE_BATCH_SIZE]
            started_at = time.monotonic()
            outlines = await self._runner.read(
                partial(reads.read_outlines, watches=[stream.watch for stream in batch])
            )
            for stream, outline in zip(batch, outlines, strict=True):
                stream.checked_at = started_at
                if outline != stream.outline or stream.expires_at < now:
                    stream.wake(urgent=False)
            await asyncio.sleep(0)

    async def _read_snapshots(self, watches: Sequence[Watch]) -> Sequence[Snapshot | GameRefused]:
        return await self._runner.read(partial(reads.snapshots, watches=watches), durable=True)

    def _ensure_capacity(self, player_id: int) -> None:
        player_streams = [
            stream for stream in self._by_topic.get(changes.player(player_id), ()) if not stream.closed
        ]
        if self._stop.is_set():
            raise ApiError("unavailable", "the server is shutting down")
        if len(self._streams) >= self.capacity:
            raise ApiError("server_full", f"this process serves at most {self.capacity} event streams")
        if len(player_streams) >= MAX_STREAMS_PER_PLAYER:
            oldest = min(player_streams, key=lambda stream: stream.opened_at)
            if time.monotonic() - oldest.opened_at < REPLACEABLE_AFTER_S:
                raise ApiError(
                    "too_many_streams", f"a player can have {MAX_STREAMS_PER_PLAYER} event streams"
                )
            oldest.close()

    def _subscribe(self, stream: Stream, topics: frozenset[Topic]) -> None:
        for topic in stream.topics - topics:
            self._by_topic[topic].remove(stream)
            if not self._by_topic[topic]:
                del self._by_topic[topic]
        for topic in topics - stream.topics:
            self._by_topic.setdefault(topic, set()).add(stream)
        stream.topics = topics


def _is_outage(error: Exception) -> bool:
    return isinstance(error, StoreDown)


def _topics(stream: Stream) -> frozenset[Topic]:
    actor, game_id = stream.watch
    topics = {changes.player(actor.id)}
    if game_id is not None:
        topics.add(changes.game(game_id))
    if stream.outline is not None and stream.outline.room is not None:
        topics.add(changes.room(stream.outline.room.id))
    return frozenset(topics)
