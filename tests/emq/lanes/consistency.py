"""A consistency checker: read a whole queue and compare its counters and indexes with its contents."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import Any

import emq
from emq.keys import Keyspace

A, B, C = (emq.group("PLR", number) for number in (1, 2, 3))

# The script declares a key so that a cluster routes it to the queue's node. It omits the expiring remains of a finished
# job: its marker, and a parent's record of its children.
_SCAN = """
local found = redis.call('SCAN', ARGV[1], 'MATCH', ARGV[2], 'COUNT', 1000)
local keys = {}
for _, key in ipairs(found[2]) do
  local remembered = redis.call('PTTL', key) >= 0 and redis.call('TYPE', key).ok == 'hash'
    and (redis.call('HGET', key, 'state') == 'completed' or redis.call('HGET', key, 'state') == 'cancelled')
    and redis.call('HLEN', key) == 1 + redis.call('HEXISTS', key, 'result')
      + redis.call('HEXISTS', key, 'folded_into') + redis.call('HEXISTS', key, 'linger')
      + redis.call('HEXISTS', key, 'task')
  local of_parent = string.find(key, ':dependencies$') or string.find(key, ':processed$')
    or string.find(key, ':unsuccessful$')
  if not remembered and not (of_parent and redis.call('PTTL', key) >= 0) then
    keys[#keys + 1] = key
  end
end
return { found[1], keys }
"""

# Checks every lane on the server, or those in ARGV, which is quick enough to do after each step of a walk.
_RING_FAULTS = """
local base, listed, faults, groups = KEYS[1], {}, {}, ARGV
for _, group in ipairs(redis.call('LRANGE', base .. 'ring', 0, -1)) do
  listed[group] = (listed[group] or 0) + 1
end
if #groups == 0 then
  groups = redis.call('LRANGE', base .. 'ring', 0, -1)
  for _, key in ipairs(redis.call('KEYS', base .. 'g:*')) do
    groups[#groups + 1] = string.sub(key, #base + 3, -9)
  end
end
for _, group in ipairs(groups) do
  local limit, in_flight = redis.call('HGET', base .. 'glimit', group), redis.call('HGET', base .. 'gactive', group)
  local is_open = redis.call('EXISTS', base .. 'g:' .. group .. ':pending') == 1
    and redis.call('SISMEMBER', base .. 'paused', group) == 0
    and (not limit or tonumber(in_flight or '0') < tonumber(limit))
  local may_wait = redis.call('ZSCORE', base .. 'resting', group)
    or redis.call('ZSCORE', base .. 'schedule', redis.call('HGET', base .. 'gordered', group) or '')
  local times = listed[group] or 0
  if times > (is_open and 1 or 0) or (times == 0 and is_open and not may_wait) then
    faults[#faults + 1] = (is_open and 'open ' or 'closed ') .. group .. ' is listed ' .. times .. ' times'
  end
end
return faults
"""

METRICS = {"metrics:completed", "metrics:failed", "metrics:dropped"}


def groups(count: int) -> list[str]:
    return [emq.group("PLR", number) for number in range(count)]


def ids(count: int) -> list[str]:
    return [emq.mint("JOB") for _ in range(count)]


async def fill(lanes: emq.Lanes, group: str, count: int) -> list[str]:
    """Enqueue ``count`` jobs into a lane and return their ids, oldest first."""
    new = ids(count)
    for at in range(0, count, 5_000):
        verdicts = await lanes.enqueue_many([(group, id, b"x") for id in new[at : at + 5_000]])
        assert set(verdicts) == {emq.ENQUEUED}
    return new


async def keys_of(conn: emq.Connector, queue: str) -> list[str]:
    """Return a queue's keys without the base prefix, omitting the expiring records of finished jobs and workers."""
    base, cursor, found = Keyspace(queue).base, b"0", set()
    while True:
        cursor, some = await conn.command("EVAL", _SCAN, 1, base + "pending", cursor, base + "*")
        found |= {key.decode().removeprefix(base) for key in some if b":journal:" not in key}
        if cursor == b"0":
            return sorted(found)


def pairs(reply: Any) -> dict[str, bytes]:
    """Convert a RESP2 or RESP3 hash reply to a dict."""
    items = reply.items() if isinstance(reply, dict) else zip(reply[::2], reply[1::2], strict=True)
    return {key.decode(): value for key, value in items}


class QueueSnapshot:
    """A snapshot of a queue: its rows, sets, lanes and counters."""

    def __init__(self) -> None:
        self.rows: dict[str, dict[str, bytes]] = {}
        self.places: dict[str, list[str]] = {}
        self.ring: list[str] = []
        self.paused: set[str] = set()
        self.groups: set[str] = set()
        self.resting: set[str] = set()
        self.hashes: dict[str, dict[str, bytes]] = {}

    @classmethod
    async def read(cls, conn: emq.Connector, queue: str) -> QueueSnapshot:
        books, base = cls(), Keyspace(queue).base
        for key in await keys_of(conn, queue):
            if key in ("pending", "active", "schedule", "dead", "parents") or key.startswith("g:"):
                members = await conn.command("ZRANGE", base + key, 0, -1)
                books.places[key] = [member.decode() for member in members]
            elif key.startswith("job:") and key.count(":") == 1:
                books.rows[key[4:]] = pairs(await conn.command("HGETALL", base + key))
            elif key in ("glimit", "gactive", "gweight", "gordered"):
                books.hashes[key] = pairs(await conn.command("HGETALL", base + key))
        books.ring = [group.decode() for group in await conn.command("LRANGE", base + "ring", 0, -1)]
        books.paused = {group.decode() for group in await conn.command("SMEMBERS", base + "paused")}
        books.groups = {group.decode() for group in await conn.command("SMEMBERS", base + "groups")}
        books.resting = {group.decode() for group in await conn.command("ZRANGE", base + "resting", 0, -1)}
        return books

    def find_inconsistencies(self) -> list[str]:
        """Return a description of each inconsistency."""
        return [*self._check_membership(), *self._check_counts(), *self._check_ring()]

    def _check_membership(self) -> list[str]:
        found = []
        placed = Counter(id for members in self.places.values() for id in members)
        found += [f"{id} is in {count} places" for id, count in placed.items() if count > 1]
        found += [f"{id} has no row" for id in placed if id not in self.rows]
        found += [f"{id} is in no set" for id in self.rows if id not in placed]
        for key, members in self.places.items():
            for id in members:
                row = self.rows.get(id, {})
                want = {"schedule": "scheduled", "parents": "awaiting_children"}.get(
                    key, "pending" if key.startswith("g:") else key
                )
                if row.get("state", b"").decode() != want:
                    found.append(f"{id} is in {key} and says {row.get('state')!r}")
                lane = key.split(":")[1] if key.startswith("g:") else None
                group = row.get("group", b"").decode() or None
                if lane != group and (lane or key == "pending"):
                    found.append(f"{id} of {group} waits in {key}")
        return found

    def _check_counts(self) -> list[str]:
        counted = Counter(
            self.rows[id]["group"].decode()
            for id in self.places.get("active", [])
            if "group" in self.rows.get(id, {})
        )
        kept = {group: int(count) for group, count in self.hashes.get("gactive", {}).items()}
        return [] if kept == dict(counted) else [f"gactive says {kept}, in flight are {dict(counted)}"]

    def waiting(self) -> set[str]:
        """Return the groups whose lane has jobs."""
        return {key.split(":")[1] for key in self.places if key.startswith("g:")}

    def servable(self) -> set[str]:
        """Return the groups whose lane has jobs, is not paused and is below its limit."""
        limits = {group: int(limit) for group, limit in self.hashes.get("glimit", {}).items()}
        in_flight = {group: int(count) for group, count in self.hashes.get("gactive", {}).items()}
        waiting = self.waiting() - self.paused
        return {group for group in waiting if in_flight.get(group, 0) < limits.get(group, 10**9)}

    def lost_lanes(self) -> set[str]:
        """Return the servable groups that are missing from the ring, although nothing holds them back.

        A lane that is resting, or blocked by its scheduled job, may stay in the ring until a claim drops it.
        """
        scheduled, ordered = self.places.get("schedule", []), self.hashes.get("gordered", {})
        blocked = {group for group, id in ordered.items() if id.decode() in scheduled}
        return self.servable() - self.resting - blocked - set(self.ring)

    def _check_ring(self) -> list[str]:
        servable = self.servable()
        found = [] if len(set(self.ring)) == len(self.ring) else [f"the ring has duplicates: {self.ring}"]
        if self.lost_lanes() or not set(self.ring) <= servable:
            found.append(f"the ring holds {set(self.ring)}, but the servable lanes are {servable}")
        if self.groups != self.waiting():
            found.append(f"the group index holds {self.groups}, but the lanes are {self.waiting()}")
        return found


async def ring_faults(conn: emq.Connector, queue: str, only: Sequence[str] = ()) -> list[bytes]:
    """Describe each lane that is missing from the ring, in it twice, or in it while empty, paused or at its limit."""
    return await conn.command("EVAL", _RING_FAULTS, 1, Keyspace(queue).base, *only)


async def find_inconsistencies(conn: emq.Connector, queue: str) -> list[str]:
    """Return a description of each inconsistency in a queue."""
    return (await QueueSnapshot.read(conn, queue)).find_inconsistencies()
