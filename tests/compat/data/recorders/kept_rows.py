"""The scene that both outbox recorders share."""

from __future__ import annotations

import os

import emq

RECEIPTS_KEY = "emq:receipts:{default}"


async def finish_one_job_and_lose_the_next() -> None:
    """Delete the two oldest jobs while no relay is running. Only its receipt shows that the first one has run."""
    async with emq.connect(os.environ["REDIS_URL"], remember_ms=0) as conn:
        queue = conn.queue("default")
        finished, lost = await queue.claim_batch(2)
        await queue.complete_many([finished, lost])
        [receipt] = [name for name in await conn.command("HKEYS", RECEIPTS_KEY) if lost.id in name.decode()]
        await conn.command("HDEL", RECEIPTS_KEY, receipt)
