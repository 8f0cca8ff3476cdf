"""Lane limits hold across worker processes, even if one is killed."""

from __future__ import annotations

import contextlib
import signal
from collections import Counter
from collections.abc import Sequence
from pathlib import Path

import pytest

import emq
from emq.keys import Keyspace
from tests.emq.lanes.consistency import METRICS, find_inconsistencies, groups, keys_of, pairs
from tests.emq.lanes.working import start
from tests.support.waiting import until

pytestmark = [pytest.mark.slow, pytest.mark.thorough]

HOUR_MS = 3_600_000


async def test_lane_limits_hold_across_processes_when_one_is_killed(jobs: emq.Queue, tmp_path: Path) -> None:
    conn, keys = jobs.conn, Keyspace(jobs.name)
    limits = {group: 1 + at % 3 for at, group in enumerate(groups(40))}
    for group, limit in limits.items():
        await jobs.lanes.limit(group, limit)
    notes, sent, expired, over = [tmp_path / str(at) for at in range(4)], 0, 0, []

    async def has_finished() -> bool:
        """Check the limits, expire the victim's leases once it has died, and send work until then."""
        nonlocal sent, expired
        in_flight = pairs(await conn.command("HGETALL", keys.gactive))
        over.extend(group for group, count in in_flight.items() if int(count) > limits[group])
        is_idle = (await jobs.counts()).completed == sent
        if victim.code is not None:
            after_ms = await conn.clock(keys.base) + 2 * HOUR_MS
            for id in await conn.command("ZRANGE", keys.active, after_ms, "+inf", "BYSCORE"):
                expired += await conn.command("ZADD", keys.active, "XX", "CH", 1, id)
            return is_idle
        if is_idle:
            burst = [(group, emq.mint("JOB"), b"") for _ in range(30) for group in limits]
            assert set(await jobs.lanes.enqueue_many(burst)) == {emq.ENQUEUED}
            sent += len(burst)
        return False

    with contextlib.ExitStack() as workers:
        # Its longer lease tells the victim's jobs from the others.
        victim = start(conn.url, jobs.name, notes[0], lease_ms=3 * HOUR_MS, dies_at_job=100)
        workers.callback(victim.kill)
        for path in notes[1:]:
            workers.callback(start(conn.url, jobs.name, path, lease_ms=HOUR_MS).kill)
        await until(lambda: all(path.exists() for path in notes))
        await until(has_finished)

    # No lane exceeded its limit, according to either the server's counters or the workers' logs.
    assert (victim.code, expired > 0) == (-signal.SIGKILL, True), victim.output
    assert over == []
    assert _peak_concurrency(notes[1:]) <= max(limits.values())
    for group, limit in limits.items():
        assert _peak_concurrency(notes[1:], group) <= limit
    assert (await jobs.counts()).completed == sent
    assert set(await keys_of(conn, jobs.name)) - METRICS <= {"glimit"}
    assert await find_inconsistencies(conn, jobs.name) == []


def _peak_concurrency(notes: Sequence[Path], group: str | None = None) -> int:
    """Return the peak number of concurrent jobs in one lane, from the workers' logs."""
    changes = []
    for path in notes:
        for line in path.read_text().splitlines():
            at, change, lane, _id = line.split()
            changes.append((float(at), int(change), lane))
    in_flight: Counter[str] = Counter()
    peak = 0
    for _at, change, lane in sorted(changes):
        in_flight[lane] += change
        if group is None or lane == group:
            peak = max(peak, in_flight[lane])
    return peak
