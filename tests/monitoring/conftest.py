"""Long deadlines, and fixtures shared with the tests of the use cases."""

import pytest

from tests.monitoring.coverage import uncovered_lines
from tests.play.conftest import table
from tests.support.timers import PATIENT_S


@pytest.fixture(autouse=True)
def long_deadlines(monkeypatch):
    """Replace the deadlines of a second or two, which a busy machine can miss."""
    for name in ("probe.TIMEOUT_S", "heartbeat._SHUTDOWN_TIMEOUT_S", "alerts.alerter._COPY_TIMEOUT_S"):
        monkeypatch.setattr(f"codemojex.monitoring.{name}", PATIENT_S)
