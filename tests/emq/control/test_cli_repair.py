"""`emq repair` is a dry run unless it is given --apply."""

from __future__ import annotations

import asyncio
import json

from tests.emq.control.test_cli import run_here
from tests.emq.core.makers import Maker, pairs


async def test_repair_lists_orphans_and_restores_them_with_apply(
    make: Maker, valkey_url: str, queue: str
) -> None:
    async def repair(*flags: str) -> str:
        return (
            await asyncio.to_thread(run_here, ("repair", queue, "--url", valkey_url, *flags), "", 0)
        ).stdout

    burst = pairs(500)  # several steps
    await make.conn.queue(queue).enqueue_many(burst)
    await make.conn.command("DEL", make.keys.pending)

    assert "Found 500 orphaned jobs" in await repair()
    assert await make.members(make.keys.pending) == []

    lines = (await repair("--apply", "--json")).splitlines()
    fields = {"old_state": "pending", "new_state": "pending", "group": None, "outcome": "repaired"}
    assert list(map(json.loads, lines)) == [{"id": id, **fields} for id, _ in burst]
    assert await make.members(make.keys.pending) == [id for id, _ in burst]
