"""Keep the product's timers from firing in a test that is merely slow.

A test that wants one of them to fire calls its step, or shortens it with ``monkeypatch`` and waits for the effect.
Tests marked ``realtime`` and the whole-system folders run with the production values.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from emq import nodes
from emq.connection import eviction, native, wire
from emq.outbox import database, relay
from emq.worker import worker
from emq.worker.running import dispatcher, notes
from emq.worker.upkeep import heartbeat
from tests.support.levels import level_of

NEVER_S = 3_600
"""Longer than any test may run."""

PATIENT_S = 30
"""A deadline that only a real hang reaches."""

_SAFE_VALUES = [
    (dispatcher, "MAX_WAIT_S", NEVER_S),
    (dispatcher, "CANCEL_TIMEOUT_S", PATIENT_S),
    (notes, "MAX_WAIT_S", PATIENT_S),
    (worker, "KEEPER_STOP_TIMEOUT_S", PATIENT_S),
    (worker, "RELEASE_TIMEOUT_S", PATIENT_S),
    (heartbeat, "FINAL_TIMEOUT_S", PATIENT_S),
    (relay, "STOP_TIMEOUT_S", PATIENT_S),
    (database, "CLOSE_TIMEOUT_S", PATIENT_S),
    (eviction, "TIMEOUT_S", PATIENT_S),
    (native, "_PROBE_TIMEOUT_S", PATIENT_S),
    (nodes, "RELEASE_TIMEOUT_S", PATIENT_S),
    (wire, "STALLED_AFTER_S", PATIENT_S),
]


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line(
        "markers", "realtime: depends on the real clock, so it has the production timers and is never paused"
    )


@pytest.fixture(autouse=True)
def safe_timers(request: pytest.FixtureRequest) -> Iterator[None]:
    """Replace the short timers with long ones."""
    is_whole_system = level_of(Path(request.node.nodeid.partition("::")[0])) == "full"
    with pytest.MonkeyPatch.context() as patch:
        if not (is_whole_system or request.node.get_closest_marker("realtime")):
            for module, name, value in _SAFE_VALUES:
                patch.setattr(module, name, value)
        yield
