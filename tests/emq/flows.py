"""Helpers for flow tests: process queues without a worker, and imitate an EchoMQ node."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import Any

import emq
from emq.keys import Keyspace


def job(payload: str = "") -> tuple[str, str]:
    """Return a new (id, payload) pair."""
    return emq.mint("JOB"), payload


async def process_all(*queues: emq.Queue, deliver: bool = True) -> Counter[str]:
    """Complete every claimable job with the result "did <payload>", and return the number of claims per id."""
    handed_out: Counter[str] = Counter()
    busy = True
    while busy:
        busy = False
        for queue in queues:
            claims = await queue.lanes.claim_any(250)
            if claims:
                results = {claim.id: b"did " + claim.payload for claim in claims}
                assert set(await queue.complete_many(claims, results)) == {emq.Settlement.COMPLETED}
            handed_out.update(claim.id for claim in claims)
            busy = bool(claims) or (deliver and await queue.flows.deliver() > 0) or busy
    return handed_out


class EchoMQ:
    """Imitates EchoMQ's flow scripts with plain commands."""

    def __init__(self, conn: emq.Connector, queue: str) -> None:
        self._conn = conn
        self._keys = Keyspace(queue)

    async def add(self, parent: str, children: Sequence[str], *, queue: str | None = None) -> None:
        """Add a parent to this queue, and its children to ``queue`` (by default this one)."""
        k, there = self._keys, Keyspace(queue or self._keys.queue)
        await self._write(k.job(parent), "awaiting_children", "the parent")
        await self._conn.command("SET", k.job(parent) + ":dependencies", len(children))
        for child in children:
            link: list[Any] = ["parent", parent, "parent_policy", "fp"]
            link += ["parent_queue", k.queue] if queue else []
            await self._write(there.job(child), "pending", "a child", *link)
            await self._conn.command("ZADD", there.pending, 0, child)

    async def complete(self, id: str, result: str) -> None:
        """Complete a claimed job of this queue."""
        k, conn = self._keys, self._conn
        row = k.job(id)
        parent, elsewhere = await conn.command("HMGET", row, "parent", "parent_queue")
        await conn.command("ZREM", k.active, id)
        if elsewhere:
            await conn.command(
                "RPUSH", k.outbox, b"\0".join((elsewhere, parent, id.encode(), result.encode()))
            )
        elif parent:
            parent_row = k.job(parent.decode())
            left = await conn.command("DECR", parent_row + ":dependencies")
            await conn.command("HSET", parent_row + ":processed", id, result)
            if left <= 0:
                await conn.command("ZADD", k.pending, 0, parent)
                await conn.command("HSET", parent_row, "state", "pending")
        await conn.command("DEL", row)

    async def pump(self) -> None:
        """Deliver the child results in this queue's outbox to parents in other queues."""
        signals: list[bytes] = await self._conn.command("LRANGE", self._keys.outbox, 0, -1)
        for signal in signals:
            queue, parent, child, result = signal.split(b"\0", 3)
            there = Keyspace(queue.decode())
            row = there.job(parent.decode())
            if await self._conn.command("HSETNX", row + ":processed", child, result) == 0:
                continue
            if await self._conn.command("DECR", row + ":dependencies") <= 0:
                await self._conn.command("ZADD", there.pending, 0, parent)
                await self._conn.command("HSET", row, "state", "pending")
        await self._conn.command("LTRIM", self._keys.outbox, len(signals), -1)

    async def _write(self, row: str, state: str, payload: str, *more: str) -> None:
        await self._conn.command("HSET", row, "state", state, "attempts", 0, "payload", payload, *more)


def chain(depth: int) -> emq.Flow:
    """Return a flow of ``depth`` jobs that run one after another."""
    flow = emq.Flow((emq.mint("JOB"), ""), [(emq.mint("JOB"), "")])
    for _ in range(depth - 2):
        flow = emq.Flow((emq.mint("JOB"), ""), [flow])
    return flow
