"""`WorkerOptions` accepts a `timedelta` wherever it accepts milliseconds."""

from __future__ import annotations

from datetime import timedelta

import pytest

import emq

SECOND = timedelta(seconds=1)
DURATIONS = ("lease_ms", "beat_ms", "grace_ms", "timeout_ms")


@pytest.mark.parametrize("name", DURATIONS)
def test_a_timedelta_is_stored_as_milliseconds_and_must_be_positive(name: str) -> None:
    assert getattr(emq.WorkerOptions(**{name: 2 * SECOND}), name) == 2_000
    assert getattr(emq.WorkerOptions(**{name: 2}), name) == 2
    for wrong in (0 * SECOND, -SECOND, timedelta.max):
        with pytest.raises(emq.MalformedArgument, match=name):
            emq.WorkerOptions(**{name: wrong})


def test_backoffs_and_timeout_functions_can_use_a_timedelta() -> None:
    claim = emq.Claim(emq.mint("JOB"), b"", 1)

    assert emq.WorkerOptions(backoff=3 * SECOND).delay_of(5) == 3_000
    assert emq.WorkerOptions(backoff=lambda attempt: attempt * SECOND).delay_of(5) == 5_000
    assert emq.WorkerOptions(timeout_ms=lambda _: 2 * SECOND).timeout_of([claim]) == 2
