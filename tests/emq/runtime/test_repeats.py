"""Repeats over time: daylight saving changes, crashing workers and automatic firing."""

from __future__ import annotations

import asyncio
import random
import signal
import sys
from collections import Counter
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any
from zoneinfo import ZoneInfo

import pytest

import emq
from emq.keys import Keyspace
from emq.queue.repeats import Repeat, Repeats
from tests.emq.runtime.working import WorkerProcess
from tests.support.waiting import running, until

# Each zone changes its clocks twice a year, on a Sunday, and goes forward at 2:00.
ZONES = ("Europe/Berlin", "Australia/Sydney", "America/New_York")
SUNDAYS_AND_WEDNESDAYS = "30 2 * * 0,3"


def utc_ms(*moment: int) -> int:
    return int(datetime(*moment, tzinfo=UTC).timestamp()) * 1_000  # type: ignore[misc,arg-type]


def expected_times(zone: str) -> list[int]:
    """Return 2:30 local time on every Sunday and Wednesday of 2027, computed independently of cron."""
    found = []
    for day in range(365):
        time = datetime(2027, 1, 1, 2, 30, tzinfo=ZoneInfo(zone)) + timedelta(days=day)
        if time.isoweekday() in (7, 3):
            skipped = time.astimezone(UTC).astimezone(time.tzinfo) != time
            # A skipped time fires when the clocks go forward, half an hour before the time that Python gives it.
            found.append(int(time.timestamp()) * 1_000 - 1_800_000 * skipped)
    return found


class CrashingConnector:
    """A connector that simulates random worker crashes, before a command is sent or before its reply is read."""

    def __init__(self, conn: emq.Connector, rng: random.Random) -> None:
        self._conn = conn
        self._rng = rng

    async def pipeline(self, commands: Any) -> Any:
        return await self._call_or_crash(self._conn.pipeline, commands)

    async def flush(self, *call: Any) -> Any:
        return await self._call_or_crash(self._conn.flush, *call)

    async def _call_or_crash(self, verb: Any, *words: Any) -> Any:
        fate = self._rng.random()
        if fate < 0.1:
            raise ProcessLookupError
        reply = await verb(*words)
        if fate > 0.9:
            raise ProcessLookupError
        return reply


@pytest.mark.thorough
@pytest.mark.slow
async def test_cron_fires_each_occurrence_once_over_a_year_in_three_zones_despite_crashes(
    conn: emq.Connector, queue: str
) -> None:
    now, rng = utc_ms(2026, 12, 31, 12), random.Random(7)
    crashing: Any = CrashingConnector(conn, rng)
    repeats = Repeats(conn, queue, clock=lambda: now)
    workers = [Repeats(crashing, queue, clock=lambda: now) for _ in range(8)]
    for zone in ZONES:
        await repeats.cron(zone, SUNDAYS_AND_WEDNESDAYS, zone, tz=zone)
    times = sorted((ms, zone) for zone in ZONES for ms in expected_times(zone))

    # Fire just before each occurrence, and then at it.
    made: list[tuple[int, str]] = []
    for ms in sorted({ms for ms, _ in times}):
        now = ms - 1
        assert await repeats.fire() == 0
        now = ms
        while not any(
            isinstance(done, int)
            for done in await asyncio.gather(*(worker.fire() for worker in workers), return_exceptions=True)
        ):
            pass
        made += sorted((ms, claim.payload.decode()) for claim in await conn.queue(queue).claim_batch(50))

    assert made == times


