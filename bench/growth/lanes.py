"""Measures emq with many lanes, by the server's own timing."""

from __future__ import annotations

import itertools
import time
from collections.abc import Iterator, Sequence
from typing import Any

import emq
from emq.keys import Keyspace
from tests.support.queue_scenes import Scenes, module_of

LANES_PER_SCENE = 500
"""The largest batch that any script takes by default."""

RESOLUTION_US = 500
"""The server does not record faster calls."""

JOBS_PER_DRAIN = 5_000
_CALLS_PER_STEP = 300


async def fill(queue: Any, lanes: int, depth: int, *, mixed: bool) -> None:
    """Give each lane ``depth`` jobs. If ``mixed``, a tenth each are ordered, limited, rated and paused."""
    groups, keys, command = (
        [emq.group("ACC", number) for number in range(lanes)],
        Keyspace(queue.name),
        queue.conn.command,
    )
    for start in range(0, lanes if mixed else 0, 1_000):
        ordered, limited, rated, paused = (groups[start + kind : start + 1_000 : 10] for kind in range(4))
        await command("HSET", keys.glimit, *_with(ordered, 1), *_with(limited, 2))
        await command("HSET", keys.gordered, *_with(ordered, ""))
        await command("HSET", keys.grate, *_with(rated, "1 10"))
        await command("HSET", keys.meta, "lane_rates", 1)
        await command("SADD", keys.paused, *paused)
    for _, start in itertools.product(range(depth), range(0, lanes, 5_000)):
        await queue.lanes.enqueue_many(
            (group, emq.mint("JOB"), b"x" * 100) for group in groups[start : start + 5_000]
        )


async def slowest_calls(queue: Any) -> dict[str, float]:
    """Play every scene on a full queue, and return the slowest call of each script in ms, or 0 if it is too fast."""
    command, scripts = queue.conn.command, module_of(queue.conn, "scripts")
    names = {scripts.script(path.stem).sha.encode(): path.stem for path in scripts.folder().glob("*.lua")}
    await command("CONFIG", "SET", "slowlog-log-slower-than", RESOLUTION_US, "slowlog-max-len", 1_000_000)
    await command("SLOWLOG", "RESET")
    for name in (*Scenes.COSTLY, "call_the_other_scripts"):
        await getattr(scenes := Scenes(queue, LANES_PER_SCENE), name)()
        for group in scenes.groups if name == "priorities" else ():  # the next round uses the same lanes
            await queue.lanes.drain(group)
    await queue.admin.drain(scheduled=True)
    await fill(doomed := queue.conn.queue("doomed"), 5_000, 1, mixed=False)
    await doomed.admin.pause()
    await doomed.admin.obliterate()
    slowest = dict.fromkeys(names.values(), 0.0)
    for _, _, microseconds, words, *_ in await command("SLOWLOG", "GET", -1):
        if name := names.get(words[1] if len(words) > 1 else b""):
            slowest[name] = max(slowest[name], microseconds / 1_000)
    return slowest


async def plain_steps(queue: Any) -> dict[str, float]:
    """Return the server's mean time in µs to enqueue, claim and complete one job, as an app's worker does."""
    claims: list[Any] = []

    async def claim() -> None:
        claims.extend((await queue.lanes.claim_any_and_look(1, marks=True, ranks="PRY"))[0])

    steps = {
        "Enqueue": lambda: queue.lanes.enqueue(emq.group("ACC", 7), emq.mint("JOB"), b"x" * 100),
        "Claim": claim,
        "Complete": lambda: queue.complete_many([claims.pop()]),
    }
    times = {}
    for name, step in steps.items():
        await queue.conn.command("CONFIG", "RESETSTAT")
        for _ in range(_CALLS_PER_STEP):
            await step()
        stats = bytes(await queue.conn.command("INFO", "commandstats")).decode()
        times[name] = float(stats.partition("cmdstat_evalsha:")[2].split(",")[2].partition("=")[2])
    return times


async def drain_rate(queue: Any) -> float:
    """Return the jobs a second that one client claims and completes, in batches of 100."""
    started_at, count = time.perf_counter(), 0
    while count < JOBS_PER_DRAIN:
        claims, _ = await queue.lanes.claim_any_and_look(100, marks=True, ranks="PRY")
        count += len(await queue.complete_many(claims)) if claims else 0
    return count / (time.perf_counter() - started_at)


def _with(groups: Sequence[str], value: str | int) -> Iterator[str | int]:
    return (word for group in groups for word in (group, value))
