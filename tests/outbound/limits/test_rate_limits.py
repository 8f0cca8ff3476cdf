"""Token buckets: the burst after an idle period, the sustained rate, and the limit for any window."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from codemojex.outbound.limits.rate_limits import Budgets, SendRate, TokenBucket


def earliest_send_times(bucket: TokenBucket, start: float, count: int) -> list[float]:
    """Return the send times of ``count`` messages if each is sent as early as the limit allows."""
    times, now = [], start
    for _ in range(count):
        now = max(now, bucket.ready_at())
        bucket.spend(now)
        times.append(now)
    return times


def max_in_window(times: list[float], window_s: float) -> int:
    return max(sum(1 for t in times if start <= t < start + window_s) for start in times)


def test_private_chat_allows_a_burst_of_three_then_one_message_a_second() -> None:
    times = earliest_send_times(TokenBucket(Budgets().private), 100.0, 6)

    assert times == [100.0, 100.0, 100.0, 101.0, 102.0, 103.0]


def test_group_gets_at_most_twenty_messages_a_minute() -> None:
    times = earliest_send_times(TokenBucket(Budgets().of(-1001)), 0.0, 100)

    assert max_in_window(times, 60.0) <= 20


def test_bulk_messages_stay_under_25_a_second() -> None:
    times = earliest_send_times(TokenBucket(Budgets().bulk), 0.0, 300)

    assert max_in_window(times, 1.0) < 25
    assert times[-1] < 300 / 19


def test_idle_time_refills_the_bucket_only_up_to_the_burst() -> None:
    bucket = TokenBucket(SendRate(per_second=1.0, burst=3))
    earliest_send_times(bucket, 0.0, 3)

    times = earliest_send_times(bucket, 1_000.0, 4)

    assert times == [1_000.0, 1_000.0, 1_000.0, 1_001.0]


@pytest.mark.slow
@given(
    rate=st.builds(SendRate, st.floats(0.1, 50), st.integers(1, 10)),
    pauses=st.lists(st.floats(0, 20), min_size=1, max_size=60),
)
def test_no_window_ever_exceeds_burst_plus_rate_times_its_length(rate: SendRate, pauses: list[float]) -> None:
    bucket, now, times = TokenBucket(rate), 0.0, []

    for pause in pauses:
        now = max(now + pause, bucket.ready_at())
        bucket.spend(now)
        times.append(now)

    for window_s in (1.0, 10.0, 60.0):
        assert max_in_window(times, window_s) <= rate.burst + rate.per_second * window_s + 1e-6
