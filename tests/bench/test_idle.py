"""The idle benchmark counts a real worker's commands, and says when a worker has ended."""

from __future__ import annotations

import asyncio
from dataclasses import replace

from bench.idle import measuring
from bench.page import idle
from bench.page.markdown import format_rate


async def test_commands_inside_scripts_are_counted_apart() -> None:
    monitor = asyncio.StreamReader()
    monitor.feed_data(b'+1.0 [0 127.0.0.1:50000] "EVALSHA" "lua]"\r\n' + 2 * b'+1.0 [0 lua] "TIME"\r\n')
    monitor.feed_eof()

    assert await measuring._count(monitor, seconds=60) == {"sent": 1, "in_scripts": 2}


async def test_a_real_worker_is_counted_and_one_that_ends_is_absent() -> None:
    first, second, *_ = measuring.CONTENDERS
    ending = replace(second, worker=f"{second.worker} --until-empty")

    data = await measuring.compare(measuring.Plan(warm_up_s=5, seconds=10, contenders=(first, ending)))

    counts = data["counts"][first.name]
    assert min(counts["sent"], counts["in_scripts"]) > 0
    assert [*data["absent"]] == [ending.name]
    assert f"| {first.name} | {format_rate(sum(counts.values()))} |" in idle.section(data)
