"""Keep the product's timers from firing in a test that is merely slow.

A test that wants one of them to fire calls its step, or shortens it with ``monkeypatch`` and waits for the effect.
Tests marked ``realtime`` and the whole-system folders run with the production values.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.levels import level_of

NEVER_S = 3_600
"""Longer than any test may run."""

PATIENT_S = 30
"""A deadline that only a real hang reaches."""

_LATE_RELEASE = "emq.worker.running.dispatcher.MAX_WAIT_S"

_FLOW_DEADLINES = [
    "codemojex.bot.admins._TIMEOUT_S",
    "codemojex.miniapp.member_lookup._TIMEOUT_S",
    "codemojex.miniapp.routes.sharing._PREPARE_TIMEOUT_S",
    "codemojex.miniapp.server._STOP_TIMEOUT_S",
    "codemojex.outbound.claims._CLOSE_TIMEOUT_S",
    "codemojex.outbound.limits.shared_rate_limits._TIMEOUT_S",
]

# The short deadlines that each folder's tests would race. The game's are listed only where it is imported anyway.
_DEADLINES = {
    "tests": [
        "emq.connection.eviction.TIMEOUT_S",
        "emq.connection.native._PROBE_TIMEOUT_S",
        "emq.connection.wire.STALLED_AFTER_S",
        "emq.connection.nodes.RELEASE_TIMEOUT_S",
        "emq.outbox.database.CLOSE_TIMEOUT_S",
        "emq.outbox.relay.STOP_TIMEOUT_S",
        "emq.outbox.waker.CLOSE_TIMEOUT_S",
        "emq.worker.running.dispatcher.CANCEL_TIMEOUT_S",
        "emq.worker.leasing.notes.MAX_WAIT_S",
        "emq.worker.upkeep.heartbeat.FINAL_TIMEOUT_S",
        "emq.worker.worker.KEEPER_STOP_TIMEOUT_S",
        "emq.worker.worker.RELEASE_TIMEOUT_S",
    ],
    "tests/bot": ["codemojex.bot.failover._TIMEOUT_S"],
    "tests/flows": _FLOW_DEADLINES,
    "tests/miniapp": _FLOW_DEADLINES,
    "tests/monitoring": [
        "codemojex.monitoring.alerts.alerter._COPY_TIMEOUT_S",
        "codemojex.monitoring.heartbeat._SHUTDOWN_TIMEOUT_S",
        "codemojex.monitoring.probe.TIMEOUT_S",
    ],
    "tests/outbound": [
        "codemojex.concurrency.batcher._CLOSE_TIMEOUT_S",
        "codemojex.outbound.claims._CLOSE_TIMEOUT_S",
        "codemojex.outbound.limits.shared_rate_limits._TIMEOUT_S",
        "codemojex.outbound.notifier._HOUSEKEEPING_GRACE_S",
        "codemojex.upkeep.sweeper._SHUTDOWN_TIMEOUT_S",
    ],
}


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line(
        "markers", "realtime: depends on the real clock, so it has the production timers and is never paused"
    )


@pytest.fixture(autouse=True)
def safe_timers(request: pytest.FixtureRequest) -> Iterator[None]:
    """Turn off the worker's late release, and replace the short deadlines with long ones."""
    path = Path(request.node.nodeid.partition("::")[0])
    with pytest.MonkeyPatch.context() as patch:  # some tests undo their own `monkeypatch`
        if level_of(path) != "full" and not request.node.get_closest_marker("realtime"):
            patch.setattr(_LATE_RELEASE, NEVER_S)
            for folder in path.parents:
                for name in _DEADLINES.get(folder.as_posix(), ()):
                    patch.setattr(name, PATIENT_S)
        yield
