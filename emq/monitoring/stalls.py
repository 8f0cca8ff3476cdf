"""Looks for the work that is left undone. Each read is bounded, and a healthy queue needs few of them."""

from __future__ import annotations

import asyncio

from ..connection.resp import checked, parse_scores
from ..ids import is_valid, parse
from ..keys import Keyspace
from ..queue.census import SAMPLE_SIZE
from ..queue.flow_signals import Signal
from ..queue.lane_index import LaneIndex
from ..queue.queue import Queue
from ..scripts import script
from ..support.digits import read_number
from .thresholds import ABANDONED_MS, CRASHES, STALLED_MS

MAX_ACTIVE_JOBS = 10_000
"""With more jobs in flight, lost lanes are not looked for, because that counts the jobs in flight of each lane."""

MAX_SUSPECTS = 100
"""How many jobs in each state are examined for crash records."""

DELIVERY_WAIT_S = 2.0
"""How long a process without heartbeats, such as EchoMQ's pump, is given to deliver a signal."""


async def read_unpromoted_ms(queue: Queue, now_ms: int) -> int:
    """Return the longest time for which a delayed job has been due.

    A job may be enqueued for a time in the past, so the time before its creation does not count.
    """
    earliest = await queue.conn.command("ZRANGE", Keyspace(queue.name).schedule, 0, 99, "WITHSCORES")
    due_times = (max(due_ms, _created_ms(id)) for id, due_ms in parse_scores(earliest).items())
    return now_ms - min(due_times, default=now_ms)


async def has_lost_lane(queue: Queue, now_ms: int) -> bool:
    """Return whether a lane with an old job could be served, but is missing from the ring, so that no claim finds it.

    The candidates are a sample of the lanes that have jobs or a limit. A long ring is not searched: the workers then
    have a backlog, and a lost lane is found once they have worked that off.

    Source: lua/recount.lua
    """
    k = Keyspace(queue.name)
    if await queue.conn.command("LLEN", k.ring) > SAMPLE_SIZE:
        return False
    reads = [
        ("LRANGE", k.ring, 0, SAMPLE_SIZE - 1),
        ("SSCAN", k.groups, 0, "COUNT", SAMPLE_SIZE),  # the same lanes each time, so that a finding lasts
        ("HLEN", k.glimit),
    ]
    ring, (_, groups), limited_count = map(checked, await queue.conn.pipeline(reads))
    if 0 < limited_count <= SAMPLE_SIZE:  # the server may have lost `groups` too
        groups = [*groups, *await queue.conn.command("HKEYS", k.glimit)]
    absent = [*filter(is_valid, (group.decode(errors="replace") for group in set(groups).difference(ring)))]
    heads = await LaneIndex(queue.conn, k).on_each("ZRANGE", absent, 0, 0)
    unserved = [
        group
        for group, ids in zip(absent, heads, strict=True)
        if ids and now_ms - _created_ms(ids[0]) > STALLED_MS
    ]
    if not unserved:
        return False
    # This is the dry run of `emq repair`. It excuses the lanes that are paused, resting, blocked or at their limit.
    lost_count, _ = await queue.conn.run(script("recount"), (k.active, k.ring, k.base), ("dry", *unserved))
    return bool(lost_count)


async def has_undelivered(queue: Queue, now_ms: int) -> bool:
    """Return whether the queue owes another one a flow signal or a hook, which no process is delivering.

    A signal does not record its time, so its child must be old, and a second reading must find it again.
    """
    owed = {id for id in await _read_owed(queue) if now_ms - _created_ms(id) > ABANDONED_MS}
    if not owed:
        return False
    await asyncio.sleep(DELIVERY_WAIT_S)
    return not owed.isdisjoint(await _read_owed(queue))


async def _read_owed(queue: Queue) -> list[bytes]:
    """Return the ids of the children in the oldest signals, and of the hooks that an app's worker has taken.

    There is at most one batch of those hooks. The records in `deaths` are left out: they may come from raw payloads,
    and then no worker should enqueue them.
    """
    k = Keyspace(queue.name)
    reads = [("LRANGE", k.outbox, 0, 0), ("LRANGE", k.cancels, 0, 0), ("HKEYS", k.hooks)]
    results, cancellations, hooks = map(checked, await queue.conn.pipeline(reads))
    return [*hooks, *(each.child.encode() for each in map(Signal.read, results + cancellations) if each)]


async def has_silent_worker(queue: Queue) -> bool:
    """Return whether an emq worker holds a job whose lease keeps expiring. Call this only if no worker reports."""
    k = Keyspace(queue.name)
    ids = await queue.conn.command("ZRANGE", k.active, 0, MAX_SUSPECTS - 1)
    reads = [("HMGET", k.row.encode() + id, "strikes", "holder", "attempts") for id in ids]
    return any(
        (read_number(strikes) or 0) >= CRASHES and holder == token
        for strikes, holder, token in map(checked, await queue.conn.pipeline(reads) if reads else ())
    )


def _created_ms(member: bytes) -> int:
    id = member.decode(errors="replace")
    return parse(id).unix_ms if is_valid(id) else 0
