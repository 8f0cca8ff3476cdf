"""The token bucket for guesses: it follows message timestamps, allows a short burst, and warns once per flood."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

from codemojex.game.admission import TokenBucket, take_token

T0 = datetime(2026, 12, 1, 12, tzinfo=UTC)


def _run(seconds, per_second=1.0, burst=3):
    pace, outcomes = TokenBucket(), []
    for at in seconds:
        decision = take_token(pace, T0 + timedelta(seconds=at), per_second, burst)
        pace = decision.bucket
        outcomes.append("ok" if decision.allowed else "warned" if decision.should_warn else "silent")
    return outcomes


def test_a_burst_up_to_the_bucket_size_is_allowed():
    assert _run([0, 0, 0]) == ["ok"] * 3


def test_the_sustained_rate_is_always_allowed():
    assert _run(range(500)) == ["ok"] * 500


def test_a_flood_gets_one_warning():
    assert _run([0] * 8) == ["ok"] * 3 + ["warned"] + ["silent"] * 4


def test_a_sustained_flood_at_twice_the_rate_gets_one_warning():
    outcomes = _run([i / 2 for i in range(200)])
    assert outcomes.count("warned") == 1
    assert 90 <= outcomes.count("ok") <= 110


def test_a_new_flood_after_a_pause_gets_a_new_warning():
    assert _run([0] * 5 + [60] * 5).count("warned") == 2


def test_a_backlog_of_guesses_is_not_a_flood():
    """The bucket uses message timestamps, so a minute's backlog passes even if it is read in one batch."""
    assert _run(range(60)) == ["ok"] * 60


def test_an_out_of_order_message_does_not_refill_the_bucket():
    assert _run([10, 10, 10, 0, 0]) == ["ok"] * 3 + ["warned", "silent"]


def test_a_rate_of_zero_allows_everything_and_stores_nothing():
    assert _run([0] * 100, per_second=0) == ["ok"] * 100
    assert take_token(TokenBucket(), T0, 0, 3).bucket == TokenBucket()


def test_a_stored_time_far_in_the_future_does_not_block_guesses():
    assert _run([3600] * 3 + list(range(20))) == ["ok"] * 23


def test_a_flood_is_still_limited_after_the_clock_steps_back():
    assert _run([3600] + [0] * 5) == ["ok"] * 4 + ["warned", "silent"]
