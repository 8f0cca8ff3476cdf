"""Durations given as a `timedelta`."""

from datetime import timedelta

import pytest

import emq
from emq.durations import to_ms

SECOND, MINUTE = timedelta(seconds=1), timedelta(minutes=1)


@pytest.mark.parametrize(
    ("duration", "ms"), [(0, 0), (1e-12, 1), (0.0015, 2), (1.1, 1_100), (MINUTE, 60_000)]
)
def test_a_duration_is_rounded_up_to_milliseconds(duration, ms):
    assert to_ms(duration, "delay") == ms


def test_backoffs_and_outcomes_accept_a_timedelta():
    assert emq.fixed(SECOND)(5) == 1_000
    assert [emq.doubling(SECOND, MINUTE)(attempt) for attempt in (1, 2, 9)] == [1_000, 2_000, 60_000]
    assert repr(emq.exponential(SECOND, MINUTE)) == "exponential(1000, 60000)"
    assert emq.Again(MINUTE).delay_ms == emq.Later(MINUTE).delay_ms == 60_000
    with pytest.raises(ValueError, match="at least 0"):
        emq.Later(-SECOND)


async def test_enqueue_in_accepts_a_timedelta(jobs):
    before = await jobs.conn.clock(emq.Keyspace(jobs.name).base)
    await jobs.enqueue_in(emq.mint("JOB"), "", 60 * MINUTE)
    await jobs.lanes.enqueue_in(emq.group("USR", 7), emq.mint("JOB"), "", 60 * MINUTE)

    assert [(row.due_ms - before) // 3_600_000 for row in await jobs.admin.browse("scheduled")] == [1, 1]
