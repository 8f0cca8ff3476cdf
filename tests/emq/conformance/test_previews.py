"""Previews of stored values and repeats, on every kind of server."""

from __future__ import annotations

import emq
from emq.keys import Keyspace
from emq.monitoring.previews import LINE_BYTES, PREVIEW_BYTES, Previews
from tests.emq.core.makers import Maker


async def test_previews_are_truncated_and_marked_with_the_original_size(make: Maker, jobs: emq.Queue) -> None:
    id = await make.waiting("🍎".encode() * PREVIEW_BYTES)
    lines = ["", "x" * 2 * LINE_BYTES, "last"]
    for line in lines:
        await jobs.admin.add_log(id, line)
    previews = Previews(jobs)

    row = await previews.job(id)

    assert row["state"] == b"pending"
    assert len(row["payload"]) <= PREVIEW_BYTES
    assert row["payload"].decode().endswith("🍎… [truncated from 262,144 bytes]")
    assert (await previews.log(id, 0, 3, budget=3 * LINE_BYTES)).lines == lines
    (cut,) = (await previews.log(id, 1, 1, budget=LINE_BYTES)).lines
    assert cut.endswith("x… [truncated from 4,096 bytes]")
    assert (await previews.log(id, 5, 3, budget=0)).lines == []
    assert await previews.job(emq.mint("JOB")) == {}


async def test_repeat_schedule_merges_intervals_and_cron(jobs: emq.Queue) -> None:
    await jobs.repeats.every("daily", every_ms=86_400_000, payload="")
    await jobs.repeats.cron("minutely", "* * * * *", "")

    schedule = await jobs.repeats.schedule()

    assert [name for name, _ in schedule] == [b"minutely", b"daily"]
    await jobs.conn.command("SET", Keyspace(jobs.name).record("daily"), "not a hash")
    assert [repeat async for repeat in Previews(jobs).repeats(schedule)] == await jobs.repeats.browse()


async def test_line_truncated_twice_still_reports_its_original_size(make: Maker, jobs: emq.Queue) -> None:
    id = await make.waiting(b"")
    await jobs.admin.add_log(id, "é" * 2_000_000)

    (line,) = (await Previews(jobs).log(id, 0, 1, budget=LINE_BYTES)).lines

    assert line.endswith("é… [truncated from 4,000,000 bytes]")
