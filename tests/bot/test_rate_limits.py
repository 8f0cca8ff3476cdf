"""Action rate limits: a retried batch is charged once, and memory use is bounded."""

from __future__ import annotations

import contextlib
from datetime import UTC, datetime, timedelta

import pytest

from codemojex.game.refusals import TooManyRequests
from codemojex.play.context import rate_limits
from codemojex.play.context.rate_limits import RateLimiter, RateLimitKind, rates

NOW = datetime(2026, 12, 1, 12, tzinfo=UTC)


def _count_allowed(
    limiter: RateLimiter, act: RateLimitKind, times: int, actor: int = 1, at: datetime = NOW
) -> int:
    """Attempt the action ``times`` times, each in its own batch, and return how many attempts were allowed."""
    passed = 0
    for _ in range(times):
        check = limiter.begin()
        with contextlib.suppress(TooManyRequests):
            check.charge(actor, [act], at)
            passed += 1
        limiter.commit(check)
    return passed


@pytest.mark.parametrize(("act", "burst"), [(act, rate.burst) for act, rate in rates(1.0).items()])
def test_each_action_is_limited_to_an_initial_burst_and_then_a_steady_rate(act, burst):
    limiter = RateLimiter(rates(1.0))
    assert _count_allowed(limiter, act, burst + 50) == burst
    later = NOW + timedelta(seconds=1 / rates(1.0)[act].per_second + 0.001)
    assert _count_allowed(limiter, act, 50, at=later) == 1


def test_join_code_attempts_are_limited_to_two_a_minute_after_the_burst():
    limiter = RateLimiter(rates(1.0))
    assert _count_allowed(limiter, RateLimitKind.JOIN_CODE, 50) == 5

    every_second = (NOW + timedelta(seconds=second) for second in range(1, 70))

    assert sum(_count_allowed(limiter, RateLimitKind.JOIN_CODE, 1, at=at) for at in every_second) == 2


def test_uncommitted_batch_does_not_count_against_the_rate_limit():
    limiter = RateLimiter(rates(1.0))

    for _ in range(100):
        limiter.begin().charge(1, [RateLimitKind.EXPORT], NOW)

    assert _count_allowed(limiter, RateLimitKind.EXPORT, 50) == 3


def test_charges_accumulate_within_a_batch_and_only_the_first_refusal_gets_a_reply():
    check = RateLimiter(rates(1.0)).begin()
    for _ in range(3):
        check.charge(1, [RateLimitKind.EXPORT], NOW)
    with pytest.raises(TooManyRequests) as first:
        check.charge(1, [RateLimitKind.EXPORT], NOW)
    with pytest.raises(TooManyRequests) as second:
        check.charge(1, [RateLimitKind.EXPORT], NOW)
    assert (first.value.tell, second.value.tell) == (True, False)


def test_rate_of_zero_disables_the_limits():
    assert _count_allowed(RateLimiter(rates(0.0)), RateLimitKind.JOIN_CODE, 500) == 500


def test_least_recently_active_player_is_evicted_at_capacity(monkeypatch):
    monkeypatch.setattr(rate_limits, "_MAX_TRACKED_BUCKETS", 3)
    limiter = RateLimiter(rates(1.0))
    for actor in (1, 2, 3):
        assert _count_allowed(limiter, RateLimitKind.EXPORT, 5, actor) == 3
    _count_allowed(limiter, RateLimitKind.EXPORT, 1, 1)

    _count_allowed(limiter, RateLimitKind.EXPORT, 1, 4)

    assert [_count_allowed(limiter, RateLimitKind.EXPORT, 5, actor) for actor in (1, 3, 2)] == [0, 0, 3]
