"""The idle benchmark counts a real worker's commands, and says when a worker has ended."""

from __future__ import annotations

from dataclasses import replace

from bench.idle import measuring
from bench.page import idle
from bench.page.markdown import format_rate


async def test_commands_inside_scripts_are_counted_apart() -> None:
    first, second, *_ = measuring.CONTENDERS
    ending = replace(second, worker=f"{second.worker} --until-empty")

    data = await measuring.compare(measuring.Plan(warm_up_s=5, seconds=10, contenders=(first, ending)))

    counts = data["counts"][first.name]
    assert 0 < counts["sent"] < counts["in_scripts"]
    assert [*data["absent"]] == [ending.name]
    assert f"| {first.name} | {format_rate(sum(counts.values()))} |" in idle.section(data)