@pytest.mark.thorough
@pytest.mark.slow
async def test_each_occurrence_creates_one_job_even_if_the_firing_workers_are_killed(
    conn: emq.Connector, valkey_url: str, queue: str, tmp_path: Path
) -> None:
    # More repeats than one step handles. The queue is paused so that their jobs can be counted.
    mail, keys, rng, rounds = conn.queue(queue), Keyspace(queue), random.Random(7), 3
    names = [str(number) for number in range(1_300)]
    await asyncio.gather(*(mail.repeats.every(name, every_ms=10**14, payload=name) for name in names))
    await mail.admin.pause()

    def worker(name: str) -> WorkerProcess:
        return WorkerProcess(valkey_url, queue, tmp_path / name, lease_ms=500, beat_ms=20, batch=20)

    async def wait_until_fired(due: int) -> None:
        """Wait until at most ``due`` repeats are still due."""
        while await conn.command("ZCOUNT", keys.repeat, 0, 1) > due:
            await asyncio.sleep(0)

    # Kill two workers while they are firing, several times.
    for number in range(rounds):
        with worker(f"{number}.a"), worker(f"{number}.b"):
            await wait_until_fired(0)  # finish what the killed workers left
            await conn.command("ZADD", keys.repeat, "XX", *(word for name in names for word in (1, name)))
            await wait_until_fired(len(names) - 1)
            await asyncio.sleep(rng.random() / 100)

    with worker("first") as first, worker("second") as second:
        await wait_until_fired(0)
        ids = await conn.command("ZRANGE", keys.pending, 0, -1)
        made = await conn.pipeline([("HGET", keys.job(id.decode()), "payload") for id in ids])
        assert Counter(made) == dict.fromkeys((name.encode() for name in names), rounds)

        # Each job completes once, even though another worker is killed.
        await mail.admin.resume()
        await until(lambda: bool(first.given or second.given))
        (first if first.given else second).signal(signal.SIGKILL)
        while (counts := await mail.counts()).completed < len(made):
            await asyncio.sleep(0.01)
    assert (counts.completed, counts.waiting, counts.active) == (len(made), 0, 0)


def times(cron: str, *after: int) -> list[str]:
    first = Repeat("", b"", utc_ms(*after), cron=cron)
    return [f"{time:%d %H:%M}" for time in first.times(4)[1:]]


async def test_times_skipped_or_repeated_by_daylight_saving_fire_once() -> None:
    # In Berlin, 2:30 is skipped on 28 March and occurs twice on 31 October.
    assert times("30 2 * * * Europe/Berlin", 2027, 3, 27, 1, 30) == ["28 01:00", "29 00:30", "30 00:30"]
    assert times("30 2 * * * Europe/Berlin", 2027, 10, 30, 0, 30) == ["31 00:30", "01 01:30", "02 01:30"]
    # Starting within the repeated hour does not fire the same time again.
    assert times("30 2 * * * Europe/Berlin", 2027, 10, 31, 1, 10)[0] == "01 01:30"
    # A wildcard hour continues through both passes.
    assert times("*/30 * * * * Europe/Berlin", 2027, 10, 31, 0, 30) == ["31 01:00", "31 01:30", "31 02:00"]


async def test_with_a_wildcard_minute_daylight_saving_skips_and_repeats_times() -> None:
    assert times("*/30 2 * * * Europe/Berlin", 2027, 3, 27, 1, 30)[0] == "29 00:00"
    assert times("*/30 2 * * * Europe/Berlin", 2027, 10, 30, 0, 30) == ["31 00:00", "31 00:30", "31 01:00"]


async def test_worker_fires_due_repeats_without_waiting_for_its_tick(conn: emq.Connector, queue: str) -> None:
    # This repeat is registered as EchoMQ would write it.
    mail, keys, given = conn.queue(queue), Keyspace(queue), list[bytes]()

    async def each(job: emq.HeldJob) -> None:
        given.append(job.payload)

    worker = emq.Worker(mail, each, options=emq.WorkerOptions(beat_ms=600_000))
    await conn.command("HSET", keys.record("theirs"), "every_ms", "3600000", "template", "theirs")
    await conn.command("ZADD", keys.repeat, 1, "theirs")
    async with running(worker):
        await until(lambda: given == [b"theirs"] and worker._upkeep.waiting.pop is not None)

        await mail.repeats.every("ours", every_ms=50, payload="ours")

        await until(lambda: given.count(b"ours") >= 3)

    assert given.count(b"theirs") == 1


async def test_cron_without_cronsim_says_what_to_install(
    monkeypatch: pytest.MonkeyPatch, conn: emq.Connector, queue: str
) -> None:
    monkeypatch.setitem(sys.modules, "cronsim", None)

    with pytest.raises(emq.EmqError, match="pip install cronsim"):
        await conn.queue(queue).repeats.cron("digest", "0 9 * * *", "")
