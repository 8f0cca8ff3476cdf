"""`OutageLog` suppresses the given errors and logs a few of them."""

from __future__ import annotations

import asyncio

import pytest
import structlog
from structlog.testing import capture_logs

from codemojex.concurrency.outages import OutageLog


def outage_log(**options: str) -> OutageLog:
    return OutageLog("down", event_key="test.down", log=structlog.get_logger(), errors=OSError, **options)


def test_consecutive_failures_are_logged_at_powers_of_two_until_a_success():
    outages = outage_log()
    with capture_logs() as events:
        for fails in [True] * 5 + [False, True]:
            with outages:
                if fails:
                    raise OSError("refused")

    assert [event["times"] for event in events] == [1, 2, 4, 1]


def test_warning_includes_the_event_key_the_error_and_the_custom_count_field():
    with capture_logs() as events, outage_log(count_field="tries"):
        raise OSError("refused")

    assert events == [
        {"event": "down", "event_key": "test.down", "log_level": "warning", "error": "refused", "tries": 1}
    ]


@pytest.mark.parametrize("error", [ValueError, asyncio.CancelledError])
def test_other_exceptions_propagate_without_a_warning(error):
    with capture_logs() as events, pytest.raises(error), outage_log():
        raise error

    assert events == []
