"""The leak scan asks the test clock what it showed when each text was sent."""

from datetime import UTC, datetime, timedelta

from codemojex.testing.clock import MovableClock


def next_microsecond():
    """Return a system time that no earlier or later call can also have read."""
    times = set()
    while len(times) < 3:
        times.add(datetime.now(UTC))
    return sorted(times)[1]


def test_shown_at_applies_only_the_moves_made_by_then():
    times = [next_microsecond()]
    clock = MovableClock()
    for _ in range(3):
        times.append(next_microsecond())
        clock.forward(timedelta(days=1))
    times.append(next_microsecond())

    assert [(clock.shown_at(time) - time).days for time in times] == [0, 0, 1, 2, 3]
